"""Real servers whose disks are damaged, or that are killed in the middle of a command."""
import os
import re
import threading
import time
import unittest

import redis

from lab import PATIENT, Lab, until


def flip_byte_in_log(node, text):
    """Changes one byte where the log has this text for the first time."""
    for path in sorted(node.directory.glob("log-*")):
        at = path.read_bytes().find(text)
        if at >= 0:
            with path.open("r+b") as log:
                log.seek(at)
                log.write(b"X")
            return
    raise AssertionError(f"no log has {text}")


def damage_store_key(node, key, offset=0):
    """Flips the lowest bit of the byte at this distance from the key's name in the data file."""
    with open(node.directory / "data.mdb", "r+b") as file:
        data = file.read()
        for found in re.finditer(key, data):
            at = found.start() + offset
            os.pwrite(file.fileno(), bytes([data[at] ^ 1]), at)


def await_complete(nodes):
    until(lambda: all(node.info("min_copies") == len(nodes) for node in nodes))


class Damage(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(Lab()).cluster(3, "--appendfsync", "always", *PATIENT)

    def assert_everywhere(self, expected, *read):
        for node in self.nodes:
            node("DYN.QUORUM", "R", 3, *read)  # repairs
        for node in self.nodes:
            self.assertEqual(node("DYN.QUORUM", "R", 1, *read), expected)

    def test_one_byte_in_the_log_of_one_node_loses_nothing(self):
        items = [b"item-%030d" % i for i in range(40)]
        for victim in self.nodes:
            key = f"{{{victim.port}}}"
            for item in items:
                victim("DYN.QUORUM", "W", 3, "RPUSH", key + "list", item + key.encode())
            for name, value in (("a", "first"), ("a", "second"), ("b", "third")):
                victim("DYN.QUORUM", "W", 3, "SET", key + name, f"{value} value{key}")
            victim.kill()
            flip_byte_in_log(victim, items[25] + key.encode())
            flip_byte_in_log(victim, f"second value{key}".encode())
            victim.start()
            self.assertGreater(victim.info("log_damaged_bytes"), 0)
            await_complete(self.nodes)
            self.assert_everywhere([item + key.encode() for item in items], "LRANGE", key + "list", 0, -1)
            self.assert_everywhere(f"second value{key}".encode(), "GET", key + "a")
        self.assertEqual([node("DBSIZE") for node in self.nodes], [9] * 3)

    def test_damage_that_looks_like_the_end_of_the_log_gives_no_number_twice(self):
        victim = self.nodes[0]
        victim("DYN.QUORUM", "W", 3, "SET", "{k}a", "first")
        victim("DYN.QUORUM", "W", 3, "SET", "{k}b", "the last write")
        for node in self.nodes:
            node.kill()
        flip_byte_in_log(victim, b"the last write")
        victim.start()
        victim("DYN.QUORUM", "W", 1, "SET", "{k}c", "after the start")
        for node in self.nodes[1:]:
            node.start()
        await_complete(self.nodes)
        self.assert_everywhere([b"the last write", b"after the start"], "MGET", "{k}b", "{k}c")

    def test_a_key_whose_name_is_damaged_in_the_data_file_does_not_look_missing(self):
        keys = [f"the key of node {i}".encode() for i in range(3)]  # one of the nodes is the coordinator
        for key in keys:
            self.nodes[0]("DYN.QUORUM", "W", 3, "SET", key, "a")
        for node, key in zip(self.nodes, keys):
            # The record must be in the data file alone, and the last repair may have written it again.
            node("SAVE")
            node.kill()
            node.start()
            await_complete(self.nodes)
            until(lambda: b"hold the same" in node("CLUSTER VERIFY"))  # later comparisons read no record
            node("RPUSH", "another key", "for the term")
            damage_store_key(node, key)
            self.assertEqual(node("APPEND", key, "b"), 2)
            until(lambda: node.info("damaged_records_found") > 0)
            await_complete(self.nodes)
        self.assert_everywhere([b"ab"] * 3, "MGET", *keys)
        until(lambda: [node("DBSIZE") for node in self.nodes] == [4] * 3)
        until(lambda: b"hold the same" in self.nodes[0]("CLUSTER VERIFY"))


class DamageAlone(unittest.TestCase):
    def start_with_damage(self, keys, damaged, offset=0):
        node = self.enterContext(Lab()).cartwheel()
        for key in keys:
            node("SET", key, "a")
        node("SAVE")
        node.kill()
        damage_store_key(node, damaged, offset)
        node.start()
        return node

    def assert_damaged(self, node, *command):
        with self.assertRaisesRegex(redis.ResponseError, "stored record of this key is damaged"):
            node(*command)

    def test_a_key_whose_name_is_damaged_gives_an_error_until_it_is_set_or_deleted(self):
        for cure, value in ((("SET", "the key", "b"), b"b"), (("DEL", "the key"), None)):
            node = self.start_with_damage(["the key", "another key"], b"the key")
            for command in (("GET", "the key"), ("APPEND", "the key", "b"), ("SETNX", "the key", "b")):
                self.assert_damaged(node, *command)
            self.assertEqual(node("MGET", "another key", *(f"missing {i}" for i in range(50))), [b"a"] + [None] * 50)
            node(*cure)
            node("SAVE")
            self.assertEqual(node("GET", "the key"), value)
            self.assertEqual(node("DBSIZE"), 2 if value else 1)
            self.assertEqual(len(node("KEYS", "*")), 2 if value else 1)

    def test_no_key_looks_missing_beside_a_store_key_that_is_out_of_order(self):
        keys = [f"{{t}}key {i:02}" for i in range(20)]
        hidden = 0
        for damaged in keys[::4]:
            node = self.start_with_damage(keys, damaged.encode(), -9)  # the database
            self.assert_damaged(node, "GET", damaged)
            for key in set(keys) - {damaged}:
                try:
                    self.assertEqual(node("GET", key), b"a")
                except redis.ResponseError:
                    self.assert_damaged(node, "GET", key)
                    hidden += 1
            node("SET", damaged, "b")
            node("SAVE")
            self.assertEqual(node("GET", damaged), b"b")
        self.assertGreater(hidden, 0)

    def test_a_long_key_whose_name_is_damaged_gives_an_error(self):
        key = b"begin" + b"-" * 1000 + b"end"
        for part in (b"begin", b"-end"):
            self.assert_damaged(self.start_with_damage([key], part), "GET", key)


class Rename(unittest.TestCase):
    MEMBERS = 60_000

    def test_a_node_that_is_killed_meanwhile_has_both_keys_or_the_renamed_one(self):
        node = self.enterContext(Lab()).cartwheel()
        for first in range(0, self.MEMBERS, 2000):
            node("SADD", "new", *(f"member-{i:020}" for i in range(first, first + 2000)))
        node("SADD", "live", "old")
        size = node.info("log_bytes")

        def rename():
            try:
                node.connect().execute_command("RENAME", "new", "live")
            except redis.ConnectionError:
                pass

        renamer = threading.Thread(target=rename)
        renamer.start()
        deadline = time.monotonic() + 60
        while node("INFO", "persistence")["log_bytes"] < size + 100_000 and time.monotonic() < deadline:
            pass
        node.kill()
        renamer.join()
        node.start()
        state = node("SCARD", "new"), node("SCARD", "live"), node("SISMEMBER", "live", "old")
        self.assertIn(state, [(self.MEMBERS, 1, 1), (0, self.MEMBERS, 0)])


if __name__ == "__main__":
    unittest.main()
