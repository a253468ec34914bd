"""The cluster is changed as one while clients work."""
import itertools
import json
import subprocess
import unittest

import redis
from lab import CARTWHEEL, PATIENT, Lab, free_port, until
from moving_in import ask_all
from rolling_test import repeating


class Copies(unittest.TestCase):
    def test_n_goes_from_two_to_three_and_back_on_three_nodes(self):
        self.change_copies(3)

    def test_n_goes_from_two_to_three_and_back_on_five_nodes(self):
        self.change_copies(5)

    def change_copies(self, count):
        nodes = self.enterContext(Lab()).cluster(count, "--dyn-n", 2, *PATIENT, copies=2)
        ask_all(nodes[0].connect(), (("SET", f"old{i}", i) for i in range(5000)))
        written = [0] * count

        def client(at):
            writer, reader = nodes[at].connect(), nodes[(at + 1) % count].connect()

            def work():
                number = written[at] + 1
                writer.set(f"new{at}:{number}", number)
                self.assertEqual(writer.incr(f"counter{at}"), number)
                self.assertEqual(writer.rpush(f"list{at}", number), number)
                self.assertEqual(reader.get(f"new{at}:{number}"), b"%d" % number)
                written[at] = number
            return work

        with repeating(*map(client, range(count))):
            for n in (3, 2):
                for words in (["COPIES", n], ["WAIT", 60], ["COMMIT"], ["WAIT", 120]):
                    nodes[1]("CLUSTER", *words)
                self.assertEqual(json.loads(nodes[1]("CLUSTER", "RING", "JSON"))["copies"], n)
                self.assertEqual(json.loads(nodes[1]("CLUSTER", "PLAN", "JSON"))["state"], "settled")
        keys = 5000 + sum(written) + 2 * count
        until(lambda: sum(node.info("db0")["keys"] for node in nodes) == 2 * keys)
        self.assertIn(b"hold the same", nodes[0]("CLUSTER", "VERIFY"))
        self.assertEqual(nodes[-1]("MGET", *(f"old{i}" for i in range(5000))), [b"%d" % i for i in range(5000)])
        for at, last in enumerate(written):
            numbers = [b"%d" % i for i in range(1, last + 1)]
            self.assertEqual(nodes[0]("MGET", *(f"new{at}:{i}" for i in range(1, last + 1))), numbers)
            self.assertEqual(nodes[0]("LRANGE", f"list{at}", 0, -1), numbers)
            self.assertEqual(nodes[0]("GET", f"counter{at}"), numbers[-1])


class AddressSpace(unittest.TestCase):
    def test_a_node_fits_into_a_limit_of_its_address_space(self):
        lab, port = self.enterContext(Lab()), free_port()
        command = ["prlimit", f"--as={3 << 30}", CARTWHEEL, "--port", port, "--dir", lab.directory / "data"]
        lab.spawn(command, lab.directory / "log")
        client = redis.Redis("127.0.0.1", port)
        until(client.ping)
        ask_all(client, (("SET", f"key{i}", b"v" * 100_000) for i in range(2000)))
        self.assertEqual(client.dbsize(), 2000)


class AsStandalone(unittest.TestCase):
    def test_no_reply_tells_a_client_of_a_redis_cluster(self):
        node = self.enterContext(Lab()).cluster(3)[0]
        node("CONFIG", "SET", "cluster-as-standalone", "yes")
        self.assertEqual((node.info("redis_mode"), node.info("cluster_enabled")), ("standalone", 0))
        self.assertIn(b"standalone", node("HELLO", 2))
        for listing in ("NODES", "SLOTS", "SHARDS"):
            self.assertRaisesRegex(redis.ResponseError, "cluster support disabled", node, "CLUSTER", listing)
        self.assertEqual(node("CLUSTER", "WAIT"), b"OK")


class HotKeys(unittest.TestCase):
    def test_redis_cli_finds_a_key_that_is_read_at_another_node(self):
        nodes = self.enterContext(Lab()).cluster(3)
        nodes[0]("DYN.CONFIG", "SET", "maxmemory-policy", "volatile-lfu")
        ask_all(nodes[0].connect(), (("SET", f"key{i}", 1) for i in range(100)))
        ask_all(nodes[2].connect(), itertools.repeat(("GET", "key7"), 3000))

        def hottest(node):
            lines = subprocess.check_output(["redis-cli", "-p", str(node.port), "--hotkeys"], text=True).splitlines()
            return next(line for line in lines if line.startswith("hot key found"))

        for node in nodes:
            until(lambda: "key7" in hottest(node), 20)
            self.assertEqual(node("DYN.HOTKEYS")[0][1], b"key7")


if __name__ == "__main__":
    unittest.main()
