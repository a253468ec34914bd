"""Nodes are stopped and started in turn. Clients of another node get no error and no old value."""
import concurrent.futures
import contextlib
import random
import signal
import threading
import time
import unittest

from lab import PATIENT, Lab, until
from moving_in import ask_all


def any_command(dice):
    n = dice.randrange(50)
    return dice.choice([
        ("SET", f"s{n}", 1), ("GET", f"s{n}"), ("DEL", f"s{n}"), ("INCR", f"n{n}"), ("MGET", "s1", "s2", f"s{n}"),
        ("SET", f"lock{n}", 1, "NX"), ("GETDEL", f"lock{n}"), ("RPUSH", f"q{n}", 1), ("BLPOP", f"q{n}", 0.01),
        ("HINCRBY", f"h{n}", "f", 1), ("EVAL", "return redis.call('append', KEYS[1], '')", 1, f"a{n}"),
    ])


@contextlib.contextmanager
def repeating(*works):
    """Repeats each in a thread until the block ends, and raises what they raised."""
    ended = threading.Event()

    def repeat(work):
        while not ended.is_set():
            work()

    with concurrent.futures.ThreadPoolExecutor(len(works)) as threads:
        results = [threads.submit(repeat, work) for work in works]
        try:
            yield
        finally:
            ended.set()
    for result in results:
        result.result()


class Restarts(unittest.TestCase):
    def setUp(self):
        # Of five nodes, two pass the commands on a key to others.
        self.nodes = self.enterContext(Lab()).cluster(5, *PATIENT)

    def stop(self, node):
        node.process.terminate()
        self.assertEqual(node.process.wait(60), 0)

    def test_commands_of_all_kinds_get_no_error(self):
        def client(seed):
            connection, dice = self.nodes[0].connect(), random.Random(seed)
            return lambda: connection.execute_command(*any_command(dice))

        with repeating(*map(client, range(8))):
            for node in self.nodes[1:] * 5:
                self.stop(node)
                node.start()
                until(lambda: all(each.info("min_copies") == 3 for each in self.nodes))

    def test_a_node_that_starts_shows_no_value_that_was_replaced_meanwhile(self):
        gateway, node, *others = self.nodes
        keys = [f"key{i}" for i in range(500)]
        self.stop(node)
        ask_all(gateway.connect(), (("DYN.QUORUM", "PW", 2, "SET", key, "v") for key in keys))
        # The node is linked with the gateway alone. Both together would make a quorum that lacks the writes.
        for late in others:
            late.process.send_signal(signal.SIGSTOP)
        began, links = time.monotonic(), gateway.log.read_text().count(" is linked")
        node.start()
        until(lambda: gateway.log.read_text().count(" is linked") > links)
        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            values = thread.submit(gateway, "MGET", *keys)
            time.sleep(0.1)
            for late in others:
                late.process.send_signal(signal.SIGCONT)
            if time.monotonic() - began > 0.9:
                self.skipTest("the machine is too slow: a node waits for its links for one second")
        self.assertEqual(set(values.result()), {b"v"})


if __name__ == "__main__":
    unittest.main()
