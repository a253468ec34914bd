"""cluster-local-nodes: three loopback addresses stand for three machines."""
import os
import signal
import socket
import subprocess
import unittest

import redis

from lab import CARTWHEEL, PATIENT, Lab, free_port, until

HOSTS = ["127.0.0.21", "127.0.0.22", "127.0.0.23"]


class Machines(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())
        self.port = free_port(2)
        self.cluster_port = free_port(2)

    def file_of(self, host):
        return self.lab.directory / f"{host}.conf"

    def start(self, host, nodes):
        join = ",".join(f"{each}:{self.cluster_port}" for each in HOSTS)
        self.file_of(host).write_text(
            f"bind {host}\nport {self.port}\ncluster-port {self.cluster_port}\ncluster-join {join}\n"
            f"dir {self.lab.directory / host}\ncluster-local-nodes {nodes}\n")
        process = self.lab.spawn([CARTWHEEL, self.file_of(host), *PATIENT], self.lab.directory / "log")
        self.lab.callback(self.stop, process)
        return process

    def stop(self, process):
        process.terminate()
        return process.wait(60)

    def ask(self, host, node, *words):
        with redis.Redis(host, self.port + node, socket_timeout=120, decode_responses=True) as client:
            client.response_callbacks = {"INFO": client.response_callbacks["INFO"]}
            return client.execute_command(*words)

    def await_members(self, count):
        for host in HOSTS:
            until(lambda: self.ask(host, 0, "CLUSTER NODES").count(" connected") == count)
            until(lambda: self.ask(host, 0, "INFO").get("min_copies") == 3)

    def test_each_machine_keeps_one_copy_when_it_gets_a_second_node(self):
        services = [self.start(host, 1) for host in HOSTS]
        self.await_members(3)
        keys = [f"{{{i}}}" for i in range(100)]
        self.ask(HOSTS[0], 0, "MSET", *sorted(keys * 2))
        for more, (host, service) in enumerate(zip(HOSTS, services), 1):
            self.assertEqual(self.stop(service), 0)
            self.start(host, 2)
            self.await_members(3 + more)
        self.ask(HOSTS[0], 0, "CLUSTER COMMIT")
        self.ask(HOSTS[0], 0, "CLUSTER WAIT")
        slots = [self.ask(HOSTS[0], 0, "CLUSTER KEYSLOT", key) for key in keys]

        def stored_at(host, node):
            return [key for slot in set(slots) for key in self.ask(host, node, "CLUSTER GETKEYSINSLOT", slot, 9)]

        for host in HOSTS:
            until(lambda: sorted(stored_at(host, 0) + stored_at(host, 1)) == sorted(keys))
            self.assertAlmostEqual(len(stored_at(host, 1)), 50, delta=25)
            self.assertEqual(self.ask(host, 1, "MGET", *keys), keys)

    def test_a_killed_node_starts_again_with_the_file_that_it_has_rewritten(self):
        host = HOSTS[0]
        service = self.start(host, 2)
        for other in HOSTS[1:]:
            self.start(other, 1)
        self.await_members(4)
        pids = [until(lambda: self.ask(host, node, "INFO")["process_id"]) for node in range(2)]
        before = self.file_of(host).read_text()
        self.ask(host, 1, "CONFIG SET", "timeout", 77)
        self.ask(host, 1, "CONFIG REWRITE")
        self.assertTrue(self.file_of(host).read_text().startswith(before))
        os.kill(pids[1], signal.SIGKILL)
        until(lambda: self.ask(host, 1, "INFO")["process_id"] != pids[1])
        self.assertEqual(self.ask(host, 1, "CONFIG GET", "timeout"), ["timeout", "77"])
        self.assertEqual(self.ask(host, 0, "INFO")["process_id"], pids[0])
        self.assertEqual(self.stop(service), 0)
        for node in range(2):
            self.assertRaises(redis.ConnectionError, self.ask, host, node, "PING")

    def test_a_node_that_cannot_start_stops_the_service(self):
        with socket.create_server((HOSTS[0], self.port + 1)):
            self.assertEqual(self.start(HOSTS[0], 2).wait(60), 1)
        self.assertIn("local node 2 has ended with status 1", (self.lab.directory / "log").read_text())

    def test_options_that_do_not_fit_are_named(self):
        join = "--cluster-join 127.0.0.1:1 "
        for options, error in (("", "needs cluster-join"),
                               (join + "--metrics-port 6381", "`port` needs 6379 to 6382, and `metrics-port` is 6381"),
                               (join + "--sentinel-port 65534", "`sentinel-port` needs 65534 to 65537")):
            command = [CARTWHEEL, "--check-config", "--cluster-local-nodes", "4", *options.split()]
            self.assertIn(error, subprocess.run(command, capture_output=True, text=True, timeout=60).stderr)


if __name__ == "__main__":
    unittest.main()
