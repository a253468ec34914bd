"""Data that the releases 0.2, 0.3 and 0.4 wrote open, alone and as clusters. stored_test.cc has those of 0.1.

A part of the changes is in the data file, and the rest is in the log of a process that was killed.
`CARTWHEEL_SERVER=PROGRAM python3 stored_test.py --write DIRECTORY` makes such directories with a release's program.
"""
import contextlib
import itertools
import json
import shutil
import signal
import sys
import time
import unittest
from pathlib import Path

import redis

from backups import await_backup, restore, tool
from lab import PATIENT, Lab, free_port, until
from stored_forms import DOCUMENT, ROOT_OF_DOCUMENT_OR_TRIM, SPLICED, Forms

STORED = Path(__file__).parent / "stored"
MEMBERS = ["member1", "member2", "member3"]
FIVE = [f"five{i}" for i in range(1, 6)]
REGIONS = [f"{region}{i}" for region in ("east", "west") for i in range(1, 4)]
SECRET = ["--cluster-secret", "shared"]
LIBRARY = "#!lua name={0}\nredis.register_function('{0}', function(keys) return redis.call('llen', keys[1]) end)"
# More than 128 items that take 4 KiB are stored in pages.
ITEMS = [b"item-%03d-%s" % (i, b"x" * 24) for i in range(160)]
YEAR_2100 = 4_102_444_800_000
SIZES = (("large", ITEMS), ("small", ITEMS[:3]))
VISITORS = {"dense": range(3000), "sparse": range(20)}
ACCOUNTS = ["{account}from", "{account}to"]
TRANSFER = "redis.call('set', KEYS[1], 50) redis.call('set', KEYS[2], 150)"
NO_TRANSFER = "redis.call('set', KEYS[1], 100) redis.call('set', KEYS[2], 100)"
# A string of more than 4 KiB is spliced.
LONG = b"".join(b"%04d " % i for i in range(900))
FAR_BIT = 8_000_000
# The small filter grows by layers. The large one takes more than 4 KiB, so it is spliced.
FILTERS = {"small filter": 40, "large filter": 2000}
# A time in microseconds needs the fine bits of a place.
LONG_IDS = [b"%d-0" % (1_800_000_000_000_000 + i) for i in range(len(ITEMS))]
KEPT_BY_TRIM = 10
# On five nodes, tag rules keep each group of keys in one slot.
GROUPS = {"jobs": ["job:waiting", "job:active"], "anna": ["cart:anna:items", "cart:anna:total"],
          "bert": ["cart:bert:items", "cart:bert:total"]}
# On five nodes these transfers are spanning blocks. The first key is at the anchor, and the second gets an intent.
COMMITTED, PREPARED = ["left:committed", "right:committed"], ["right:prepared", "left:prepared"]


def document_of(items):
    return {"owner": "Änne", "visits": 1, "price": 2.5, "tags": [True, None, {"depth": 2}], "gone": 0,
            "items": [item.decode() for item in items]}


def write_first(node):
    for key, items in SIZES:
        node("RPUSH", f"{key} list", *items)
        node("SADD", f"{key} set", *items)
        node("HSET", f"{key} hash", *(word for i, item in enumerate(items) for word in (item, i)))
        node("ZADD", f"{key} zset", *(word for i, item in enumerate(items) for word in (-i, item)))
        for i, item in enumerate(items, 1):
            node("XADD", f"{key} stream", f"{i}-1", "item", item)
        node("XGROUP", "CREATE", f"{key} stream", "workers", 0)
        node("XREADGROUP", "GROUP", "workers", "anna", "COUNT", 2, "STREAMS", f"{key} stream", ">")
        node("HSET", f"{key} session", *(word for item in items for word in (item, 1)))
        node("HPEXPIREAT", f"{key} session", YEAR_2100, "FIELDS", 1, items[1])
    for key, visitors in VISITORS.items():
        node("PFADD", key, *visitors)
    node("MSET", ACCOUNTS[0], 100, ACCOUNTS[1], 100)
    node("RPUSH", "deleted", *ITEMS)
    node("SET", "lock", "anna", "NX", "PXAT", YEAR_2100)
    node("INCRBY", "counter", 40)
    node("FUNCTION", "LOAD", LIBRARY.format("early"))
    node("ACL", "SETUSER", "reader", "on", ">secret", "~small*", "+@read")
    node("ACL", "SETUSER", "deleted", "on", ">secret")
    node("ACL", "SETUSER", "tenant", "on", ">secret", "~*", "+@all", "db=1")
    node.connect(db=1).set("of the tenant", "first")
    for key, items in SIZES:
        node("JSON.SET", f"{key} document", "$", json.dumps(document_of(items)))
    for key, capacity in FILTERS.items():
        node("BF.RESERVE", key, 0.0001, capacity)
        node("BF.MADD", key, *ITEMS[:-3])
        node("BF.ADD", key, ITEMS[-3])
    node("SETBIT", "bitmap", FAR_BIT, 1)
    for key in ("spliced early", "spliced twice"):
        node("SET", key, LONG)
        node("SETRANGE", key, 100, "early")
    node("PEXPIREAT", "spliced early", YEAR_2100)
    write_trims(node)
    # A stream remembers a message for a while after the time in its id, so these ids lie far ahead.
    node("XADD", "orders", f"{YEAR_2100}-0", "order", "plain")
    node("XCFGSET", "orders", "IDMP-DURATION", 3600, "IDMP-MAXSIZE", 50)
    node("XADD", "orders", "IDMP", "anna", "early", "*", "order", "early")
    for key in itertools.chain(*GROUPS.values()):
        node("SET", key, key)
    for key in COMMITTED + PREPARED:
        node("SET", key, 100)


def write_trims(node):
    """Only a trim of many pages is noted in the root. With small pages, few items are enough."""
    node("DYN.CONFIG", "SET", "collection-page-bytes", 128)
    node("RPUSH", "trimmed list", *ITEMS)
    node("LTRIM", "trimmed list", -KEPT_BY_TRIM, -1)
    for entry, item in zip(LONG_IDS, ITEMS):
        node("XADD", "trimmed stream", entry, "item", item)
    node("XTRIM", "trimmed stream", "MAXLEN", KEPT_BY_TRIM)
    node("DYN.CONFIG", "SET", "collection-page-bytes", 1024)


def write_later(node):
    for key in ("large", "small"):
        node("LPOP", f"{key} list")
        node("SREM", f"{key} set", ITEMS[0])
        node("HDEL", f"{key} hash", ITEMS[0])
        node("HINCRBY", f"{key} hash", ITEMS[1], 1000)
        node("ZREM", f"{key} zset", ITEMS[0])
        node("XACK", f"{key} stream", "workers", "1-1")
        node("XDEL", f"{key} stream", "1-1")
        node("HPEXPIRE", f"{key} session", 4000, "FIELDS", 1, ITEMS[0])  # it expires while no node runs
    node("PFADD", "sparse", "one more")
    node("DEL", "deleted")
    node("INCRBY", "counter", 2)
    node("FUNCTION", "LOAD", LIBRARY.format("late"))
    node("ACL", "DELUSER", "deleted")
    node.connect(db=1).set("of the tenant", "later")
    for key in ("large document", "small document"):
        node("JSON.NUMINCRBY", key, "$.visits", 1)
        node("JSON.DEL", key, "$.gone")
        node("JSON.ARRPOP", key, "$.items", 0)
    # The first change after a flush logs the whole string, and only the next one a splice.
    for key, item in itertools.product(FILTERS, ITEMS[-2:]):
        node("BF.ADD", key, item)
    node("SETRANGE", "spliced twice", 200, "later")
    node("APPEND", "spliced twice", "end")
    node("SETRANGE", "spliced twice", 300, "last!")
    node("SETBIT", "bitmap", 7, 1)
    node("RPUSH", "trimmed list", "later")
    node("XADD", "orders", "IDMP", "bert", "later", "*", "order", "later")


def is_whole(nodes):
    return len(nodes) == 1 or all(node.info("min_copies") == 3 for node in nodes)


def leave_a_doubt(nodes):
    """The coordinator stores a script's writes, and no other node hears of them."""
    coordinator = max(nodes, key=lambda node: node.info("decisions"))
    for _ in range(3):  # then it decides without a read
        coordinator("EVAL", NO_TRANSFER, 2, *ACCOUNTS)
        time.sleep(0.1)
    for node in nodes:
        if node is not coordinator:
            node.process.send_signal(signal.SIGSTOP)
    with contextlib.suppress(redis.TimeoutError):
        redis.Redis("127.0.0.1", coordinator.port, socket_timeout=0.2).eval(TRANSFER, 2, *ACCOUNTS)


def key_info(node, key):
    reply = node("DYN.KEYINFO", key)
    return dict(zip(reply[::2], reply[1::2]))


def owners_of(key, nodes):
    """The coordinator comes first."""
    by_id = {node("CLUSTER MYID"): node for node in nodes}
    return [next(node for whole, node in by_id.items() if whole.startswith(owner))
            for owner in key_info(nodes[0], key)[b"owner_ids"]]


def block_records(node):
    return node("INFO", "dynamo")["block_records"]


def add_tag_rules(nodes):
    """The teams of `left:*` and `right:*` share one node, which is not the coordinator of `right:*`."""
    teams = {tag: owners_of(tag, nodes) for tag in map(str, range(200))}
    left, right = next((a, b) for a, b in itertools.permutations(teams, 2)
                       if len({*teams[a], *teams[b]}) == len(nodes) and teams[b][0] not in teams[a])
    for rule in (("job:*", "jobs"), ("cart:{*}:*",), ("left:*", left), ("right:*", right)):
        nodes[0]("CLUSTER", "TAG", "ADD", *rule)
    nodes[0]("CLUSTER", "COMMIT")
    nodes[0]("CLUSTER", "WAIT", 60)


def leave_open_intents(nodes):
    """Stops one spanning block after its commit and another one before it. Returns the block records of each node."""
    left, right = owners_of(COMMITTED[0], nodes), owners_of(COMMITTED[1], nodes)
    gateway, followers = right[0], left[1:]
    for _, keys in itertools.product(range(3), (COMMITTED, PREPARED)):  # then the coordinators need no read
        gateway("EVAL", NO_TRANSFER, 2, *keys)
    until(lambda: not any(map(block_records, nodes)))
    # The left team gets the outcome of one block and the intent of the other. The right team gets one intent.
    expected = [2 * (node in left) + (node in right) for node in nodes]

    def await_records(stopped):
        until(lambda: all(node in stopped or block_records(node) == count for node, count in zip(nodes, expected)), 5)

    # Without its followers the left team ends no decision, so both blocks wait.
    for node in followers:
        node.process.send_signal(signal.SIGSTOP)
    for keys in (COMMITTED, PREPARED):
        with contextlib.suppress(redis.TimeoutError):
            redis.Redis("127.0.0.1", gateway.port, socket_timeout=0.05).eval(TRANSFER, 2, *keys)
    await_records(followers)
    # The decisions end, but without the gateway no block takes its next step.
    gateway.process.send_signal(signal.SIGSTOP)
    for node in followers:
        node.process.send_signal(signal.SIGCONT)
    await_records([gateway])
    return expected


def write(nodes, directory, names):
    write_first(nodes[0])
    if names == FIVE:
        add_tag_rules(nodes)
    if len(nodes) == 1:
        nodes[0]("ACL", "SAVE")
    for node in nodes:
        node("SAVE")
        node.process.terminate()
        node.process.wait()
        node.start()
        until(lambda: is_whole(nodes))
    write_later(nodes[-1])
    if len(nodes) == 1:
        nodes[0]("ACL", "SAVE")
    time.sleep(2)  # users and functions reach the other members
    if names == MEMBERS:
        leave_a_doubt(nodes)
    open_records = leave_open_intents(nodes) if names == FIVE else []
    for node in nodes:
        node.kill()
    for node, name in zip(nodes, names):
        (directory / name).mkdir(parents=True)
        for pattern in ("cartwheel.format", "data.mdb", "log-*"):  # each start writes the other files anew
            for file in node.directory.glob(pattern):
                shutil.copy(file, directory / name)
    for node, count in zip(nodes, open_records):  # without its peers, a node ends no block
        node.start()
        assert block_records(node) == count, "the intents are not open on the disk"
        node.kill()
    check_forms(Forms([directory / name for name in names]))


def check_forms(forms):
    for key in ("spliced early", "spliced twice", "large filter"):
        assert SPLICED in forms.formats_of(key), f"{key} is not spliced in the data file"
    for key in ("spliced twice", "large filter"):
        assert forms.has_splice_in_log(key), f"{key} has no splice in the log"
    for key in ("large document", "trimmed list", "trimmed stream"):
        assert forms.formats_of(key) == {ROOT_OF_DOCUMENT_OR_TRIM}, f"{key} has another root"
    assert forms.formats_of("small document") == {DOCUMENT}, "the small document is not in one record"
    assert len(set(forms.page_ranges_of("large document"))) > 1, "the large document is not in pages"
    assert max(map(len, forms.records_of("bitmap"))) < 1000, "the bitmap is not sparse"
    coarse_range_bytes = 16
    assert max(map(len, forms.page_ranges_of("trimmed stream"))) > coarse_range_bytes, "the stream has no fine place"


def write_backup(lab, directory):
    """The newest full backup has the first writes, and files of changes have the later ones."""
    location = lab.directory / "backup"
    nodes = lab.cluster(3, "--backup", location, *PATIENT[:4])
    until(lambda: nodes[0].info("backup_last_time"))
    write_first(nodes[0])
    nodes[0]("DYN.BACKUP", "NOW")
    write_later(nodes[-1])
    await_backup(nodes[0])
    time.sleep(2)  # users and functions reach the writer
    await_backup(nodes[0])
    for node in nodes:
        node.kill()
    shutil.copytree(location, directory / "backup")
    status, report = tool("--check-backup", directory / "backup")
    assert status == 0, report


def region_of(name):
    return ["--cluster-region", name[:-1]] if name in REGIONS else []


class Release02(unittest.TestCase):
    stored = STORED / "0.2"
    keys = 10
    users = [b"default", b"reader"]

    def setUp(self):
        self.lab = self.enterContext(Lab())

    def start(self, name, *options):
        return self.lab.cartwheel("--dir", shutil.copytree(self.stored / name, self.lab.directory / name), *options)

    def open_cluster(self, names, expect_of_first=lambda node: None):
        """On other ports than it had. `expect_of_first` gets the first node before any other one runs."""
        ports = [free_port() for _ in names]
        join = ",".join(f"127.0.0.1:{port}" for port in ports)
        nodes = []
        for name, port in zip(names, ports):
            nodes.append(self.start(name, "--cluster-join", join, "--cluster-port", port, *SECRET, *PATIENT,
                                    *region_of(name)))
            if len(nodes) == 1:
                expect_of_first(nodes[0])
        until(lambda: is_whole(nodes))
        until(lambda: all(node("CLUSTER NODES").count(b" connected") == len(names) for node in nodes))
        for node in nodes:
            self.expect_everything(node)
        until(lambda: b"hold the same" in nodes[0]("CLUSTER VERIFY"))
        return nodes

    def expect_everything(self, node):
        for key, items in (("large", ITEMS[1:]), ("small", ITEMS[1:3])):
            self.assertEqual(node("LRANGE", f"{key} list", 0, -1), items)
            self.assertEqual(sorted(node("SMEMBERS", f"{key} set")), items)
            self.assertEqual(node("HLEN", f"{key} hash"), len(items))
            self.assertEqual(list(map(int, node("HMGET", f"{key} hash", *items))), [1001, *range(2, len(items) + 1)])
            self.assertEqual(node("ZRANGE", f"{key} zset", 0, -1), items[::-1])
        self.assertEqual(node("DBSIZE"), self.keys)
        self.assertEqual(node("MGET", "lock", "counter", "deleted"), [b"anna", b"42", None])
        self.assertEqual(node("PEXPIRETIME", "lock"), YEAR_2100)
        self.assertIsNone(node("SET", "lock", "bert", "NX"))
        for function in ("early", "late"):
            self.assertEqual(node("FCALL", function, 1, "large list"), len(ITEMS) - 1)
        self.assertEqual(node("ACL", "USERS"), self.users)
        reader = node.connect(username="reader", password="secret")
        self.assertEqual(reader.execute_command("LLEN", "small list"), 2)
        self.assertRaises(redis.exceptions.NoPermissionError, reader.execute_command, "LLEN", "large list")

    def test_the_data_of_a_lone_node_open(self):
        node = self.start("alone", "--aclfile", self.stored / "users.acl")
        self.expect_everything(node)
        node("RPUSH", "large list", "more")
        node.kill()
        node.start()
        self.assertEqual(node("LRANGE", "large list", -2, -1), [ITEMS[-1], b"more"])

    def test_the_data_of_three_nodes_open(self):
        self.open_cluster(MEMBERS)


class Release03(Release02):
    stored = STORED / "0.3"
    keys = 18

    def expect_everything(self, node):
        super().expect_everything(node)
        for key, items in SIZES:
            entries = [[b"%d-1" % i, [b"item", item]] for i, item in enumerate(items, 1)]
            self.assertEqual(node("XRANGE", f"{key} stream", "-", "+"), entries[1:])
            self.assertEqual(node("XPENDING", f"{key} stream", "workers"), [1, b"2-1", b"2-1", [[b"anna", b"1"]]])
            self.assertIn(b"2-1", node("XINFO", "GROUPS", f"{key} stream")[0])
            self.assertEqual(node("HPEXPIRETIME", f"{key} session", "FIELDS", 3, *items[:3]), [-2, YEAR_2100, -1])
            self.assertEqual(sorted(node("HKEYS", f"{key} session")), items[1:])
        for key, visitors in VISITORS.items():
            node("PFADD", "fresh", *visitors, *["one more"] * (key == "sparse"))
            self.assertEqual(node("PFCOUNT", key), node("PFCOUNT", "fresh"))
            node("DEL", "fresh")
        # Of three nodes, one has a transfer in doubt.
        self.assertIn(node("EVAL", "return redis.call('mget', unpack(KEYS))", 2, *ACCOUNTS),
                      ([b"100", b"100"], [b"50", b"150"]))

    def test_the_data_of_five_nodes_open(self):
        self.open_cluster(FIVE)

    def test_the_data_of_two_regions_open(self):
        nodes = self.open_cluster(REGIONS)
        self.assertEqual([node.info("region") for node in nodes], [name[:-1] for name in REGIONS])
        self.assertEqual(nodes[-1]("CLUSTER HOME"), b"east")


class Release04(Release03):
    stored = STORED / "0.4"
    keys = 38
    users = [b"default", b"reader", b"tenant"]
    after_commit = [b"100", b"100"]

    def expect_everything(self, node):
        super().expect_everything(node)
        self.expect_documents_and_filters(node)
        self.expect_long_strings(node)
        self.expect_trims_and_producers(node)
        for keys in GROUPS.values():
            self.assertEqual(node("MGET", *keys), [key.encode() for key in keys])
        self.assertEqual(node("MGET", *COMMITTED), self.after_commit)
        self.assertEqual(node("MGET", *PREPARED), [b"100", b"100"])
        tenant = node.connect(username="tenant", password="secret", db=1)
        self.assertEqual(tenant.get("of the tenant"), b"later")
        self.assertRaises(redis.exceptions.NoPermissionError, tenant.execute_command, "SELECT", 2)

    def expect_documents_and_filters(self, node):
        for key, items in SIZES:
            document = document_of(items[1:]) | {"visits": 2}
            del document["gone"]
            self.assertEqual(list(json.loads(node("JSON.GET", f"{key} document")).items()), list(document.items()))
        for key in FILTERS:
            self.assertEqual(node("BF.MEXISTS", key, *ITEMS, "never added"), [1] * len(ITEMS) + [0])
        # The small filter has mistaken one item for an earlier one.
        self.assertEqual([node("BF.CARD", key) for key in FILTERS], [len(ITEMS) - 1, len(ITEMS)])
        self.assertEqual([node("BF.INFO", key, "FILTERS") for key in FILTERS], [[3], [1]])

    def expect_long_strings(self, node):
        early = LONG[:100] + b"early" + LONG[105:]
        self.assertEqual(node("GET", "spliced early"), early)
        self.assertEqual(node("PEXPIRETIME", "spliced early"), YEAR_2100)
        self.assertEqual(node("GET", "spliced twice"),
                         early[:200] + b"later" + early[205:300] + b"last!" + early[305:] + b"end")
        self.assertTrue(node("GET", "bitmap") == b"\x01" + bytes(FAR_BIT // 8 - 1) + b"\x80")

    def expect_trims_and_producers(self, node):
        self.assertEqual(node("LRANGE", "trimmed list", 0, -1), [*ITEMS[-KEPT_BY_TRIM:], b"later"])
        entries = [[entry, [b"item", item]] for entry, item in zip(LONG_IDS, ITEMS)]
        self.assertEqual(node("XRANGE", "trimmed stream", "-", "+"), entries[-KEPT_BY_TRIM:])
        orders = [[b"%d-%d" % (YEAR_2100, i), [b"order", order]]
                  for i, order in enumerate((b"plain", b"early", b"later"))]
        for producer, (entry, (_, order)) in zip(("anna", "bert"), orders[1:]):
            self.assertEqual(node("XADD", "orders", "IDMP", producer, order, "*", "order", "again"), entry)
        self.assertEqual(node("XRANGE", "orders", "-", "+"), orders)
        info = node("XINFO", "STREAM", "orders")
        self.assertEqual([info[info.index(field) + 1] for field in (b"idmp-duration", b"idmp-maxsize")], [3600, 50])

    def expect_tag_rules(self, node):
        rules = str(node("CLUSTER", "TAG", "LIST"))
        for pattern in ("job:*", "cart:{*}:*", "left:*", "right:*"):
            self.assertIn(pattern, rules)
        for tag, keys in GROUPS.items():
            for key in (*keys, keys[0] + ":new"):
                self.assertEqual(key_info(node, key)[b"slot"], key_info(node, tag)[b"slot"])
        self.assertEqual(sorted(node("KEYS", "cart:*")), [key.encode() for key in GROUPS["anna"] + GROUPS["bert"]])

    def test_the_data_of_five_nodes_open(self):
        """They have tag rules and two open intents. The committed block lasts whole, and the other one not at all."""
        self.after_commit = [b"50", b"150"]
        nodes = self.open_cluster(FIVE, lambda first: self.assertGreater(block_records(first), 0))
        until(lambda: not any(map(block_records, nodes)))
        for node in nodes:
            self.expect_tag_rules(node)
        for keys, amounts in ((COMMITTED, [51, 151]), (PREPARED, [101, 101])):
            add = "return {redis.call('incr', KEYS[1]), redis.call('incr', KEYS[2])}"
            self.assertEqual(nodes[0]("EVAL", add, 2, *keys), amounts)
            self.assertEqual(list(map(int, nodes[-1]("MGET", *keys))), amounts)

    def restore_backup(self, start):
        location = shutil.copytree(self.stored / "backup", self.lab.directory / "backup")
        nodes = start("--backup", location)
        newest_full = [line for line in nodes[0]("DYN.BACKUP", "LIST") if b"full" in line][-1]
        restore(nodes[0], newest_full.split()[0], "COMMIT")
        self.assertEqual(nodes[-1]("LRANGE", "deleted", 0, -1), ITEMS)
        self.assertEqual(nodes[-1]("GET", "counter"), b"40")
        restore(nodes[0], "LATEST", "USERS", "COMMIT", "FORCE")  # these nodes cannot back up their present keys
        until(lambda: all(node("ACL", "USERS") == self.users and len(node("FUNCTION", "LIST")) == 2 for node in nodes))
        for node in nodes:
            self.expect_everything(node)

    def test_long_values_are_the_same_in_chunks(self):
        node = self.start("alone", "--collection-page-bytes", 32)
        node("SETBIT", "bitmap", 7, 0)
        node("SETBIT", "bitmap", 7, 1)
        node("SETRANGE", "spliced early", 100, "early")
        self.expect_long_strings(node)
        self.assertEqual(node("BF.ADD", "large filter", "in chunks"), 1)
        self.assertEqual(node("BF.MEXISTS", "large filter", *ITEMS, "never added"), [1] * len(ITEMS) + [0])
        self.assertEqual(node("BF.CARD", "large filter"), len(ITEMS) + 1)
        for key in "bitmap", "spliced early", "large filter":
            info = node("DYN.KEYINFO", key)
            self.assertGreater(info[info.index(b"pages") + 1], 0, key)

    def test_a_lone_node_restores_the_backup(self):
        self.restore_backup(lambda *options: [self.lab.cartwheel(*options)])

    def test_three_nodes_restore_the_backup(self):
        self.restore_backup(lambda *options: self.lab.cluster(3, *options, *PATIENT))


if __name__ == "__main__":
    if sys.argv[1:2] != ["--write"]:
        unittest.main()
    target = Path(sys.argv[2])
    with Lab() as lab:
        users = lab.directory / "users.acl"  # a lone node keeps its users in a file, a cluster with its data
        users.touch()
        write([lab.cartwheel("--aclfile", users)], target, ["alone"])
        shutil.copy(users, target)
        for members in (MEMBERS, FIVE, REGIONS):
            write(lab.cluster(len(members), *SECRET, *PATIENT[:4], linked=b" connected",
                              each=lambda i, members=members: region_of(members[i])), target, members)
        write_backup(lab, target)
