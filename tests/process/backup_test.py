"""Backups of real servers in a directory, and in a mock of S3. backup_long_test.py has those that take minutes."""
import json
import os
import shutil
import time
import unittest
from unittest import mock

import redis

import s3_mock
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
        other.delete("a1")
        restore(node, then, "DB", 0, "INTO", 1, "MISSING", "COMMIT")
        self.assertEqual(other.mget("a1", "a2", "b"), [b"old", None, b"new"])

    def restore_without_room(self, nodes):
        node = nodes[0]
        node("MSET", *(each for i in range(300) for each in (i, os.urandom(50_000))))
        node("DYN.BACKUP", "NOW")
        then = node("DYN.BACKUP", "LIST")[-2].split()[0]
        node("SET", "later", 1)
        for limit, error in ("10mb", "does not fit: .*maxmemory"), ("25mb", "does not fit beside .*DELETE-FIRST"):
            nodes[-1]("CONFIG", "SET", "maxmemory", limit)
            self.assertRaisesRegex(redis.ResponseError, error, restore, node, then)
            self.assertRaisesRegex(redis.ResponseError, error + ".*nothing has changed", restore, node, then, "COMMIT")
        self.assertEqual(node("DBSIZE"), 301)
        plan = restore(node, then, "DELETE-FIRST")
        self.assertIn("would go first", plan)
        nodes[-1](*plan.split("run: ")[1].split())
        self.assertEqual((node("DBSIZE"), node("STRLEN", 299)), (300, 50_000))


class Alone(Case):
    def test_a_flush_is_undone_and_so_is_the_restore(self):
        [node] = self.start(1)
        fill(node, 500)
        node("FUNCTION", "LOAD", LIBRARY)
        before = set(contents(node, True))
        node.client.pipeline().set("later", 1).flushall().set("later", 2).execute()
        node("FUNCTION", "FLUSH")
        plan = restore(node, "BEFORE-FLUSH")
        self.assertIn("all keys, which are 1 now, and restore 500 keys", plan)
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

    def test_without_room_for_both_it_deletes_first_only_when_it_is_told_to(self):
        self.restore_without_room(self.start(1, "--save", ""))

    def test_a_copy_of_a_directory_has_a_history_of_its_own(self):
        [node] = self.start(1)
        node("SET", "owner", "both")
        node("SAVE")
        copy = self.lab.cartwheel()
        copy.kill()
        shutil.rmtree(copy.directory)
        shutil.copytree(node.directory, copy.directory)
        copy.command += ["--backup", self.location]
        copy.start()
        for each, name in [(copy, "copy"), (node, "original")] * 2:
            each("SET", "owner", name)
            each("DYN.BACKUP", "NOW")
        for each, name in (copy, b"copy"), (node, b"original"):
            restore(each, "LATEST", "COMMIT")
            self.assertEqual(each("GET", "owner"), name)
        self.assertRaisesRegex(redis.ResponseError, "several clusters", restore, self.lab.cartwheel(), "LATEST",
                               "FROM", str(self.location))

    def test_two_histories_of_one_cluster_are_continued_by_one(self):
        [node] = self.start(1)
        away = self.location.rename(self.lab.directory / "away")
        self.location.mkdir(exist_ok=True)
        until(lambda: node("INCR", "n") and any(self.location.glob("histories/*.*")), 60)
        shutil.copytree(away, self.location, dirs_exist_ok=True)
        self.assertEqual(node("DYN.BACKUP", "NOW"), b"OK")
        until(lambda: node("INCR", "n") and tool("--check-backup", self.location)[0] == 0, 60)

    def test_the_files_have_the_modes_that_the_umask_allows(self):
        self.addCleanup(os.umask, os.umask(0o007))
        self.start(1)
        self.assertEqual({path.stat().st_mode & 0o777 for path in self.location.rglob("*")}, {0o770, 0o660})

    def test_damage_is_named_and_changes_no_key(self):
        [node] = self.start(1)
        node("MSET", "a", os.urandom(1_500_000), "b", os.urandom(1_500_000))
        node("DYN.BACKUP", "NOW")
        self.assertEqual(tool("--check-backup", self.location)[0], 0)
        [part] = self.location.glob("*/full/*.1")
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
        first = min(self.location.glob("*/full/*"))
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
        self.assertIn("s3://bucket/histories/", until(lambda: node.info("backup_error")))
        self.assertRaisesRegex(redis.ResponseError, "could not be undone.*connect", node, "FLUSHALL")
        self.assertRaisesRegex(redis.ResponseError, "connect", node, "DYN.BACKUP", "NOW")
        status, output = tool("--check-config", "--backup", "https://hidden:hidden@127.0.0.1/bucket")
        self.assertEqual(status, 1)
        self.assertNotIn("hidden", output + node.log.read_text() + str(node("INFO")))


class Cluster(Case):
    def test_a_pattern_or_a_database_leaves_the_other_keys_alone(self):
        self.restore_parts(self.start(5)[0])

    def test_without_room_for_both_it_deletes_first_only_when_it_is_told_to(self):
        self.restore_without_room(self.start(3, "--save", ""))

    def test_a_restore_runs_alone_and_goes_on_without_its_node(self):
        nodes = self.start(3)
        for first in range(0, 200_000, 10_000):
            nodes[0]("MSET", *(each for i in range(first, first + 10_000) for each in (i, "then")))
        nodes[0]("DYN.BACKUP", "NOW")
        then, file = nodes[0]("DYN.BACKUP", "LIST")[-2].split()[0], self.lab.cartwheel().export()
        nodes[0]("MSET", 1, "now", "later", 1)
        runner = nodes[0].connect().connection_pool.get_connection("DYN.BACKUP")
        runner.send_command("DYN.BACKUP", "RESTORE", then, "COMMIT")
        until(lambda: nodes[1].info("block_records"))
        nodes[0].kill()
        for words in ("DYN.IMPORT", "FILE", str(file)), ("DYN.BACKUP", "RESTORE", then, "COMMIT"):
            self.assertRaisesRegex(redis.ResponseError, "a restore runs", nodes[1], *words)
        until(lambda: any("Restored 200000 keys" in node.log.read_text() for node in nodes[1:]))
        self.assertEqual((nodes[1]("DBSIZE"), nodes[2]("MGET", 1, "later")), (200_000, [b"then", None]))

    def test_tag_rules_and_options_come_back_from_another_location(self):
        old = self.start(4)
        old[0]("CLUSTER", "TAG", "ADD", "mail:*", "mail")
        until(lambda: "mail" in str(old[0]("CLUSTER", "PLAN")))
        old[0]("CLUSTER", "COMMIT")
        until(lambda: all(node("CLUSTER", "TAG", "LIST")[1] for node in old))
        old[0]("CONFIG", "SET", "lua-time-limit", 1234)
        old[0]("MSET", *(each for i in range(40) for each in (f"mail:{i}", i)))
        old[0]("DYN.BACKUP", "NOW")
        nodes, lone = start(self.lab, 4), self.lab.cartwheel()
        self.assertIn('"lua-time-limit". OPTIONS would', restore(nodes[0], "LATEST", "FROM", str(self.location)))
        for node, remark in (nodes[0], "in force again"), (lone, "are not restored"):
            self.assertIn(remark, restore(node, "LATEST", "FROM", str(self.location), "OPTIONS", "COMMIT"))
            self.assertEqual(differing_keys(old[0], node), [])
        self.assertEqual(nodes[0]("CLUSTER", "TAG", "LIST"), old[0]("CLUSTER", "TAG", "LIST"))
        until(lambda: nodes[3]("CONFIG", "GET", "lua-time-limit")[1] == b"1234")

    def test_a_node_that_sees_another_location_says_so_and_restores_nothing(self):
        places = [self.lab.directory / f"local{i}" for i in range(3)]
        nodes = self.lab.cluster(3, each=lambda i: ("--backup", places[i]))
        until(lambda: nodes[0].info("backup_last_time"))
        other = next(node for node in nodes if node is not writer_among(nodes))
        until(lambda: "must share the location" in other.info("backup_error"))
        self.assertRaisesRegex(redis.ResponseError, "must share the location", restore, other, "LATEST", "COMMIT")

    def test_a_flush_under_load_is_undone_after_the_writer_has_died(self):
        nodes = self.start(5)
        with Load(nodes[:3]) as load:
            await_backup(nodes[0])
            self.assertEqual(load.errors, [])
            writer = writer_among(nodes)
            full = max(self.location.glob("*/full/*"))
            writer.kill()
            nodes.remove(writer)
            await_backup(nodes[0])
            sent = time.time()
            nodes[0]("FLUSHALL")
            done = time.time()
        restore(nodes[1], "BEFORE-FLUSH", "COMMIT")
        load.check(nodes[2], sent, done)
        self.assertEqual(max(self.location.glob("*/full/*")), full, "the next writer needs no full backup")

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


class Bucket(unittest.TestCase):
    def setUp(self):
        self.bucket = self.enterContext(s3_mock.bucket())
        self.lab = self.enterContext(Lab())
        self.token = self.lab.directory / "token"
        self.token.write_text("token+of/pod\n")

    def start(self, prefix, **variables):
        own = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        own.update({"HOME": str(self.lab.directory), "no_proxy": "*", **variables})
        with mock.patch.dict(os.environ, own, clear=True):
            return self.lab.cartwheel("--backup", f"{self.bucket.url}/bucket/{prefix}")

    def test_backups_and_a_restore_of_many_files_go_on_while_a_tenth_of_the_requests_fail(self):
        self.bucket.failing = 0.1
        node = self.start("a b", AWS_ACCESS_KEY_ID="first-id", AWS_SECRET_ACCESS_KEY="made-up")
        until(lambda: node.info("backup_last_time"))
        other, count = node.connect(db=1), int(os.environ.get("FILES", 150))
        for number in range(count):  # each flush makes a file of changes
            node("SET", number, number)
            other.flushdb()
        await_backup(node)
        self.assertEqual(node.info("backup_failing"), 0)
        self.assertGreater(int(restore(node, "LATEST").split("The ")[1].split()[0]), count)
        node("FLUSHALL")
        restore(node, "BEFORE-FLUSH", "COMMIT")
        self.assertEqual(node("MGET", *range(count)), [b"%d" % number for number in range(count)])

    def test_the_credentials_of_a_role_are_renewed(self):
        printed, config = self.lab.directory / "printed", self.lab.directory / "config"
        config.write_text(f"[profile backups]\ncredential_process = cat '{printed}'\n")
        printed.write_text(json.dumps({"Version": 1, "AccessKeyId": "first-id", "SecretAccessKey": "made-up"}))
        nodes = [
            self.start("process", AWS_PROFILE="backups", AWS_CONFIG_FILE=str(config)),
            self.start("container", AWS_CONTAINER_CREDENTIALS_FULL_URI=self.bucket.url + "/role",
                       AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=str(self.token)),
            self.start("identity", AWS_WEB_IDENTITY_TOKEN_FILE=str(self.token), AWS_ROLE_ARN="arn:aws:iam::1:role/a",
                       AWS_ENDPOINT_URL_STS=self.bucket.url)]
        self.assertEqual([node("DYN.BACKUP", "NOW") for node in nodes], [b"OK"] * 3)
        self.bucket.key_id = "second-id"
        self.assertEqual([node("DYN.BACKUP", "NOW") for node in nodes[1:]], [b"OK"] * 2)
        self.assertRaisesRegex(redis.ResponseError, r"The key \.\.\. is no longer valid", nodes[0], "DYN.BACKUP", "NOW")
        printed.unlink()
        until(lambda: "credential_process has ended with status 1" in nodes[0].info("backup_error"))

    def test_a_location_that_would_have_to_be_guessed_is_refused(self):
        for location in "s3:bucket", "s3:/bucket", "backups", "bucket.example.invalid", "s3://bucket/a+b":
            self.assertEqual(tool("--check-config", "--backup", location)[0], 1, location)
        with mock.patch.dict(os.environ, AWS_ENDPOINT_URL_S3="127.0.0.1:9"):
            self.assertIn("must begin with https://", tool("--check-config", "--backup", "s3://bucket")[1])


if __name__ == "__main__":
    unittest.main()
