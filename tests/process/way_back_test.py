"""A real Redis is a replica of a node or a cluster, and takes over. REDIS_SERVER names another version, or a Valkey."""
import random
import re
import signal
import unittest
from pathlib import Path

import redis
from lab import PATIENT, Lab, until
from moving_in import Writers, ask_all, differing_keys, fill, stream_write

LIBRARY = "#!lua name=library\nredis.register_function('one', function() return 1 end)"
LARGE = 10_000


def additions(i):
    item = f"item {i:20}"
    return [("HSET", "hash", item, i), ("SADD", "set", item), ("ZADD", "zset", i / 3, item), ("RPUSH", "list", item),
            ("XADD", "stream", f"{i + 1}-0", "field", item)]


def change_of_items(dice):
    i, group, consumer, few = dice.randrange(LARGE), dice.choice("gh"), dice.choice("abc"), dice.randrange(1, 60)
    item, other = f"item {i:20}", f"other {dice.randrange(50)}"
    return dice.choice([
        ("HSET", "hash", item, other), ("HINCRBY", "hash", other, 3), ("HDEL", "hash", item, other),
        ("SADD", "set", other), ("SPOP", "set"), ("ZINCRBY", "zset", 0.1, item), ("ZADD", "zset", "-inf", other),
        ("ZPOPMIN", "zset"), ("LPUSH", "list", other, item), ("RPUSH", "list", item, other), ("LPOP", "list", few),
        ("RPOP", "list", few), ("LSET", "list", i // 2, other), ("LREM", "list", 0, dice.choice([item, other])),
        ("LINSERT", "list", dice.choice(["BEFORE", "AFTER"]), item, other),
        ("XADD", "stream", f"{LARGE + 1}-*", "a", 1, "b", other), ("XDEL", "stream", LARGE // 2 + i // 3),
        ("XTRIM", "stream", "MINID", few), ("XACK", "stream", group, *range(few, few + 200, 3)),
        ("XREADGROUP", "GROUP", group, consumer, "COUNT", 5, "STREAMS", "stream", ">"),
        ("XCLAIM", "stream", group, consumer, 0, 60 + few), ("XGROUP", "DELCONSUMER", "stream", group, consumer),
        ("XGROUP", "CREATECONSUMER", "stream", group, other), ("XGROUP", "CREATE", "stream", other, "$"),
        ("EXPIRE", dice.choice(["hash", "list", "stream"]), 9000 + i), ("PERSIST", dice.choice(["hash", "list"])),
    ])


class WithReplica(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())

    def replica_of(self, node, *options):
        replica = self.lab.redis("--replicaof", "127.0.0.1", node.port, *options)
        until(lambda: node("INFO", "replication").get("slave0", {}).get("state") == "online")
        return replica

    def fill(self, node):
        source = self.lab.redis()
        fill(source, 2000)
        node("DYN.IMPORT", "FILE", str(source.export()))

    def hand_over(self, node, replica):
        self.assertEqual(node("DYN.EXPORT", "CUTOVER"), b"OK")
        replica("REPLICAOF", "NO", "ONE")

    def follow_large_collections(self, nodes):
        writer, node, dice = nodes[0], nodes[-1], random.Random(2)
        for first in range(0, LARGE, 1000):
            ask_all(writer.client, (words for i in range(first, first + 1000) for words in additions(i)))
        ask_all(writer.client, [("XGROUP", "CREATE", "stream", "g", 0), ("XGROUP", "CREATE", "stream", "h", 0)])
        replica = self.replica_of(node)

        def send(commands):
            pipeline = writer.client.pipeline(transaction=False)
            for words in commands:
                pipeline.execute_command(*words)
            pipeline.execute(raise_on_error=False)
            self.assertEqual(node("DYN.EXPORT", "CUTOVER"), b"OK")
            node("CONFIG", "SET", "dyn-read-only", "no")
            return replica("INFO", "commandstats")["cmdstat_restore"]["calls"]

        whole = send(additions(LARGE))
        for _ in range(40):
            self.assertEqual(send(change_of_items(dice) for _ in range(40)), whole)
        self.assertEqual(differing_keys(node, replica), [])
        # Redis has no commands for some of these.
        send([("XGROUP", "DESTROY", "stream", "h"), ("RENAME", "set", "hash"), ("LTRIM", "list", 0, LARGE // 3),
              ("XADD", "stream", f"{2 * LARGE}-1", "a", 1), ("XGROUP", "SETID", "stream", "g", 2 * LARGE),
              ("XREADGROUP", "GROUP", "g", "c", "STREAMS", "stream", ">"), ("XDEL", "stream", f"{2 * LARGE}-1")])
        self.assertEqual(differing_keys(node, replica), [])


class Alone(WithReplica):
    def test_flushes_functions_streams_and_expiries_reach_the_replica(self):
        node = self.lab.cartwheel()
        self.fill(node)
        replica = self.replica_of(node)
        self.assertEqual(differing_keys(node, replica), [])
        node.connect(db=1).set("stays", 1)
        dice = random.Random(1)
        pipeline = node.client.pipeline(transaction=False)
        for words in [("SET", "goes", 1), ("FLUSHDB",), ("SET", "comes", 1), ("SET", "expires", 1, "PX", 50),
                      ("FUNCTION", "LOAD", LIBRARY), *(stream_write(dice) for _ in range(200))]:
            pipeline.execute_command(*words)
        pipeline.execute(raise_on_error=False)
        until(lambda: replica("EXISTS", "comes") and replica("DBSIZE") == node("DBSIZE") == 4)
        self.hand_over(node, replica)
        self.assertEqual(differing_keys(node, replica), [])
        self.assertEqual(replica("FCALL", "one", 0), 1)
        self.assertRaisesRegex(redis.ReadOnlyError, "dyn-read-only", node, "SET", "too", "late")

    def test_the_source_of_an_import_takes_writes_again_by_the_steps_of_the_manual(self):
        source, node = self.lab.redis(), self.lab.cartwheel()
        node("DYN.IMPORT", "FROM", "127.0.0.1", source.port)
        until(lambda: node.info("import_state") == "following")
        node("DYN.IMPORT", "CUTOVER")
        node("SET", "meanwhile", 1)
        page = (Path(__file__).resolve().parents[2] / "docs/migration.md").read_text()
        steps = re.findall(r"^   redis-cli -p (\d+) (.*)", page.split("## Back to Redis")[1].split("\n## ")[0], re.M)
        for port, line in steps:
            {"6379": source, "7001": node}[port](*line.replace("7001", str(node.port)).split())
            if line.startswith("REPLICAOF 127"):
                until(lambda: node("INFO", "replication").get("slave0", {}).get("state") == "online")
        self.assertEqual(source("INCR", "meanwhile"), 2)

    def test_a_key_above_the_output_limit_reaches_the_replica(self):
        node = self.lab.cartwheel("--client-output-buffer-limit", "replica 1mb 0 0")
        node("SET", "in the snapshot", random.randbytes(20 << 20))
        replica = self.replica_of(node)
        node("SET", "behind it", random.randbytes(20 << 20))
        self.hand_over(node, replica)
        self.assertEqual(differing_keys(node, replica), [])

    def test_a_cutover_waits_for_the_writes_of_another_region(self):
        nodes = self.lab.cluster(6, "--dyn-rpc-timeout", 5000, "--dyn-deadline", 20_000, linked=b" connected",
                                 each=lambda i: ("--cluster-region", "east" if i < 3 else "west"))
        replica = self.replica_of(nodes[0])
        for node in nodes[:3]:
            node.process.send_signal(signal.SIGSTOP)
        ask_all(nodes[3].client, (("SET", i, b"x" * 100_000) for i in range(500)))
        for node in nodes[:3]:
            node.process.send_signal(signal.SIGCONT)
        self.hand_over(nodes[0], replica)
        self.assertEqual(replica("DBSIZE"), 500)

    def test_a_cutover_needs_a_replica_and_one_that_fails_lets_clients_write(self):
        node = self.lab.cartwheel()
        self.assertRaisesRegex(redis.ResponseError, "needs a Redis", node, "DYN.EXPORT", "CUTOVER")
        replica = self.replica_of(node)
        self.assertEqual(int(node("ROLE")[2][0][1]), replica.port)
        replica.process.send_signal(signal.SIGSTOP)
        operator = node.connect().connection_pool.get_connection("")
        operator.send_command("DYN.EXPORT", "CUTOVER")
        until(lambda: node.info("blocked_clients") == 1)
        replica.kill()
        self.assertRaisesRegex(redis.ResponseError, "replica was lost", operator.read_response)
        self.assertEqual(node("SET", "still", "writable"), b"OK")

    def test_a_cutover_asks_the_replica_whether_commands_have_failed(self):
        node = self.lab.cartwheel()
        node("SET", "flushed", 1)
        replica = self.replica_of(node, "--rename-command", "FLUSHALL", "")
        node("FLUSHALL")
        replica("CONFIG", "SET", "requirepass", "word")
        self.assertRaisesRegex(redis.ResponseError, "NOAUTH.*ACCEPT", node, "DYN.EXPORT", "CUTOVER")
        self.assertRegex(node("DYN.EXPORT", "CUTOVER", "ACCEPT").decode(), "^OK; see that .* the replica at .* NOAUTH")
        node("CONFIG", "SET", "dyn-read-only", "no")
        self.assertRaisesRegex(redis.ResponseError, f"1 commands have failed at the replica at .*:{replica.port}",
                               node, "DYN.EXPORT", "CUTOVER", "AUTH", "default", "word")
        self.assertEqual(node("SET", "still", "writable"), b"OK")

    def test_a_replica_gets_only_the_changed_items_of_large_collections(self):
        self.follow_large_collections([self.lab.cartwheel()])

    def test_fields_that_expire_reach_a_replica_of_any_version(self):
        node = self.lab.cartwheel()
        ask_all(node.client, [("HSET", "in the snapshot", "a", 1, "b", 2),
                              ("HPEXPIREAT", "in the snapshot", 2**42, "FIELDS", 1, "a")])
        replica = self.replica_of(node)
        node("COPY", "in the snapshot", "behind it")
        knows_expiries = replica("COMMAND", "INFO", "HPEXPIREAT")[0]
        if not knows_expiries:
            self.assertRaisesRegex(redis.ResponseError, "commands have failed", node, "DYN.EXPORT", "CUTOVER")
            replica("CONFIG", "RESETSTAT")
        self.hand_over(node, replica)
        self.assertEqual(differing_keys(node, replica), [])
        for key in ("in the snapshot", "behind it") if knows_expiries else ():
            self.assertEqual(replica("HPEXPIRETIME", key, "FIELDS", 2, "a", "b"), [2**42, -1])

    def test_texts_of_a_size_with_two_forms_load(self):
        node, other = self.lab.cartwheel("--hash-max-listpack-value", 1 << 20), self.lab.redis()
        version = tuple(map(int, other.info("redis_version").split(".")))
        node("CONFIG", "SET", "rdb-format", "valkey-9.1" if other.info("valkey_version") else
             "redis-8.8" if version >= (8, 8) else "redis-7.0")
        text = b"x" * 16378
        ask_all(node.client, [("RPUSH", "l", "a", text, "b"), ("HSET", "h", "a", text, "b", 1),
                              ("XADD", "s", "1-1", "a", text, "b", 1)])
        self.assertEqual(differing_keys(node, self.lab.redis(file=node.export())), [])


class Cluster(WithReplica):
    def go_back(self, count):
        nodes = self.lab.cluster(count, *PATIENT[:4])
        self.fill(nodes[0])
        replica = self.replica_of(nodes[1])
        writers = Writers(nodes[0], replica)
        until(lambda: sum(writer.counted for writer in writers.all) > 300)
        self.hand_over(nodes[1], replica)
        acknowledged, counted, _ = writers.move()
        self.assertEqual(counted, acknowledged)
        self.assertEqual(differing_keys(nodes[2], replica), [])

    def test_no_write_at_another_of_three_nodes_is_lost(self):
        self.go_back(3)

    def test_no_write_of_keys_that_the_node_does_not_own_is_lost(self):
        self.go_back(5)

    def test_a_replica_gets_only_the_items_that_another_node_has_changed(self):
        self.follow_large_collections(self.lab.cluster(3))

    def test_a_cutover_fetches_writes_that_no_node_was_going_to_send(self):
        nodes = self.lab.cluster(3, "--dyn-deadline", 60_000, "--dyn-rpc-timeout", 30_000,
                                 "--cluster-repair-interval", 0)
        until(lambda: all(node.info("rebuilding_partitions") == 0 for node in nodes))
        writer, _, behind = sorted(nodes, key=lambda node: node("CLUSTER MYID"))
        replica = self.replica_of(behind)
        behind.process.send_signal(signal.SIGSTOP)
        # More than the sockets hold, so the last copies die with the writer.
        for i in range(300):
            writer("SET", f"key{i}", b"x" * 100_000)
        writer.kill()
        behind.process.send_signal(signal.SIGCONT)
        writer.start()
        until(lambda: all(node.info("min_copies") == 3 and node("CLUSTER NODES").count(b" connected ") == 3
                          for node in nodes))
        self.hand_over(behind, replica)
        self.assertEqual(replica("DBSIZE"), 300)

    def test_a_node_that_may_have_missed_changes_sends_a_new_snapshot(self):
        nodes = self.lab.cluster(5)
        replica = self.replica_of(nodes[1])
        history = replica.info("master_replid")
        nodes[4].kill()
        until(lambda: replica.info("master_replid") != history)


if __name__ == "__main__":
    unittest.main()
