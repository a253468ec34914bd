"""Backups of real servers in a directory. backup_long_test.py has those that take minutes, and S3."""
import os
import time
import unittest

import redis

from backups import Load, await_backup, restore, start, tool, writer_among
from lab import Lab, free_port, until
from moving_in import ask_all, contents, differing_keys, fill

LIBRARY = "#!lua name=library\nredis.register_function('one', function() return 1 end)"


class Case(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())
        self.location = self.lab.directory / "backups"

    def start(self, count, *options):
        nodes = start(self.lab, count, "--backup", self.location, *options)
        until(lambda: nodes[0].info("backup_last_time"))
        return nodes

    def restore_parts(self, node):
        other = node.connect(db=1)
        for client in node.client, other:
            client.mset({"a1": "old", "b": "old"})
        node("DYN.BACKUP", "NOW")
        then = node("DYN.BACKUP", "LIST")[-2].split()[0]
        for client in node.client, other:
            client.mset({"a1": "new", "a2": "new", "b": "new"})
        restore(node, then, "MATCH", "a*", "DB", 1, "COMMIT")
        self.assertEqual(node("MGET", "a1", "a2", "b"), [b"new"] * 3)
        restore(node, then, "DB", 0, "COMMIT")
        self.assertEqual(node("MGET", "a1", "a2", "b"), [b"old", None, b"old"])
        self.assertEqual(other.mget("a1", "a2", "b"), [b"old", None, b"new"])


class Alone(Case):
    def test_a_flush_is_undone_and_so_is_the_restore(self):
        [node] = self.start(1)
        fill(node, 500)
        node("FUNCTION", "LOAD", LIBRARY)
        before = set(contents(node, True))
        node.client.pipeline().set("later", 1).flushall().set("later", 2).execute()
        node("FUNCTION", "FLUSH")
        plan = restore(node, "BEFORE-FLUSH")
        self.assertIn("restore 500 keys", plan)
        self.assertEqual(node("DBSIZE"), 1)
        node(*plan.split("run: ")[1].split())
        self.assertEqual(set(contents(node, True)), before)
        self.assertEqual(node("FCALL", "one", 0), 1)
        [line] = [line for line in node("DYN.BACKUP", "LIST") if b"before a restore" in line]
        restore(node, line.split()[0], "COMMIT")
        self.assertEqual(node("KEYS", "*"), [b"later"])

    def test_a_pattern_or_a_database_leaves_the_other_keys_alone(self):
        self.restore_parts(*self.start(1, "--save", ""))

    def test_streams_come_back_with_their_idempotent_producers(self):
        def add_all():
            return list(ask_all(node.client, (("XADD", f"stream:{size}", "IDMP", i % 3, i, "*", "field", "x" * 200)
                                              for size in sizes for i in range(size))))

        [node], sizes = self.start(1), (2, 9000)
        for size in sizes:
            node("XGROUP", "CREATE", f"stream:{size}", "group", 0, "MKSTREAM")
            node("XCFGSET", f"stream:{size}", "IDMP-DURATION", 3600, "IDMP-MAXSIZE", 3000)
        ids = add_all()
        node("FLUSHALL")
        restore(node, "BEFORE-FLUSH", "COMMIT")
        self.assertTrue(add_all() == ids)

    def test_no_earlier_flush_stands_in_for_that_of_a_script(self):
        [node] = self.start(1)
        node("SET", "key", "first")
        node("FLUSHALL")
        node("SET", "key", "second")
        node("DYN.BACKUP", "NOW")
        node("EVAL", "redis.call('flushall')", 0)
        self.assertIn("no moment of its own", restore(node, "BEFORE-FLUSH", "COMMIT"))
        self.assertEqual(node("GET", "key"), b"second")
        output = tool("--export-backup", self.location, self.lab.directory / "out.rdb", "BEFORE-FLUSH")[1]
        self.assertIn("no moment of its own", output)

    def test_damage_is_named_and_changes_no_key(self):
        [node] = self.start(1)
        node("MSET", "a", os.urandom(1_500_000), "b", os.urandom(1_500_000))
        node("DYN.BACKUP", "NOW")
        self.assertEqual(tool("--check-backup", self.location)[0], 0)
        [part] = self.location.glob("full/*.1")
        flipped = bytearray(part.read_bytes())
        flipped[1000] ^= 1
        for harm, fault in (lambda: part.write_bytes(flipped), "has a wrong checksum"), (part.unlink, "is missing"):
            harm()
            status, output = tool("--check-backup", self.location)
            self.assertEqual(status, 1)
            self.assertIn(f"{part.name} {fault}", output)
            self.assertRaisesRegex(redis.ResponseError, f"{part.name} {fault}", restore, node, "LATEST", "COMMIT")
            self.assertEqual(node("DBSIZE"), 2)

    def test_old_backups_go_and_a_restart_begins_a_new_one(self):
        [node] = self.start(1, "--backup-keep", 1)
        first = min(self.location.glob("full/*"))
        fill(node, 100)
        node.kill()
        node.start()
        until(lambda: not first.exists())
        file = self.lab.directory / "out.rdb"
        self.assertEqual(tool("--export-backup", self.location, file, "LATEST")[0], 0)
        self.assertEqual(differing_keys(self.lab.redis(file=file), node), [])

    def test_a_bucket_that_is_away_is_shown_and_its_credentials_are_not(self):
        os.environ.update(AWS_ACCESS_KEY_ID="hidden-id", AWS_SECRET_ACCESS_KEY="hidden-secret", no_proxy="*")
        node = self.lab.cartwheel("--backup", f"http://127.0.0.1:{free_port()}/bucket")
        self.assertIn("s3://bucket/latest", until(lambda: node.info("backup_error")))
        self.assertEqual(node("FLUSHALL"), b"OK")
        self.assertRaisesRegex(redis.ResponseError, "connect", node, "DYN.BACKUP", "NOW")
        status, output = tool("--check-config", "--backup", "https://hidden:hidden@127.0.0.1/bucket")
        self.assertEqual(status, 1)
        self.assertNotIn("hidden", output + node.log.read_text() + str(node("INFO")))


class Cluster(Case):
    def test_a_pattern_or_a_database_leaves_the_other_keys_alone(self):
        self.restore_parts(self.start(5)[0])

    def test_a_flush_under_load_is_undone_after_the_writer_has_died(self):
        nodes = self.start(5)
        with Load(nodes[:3]) as load:
            await_backup(nodes[0])
            self.assertEqual(load.errors, [])
            writer = writer_among(nodes)
            full = max(self.location.glob("full/*Z"))
            writer.kill()
            nodes.remove(writer)
            await_backup(nodes[0])
            sent = time.time()
            nodes[0]("FLUSHALL")
            done = time.time()
        restore(nodes[1], "BEFORE-FLUSH", "COMMIT")
        load.check(nodes[2], sent, done)
        self.assertEqual(max(self.location.glob("full/*")), full, "the next writer needs no full backup")

    def test_another_cluster_restores_the_backups_and_writes_none_until_it_is_told(self):
        [old] = self.start(1)
        fill(old, 200)
        old("ACL", "SETUSER", "ann", "on", ">word", "+get", "~a*", "(+set ~b*)")
        old("DYN.BACKUP", "NOW")
        nodes = start(self.lab, 3, "--backup", self.location)
        until(lambda: "another cluster" in nodes[0].info("backup_error"))
        restore(nodes[0], "LATEST", "USERS", "COMMIT")
        nodes[1]("SET", "in no backup", 1)
        self.assertRaisesRegex(redis.ResponseError, "could not be undone", restore, nodes[0], "LATEST", "COMMIT")
        self.assertEqual(nodes[1]("GET", "in no backup"), b"1")
        restore(nodes[0], "LATEST", "COMMIT", "FORCE")
        self.assertEqual(differing_keys(old, nodes[1]), [])
        self.assertEqual(nodes[2]("ACL", "LIST"), old("ACL", "LIST"))
        self.assertEqual(nodes[0]("DYN.BACKUP", "NOW", "TAKEOVER"), b"OK")
        self.assertRaisesRegex(redis.ResponseError, "another cluster|has changed", old, "DYN.BACKUP", "NOW")


if __name__ == "__main__":
    unittest.main()
