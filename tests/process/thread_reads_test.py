"""I/O threads answer reads while the main thread writes, and clients cannot tell which thread has answered."""
import socket
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from lab import Lab, free_port, make_certificates, until
from raw_client import connect, read, request

THREADS = ("--io-threads", 3, "--io-threads-always-active", "yes")


class ThreadReads(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())

    def read_beside_writes(self, writer, readers):
        """Each read shows both keys of one MSET, and one that is no older than the last that was acknowledged."""
        done = threading.Event()
        acknowledged = [0]
        writer("MSET", "{t}a", 0, "{t}b", 0)

        def write():
            with writer.connect() as client:
                while not done.wait(0.001):
                    number = acknowledged[0] + 1
                    client.mset({"{t}a": number, "{t}b": number, f"{{t}}{number % 500}": bytes(number % 300)})
                    acknowledged[0] = number

        def check(node):
            with node.connect() as client:
                while not done.is_set():
                    least = acknowledged[0]
                    first, second = client.mget("{t}a", "{t}b")
                    self.assertEqual(first, second)
                    self.assertGreaterEqual(int(first), least)

        with ThreadPoolExecutor(1 + 2 * len(readers)) as pool:
            running = [pool.submit(write), *(pool.submit(check, node) for node in readers * 2)]
            try:
                until(lambda: any(each.done() for each in running) or acknowledged[0] > 300 and all(
                    node.info("io_threaded_commands_processed") > 300 for node in readers))
            finally:
                done.set()
            for each in running:
                each.result()

    def test_reads_beside_writes_at_a_lone_node(self):
        node = self.lab.cartwheel(*THREADS)
        self.read_beside_writes(node, [node])

    def test_reads_beside_writes_at_each_member(self):
        nodes = self.lab.cluster(3, "--dyn-deadline", 20000, "--dyn-rpc-timeout", 5000, *THREADS)
        self.read_beside_writes(nodes[0], nodes)

    def test_a_read_follows_the_earlier_requests_of_its_connection(self):
        node = self.lab.cartwheel(*THREADS, *make_certificates(self.lab.directory), "--tls-port", free_port())
        for client in (connect(node.port), connect(node.option("--tls-port"), self.lab.directory)):
            with client:
                client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                for number in range(100, 400):
                    client.sendall(request("SET", "k", number))
                    client.sendall(request("GET", "k"))
                    self.assertEqual(read(client, 14), b"+OK\r\n$3\r\n%d\r\n" % number)
                    client.sendall(request("GET", "k"))
                    self.assertEqual(read(client, 9), b"$3\r\n%d\r\n" % number)
        self.assertGreater(node.info("io_threaded_commands_processed"), 0)

    def test_a_client_that_reads_late_gets_all_replies_after_the_end_of_its_input(self):
        node = self.lab.cartwheel(*THREADS)
        value = bytes(range(200)) * 1000
        node("SET", "k", value)
        client = self.enterContext(connect(node.port))
        client.sendall(request("PING"))
        self.assertEqual(read(client, 7), b"+PONG\r\n")
        for sent in range(1, 101):
            client.sendall(request("GET", "k"))
            until(lambda sent=sent: node.info("keyspace_hits") >= min(sent, 40))
        client.shutdown(socket.SHUT_WR)
        expected = b"$%d\r\n%s\r\n" % (len(value), value) * 100
        self.assertTrue(read(client, len(expected)) == expected)
        self.assertGreater(node.info("io_threaded_commands_processed"), 0)


if __name__ == "__main__":
    unittest.main()
