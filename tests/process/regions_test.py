"""Regions as an operator sets them up. tests/bench/regions.py has long and broken links."""
import contextlib
import json
import threading
import unittest
import urllib.request

import redis
from lab import PATIENT, Lab, free_port, until
from moving_in import ask_all


class WithRegions(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())

    def join(self, member, region, count=3):
        before = member("CLUSTER NODES").count(b"\n")
        nodes = [self.lab.cartwheel("--cluster-join", member.option("--cluster-join"), "--cluster-port", free_port(),
                                    "--cluster-region", region, *PATIENT[:4]) for _ in range(count)]
        until(lambda: all(node("CLUSTER NODES").count(b" connected") == before + count for node in (member, *nodes)))
        return nodes

    def two_regions(self, *options):
        regions = ["east"] * 3 + ["west"] * 3
        nodes = self.lab.cluster(6, *PATIENT[:4], linked=b" connected",
                                 each=lambda i: ("--cluster-region", regions[i], *(options if i == 3 else ())))
        return nodes[:3], nodes[3:]


class Members(WithRegions):
    def test_a_cluster_with_keys_gets_a_region_and_loses_it_again(self):
        old = self.lab.cluster(3, *PATIENT[:4])
        ask_all(old[0].connect(), (("SET", f"key{i}", i) for i in range(2000)))
        self.assertIsNone(old[0].info("region"))
        west = self.join(old[0], "west")
        self.assertIn(b"(region west)", old[0]("CLUSTER PLAN"))
        self.assertEqual(west[0]("GET", "key7"), b"7")
        old[0]("CLUSTER COMMIT")
        old[0]("CLUSTER WAIT", 120)
        self.assertEqual([node.info("db0")["keys"] for node in west], [2000] * 3)
        self.assertEqual((old[0].info("region"), west[0].info("home_region")), ("default", "default"))
        west[1]("SET", "from", "west")
        for node in west:
            node("CLUSTER LEAVE")
            until(lambda node=node: b"leaves" in node("CLUSTER PLAN"))
        until(lambda: old[0]("CLUSTER PLAN").count(b"leaves") == 3)
        old[0]("CLUSTER COMMIT")
        until(lambda: old[0]("CLUSTER NODES").count(b"\n") == 3, 120)
        self.assertEqual((old[1]("GET", "from"), old[1]("DBSIZE")), (b"west", 2001))

    def test_a_name_that_info_could_not_show_is_refused(self):
        with self.assertRaisesRegex(RuntimeError, "cluster-region: a name has"):
            self.lab.cartwheel("--cluster-region", "a,b")


class Clients(WithRegions):
    def test_decisions_are_made_in_the_home_until_it_moves(self):
        east, west = self.two_regions()
        self.assertEqual(west[0]("CLUSTER HOME"), b"east")
        self.assertEqual(west[0]("SET", "lock", "west", "NX"), b"OK")
        self.assertEqual(west[0]("GET", "lock"), b"west")
        self.assertIsNone(east[1]("SET", "lock", "east", "NX"))
        waiting = west[2].connect().connection_pool.get_connection("")
        waiting.send_command("BLPOP", "queue", 0)
        west[1]("RPUSH", "queue", "job")
        self.assertEqual(waiting.read_response(), [b"queue", b"job"])
        self.assertEqual(sum(node.info("decisions") for node in west), 0)
        self.assertRaisesRegex(redis.ResponseError, "no member of the region north", east[0], "CLUSTER HOME", "north")
        east[0]("CLUSTER HOME", "west")
        east[0]("CLUSTER WAIT", 60)
        self.assertIsNone(east[1]("SET", "lock", "east", "NX"))
        self.assertGreater(sum(node.info("decisions") for node in west), 0)

    def test_all_writes_can_go_to_the_home(self):
        east, west = self.two_regions("--dyn-write-in-home", "yes")
        before = sum(node.info("coordinated_here") for node in west)
        for count in range(1, 21):
            self.assertEqual((west[0], east[1])[count % 2]("INCR", "lock"), count)
        self.assertEqual(west[0]("MSET", "a", 1, "b", 2), b"OK")
        self.assertEqual(sum(node.info("coordinated_here") for node in west), before)
        self.assertEqual(west[0]("MGET", "a", "b"), [b"1", b"2"])
        for node in east:
            node.kill()
        until(lambda: west[0].info("region0")["up"] == 0)
        self.assertRaisesRegex(redis.ResponseError, "writes in the home", west[0], "SET", "a", 3)
        self.assertEqual(west[0]("DYN.QUORUM", "WRITE", "LOCAL", "SET", "a", 3), b"OK")

    def test_regions_that_decide_locally_draw_different_ids(self):
        east, west = self.two_regions()
        local = ("DYN.QUORUM", "DECIDE", "LOCAL")
        script = "return redis.call('xadd', KEYS[1], '5-*', 'f', 'v')"
        for number, node in enumerate((east[0], west[0])):
            ids = [node(*local, "XADD", f"by command {number}", "5-*", "f", "v") for _ in range(2)]
            ids += [node(*local, "EVAL", script, 1, f"by script {number}") for _ in range(2)]
            self.assertEqual(ids, [b"5-%d" % number, b"5-%d" % (number + 2)] * 2)
        self.assertEqual([west[0]("XADD", "in the home", "5-*", "f", "v") for _ in range(2)], [b"5-0", b"5-1"])

    def test_a_region_that_catches_up_shows_no_entry_behind_a_gap(self):
        east, west = self.two_regions()
        add = ("XADD", "jobs", "*", "job", "x" * 500)
        added = ask_all(east[0].connect(), [add] * 100)
        until(lambda: west[0]("XLEN", "jobs") == 100)
        for node in west:
            node.kill()
        added += ask_all(east[0].connect(), [add] * 5000)
        for node in west:
            node.start()
        got = [b"0-0"]

        def follow():
            added.append(east[0](*add))
            with contextlib.suppress(redis.RedisError):
                for _, entries in west[0]("XREAD", "COUNT", 500, "STREAMS", "jobs", got[-1]) or []:
                    got.extend(entry[0] for entry in entries)
            return len(got) > 5200 or got[1:] != added[:len(got) - 1]
        until(follow)
        self.assertEqual(got[1:], added[:len(got) - 1])

    def test_a_read_without_the_own_write_in_the_home_is_counted(self):
        regions = ["east", "west", "west"]
        home, gateway, owner = self.lab.cluster(3, *PATIENT[:4], "--dyn-n", 1, copies=1, linked=b" connected",
                                                each=lambda i: ("--cluster-region", regions[i]))
        key = next(key for key in map(str, range(100)) if "this node" in str(owner("DYN.KEYINFO", key)))
        owner.kill()
        self.assertEqual(gateway("SET", key, "mine", "NX"), b"OK")
        home.kill()
        owner.start()
        until(lambda: gateway("CLUSTER NODES").count(b" connected") == 2 and gateway.info("region0")["up"] == 0)
        self.assertIsNone(gateway("GET", key))
        self.assertEqual(gateway.info("sloppy_behind_region") + owner.info("sloppy_behind_region"), 1)

    def test_writes_of_another_region_do_not_starve_a_transaction(self):
        east, west = self.two_regions()
        done = threading.Event()

        def count(connection):
            while not done.is_set():
                connection.execute_command("INCR", "visits")
        counter = threading.Thread(target=count, args=(west[0].connect(),))
        counter.start()
        self.addCleanup(counter.join)
        self.addCleanup(done.set)
        until(lambda: east[0]("EXISTS", "visits"))
        # A flush makes it a spanning block, and each DBSIZE takes round trips while the counter is held.
        commands = [("MULTI",), ("INCR", "visits"), ("SELECT", 1), ("FLUSHDB",), *[("DBSIZE",)] * 50, ("EXEC",)]
        self.assertEqual(len(ask_all(east[0].connect(), commands)[-1]), 53)

    def test_each_key_that_expires_is_told_once(self):
        east, west = self.two_regions()
        east[0]("CONFIG", "SET", "notify-keyspace-events", "Ex")
        until(lambda: all(node("CONFIG", "GET", "notify-keyspace-events")[1] for node in east + west))
        listener = east[1].connect().pubsub(ignore_subscribe_messages=True)
        listener.subscribe("__keyevent@0__:expired")
        listener.get_message(timeout=10)
        keys = [b"hash%d" % i for i in range(40)]
        for key in keys:
            west[1]("HSET", key, "f", "v")
            west[1]("PEXPIRE", key, 1)
        until(lambda: not west[1]("EXISTS", *keys))
        west[1]("HSET", keys[0], "f", "again")
        until(lambda: all(node.info("db0")["keys"] == 1 for node in east + west))
        told = [message["data"] for message in iter(lambda: listener.get_message(timeout=1), None)]
        self.assertEqual(sorted(told), sorted(keys))

    def test_a_region_serves_on_when_the_home_is_lost(self):
        port = free_port()
        east, west = self.two_regions("--metrics-port", port)
        east[0]("DYN.QUORUM", "REGIONS", 2, "SET", "safe", 1)
        east[0]("SET", "everywhere", 1)
        self.assertEqual(east[0]("WAIT", 5, 30_000), 5)
        for node in east:
            node.kill()
        until(lambda: west[0].info("region0")["up"] == 0)
        self.assertEqual(west[0]("MSET", "safe", 2, "new", 1), b"OK")
        self.assertRaisesRegex(redis.ResponseError, "home region", west[0], "SET", "lock", 1, "NX")
        self.assertRaisesRegex(redis.ResponseError, "REGIONS=2", west[0], "DYN.QUORUM", "REGIONS", 2, "SET", "k", 1)
        self.assertEqual(west[0]("DYN.QUORUM", "DECIDE", "LOCAL", "SET", "local", 1, "NX"), b"OK")
        west[1]("CONFIG", "SET", "dyn-decide-locally", "yes")
        self.assertIsNone(west[0]("SET", "local", 2, "NX"))
        west[1]("CONFIG", "SET", "dyn-decide-locally", "no")
        self.assertGreater(sum(node.info("region0")["lag_bytes"] for node in west), 0)
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as metrics:
            self.assertIn(b'cartwheel_region_nodes_up{to="east"} 0', metrics.read())
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/status.json") as status:
            self.assertEqual(json.load(status)["regions"][0]["name"], "east")
        self.assertRaisesRegex(redis.ResponseError, "FORCE", west[0], "CLUSTER HOME", "west")
        until(lambda: self.takes(west[0], "CLUSTER HOME", "west", "FORCE"))
        until(lambda: self.takes(west[2], "SET", "lock", 1, "NX"))
        self.assertEqual(west[1]("MGET", "lock", "everywhere"), [b"1", b"1"])

    @staticmethod
    def takes(node, *words):
        try:
            return node(*words).startswith(b"OK")
        except redis.ResponseError:
            return False


if __name__ == "__main__":
    unittest.main()
