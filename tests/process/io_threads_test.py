"""Sockets move between the main thread and the I/O threads, and their clients notice nothing."""
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from lab import PATIENT, Lab, free_port, make_certificates, until
from raw_client import connect, read, request


class Moves(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())
        self.options = ["--io-threads", 3, *make_certificates(self.lab.directory)]

    def use_threads(self, node, wanted):
        node("CONFIG", "SET", "io-threads-always-active", "yes" if wanted else "no")
        until(lambda: node.info("io_threads_active") == wanted)

    def count_until(self, done, client, key, echoed_bytes):
        """Sends pipelines whose replies show a byte that is lost, repeated or out of order."""
        count = 0
        with client:
            while not done.is_set() or count == 0:
                echo = (b"%d," % count * echoed_bytes)[:echoed_bytes]
                client.sendall(request("INCR", key) + request("ECHO", echo) + request("INCR", key))
                expected = b":%d\r\n$%d\r\n%s\r\n:%d\r\n" % (count + 1, len(echo), echo, count + 2)
                self.assertTrue(read(client, len(expected)) == expected, f"{key} after {count}")
                count += 2
                done.wait(0.002)

    def move_under_pipelines(self, node):
        done = threading.Event()
        with ThreadPoolExecutor() as pool:
            try:
                # With the one that asks these are three clients: too few to call for the threads by themselves.
                clients = [pool.submit(self.count_until, done, connect(node.port), "plain", 1_000_000),
                           pool.submit(self.count_until, done, connect(node.option("--tls-port"), self.lab.directory),
                                       "tls", 50_000)]
                for wanted in (True, False) * 6:
                    self.use_threads(node, wanted)
            finally:
                done.set()
            for client in clients:
                client.result()
        self.assertGreater(node.info("io_threaded_reads_processed"), 0)
        self.assertGreater(node.info("io_threaded_writes_processed"), 0)

    def test_pipelines_at_a_lone_node(self):
        self.move_under_pipelines(self.lab.cartwheel(*self.options, "--tls-port", free_port()))

    def test_pipelines_at_a_member(self):
        nodes = self.lab.cluster(3, *PATIENT, *self.options, each=lambda _: ("--tls-port", free_port()))
        self.move_under_pipelines(nodes[1])

    def test_a_blocked_client_and_a_subscriber_come_back_with_their_state(self):
        node = self.lab.cartwheel(*self.options)
        self.use_threads(node, True)
        blocked, subscriber = (self.enterContext(connect(node.port)) for _ in range(2))
        blocked.sendall(request("BLPOP", "jobs", 0) + b"*1\r\n$4\r\nPI")
        subscriber.sendall(request("SUBSCRIBE", "c"))
        self.assertEqual(read(subscriber, 30), b"*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n")
        until(lambda: node.info("blocked_clients") == 1)
        self.use_threads(node, False)
        blocked.sendall(b"NG\r\n")
        node("RPUSH", "jobs", "job")
        node("PUBLISH", "c", "m")
        self.assertEqual(read(blocked, 30), request("jobs", "job") + b"+PONG\r\n")
        self.assertEqual(read(subscriber, 31), request("message", "c", "m"))

    def test_input_that_a_thread_has_read_ahead_runs_after_the_pause(self):
        node = self.lab.cartwheel(*self.options, "--client-query-buffer-limit", "1mb")
        self.use_threads(node, True)
        client = self.enterContext(connect(node.port))
        node("CLIENT", "PAUSE", 600_000, "WRITE")
        requests = request("APPEND", "k", bytes(1000)) * 600
        with ThreadPoolExecutor() as pool:
            sent = pool.submit(client.sendall, requests)
            until(lambda: node.info("total_net_input_bytes") > 400_000)
            node("CLIENT", "UNPAUSE")
            sent.result()
        expected = b"".join(b":%d\r\n" % (1000 * (i + 1)) for i in range(600))
        self.assertEqual(read(client, len(expected)), expected)


if __name__ == "__main__":
    unittest.main()
