"""Nodes with the default timeouts: a coordinator that is slow makes no command fail, and one that is gone
holds none up."""
import math
import signal
import threading
import time
import unittest

import redis
from lab import Lab, until

BUSY = "local n = 0 for i = 1, tonumber(ARGV[1]) do n = n + i end return redis.call('INCR', KEYS[1])"


def coordinator_first(nodes):
    until(lambda: nodes[0]("CLUSTER", "VERIFY"))
    nodes[0]("GETSET", "lock", "v")
    return sorted(nodes, key=lambda node: -node.info("decisions"))


class Work(unittest.TestCase):
    def test_a_slow_script_and_a_large_string_get_their_replies(self):
        lab = self.enterContext(Lab())
        # Without a disk, whose delays are no work.
        coordinator, gateway, other = coordinator_first(lab.cluster(3, "--save", "", "--appendonly", "no"))
        began = time.monotonic()
        coordinator("EVAL", BUSY, 1, "trial", 5_000_000)
        rounds = int(5_000_000 * 1.6 / (time.monotonic() - began))
        replies = []
        script = threading.Thread(target=lambda: replies.append(gateway("EVAL", BUSY, 1, "runs", rounds)))
        script.start()
        count = 0
        while script.is_alive():
            count += 1
            self.assertEqual(other("INCR", "n"), count)
        self.assertEqual(replies, [1])

        # 70 MB, or what takes 20 s under ThreadSanitizer: a node counts as at work for 60 s at most.
        megabyte = b"0123456789" * 100_000
        began = time.monotonic()
        gateway("APPEND", "trial of a string", megabyte)
        value = megabyte * min(70, math.ceil(20 / (time.monotonic() - began)))
        self.assertEqual(gateway("APPEND", "large", value), len(value))
        self.assertTrue(other("GET", "large") == value)


class Kill(unittest.TestCase):
    def test_a_write_at_a_killed_coordinator_waits_only_for_its_window(self):
        lab = self.enterContext(Lab())
        coordinator, gateway, _ = coordinator_first(lab.cluster(3, "--dyn-deadline", 20_000))
        coordinator.process.send_signal(signal.SIGSTOP)
        passed_on = gateway.info("passed_on")
        connection = redis.Connection("127.0.0.1", gateway.port, socket_timeout=15)
        self.addCleanup(connection.disconnect)
        connection.send_command("INCR", "n")
        until(lambda: gateway.info("passed_on") > passed_on)
        coordinator.kill()
        self.assertRaisesRegex(redis.ResponseError, "UNCERTAIN", connection.read_response)
        self.assertEqual(gateway("INCR", "n"), 1)


if __name__ == "__main__":
    unittest.main()
