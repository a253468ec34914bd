"""Clients that go away while a request waits, and clients that send a whole pipeline before they read."""
import contextlib
import socket
import unittest

from lab import PATIENT, Lab, free_port, make_certificates, until
from raw_client import PATIENCE_S, connect, read, request, reset

MIB = 1 << 20
BLOCKING = [
    ("BLPOP", "jobs", 0), ("BRPOP", "jobs", 600), ("BRPOPLPUSH", "jobs", "{jobs}active", 0),
    ("BLMOVE", "jobs", "{jobs}active", "LEFT", "LEFT", 0), ("BLMPOP", 0, 1, "jobs", "LEFT"), ("BZPOPMIN", "ranked", 0),
    ("BZMPOP", 0, 1, "ranked", "MAX"),
]


def writes(mebibytes):
    return request("SET", "behind", bytes(MIB // 4)) * (4 * mebibytes)


class WithNodes(unittest.TestCase):
    """A node without peers, and the first node of a cluster of three."""

    @classmethod
    def setUpClass(cls):
        cls.lab = cls.enterClassContext(Lab())
        certificates = make_certificates(cls.lab.directory)
        cls.alone = cls.lab.cartwheel("--tls-port", free_port(), *certificates)
        cls.member = cls.lab.cluster(3, *PATIENT, *certificates, each=lambda _: ("--tls-port", free_port()))[0]

    def nodes(self):
        for name, node in (("alone", self.alone), ("cluster", self.member)):
            node("FLUSHALL")
            yield name, node

    def connect(self, node, tls=False):
        """Returns a client, and a function that tells whether the node still has its session."""
        client = connect(node.option("--tls-port"), self.lab.directory) if tls else connect(node.port)
        self.addCleanup(client.close)
        client.sendall(request("CLIENT", "ID"))
        number = int(client.recv(100)[1:])
        return client, lambda: node("CLIENT", "LIST", "ID", number)


class Gone(WithNodes):
    def assert_nothing_is_taken_or_run(self, node):
        # In a cluster these pops follow a first look at the keys that is still under way.
        self.assertEqual([node("LPOP", "jobs"), node("ZPOPMIN", "ranked")], [None, []])
        node("RPUSH", "jobs", "job")
        node("ZADD", "ranked", 1, "job")
        self.assertEqual([node("LLEN", "jobs"), node("ZCARD", "ranked"), node("EXISTS", "behind")], [1, 1, 0])
        node("DEL", "jobs", "ranked")

    def test_nothing_runs_behind_a_blocked_command_of_a_closed_connection(self):
        for name, node in self.nodes():
            for command in [*BLOCKING, ("WAIT", 5, 0)]:
                for waits, close in ((True, socket.socket.close), (False, socket.socket.close), (True, reset)):
                    with self.subTest(name, command=command, waits=waits, close=close):
                        client, session = self.connect(node)
                        client.sendall(request(*command) + request("SET", "behind", 1) + request(*command))
                        until(lambda: not waits or b"cmd=" + command[0].lower().encode() in session())
                        close(client)
                        until(lambda: not session(), PATIENCE_S)
                        self.assert_nothing_is_taken_or_run(node)

    def test_the_end_of_a_connection_is_seen_behind_megabytes_of_requests(self):
        for name, node in self.nodes():
            for tls in (False, True):
                with self.subTest(name, tls=tls):
                    client, session = self.connect(node, tls)
                    client.sendall(request("BLPOP", "jobs", 0) + writes(12))
                    client.close()
                    until(lambda: not session(), PATIENCE_S)
                    self.assert_nothing_is_taken_or_run(node)

    def test_a_paused_client_that_closes_behind_megabytes_of_requests_runs_nothing(self):
        self.alone("FLUSHALL")
        self.alone("CLIENT", "PAUSE", 600_000, "WRITE")
        try:
            client, session = self.connect(self.alone)
            client.sendall(writes(12))
            client.close()
            until(lambda: not session(), PATIENCE_S)
        finally:
            self.alone("CLIENT", "UNPAUSE")
        self.assert_nothing_is_taken_or_run(self.alone)

    def test_all_commands_of_a_client_that_writes_and_closes_at_once_run(self):
        for name, node in self.nodes():
            for tls in (False, True):
                with self.subTest(name, tls=tls):
                    client, session = self.connect(node, tls)
                    client.sendall(request("DEL", "text") + request("APPEND", "text", "x") * 50)
                    client.close()
                    until(lambda: not session(), PATIENCE_S)
                    self.assertEqual(node("STRLEN", "text"), 50)


class Pipelines(WithNodes):
    REPLY = b"$%d\r\n%s\r\n" % (MIB, bytes(MIB))

    def send_reads(self, node, count, behind, tls=False):
        node("SET", "large", bytes(MIB))
        client, _ = self.connect(node, tls)
        client.sendall(request("GET", "large") * count + behind)
        return client

    def assert_reads(self, client, expected):
        self.assertTrue(read(client, len(expected)) == expected, "the replies differ")

    def test_large_writes_behind_reads_with_more_replies_than_a_client_is_owed_are_answered(self):
        for name, node in self.nodes():
            with self.subTest(name):
                client = self.send_reads(node, 66, writes(20), tls=node is self.alone)
                self.assert_reads(client, self.REPLY * 66 + b"+OK\r\n" * 80)

    def test_requests_behind_quit_or_a_protocol_error_do_not_keep_the_client_from_reading(self):
        for last in (b"QUIT\r\n", b"*x\r\n"):
            with self.subTest(last):
                client = self.send_reads(self.alone, 40, last + writes(20))
                self.assert_reads(client, self.REPLY * 30)

    def test_a_pipeline_is_taken_in_while_its_first_command_blocks(self):
        for name, node in self.nodes():
            with self.subTest(name):
                client, _ = self.connect(node)
                client.sendall(request("BLPOP", "jobs", 0) + writes(20))
                node("RPUSH", "jobs", "a")
                self.assert_reads(client, request("jobs", "a") + b"+OK\r\n" * 80)

    def test_past_the_query_buffer_limit_the_connection_is_closed_and_the_log_says_why(self):
        node = self.lab.cartwheel("--client-query-buffer-limit", "4mb")
        node("SET", "large", bytes(MIB))
        for first, why in ((request("GET", "large") * 66, "it does not read its replies"),
                           (request("BLPOP", "jobs", 0), "it sends on behind a request that waits")):
            with self.subTest(why), connect(node.port) as client:
                with contextlib.suppress(ConnectionError):
                    client.sendall(first + writes(20))
                until(lambda: node.info("connected_clients") == 1, PATIENCE_S)
                until(lambda: why in node.log.read_text(), PATIENCE_S)
                self.assertRegex(node.log.read_text(), why + ".*client-query-buffer-limit")


if __name__ == "__main__":
    unittest.main()
