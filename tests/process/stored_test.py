"""Data that the releases 0.2 and 0.3 wrote open, alone and as clusters. stored_test.cc has those of 0.1.

A part of the changes is in the data file, and the rest is in the log of a process that was killed.
`CARTWHEEL_SERVER=PROGRAM python3 stored_test.py --write DIRECTORY` makes such directories with a release's program.
"""
import contextlib
import shutil
import signal
import sys
import time
import unittest
from pathlib import Path

import redis

from lab import PATIENT, Lab, free_port, until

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


def is_whole(nodes):
    return len(nodes) == 1 or all(node.info("min_copies") == 3 for node in nodes)


def leave_a_doubt(nodes):
    """The coordinator stores a script's writes, and no other node hears of them."""
    coordinator = max(nodes, key=lambda node: node.info("decisions"))
    for _ in range(3):  # then it decides without a read
        coordinator("EVAL", "redis.call('set', KEYS[1], 100) redis.call('set', KEYS[2], 100)", 2, *ACCOUNTS)
        time.sleep(0.1)
    for node in nodes:
        if node is not coordinator:
            node.process.send_signal(signal.SIGSTOP)
    with contextlib.suppress(redis.TimeoutError):
        redis.Redis("127.0.0.1", coordinator.port, socket_timeout=0.2).eval(TRANSFER, 2, *ACCOUNTS)


def write(nodes, directory, names):
    write_first(nodes[0])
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
    for node in nodes:
        node.kill()
    for node, name in zip(nodes, names):
        (directory / name).mkdir(parents=True)
        for pattern in ("cartwheel.format", "data.mdb", "log-*"):  # each start writes the other files anew
            for file in node.directory.glob(pattern):
                shutil.copy(file, directory / name)


def region_of(name):
    return ["--cluster-region", name[:-1]] if name in REGIONS else []


class Release02(unittest.TestCase):
    stored = STORED / "0.2"
    keys = 10

    def setUp(self):
        self.lab = self.enterContext(Lab())

    def start(self, name, *options):
        return self.lab.cartwheel("--dir", shutil.copytree(self.stored / name, self.lab.directory / name), *options)

    def open_cluster(self, names):
        """On other ports than it had."""
        ports = [free_port() for _ in names]
        join = ",".join(f"127.0.0.1:{port}" for port in ports)
        nodes = [self.start(name, "--cluster-join", join, "--cluster-port", port, *SECRET, *PATIENT, *region_of(name))
                 for name, port in zip(names, ports)]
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
        self.assertEqual(node("ACL", "USERS"), [b"default", b"reader"])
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
