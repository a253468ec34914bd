"""Data that release 0.2 wrote open: a lone node's, and those of the three members of a cluster.

A part of the changes is in the data file, and the rest is in the log of a process that was killed.
`CARTWHEEL_SERVER=PROGRAM python3 stored_test.py --write DIRECTORY` makes such directories with a release's program.
"""
import shutil
import sys
import time
import unittest
from pathlib import Path

import redis

from lab import PATIENT, Lab, free_port, until

STORED = Path(__file__).parent / "stored" / "0.2"
MEMBERS = ["member1", "member2", "member3"]
SECRET = ["--cluster-secret", "shared"]
LIBRARY = "#!lua name={0}\nredis.register_function('{0}', function(keys) return redis.call('llen', keys[1]) end)"
# More than 128 items that take 4 KiB are stored in pages.
ITEMS = [b"item-%03d-%s" % (i, b"x" * 24) for i in range(160)]
YEAR_2100 = 4_102_444_800_000


def write_first(node):
    for key, items in (("large", ITEMS), ("small", ITEMS[:3])):
        node("RPUSH", f"{key} list", *items)
        node("SADD", f"{key} set", *items)
        node("HSET", f"{key} hash", *(word for i, item in enumerate(items) for word in (item, i)))
        node("ZADD", f"{key} zset", *(word for i, item in enumerate(items) for word in (-i, item)))
    node("RPUSH", "deleted", *ITEMS)
    node("SET", "lock", "anna", "NX", "PXAT", YEAR_2100)
    node("INCRBY", "counter", 40)
    node("FUNCTION", "LOAD", LIBRARY.format("early"))
    node("ACL", "SETUSER", "reader", "on", ">secret", "~small*", "+@read")
    node("ACL", "SETUSER", "deleted", "on", ">secret")


def write_later(node):
    for key in ("large", "small"):
        node("LPOP", f"{key} list")
        node("SREM", f"{key} set", ITEMS[0])
        node("HDEL", f"{key} hash", ITEMS[0])
        node("HINCRBY", f"{key} hash", ITEMS[1], 1000)
        node("ZREM", f"{key} zset", ITEMS[0])
    node("DEL", "deleted")
    node("INCRBY", "counter", 2)
    node("FUNCTION", "LOAD", LIBRARY.format("late"))
    node("ACL", "DELUSER", "deleted")


def is_whole(nodes):
    return len(nodes) == 1 or all(node.info("min_copies") == 3 for node in nodes)


def write(nodes, targets):
    write_first(nodes[0])
    if len(nodes) == 1:
        nodes[0]("ACL", "SAVE")
    for node in nodes:
        node.process.terminate()
        node.process.wait()
        node.start()
        until(lambda: is_whole(nodes))
    write_later(nodes[-1])
    if len(nodes) == 1:
        nodes[0]("ACL", "SAVE")
    time.sleep(2)  # users and functions reach the other members
    for node in nodes:
        node.kill()
    for node, target in zip(nodes, targets):
        target.mkdir(parents=True)
        for pattern in ("cartwheel.format", "data.mdb", "log-*"):  # each start writes the other files anew
            for file in node.directory.glob(pattern):
                shutil.copy(file, target)


class Release02(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())

    def start(self, name, *options):
        return self.lab.cartwheel("--dir", shutil.copytree(STORED / name, self.lab.directory / name), *options)

    def expect_everything(self, node):
        for key, items in (("large", ITEMS[1:]), ("small", ITEMS[1:3])):
            self.assertEqual(node("LRANGE", f"{key} list", 0, -1), items)
            self.assertEqual(sorted(node("SMEMBERS", f"{key} set")), items)
            self.assertEqual(node("HLEN", f"{key} hash"), len(items))
            self.assertEqual(list(map(int, node("HMGET", f"{key} hash", *items))), [1001, *range(2, len(items) + 1)])
            self.assertEqual(node("ZRANGE", f"{key} zset", 0, -1), items[::-1])
        self.assertEqual(node("DBSIZE"), 10)
        self.assertEqual(node("MGET", "lock", "counter", "deleted"), [b"anna", b"42", None])
        self.assertEqual(node("PEXPIRETIME", "lock"), YEAR_2100)
        self.assertIsNone(node("SET", "lock", "bert", "NX"))
        for function in ("early", "late"):
            self.assertEqual(node("FCALL", function, 1, "large list"), len(ITEMS) - 1)
        self.assertEqual(node("ACL", "USERS"), [b"default", b"reader"])
        reader = node.connect(username="reader", password="secret")
        self.assertEqual(reader.execute_command("LLEN", "small list"), 2)
        self.assertRaises(redis.exceptions.NoPermissionError, reader.execute_command, "LLEN", "large list")

    def test_the_data_of_a_lone_node_open(self):
        node = self.start("alone", "--aclfile", STORED / "users.acl")
        self.expect_everything(node)
        node("RPUSH", "large list", "more")
        node.kill()
        node.start()
        self.assertEqual(node("LRANGE", "large list", -2, -1), [ITEMS[-1], b"more"])

    def test_the_data_of_a_cluster_open_on_other_ports(self):
        ports = [free_port() for _ in MEMBERS]
        join = ",".join(f"127.0.0.1:{port}" for port in ports)
        nodes = [self.start(name, "--cluster-join", join, "--cluster-port", port, *SECRET, *PATIENT)
                 for name, port in zip(MEMBERS, ports)]
        until(lambda: is_whole(nodes))
        for node in nodes:
            self.expect_everything(node)
        until(lambda: b"hold the same" in nodes[0]("CLUSTER VERIFY"))


if __name__ == "__main__":
    if sys.argv[1:2] != ["--write"]:
        unittest.main()
    with Lab() as lab:
        users = lab.directory / "users.acl"  # a lone node keeps its users in a file, a cluster with its data
        users.touch()
        write([lab.cartwheel("--aclfile", users)], [Path(sys.argv[2], "alone")])
        shutil.copy(users, sys.argv[2])
        write(lab.cluster(3, *SECRET, *PATIENT), [Path(sys.argv[2], name) for name in MEMBERS])
