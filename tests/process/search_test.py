"""Indexes in real servers: through restarts, backups and imports."""
import contextlib
import http.client
import socket
import struct
import threading
import unittest

from backups import await_backup, restore, start
from lab import PATIENT, Lab, free_port, until
from sources_test import OtherInfo

DEFINITION = ("ON HASH PREFIX 2 a: b: STOPWORDS 1 der LANGUAGE german SCHEMA body AS text TEXT WEIGHT 2 SORTABLE "
              "tag TAG SEPARATOR ; CASESENSITIVE v VECTOR HNSW 8 TYPE FLOAT32 DIM 2 M 8 DISTANCE_METRIC L2").split()
FOUND = [2, b"a:100", b"a:103"]


def define(node):
    node("FT.CREATE", "i", *DEFINITION)
    node("FT.ALIASADD", "alias", "i")


def fill(node):
    for i in range(300):
        node("HSET", f"a:{i}", "body", "der Häuser", "tag", f"T{i % 3};x", "v", struct.pack("2f", i, 0.5))


def nearest(node, index="alias"):
    return node("FT.SEARCH", index, "(haus @tag:{T1})=>[KNN 2 @v $v AS d]", "PARAMS", 2, "v", struct.pack("2f", 101, 0),
                "SORTBY", "d", "NOCONTENT", "DIALECT", 2)


def definition(node):
    return node("FT.INFO", "i")[:8]


class RedisWithSearch(OtherInfo):
    """Another server answers the FT commands. In the stream of writes, a SET of KEY_OF_ALIAS sets an alias."""
    KEY_OF_ALIAS = b"x" * 18

    def __init__(self, source, searcher):
        self.searcher = searcher
        super().__init__(source, rb"(?i)\$3\r\nSET\r\n\$18\r\nx+", b"$16\r\nFT._ALIASADDIFNX\r\n$5\r\nlater")

    def carry(self, sender, receiver):
        with contextlib.suppress(OSError):
            while sender.getsockname()[1] == self.port and (part := sender.recv(1 << 16, socket.MSG_PEEK)):
                if b"FT." in part:
                    receiver = socket.create_connection(("127.0.0.1", self.searcher.port))
                    threading.Thread(target=super().carry, args=(receiver, sender), daemon=True).start()
                    break
                receiver.sendall(sender.recv(len(part)))
            super().carry(sender, receiver)


class Indexes(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())

    def test_a_restart_of_all_nodes_keeps_them(self):
        for count in 1, 3:
            nodes = start(self.lab, count, *PATIENT)
            define(nodes[0])
            fill(nodes[0])
            for node in nodes:
                node.kill()
            for node in nodes:
                node.start()
            until(lambda nodes=nodes: all(node.info("min_copies") == len(nodes) for node in nodes[1:]))
            self.assertEqual(nearest(nodes[-1]), FOUND)

    def test_a_node_that_starts_is_ready_only_with_them(self):
        port = free_port()
        node = self.lab.cartwheel("--metrics-port", port)
        define(node)
        node("EVAL", "for i = 1, 100000 do redis.call('HSET', 'a:' .. i, 'body', 'word' .. i) end", 0)
        node.kill()
        node.start()
        answers = set()

        def is_ready():
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as probe:
                probe.request("GET", "/readyz")
                response = probe.getresponse()
                answers.add(response.read().strip())
                return response.status == 200

        until(is_ready)
        self.assertEqual(node.info("index0")["built"], 1)
        self.assertIn(b"the node builds its indexes", answers)

    def test_a_backup_has_them(self):
        location = self.lab.directory / "backups"
        node = self.lab.cartwheel("--backup", location)
        define(node)
        fill(node)
        await_backup(node)
        other = start(self.lab, 3, *PATIENT)
        restore(other[0], "LATEST", "FROM", str(location), "COMMIT")
        self.assertEqual((nearest(other[2]), definition(other[1])), (FOUND, definition(node)))

    def test_an_import_brings_them_and_follows_their_changes(self):
        source, searcher, node = self.lab.redis(), self.lab.cartwheel(), self.lab.cartwheel()
        define(searcher)
        searcher("FT.CREATE", "dropped", "SCHEMA", "n", "NUMERIC")
        fill(source)
        node("DYN.IMPORT", "FROM", "127.0.0.1", self.enterContext(RedisWithSearch(source, searcher)).port)
        until(lambda: node.info("import_state") == "following" and len(node("FT._LIST")) == 2)
        searcher("FT.DROPINDEX", "dropped")
        source("SET", RedisWithSearch.KEY_OF_ALIAS, "i")
        until(lambda: node("FT._LIST") == [b"i"] and b"later" in node("FT.ALIASLIST", "i"))
        source("DEL", RedisWithSearch.KEY_OF_ALIAS)
        searcher("FT.ALTER", "i", "SCHEMA", "ADD", "n", "NUMERIC")
        node("DYN.IMPORT", "CUTOVER")
        self.assertEqual((nearest(node), nearest(node, "later")), (FOUND, FOUND))
        self.assertEqual(definition(node), definition(searcher))


if __name__ == "__main__":
    unittest.main()
