"""Imports from a replica, an old Redis, a Redis Cluster, a Sentinel and without PSYNC.

A cutover is right, or says why it cannot be.
"""
import contextlib
import re
import socket
import threading
import unittest

import redis
from lab import REDIS, Lab, Node, free_port, until
from moving_in import Writers, differing_keys, fill
from redis_cluster import ClusterWriter, RedisCluster, slots_of_writer


class OtherInfo(contextlib.AbstractContextManager):
    """A proxy in front of a Redis that replaces a pattern in requests and replies, by a text of the same length."""

    def __init__(self, source, pattern, replacement):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port, self.source, self.change = self.listener.getsockname()[1], source, (pattern, replacement)
        threading.Thread(target=self.accept, daemon=True).start()

    def __exit__(self, *_):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                ends = self.listener.accept()[0], socket.create_connection(("127.0.0.1", self.source.port))
                for pair in (ends, ends[::-1]):
                    threading.Thread(target=self.carry, args=pair, daemon=True).start()

    def carry(self, sender, receiver):
        with sender, contextlib.suppress(OSError):
            while part := sender.recv(1 << 16):
                receiver.sendall(re.sub(*self.change, part))
            receiver.shutdown(socket.SHUT_WR)


def older_version(source, version):
    """The new line takes the place of two."""
    line = b"redis_version:%s\r\n" % version
    return OtherInfo(source, rb"redis_version:.*\n.*\n", lambda old: line.ljust(len(old[0]) - 2, b"#") + b"\r\n")


class WithLab(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())

    def follow(self, source, *options, node=None):
        node = node or self.lab.cartwheel()
        node("DYN.IMPORT", "FROM", "127.0.0.1", source.port, *options)
        until(lambda: node.info("import_state") in ("following", "failed"))
        self.assertEqual(node.info("import_error"), "")
        return node

    def compare(self, node, source):
        reply = node("DYN.IMPORT", "COMPARE", "127.0.0.1", source.port)
        return {name.decode(): value for name, value in zip(reply[::2], reply[1::2])}

    def assert_refused(self, why, node, *words):
        self.assertRaisesRegex(redis.ResponseError, why, node, "DYN.IMPORT", *words)


class Single(WithLab):
    def master_and_replica(self):
        master = self.lab.redis()
        replica = self.lab.redis("--replicaof", "127.0.0.1", master.port, "--repl-diskless-sync", "no")
        until(lambda: replica.info("master_link_status") == "up")
        return master, replica

    def test_the_stream_of_a_replica_goes_on_in_the_database_that_its_snapshot_names(self):
        master, replica = self.master_and_replica()
        master("SET", "k", "of database 0")
        writer, reader = master.connect(db=2), replica.connect(db=2)
        writer.set("k", "old")
        until(lambda: reader.get("k") == b"old")
        node = self.follow(replica)
        writer.set("k", "new")
        until(lambda: reader.get("k") == b"new")
        node("DYN.IMPORT", "CUTOVER", "NOFENCE")
        self.assertEqual(differing_keys(master, node), [])

    def test_a_replica_with_writes_of_its_own_fails_the_cutover(self):
        _, replica = self.master_and_replica()
        node = self.follow(replica)
        replica("CONFIG", "SET", "replica-read-only", "no")
        replica("SET", "only", "there")
        self.assert_refused("replica that takes writes", node, "CUTOVER", "NOFENCE")

    def test_a_redis_whose_scripts_pass_the_fence_needs_nofence(self):
        source = self.lab.redis("--repl-diskless-sync", "no")
        for version in (b"6.0.9", b"6.2.6"):
            node = self.follow(self.enterContext(older_version(source, version)))
            self.assert_refused("before Redis 6.2.7.*NOFENCE", node, "CUTOVER")
            source("SET", "still", version)
            node("DYN.IMPORT", "CUTOVER", "NOFENCE")
            self.assertEqual(node("GET", "still"), version)
        self.follow(self.enterContext(older_version(source, b"6.2.10")))("DYN.IMPORT", "CUTOVER")
        self.assertRaisesRegex(redis.ResponseError, "NOREPLICAS", source, "SET", "too", "late")


class Cluster(WithLab):
    KEYS = [f"{{b}}{number}" for number in range(10)]
    SLOT = 3300

    @classmethod
    def setUpClass(cls):
        """Two primaries. A new cluster takes seconds to serve, so the tests share one."""
        lab = cls.enterClassContext(Lab())
        cls.old, cls.new = (lab.redis("--cluster-enabled", "yes", "--cluster-port", free_port(),
                                      "--repl-diskless-sync", "no") for _ in range(2))
        cls.old("CLUSTER", "ADDSLOTSRANGE", 0, 8191)
        cls.new("CLUSTER", "ADDSLOTSRANGE", 8192, 16383)
        cls.old("CLUSTER", "MEET", "127.0.0.1", cls.new.port, cls.new.option("--cluster-port"))
        until(lambda: all(b"cluster_state:ok" in each("CLUSTER", "INFO") for each in (cls.old, cls.new)))

    def setUp(self):
        super().setUp()
        for each in (self.old, self.new):
            each("CONFIG", "SET", "min-replicas-to-write", 0)
            each("FLUSHALL")
            each("CLUSTER", "SETSLOT", self.SLOT, "STABLE")
        self.old("MSET", *(word for key in self.KEYS for word in (key, 1)))

    def move_keys(self):
        self.new("CLUSTER", "SETSLOT", self.SLOT, "IMPORTING", self.old("CLUSTER", "MYID"))
        self.old("CLUSTER", "SETSLOT", self.SLOT, "MIGRATING", self.new("CLUSTER", "MYID"))
        self.old("MIGRATE", "127.0.0.1", self.new.port, "", 0, 60_000, "KEYS", *self.KEYS)

    def test_a_primary_whose_slots_stand_still_is_imported(self):
        node = self.follow(self.old)
        self.old("DEL", self.KEYS[0])
        node("DYN.IMPORT", "CUTOVER")
        self.assertEqual(sorted(node("KEYS", "*")), sorted(self.old("KEYS", "*")))

    def test_keys_that_move_fail_the_imports_of_both_primaries_and_leave_no_fence(self):
        nodes = [self.follow(self.old), self.follow(self.new)]
        self.move_keys()
        for node, source in zip(nodes, (self.old, self.new)):
            self.assert_refused("slots of the source have moved", node, "CUTOVER")
            self.assertEqual(source("CONFIG", "GET", "min-replicas-to-write")[1], b"0")
        self.assert_refused("are moving", self.lab.cartwheel(), "FROM", "127.0.0.1", self.old.port)

    def test_keys_that_came_between_two_looks_at_the_slots_fail_the_import(self):
        node = self.follow(self.new)
        self.new("RESTORE-ASKING", "{a}", 0, self.old("DUMP", self.KEYS[0]))  # as MIGRATE sends it
        self.assert_refused("slots of the source have moved", node, "CUTOVER")

    def test_a_slot_that_has_left_fails_the_cutover(self):
        node = self.follow(self.old)
        self.old("CLUSTER", "DELSLOTS", 0)
        try:
            self.assert_refused("slots of the source have moved", node, "CUTOVER")
        finally:
            self.old("CLUSTER", "ADDSLOTS", 0)
            until(lambda: b"cluster_state:ok" in self.old("CLUSTER", "INFO"))

    def test_a_flush_of_one_primary_deletes_no_key_of_another(self):
        node = self.follow(self.new)
        node("SET", self.KEYS[0], "as the import of the other primary writes it")
        self.new("FLUSHALL")
        self.assert_refused("flushall.*other primaries", node, "CUTOVER")
        self.assertEqual(node("EXISTS", self.KEYS[0]), 1)


class WholeCluster(WithLab):
    def setUp(self):
        super().setUp()
        self.source = RedisCluster(self.lab, 3)
        self.source.fill(2000)
        self.first, self.second, self.third = self.source.primaries

    def assert_same(self, node):
        comparison = self.compare(node, self.second)
        self.assertEqual(comparison["examples"], [])
        self.assertEqual(comparison["equal"], sum(each("DBSIZE") for each in self.source.primaries))

    def reshard(self, slots):
        for slot in slots:
            primaries = self.source.primaries
            self.source.move(slot, primaries[primaries.index(self.source.owners[slot]) - 1])

    def test_slots_move_to_and_fro_and_to_a_new_primary_under_load(self):
        writer, nodes, slots = ClusterWriter(self.source), self.lab.cluster(3), slots_of_writer()
        self.source.move(slots[0], self.source.primaries[self.source.primaries.index(self.source.owners[slots[0]]) - 1],
                         finishes=False)
        self.follow(self.first, "CLUSTER", node=nodes[0])
        self.reshard(slots[1:50])
        self.source.primaries.append(self.source.add_node())
        self.source.await_agreement()
        for slot in slots[40:70]:
            self.source.move(slot, self.source.primaries[3])
        self.reshard(slots[1:50])
        until(lambda: nodes[0].info("import_primaries") == 4 and nodes[0].info("import_state") == "following")
        self.assertEqual(nodes[0]("DYN.IMPORT", "CUTOVER"), b"OK")
        writer.stop()
        self.assertGreater(writer.writes, 100)
        self.assert_same(nodes[1])
        for primary in self.source.primaries:
            self.assertEqual(primary("CONFIG", "GET", "min-replicas-to-write")[1], b"1000000")

    def test_a_primary_dies_and_another_is_flushed(self):
        replica = self.source.add_replica(self.first)
        node, writer = self.follow(self.first, "CLUSTER"), ClusterWriter(self.source)
        until(lambda: writer.writes > 300)
        self.third("FLUSHALL")
        self.first.kill()
        self.source.primaries[0] = replica
        self.source.owners = [replica if owner is self.first else owner for owner in self.source.owners]
        until(lambda: replica.info("role") == "master" and replica.info("connected_slaves") == 1)
        writes = writer.writes
        until(lambda: writer.writes > writes + 300 and node.info("import_state") == "following")
        self.assertEqual(node("DYN.IMPORT", "CUTOVER"), b"OK")
        writer.stop()
        self.assert_same(node)

    def test_slots_move_while_psync_and_config_are_forbidden(self):
        for primary in self.source.primaries:
            primary("ACL", "SETUSER", "default", "-psync", "-sync", "-config")
        writer = ClusterWriter(self.source)
        node = self.follow(self.first, "CLUSTER")
        self.reshard(slots_of_writer()[:50])
        self.assert_refused("cannot be fenced.*NOFENCE", node, "CUTOVER")
        writer.stop()
        self.assertEqual(node("DYN.IMPORT", "CUTOVER", "NOFENCE"), b"OK")
        self.assert_same(node)


class RedisSentinel(Node):
    def start(self):
        self.command[1:1] = [self.lab.directory / "sentinel.conf", "--sentinel"]
        super().start()


class Sentinel(WithLab):
    def test_its_primary_is_followed_through_a_failover(self):
        primary = self.lab.redis()
        fill(primary, 2000)
        replica = self.lab.redis("--replicaof", "127.0.0.1", primary.port)
        until(lambda: replica.info("master_link_status") == "up")
        (self.lab.directory / "sentinel.conf").write_text(
            f"sentinel monitor main 127.0.0.1 {primary.port} 1\nsentinel down-after-milliseconds main 1000\n"
            f"sentinel monitor other 127.0.0.1 {self.lab.redis().port} 1\n")
        sentinel = RedisSentinel(self.lab, REDIS, "redis-server", ())
        self.assert_refused('add MASTER.*"main" "other"', self.lab.cartwheel(), "FROM", "127.0.0.1", sentinel.port)
        node = self.follow(sentinel, "MASTER", "main")
        until(lambda: b"ok" in sum(sentinel("SENTINEL", "REPLICAS", "main"), []))
        primary("INCR", "key:5")
        primary.kill()
        until(lambda: replica.info("role") == "master" and replica.info("connected_slaves") == 1)
        replica("INCR", "key:5")
        until(lambda: node.info("import_state") == "following")
        self.assertEqual(node("DYN.IMPORT", "CUTOVER"), b"OK")
        self.assertEqual(differing_keys(replica, node), [])


class WithoutReplication(WithLab):
    def source(self, *rules, options=()):
        source = self.lab.redis(*options)
        fill(source, 2000)
        source("XGROUP", "CREATE", "stream", "group", 0, "MKSTREAM")
        source("XADD", "stream", "*", "a", 1)
        source("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('one', function() return 1 end)")
        source("ACL", "SETUSER", "default", "-psync", "-sync", *rules)
        return source

    def change_and_cut_over(self, source, node):
        source("DEL", "key:1")
        source("RPUSH", "key:7", "more")
        source("MOVE", "key:2", 1)
        source("XREADGROUP", "GROUP", "group", "consumer", "STREAMS", "stream", ">")
        self.assertEqual(node("DYN.IMPORT", "CUTOVER", "NOFENCE"), b"OK")
        self.assertEqual(differing_keys(source, node), [])
        self.assertEqual(node("FCALL", "one", 0), 1)

    def test_notifications_lose_no_write_under_load(self):
        source, node = self.source(options=("--notify-keyspace-events", "KA")), self.lab.cartwheel()
        writers = Writers(source, node)
        self.assertEqual(self.follow(source, node=node).info("import_method"), "notifications")
        source("CLIENT", "KILL", "TYPE", "pubsub")
        source("DEL", "key:1")
        until(lambda: "scans its keys again" in node.log.read_text() and node.info("import_state") == "following")
        node("DYN.IMPORT", "CUTOVER")
        acknowledged, counted, _ = writers.move()
        self.assertEqual(counted, acknowledged)
        self.assertEqual(differing_keys(source, node), [])

    def test_notifications_that_are_off_for_a_moment_or_for_good_lose_no_write(self):
        for afterwards in ("KEAm", "Ex"):
            source = self.source(options=("--notify-keyspace-events", "KEAm"))
            node = self.follow(source)
            pipeline = source.connect().pipeline()
            pipeline.config_set("notify-keyspace-events", "").set("unheard", 1).delete("key:1").get("missing")
            pipeline.config_set("notify-keyspace-events", afterwards).execute()
            node("DYN.IMPORT", "CUTOVER")
            self.assertEqual(differing_keys(source, node), [])

    def test_notifications_that_go_off_during_the_last_copies_do_not_stop_the_cutover(self):
        source, node = self.source(options=("--notify-keyspace-events", "KEA")), self.lab.cartwheel()

        def turn_off(request):
            if source("CONFIG", "GET", "min-replicas-to-write")[1] != b"0":
                source("CONFIG", "SET", "notify-keyspace-events", "")
            return request[0]

        # The last copies begin with FUNCTION DUMP.
        with OtherInfo(source, rb"FUNCTION\r\n\$4\r\nDUMP", turn_off) as proxy:
            self.follow(proxy, node=node)
            self.assertEqual(node("DYN.IMPORT", "CUTOVER"), b"OK")
        self.assertEqual(source("CONFIG", "GET", "notify-keyspace-events")[1], b"")
        self.assertEqual(differing_keys(source, node), [])

    def test_a_replica_that_loads_a_new_snapshot_is_compared_and_copied(self):
        primary = self.lab.redis()
        primary("MSET", "changed", 1, "deleted", 1)
        source = self.lab.redis("--replicaof", "127.0.0.1", primary.port)
        until(lambda: source("DBSIZE") == 2)
        node, other = self.follow(source, "SCAN"), self.lab.redis()
        other("MSET", "changed", 2, "new", 1)
        source("REPLICAOF", "127.0.0.1", other.port)
        until(lambda: source.info("master_link_status") == "up" and source.info("db0")["keys"] == 2)
        self.assertEqual(node("DYN.IMPORT", "CUTOVER", "NOFENCE"), b"OK")
        self.assertEqual(node("MGET", "changed", "deleted", "new"), [b"2", None, b"1"])

    def test_keys_that_were_here_before_stay_and_have_to_be_accepted(self):
        source, node = self.source(), self.lab.cartwheel()
        node("SET", "own", 1)
        self.follow(source, node=node)
        self.assert_refused("had keys before.*ACCEPT", node, "CUTOVER")
        self.assertEqual(source("SET", "not fenced", 1), b"OK")
        self.assertIn(b"had keys before", node("DYN.IMPORT", "CUTOVER", "ACCEPT"))
        self.assertEqual(node("MGET", "own", "not fenced"), [b"1", b"1"])

    def test_users_are_missed_and_come_on_request(self):
        source, nodes = self.source(), self.lab.cluster(3)
        source("ACL", "SETUSER", "shop", "on", ">word", "~shop:*", "+@all")
        self.follow(source, node=nodes[0])
        self.assert_refused('1 users.*shop.*USERS', nodes[0], "CUTOVER")
        self.assertEqual(nodes[0]("DYN.IMPORT", "CUTOVER", "USERS"), b"OK")
        self.assertEqual(nodes[2].connect(username="shop", password="word").execute_command("ACL", "WHOAMI"), b"shop")

    def test_a_source_whose_info_lists_no_databases_is_scanned_whole(self):
        source, node = self.source(), self.lab.cartwheel()
        source.connect(db=3).set("far", 1)
        with OtherInfo(source, rb"\ndb(\d+):keys=", rb"\nxx\1:xxxx=") as proxy:
            node("DYN.IMPORT", "FROM", "127.0.0.1", proxy.port, "SCAN")
            until(lambda: node.info("import_state") == "following")
            source.connect(db=5).set("late", 1)
            node("DYN.IMPORT", "CUTOVER")
        self.assertEqual(differing_keys(source, node), [])
        self.assertEqual((node.connect(db=3).get("far"), node.connect(db=5).get("late")), (b"1", b"1"))

    def test_tracking_stands_in_for_notifications_and_a_flush_is_seen(self):
        source = self.source("-config")
        source.connect(db=2).set("flushed", 1)
        node = self.follow(source)
        self.assertEqual(node.info("import_method"), "tracking")
        source.connect(db=2).flushdb()
        self.change_and_cut_over(source, node)

    def test_without_either_it_says_so_and_the_cutover_copies_all_again(self):
        source, node = self.source("-config", "-client"), self.lab.cartwheel()
        self.assertIn(b"copies all keys again", node("DYN.IMPORT", "FROM", "127.0.0.1", source.port))
        until(lambda: node.info("import_state") == "following")
        self.change_and_cut_over(source, node)

    def test_a_source_that_forbids_dump_too_fails_the_import(self):
        node = self.lab.cartwheel()
        with contextlib.suppress(redis.ResponseError):
            node("DYN.IMPORT", "FROM", "127.0.0.1", self.source("-dump").port)
        until(lambda: node.info("import_state") == "failed")
        self.assertIn("NOPERM", str(node.info("import_error")))


class Inspections(WithLab):
    def test_a_comparison_finds_each_kind_of_difference(self):
        source = self.lab.redis()
        fill(source, 2000)
        nodes = self.lab.cluster(3)
        self.follow(source, node=nodes[0])("DYN.IMPORT", "CUTOVER")
        for line in ("LSET key:7 12345 x", "ZINCRBY key:19 1e-9 x", "HSET key:16 field1 x", "PERSIST key:14",
                     "DEL key:1",
                     "MOVE key:2 3"):
            nodes[0](*line.split())
        comparison = self.compare(nodes[1], source)
        self.assertIn(b'only_here: the key "key:2" of database 3', comparison.pop("examples"))
        self.assertEqual(comparison, {"equal": 1994, "different": 7, "other_value": 3, "other_expiry": 1,
                                      "only_at_source": 2, "only_here": 1})

    def test_a_check_names_what_would_not_work(self):
        source, node = self.lab.redis("--databases", 32), self.lab.cartwheel()
        fill(source, 100)
        check = ["DYN.IMPORT", "CHECK", "127.0.0.1", source.port]
        self.assertRegex(node(*check), rb'(?s)^YES.*list: 10 keys in the sample; the largest is the key "key:7"')
        source.connect(db=20).set("k", 1)
        source("CONFIG", "SET", "maxmemory-policy", "allkeys-lfu")
        self.assertRegex(node(*check), rb"(?s)^NO.*database 20.*maxmemory-policy is allkeys-lfu there")
        self.assert_refused("connection refused", node, "CHECK", "127.0.0.1", free_port())


if __name__ == "__main__":
    unittest.main()
