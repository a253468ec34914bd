"""JSON documents and Bloom filters in real servers: beside a model, through restarts, and in and out."""
import json
import random
import socket
import unittest

from backups import restore, start
from lab import PATIENT, Lab, until


def text_of(value):
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def is_in_pages(node, key):
    info = node("DYN.KEYINFO", key)
    return info[info.index(b"pages") + 1] > 0


def skip_snapshot(link, stream):
    link.sendall(b"REPLCONF capa eof\r\nPSYNC ? -1\r\n")
    mark, tail = next(line[5:-2] for line in stream if line.startswith(b"$EOF:")), b""
    while tail != mark:
        tail = tail[1 - len(mark):] + bytes([stream.read(1)[0]])
    link.sendall(b"REPLCONF ACK 0\r\n")


def next_write(stream):
    for _ in range(20):
        words = [stream.read(int(stream.readline()[1:]) + 2)[:-2] for _ in range(int(stream.readline()[1:]))]
        if words[0].upper() not in (b"PING", b"SELECT", b"MULTI", b"EXEC", b"REPLCONF"):
            return words
    raise AssertionError("no write comes")


class Model:
    """A document in Python, and random commands that change it."""

    def __init__(self, seed):
        self.dice = random.Random(seed)
        self.root = {"top": {}}

    def value(self, depth=0):
        kind, count = self.dice.randrange(4 if depth < 3 else 2), self.dice.choice([0, 2, 3, 60 if depth == 0 else 4])
        if kind < 2:
            return self.dice.choice([None, True, -7, 2 ** 62, 0.25, 'é"\n', "x" * 90])
        values = [self.value(depth + 1) for _ in range(count)]
        return values if kind == 2 else {f"member{self.dice.randrange(99)}": each for each in values}

    def change(self):
        """Returns the command, without its key."""
        dice, path, at = self.dice, "$.top", self.root["top"]
        while True:
            places = list(at) if isinstance(at, dict) else range(len(at))
            inner = [place for place in places if isinstance(at[place], (dict, list))]
            if not inner or dice.random() < 0.4:
                break
            place = dice.choice(inner)
            path, at = f"{path}[{place!r}]", at[place]
        value = self.value()
        if places and dice.random() < 0.5:
            place = dice.choice(places)
            if dice.random() < 0.5:
                del at[place]
                return "JSON.DEL", f"{path}[{place!r}]"
        elif isinstance(at, list):
            index = dice.randrange(len(at) + 1)
            at[index:index] = [value, 1]
            return "JSON.ARRINSERT", path, index, text_of(value), 1
        else:
            place = f"member{dice.randrange(99)}"
        at[place] = value
        return "JSON.SET", f"{path}[{place!r}]", text_of(value)


class Documents(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())

    def test_random_changes_agree_with_a_model_on_one_node_and_five(self):
        seed = random.randrange(1 << 30)
        for count in 1, 5:
            nodes, model = start(self.lab, count, *PATIENT), Model(seed)
            nodes[0]("JSON.SET", "document", "$", text_of(model.root))
            nodes[0]("BF.RESERVE", "filter", 0.001, 100_000)
            for step in range(150):
                pipeline = model.dice.choice(nodes).client.pipeline(transaction=step % 2 == 0)
                for name, *words in (model.change() for _ in range(3)):
                    pipeline.execute_command(name, "document", *words)
                pipeline.execute_command("BF.ADD", "filter", step).execute_command("JSON.GET", "document")
                self.assertTrue(pipeline.execute()[-1].decode() == text_of(model.root), f"seed {seed}, step {step}")
            nodes[0].kill()
            nodes[0].start()
            until(lambda: count == 1 or nodes[0].info("min_copies") == 3)
            self.assertTrue(nodes[0]("JSON.GET", "document").decode() == text_of(model.root), f"seed {seed}")
            self.assertEqual(nodes[0]("BF.MEXISTS", "filter", *range(150)), [1] * 150)

    def test_both_types_move_by_file_by_replication_and_by_backup(self):
        def dumps_of(node):
            return [node("DUMP", key) for key in ("large", "small", "filter", "bitmap")]

        source = self.lab.cartwheel("--backup", self.lab.directory / "backups")
        source("JSON.MSET", "large", "$", text_of([{"n": i} for i in range(20_000)]), "small", "$", 7)
        source("BF.MADD", "filter", *range(50_000))
        for bit in 8_000_000, 77:
            source("SETBIT", "bitmap", bit, 1)
        self.assertTrue(is_in_pages(source, "filter") and is_in_pages(source, "bitmap"))
        copy = self.lab.cluster(3, *PATIENT)[1]
        copy("DYN.IMPORT", "FILE", str(source.export()))
        self.assertTrue(dumps_of(copy) == dumps_of(source))

        # No Redis with these types is at hand, so the test passes the commands for a replica on to the copy.
        with socket.create_connection(("127.0.0.1", source.port), 30) as link, link.makefile("rb") as stream:
            skip_snapshot(link, stream)
            source("JSON.NUMINCRBY", "large", "$[5].n", 1)
            source("BF.ADD", "filter", "later")
            source("APPEND", "bitmap", "later")
            while dumps_of(copy) != dumps_of(source):
                copy(*next_write(stream))

        before = dumps_of(source)
        source("FLUSHALL")
        restore(source, "BEFORE-FLUSH", "COMMIT")
        self.assertTrue(dumps_of(source) == before)

    def test_a_value_goes_into_pages_when_its_flushes_cost_too_much(self):
        node = self.lab.cartwheel()
        for key in "busy", "quiet":
            node("SET", key, "x" * 3_000_000)
        for flush in range(5):
            node("SAVE")
            changes = node.client.pipeline(transaction=False)
            for bit in range(3000):
                changes.setbit("busy", 8 * bit, (flush + 1) % 2)
            changes.execute()
        self.assertFalse(is_in_pages(node, "busy"))
        for flush in range(12):
            node("SAVE")
            node("SETRANGE", "quiet", flush, "y")
        self.assertTrue(is_in_pages(node, "quiet"))
        node.kill()
        node.start()
        self.assertTrue(node("GET", "quiet") == b"y" * 12 + b"x" * (3_000_000 - 12))


if __name__ == "__main__":
    unittest.main()
