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
        for listing in ("INFO", "NODES", "SLOTS", "SHARDS"):
            self.assertRaisesRegex(redis.ResponseError, "cluster support disabled", node, "CLUSTER", listing)
        self.assertEqual(node("CLUSTER", "WAIT"), b"OK")
        self.assertEqual(node.info("cluster_state"), "ok")


class Closed(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())

    def test_a_node_without_a_secret_does_not_start_where_others_reach_it(self):
        self.assertRaisesRegex(RuntimeError, "cluster-secret is not set", self.lab.cartwheel,
                               "--cluster-enabled", "yes", "--cluster-bind", "192.0.2.1")

    def test_a_node_in_no_cluster_serves_only_probes(self):
        node = self.lab.cartwheel("--cluster-join", f"127.0.0.1:{free_port()}", "--cluster-port", free_port())
        for line in ("ACL SETUSER guest on nopass", "CONFIG GET cluster-secret"):
            self.assertRaisesRegex(redis.ResponseError, "CLUSTERDOWN|cluster", node, *line.split())
        self.assertEqual(node.info("cluster_formed"), 0)

    def test_the_users_of_a_cluster_of_one_do_not_get_into_the_cluster_that_it_joins(self):
        first = self.lab.cluster(2, copies=2)[0]
        first("ACL", "SETUSER", "anna", "on")
        first("SET", "k", 1)
        other = self.lab.cartwheel("--cluster-enabled", "yes", "--cluster-port", free_port())
        until(lambda: other.info("cluster_formed"))
        other("ACL", "SETUSER", "guest", "on")
        other("CLUSTER", "MEET", "127.0.0.1", first.port, first.option("--cluster-port"))
        until(lambda: other.info("cluster_known_nodes") == 3 and other.info("cluster_formed"))
        for node in first, other:
            self.assertEqual(node("ACL", "USERS"), [b"anna", b"default"])

    def test_a_user_that_deletes_itself_hears_the_reply_when_it_is_gone_everywhere(self):
        nodes = self.lab.cluster(3, *PATIENT)
        nodes[0]("ACL", "SETUSER", "anna", "on", ">word", "+@all")
        anna = nodes[1].connect(username="anna", password="word")
        self.assertEqual(anna.execute_command("ACL", "DELUSER", "anna"), 1)
        self.assertEqual(nodes[2]("ACL", "USERS"), [b"default"])

    def test_the_sentinel_port_takes_what_concerns_a_connection_and_tells_of_no_key(self):
        node = self.lab.cartwheel("--sentinel-port", free_port())
        sentinel = redis.Connection("127.0.0.1", node.option("--sentinel-port"), socket_timeout=60)
        for line in ("CLIENT TRACKING ON BCAST", "CLIENT NO-EVICT ON"):
            sentinel.send_command(*line.split())
            self.assertEqual(sentinel.read_response(), b"OK")
        self.assertEqual(node.info("tracking_clients"), 0)
        sentinel.send_command("CLIENT", "LIST")
        self.assertRaisesRegex(redis.ResponseError, "unknown", sentinel.read_response)


class Agreement(unittest.TestCase):
    def test_an_option_outlasts_a_restart_unless_the_configuration_has_changed(self):
        nodes = self.enterContext(Lab()).cluster(3, "--lua-time-limit", 1000)
        nodes[0]("CONFIG", "SET", "lua-time-limit", 2000)
        for configured, expected in (1000, b"2000"), (3000, b"3000"):
            nodes[1].process.terminate()
            nodes[1].process.wait()
            nodes[1].command[nodes[1].command.index("--lua-time-limit") + 1] = configured
            nodes[1].start()
            until(lambda: all(node("CONFIG", "GET", "lua-time-limit")[1] == expected for node in nodes))

    def test_no_zone_has_most_voters_in_whatever_order_the_nodes_have_come(self):
        nodes = self.enterContext(Lab()).cluster(7, each=lambda i: ["--cluster-zone", "aaabbcc"[i]])

        def zones_of_voters():
            members = json.loads(nodes[0]("CLUSTER", "RING", "JSON"))["nodes"]
            return [member["zone"] for member in members if member["voter"]]

        until(lambda: sorted(map(zones_of_voters().count, "abc")) == [1, 2, 2])
        self.assertEqual(nodes[0]("CLUSTER", "RING").count(b", voter"), 5)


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
