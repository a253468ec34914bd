"""Imports from a replica, an old Redis and a Redis Cluster: a cutover is right, or says why it cannot be."""
import contextlib
import re
import socket
import threading
import unittest

import redis
from lab import Lab, free_port, until
from moving_in import differing_keys


class OlderVersion(contextlib.AbstractContextManager):
    """A proxy in front of a Redis, whose INFO it makes tell another version."""

    def __init__(self, source, version):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port, self.source, self.line = self.listener.getsockname()[1], source, b"redis_version:%s\r\n" % version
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
        """The reply keeps its length, as the new line takes the place of two."""
        with sender, contextlib.suppress(OSError):
            while part := sender.recv(1 << 16):
                receiver.sendall(re.sub(rb"redis_version:.*\n.*\n",
                                        lambda old: self.line.ljust(len(old[0]) - 2, b"#") + b"\r\n", part))
            receiver.shutdown(socket.SHUT_WR)


class WithLab(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())

    def follow(self, source):
        node = self.lab.cartwheel()
        node("DYN.IMPORT", "FROM", "127.0.0.1", source.port)
        until(lambda: node.info("import_state") == "following")
        return node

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
            node = self.follow(self.enterContext(OlderVersion(source, version)))
            self.assert_refused("before Redis 6.2.7.*NOFENCE", node, "CUTOVER")
            source("SET", "still", version)
            node("DYN.IMPORT", "CUTOVER", "NOFENCE")
            self.assertEqual(node("GET", "still"), version)
        self.follow(self.enterContext(OlderVersion(source, b"6.2.10")))("DYN.IMPORT", "CUTOVER")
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


if __name__ == "__main__":
    unittest.main()
