"""Pipelines on a few keys: a cluster gives the same replies as a Redis, whatever it lets overlap."""
import contextlib
import random
import unittest

import redis
from lab import PATIENT, Lab, free_port, until
from moving_in import ask_all, random_write
from raw_client import SLOWDOWN
from rolling_test import repeating

# Their replies are random, or differ by design.
LEFT_OUT = ("SPOP", "EVAL", "HINCRBYFLOAT")


def random_command(dice):
    s, t, h, g, x, z = (f"{kind}:{dice.randrange(3)}" for kind in "sshlxz")
    if dice.random() < 0.5:
        return dice.choice([
            ("SELECT", dice.randrange(3)), ("GET", s), ("MGET", s, t), ("EXISTS", s, h, g), ("HLEN", h), ("SCARD", x),
            ("LRANGE", g, 0, -1), ("ZRANGE", z, 0, -1), ("TYPE", h), ("SORT", g, "BY", "nosort", "GET", "s:*"),
        ])
    command = random_write(dice, keys=3)
    if command[0] == "ZINCRBY":  # Redis 7.0 and 8.0 write a score of 0.1 with different digits
        return (*command[:2], 0.125, command[3])
    return random_command(dice) if command[0] in LEFT_OUT else command


def random_pipeline(dice):
    yield ("FLUSHALL",)
    for _ in range(120):
        if dice.random() < 0.07:
            yield from [("MULTI",), *(random_command(dice) for _ in range(dice.randrange(1, 4))), ("EXEC",)]
        else:
            yield random_command(dice)


def pipeline_with_scripts(dice):
    """All scripts declare one key, and so keep their order. The keys that they use are undeclared."""
    for command in random_pipeline(dice):
        is_on_keys = command[0] not in ("FLUSHALL", "MULTI", "EXEC", "SELECT")
        if is_on_keys and dice.random() < 0.4:
            yield ("EVAL", "return redis.pcall(unpack(ARGV))", 1, "common", *command)
        else:
            yield command
        if command[0] == "EXEC":
            yield ("KEYS", f"s:{dice.randrange(3)}")


def replies(node, commands):
    connection = redis.Connection("127.0.0.1", node.port, socket_timeout=600)
    try:
        connection.send_packed_command(connection.pack_commands(commands))
        for _ in commands:
            try:
                yield repr(connection.read_response())
            except redis.ResponseError as error:
                yield str(error)
    finally:
        connection.disconnect()


class Order(unittest.TestCase):
    def compare(self, size, make_pipeline):
        lab = self.enterContext(Lab())
        reference, nodes = lab.redis(), lab.cluster(size, *PATIENT)
        for seed in range(60):
            commands = list(make_pipeline(random.Random(seed)))
            self.assertEqual(list(zip(commands, replies(nodes[seed % size], commands), strict=True)),
                             list(zip(commands, replies(reference, commands), strict=True)), f"seed {seed}")

    def test_five_nodes_answer_as_one_redis(self):
        self.compare(5, random_pipeline)

    def test_three_nodes_answer_as_one_redis_with_scripts_between_the_commands(self):
        self.compare(3, pipeline_with_scripts)


class ReadsBetweenWrites(unittest.TestCase):
    """No read shows a later write of its pipeline, also where reads and writes take different ways."""
    WITH_LEASES = [*PATIENT, "--dyn-lone-reads", "yes"]

    def queue_at(self, node, key):
        client = node.connect()
        commands = [("RPUSH", key, "job"), ("LRANGE", key, 0, -1), ("LPOP", key), ("LLEN", key)]
        return lambda: self.assertEqual(ask_all(client, commands * 10), [1, [b"job"], b"job", 0] * 10)

    def test_while_nodes_join_and_leave(self):
        lab = self.enterContext(Lab())
        nodes = lab.cluster(3, *self.WITH_LEASES)
        join = "--cluster-join", nodes[0].option("--cluster-join")

        def try_to_commit():
            """A member counts as reached a moment after its link stands."""
            with contextlib.suppress(redis.ResponseError):
                return nodes[0]("CLUSTER", "COMMIT")

        def commit():
            nodes[0]("CLUSTER", "WAIT", 300)
            until(try_to_commit)
            nodes[0]("CLUSTER", "WAIT", 300)

        nodes[0]("SET", "keeps the new nodes waiting", 1)
        more = [lab.cartwheel(*join, "--cluster-port", free_port(), *self.WITH_LEASES) for _ in range(2)]
        until(lambda: all(node("CLUSTER NODES").count(b" connected") == 5 for node in nodes + more))
        with repeating(*(self.queue_at(nodes[i % 3], f"queue{i}") for i in range(12))):
            commit()
            for node in more:
                node("CLUSTER", "LEAVE")
                node("CLUSTER", "WAIT", 300)
            commit()

    def test_in_two_regions(self):
        nodes = self.enterContext(Lab()).cluster(6, *self.WITH_LEASES, linked=b" connected",
                                                 each=lambda i: ("--cluster-region", "ew"[i % 2]))
        queues = [self.queue_at(node, f"queue{i}") for i, node in enumerate(nodes)]
        with repeating(*queues[2:]):
            for queue in queues[:2] * (30 // SLOWDOWN):
                queue()
        for node in nodes:
            self.assertEqual(ask_all(node.connect(), [("RPUSH", "k", "job"), ("LPOP", "k")] * 10), [1, b"job"] * 10)


if __name__ == "__main__":
    unittest.main()
