"""Imports from a real Redis, and exports that it loads. REDIS_SERVER names another version, or a Valkey."""
import contextlib
import random
import shutil
import signal
import time
import unittest

import redis
from lab import PATIENT, Lab, free_port, make_certificates, until
from moving_in import Writers, busy_write, differing_keys, fill, random_write, stream_write

LIBRARY = "#!lua name=library\nredis.register_function('one', function() return 1 end)"


class WithRedis(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())
        self.source = self.lab.redis()
        fill(self.source, 2000)

    def follow(self, node):
        node("DYN.IMPORT", "FROM", "localhost", self.source.port)
        self.reach(node, "following")
        return node

    def reach(self, node, state):
        until(lambda: node.info("import_state") in (state, "failed"))
        self.assertEqual(node.info("import_state"), state, node.info("import_error"))

    def refused(self, text, node, *words):
        self.assertRaisesRegex(redis.ResponseError, text, node, *words)

    def assert_equal_to_source(self, node):
        self.assertEqual(differing_keys(self.source, node), [])


class Live(WithRedis):
    def test_no_write_is_lost_though_a_node_dies_and_the_connection_breaks(self):
        nodes = self.lab.cluster(3)
        writers = Writers(self.source, nodes[1], rest_s=0.01)
        self.follow(nodes[0])
        nodes[2].kill()
        self.source("CLIENT", "KILL", "TYPE", "replica")
        until(lambda: self.source.info("sync_partial_ok") == 1 and nodes[0].info("import_commands") > 2000)
        nodes[2].start()
        until(lambda: nodes[0].info("min_copies") == 3)
        nodes[0]("DYN.IMPORT", "CUTOVER")
        acknowledged, counted, _ = writers.move()
        self.assertEqual(counted, acknowledged)
        self.assert_equal_to_source(nodes[2])
        nodes[2]("LSET", "key:7", 12345, "another")
        self.assertEqual(differing_keys(self.source, nodes[2]), [(0, b"key:7")])

    def test_a_deletion_ends_no_doubt_while_an_owner_may_have_an_uncertain_write(self):
        nodes = self.lab.cluster(3, "--dyn-deadline", 4000, "--dyn-rpc-timeout", 1000)
        port = int(nodes[0]("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "any")[1])
        coordinator, importer, _ = sorted(nodes, key=lambda node: node.port != port)
        self.follow(importer)
        until(lambda: importer("DBSIZE") == 2000)
        coordinator.process.send_signal(signal.SIGSTOP)
        self.source("HSET", "late", "field", 1)
        until(lambda: importer.info("import_keys_in_doubt"))
        self.source("DEL", "late")
        self.source("SET", "done", 1)
        until(lambda: importer.info("import_commands") == 3 and importer.info("import_lag_bytes") == 0)
        self.assertGreater(importer.info("import_keys_in_doubt"), 0)
        coordinator.process.send_signal(signal.SIGCONT)
        importer("DYN.IMPORT", "CUTOVER")
        self.assert_equal_to_source(coordinator)

    def test_commands_on_busy_collections_are_grouped_and_come_to_the_same(self):
        nodes, dice = self.lab.cluster(3), random.Random(1)
        self.follow(nodes[0])
        pipeline = self.source.connect().pipeline(transaction=False)
        for _ in range(4000):
            pipeline.execute_command(*busy_write(dice))
            pipeline.execute_command(*random_write(dice, keys=2))
        pipeline.execute(raise_on_error=False)
        offset = self.source.info("master_repl_offset")
        until(lambda: self.source.info("slave0")["offset"] >= offset)
        self.assertEqual(nodes[0].info("import_keys_in_doubt"), 0)
        self.assert_equal_to_source(nodes[1])
        self.assertIn("cmdstat_exec", nodes[0]("INFO", "commandstats"))

    def test_a_key_that_expires_here_before_its_renewal_arrives_is_whole(self):
        self.source("CONFIG", "SET", "repl-diskless-sync", "no")
        node = self.follow(self.lab.cartwheel())
        node("CLIENT", "PAUSE", 60_000, "WRITE")
        # Redis 7.0 reads the clock twice in PEXPIRE, and deletes the key if its time has passed in between.
        script = "for _, key in ipairs(KEYS) do redis.call('pexpire', key, 900) redis.call('persist', key) end"
        self.source("EVAL", script, 2, "key:6", "key:16")
        self.source("HSET", "key:16", "new", 1)
        self.source("RENAME", "key:16", "renamed")
        time.sleep(1)
        node("CLIENT", "UNPAUSE")
        until(lambda: node.info("import_keys_in_doubt") == 3)
        node("DYN.IMPORT", "CUTOVER")
        self.assert_equal_to_source(node)

    def test_streams_come_with_their_groups_from_the_snapshot_and_from_commands(self):
        dice = random.Random(1)
        self.source("EVAL", "for i = 1, 20000 do redis.call('xadd', KEYS[1], '*', 'number', i) end", 1, "stream:0")

        def write():
            pipeline = self.source.connect().pipeline(transaction=False)
            for _ in range(1000):
                pipeline.execute_command(*stream_write(dice))
            pipeline.execute(raise_on_error=False)
        write()
        nodes = self.lab.cluster(3)
        self.follow(nodes[0])
        write()
        nodes[0]("DYN.IMPORT", "CUTOVER")
        self.assert_equal_to_source(nodes[1])
        self.assertEqual(differing_keys(self.source, self.lab.redis(file=nodes[2].export())), [])

    def test_what_does_not_exist_here_is_named_and_counted(self):
        for line in ("ARSET array 5 a 7 1.5", "ARINSERT array b", "VADD vectors VALUES 2 1 1 e"):
            with contextlib.suppress(redis.ResponseError):  # of a later version
                self.source(*line.split())
        node = self.follow(self.lab.cartwheel())
        self.source("PFADD", "visitors", "a")
        foreign = self.source("DEL", "array", "vectors")
        if foreign > 0:
            until(lambda: any("left_out" in name for name in node("INFO")))
            self.refused("left out: .*ACCEPT", node, "DYN.IMPORT", "CUTOVER", "NOFENCE")
        self.assertEqual(b"left out: " in node("DYN.IMPORT", "CUTOVER", "NOFENCE", "ACCEPT"), foreign > 0)
        self.assertEqual(sum(count for name, count in node("INFO").items() if "left_out_keys" in name), foreign)
        self.assert_equal_to_source(node)
        self.assertEqual(self.source("SET", "not", "fenced"), b"OK")

    def test_it_logs_in_over_tls_and_a_cutover_that_fails_takes_its_fence_away(self):
        certificates, port = make_certificates(self.lab.directory), free_port()
        self.source = self.lab.redis("--tls-port", port, *certificates, "--bind", "127.0.0.1", "127.0.0.2")
        self.source(*"ACL SETUSER mover on >s3cret ~* +psync +replconf +info +config +select".split())
        begin = ["DYN.IMPORT", "FROM", "localhost", port, "TLS", "AUTH", "mover"]
        self.refused("certificate", self.lab.cartwheel(), *begin, "s3cret")
        node = self.lab.cartwheel(*certificates, "--slowlog-log-slower-than", 0)
        self.refused("certificate", self.lab.cartwheel(*certificates, "--tls-cluster-verify-name", "no"),
                     *begin[:2], "127.0.0.2", *begin[3:], "s3cret")
        self.refused("WRONGPASS", node, *begin, "wrong")
        node(*begin, "s3cret")
        self.assertNotIn("s3cret", str(node("SLOWLOG", "GET")) + node.log.read_text())
        self.reach(node, "following")
        self.source("RPUSH", "unsorted", "a", "b")
        self.source("SORT", "unsorted", "BY", "weight:*", "STORE", "in doubt")
        self.refused("left out: any users.*ACL LIST", node, "DYN.IMPORT", "CUTOVER")
        self.refused("NOPERM", node, "DYN.IMPORT", "CUTOVER", "ACCEPT")
        self.source("SET", "still", "writable")
        self.source("ACL", "SETUSER", "mover", "+@read", "+acl|list")
        node("DYN.IMPORT", "CUTOVER", "USERS")
        self.refused("NOREPLICAS", self.source, "SET", "too", "late")
        self.assert_equal_to_source(node)

    def test_a_source_that_has_restarted_empty_deletes_nothing(self):
        node = self.follow(self.lab.cartwheel())
        self.source.kill()
        (self.source.directory / "dump.rdb").unlink(missing_ok=True)
        self.source.start()
        self.reach(node, "failed")
        self.assertIn("repl-backlog-size", str(node.info("import_error")))  # redis-py 6 splits it at commas
        self.assertEqual(node("DBSIZE"), 2000)

    def test_commands_that_the_backlog_has_lost_are_made_up_for(self):
        self.source("CONFIG", "SET", "repl-backlog-size", 16384)
        node = self.follow(self.lab.cartwheel())
        node.process.send_signal(signal.SIGSTOP)
        self.source("CLIENT", "KILL", "TYPE", "replica")
        self.source("DEL", "key:1", "key:7")
        for _ in range(100):
            self.source("APPEND", "key:2", "x" * 10_000)
        node.process.send_signal(signal.SIGCONT)
        until(lambda: self.source.info("sync_full") == 2 and node.info("import_state") == "following")
        self.source("INCR", "key:5")
        self.assertEqual(node("DYN.IMPORT", "CUTOVER"), b"OK")
        self.assert_equal_to_source(node)

    def test_mistakes_are_told_and_an_import_can_be_stopped(self):
        node = self.lab.cartwheel()
        self.refused("connection refused", node, "DYN.IMPORT", "FROM", "127.0.0.1", free_port())
        self.refused("is a Cartwheel node", node, "DYN.IMPORT", "FROM", "127.0.0.1", node.port)
        self.refused("needs import_state:following", node, "DYN.IMPORT", "CUTOVER")
        self.follow(node)
        self.refused("still runs", node, "DYN.IMPORT", "FILE", "dump.rdb")
        node("DYN.IMPORT", "STOP")
        until(lambda: self.source.info("connected_slaves") == 0)
        self.follow(node).process.terminate()
        self.assertEqual(node.process.wait(30), 0)


class Files(WithRedis):
    def test_keys_go_into_five_nodes_and_back_to_redis_while_one_is_dead(self):
        if self.source.info("redis_version") < "7":
            self.skipTest("an export needs Redis 7")
        self.source("FUNCTION", "LOAD", LIBRARY)
        self.source("MOVE", "key:14", 2)
        nodes = self.lab.cluster(5, "--cluster-redirect", "yes")
        nodes[0]("DYN.IMPORT", "FILE", str(self.source.export()))
        nodes[0].kill()
        back = self.lab.redis(file=nodes[1].export())
        self.assert_equal_to_source(back)
        self.assertEqual(back("FCALL", "one", 0), 1)

    def test_append_only_files_load_at_the_start_but_not_over_keys(self):
        self.source("CONFIG", "SET", "appendfsync", "always")  # or Redis may answer before it writes
        self.source("CONFIG", "SET", "appendonly", "yes")
        until(lambda: self.source.info("aof_base_size"))
        self.source("EVAL", "redis.call('pexpire', 'key:16', 1) redis.call('expire', 'key:16', 9000)", 0)
        self.source("RPUSH", "key:17", "more")
        node = self.lab.cartwheel("--import", next(self.source.directory.glob("appendonly*")))
        self.assert_equal_to_source(node)
        node.kill()
        self.assertRaisesRegex(RuntimeError, "(?s)status 1.*there are keys already", node.start)

    def test_bgsave_replaces_its_file_only_with_a_whole_one(self):
        file = self.lab.directory / "backup.rdb"
        node = self.lab.cartwheel("--import", self.source.export(), "--rdb-file", file)
        node("BGSAVE")
        until(lambda: node.info("rdb_bgsave_in_progress") == 0)
        node("FLUSHALL")
        file.with_suffix(".rdb.part").mkdir()
        self.refused("backup.rdb.part", node, "SAVE")
        self.assertEqual(node.info("rdb_last_bgsave_status"), "err")
        node("DYN.IMPORT", "FILE", str(file))
        self.assert_equal_to_source(node)

    def test_large_lists_are_whole_though_their_coordinator_dies(self):
        for number in range(40):
            self.source("RPUSH", f"list:{number}", *(b"%060d" % i for i in range(3000)))
        nodes = self.lab.cluster(3, *PATIENT)
        port = int(nodes[0]("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "any")[1])
        victim, importer, _ = sorted(nodes, key=lambda node: node.port != port)
        operator = importer.connect().connection_pool.get_connection("")
        operator.send_command("DYN.IMPORT", "FILE", str(self.source.export()))
        until(lambda: importer.info("import_keys"))
        victim.kill()
        self.assertRegex(operator.read_response(), rb"^OK$|^OK.*uncertain writes of \d+ keys; import again")
        self.assert_equal_to_source(importer)


class Copies(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())
        self.node = self.lab.cartwheel("--checkpoint-interval", 0)  # a flush deletes files under the copy
        self.node("SET", "k", "v")

    def copy(self, name):
        return shutil.copytree(self.node.directory, self.lab.directory / name)

    def test_only_a_copy_of_a_running_server_gets_a_warning(self):
        hot = self.lab.cartwheel("--dir", self.copy("hot"))
        self.node.kill()
        self.node.start()
        self.node.process.terminate()
        self.node.process.wait(30)
        cold = self.lab.cartwheel("--dir", self.copy("cold"))
        self.assertEqual(["copied while" in each.log.read_text() for each in (hot, cold, self.node)], [True, False, False])
        self.assertEqual(hot("GET", "k"), b"v")

    def test_files_of_different_moments_are_refused(self):
        before = self.copy("before")
        self.node("SAVE")
        mixed = self.copy("mixed")
        shutil.copy(before / "data.mdb", mixed)
        self.assertRaisesRegex(RuntimeError, "different moments", self.lab.cartwheel, "--dir", mixed)
        (mixed / "cartwheel.running").unlink()
        self.assertIsNone(self.lab.cartwheel("--dir", mixed)("GET", "k"))


if __name__ == "__main__":
    unittest.main()
