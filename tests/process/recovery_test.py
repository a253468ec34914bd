"""Most members of a cluster are lost, or only seem to be. The cluster goes on, and stays one."""
import contextlib
import shutil
import signal
import socket
import unittest

import redis

from lab import Lab, until

KEYS = [f"key{i}" for i in range(50)]


def answer(node, *words):
    """Returns the reply, or the text of the error."""
    try:
        return node(*words)
    except redis.ResponseError as error:
        return str(error)


def raw_reply(node, line):
    """With the code of an error, which some versions of redis-py take away."""
    with socket.create_connection(("127.0.0.1", node.port), timeout=30) as connection:
        connection.sendall(f"{line}\r\n".encode())
        return connection.makefile("rb").readline()


def members(node):
    return node("CLUSTER NODES").count(b"\n")


def is_whole(nodes):
    """Whether the nodes are all members of one cluster, and each has every key."""
    ids = {node("CLUSTER MYID") for node in nodes}
    return all({line.split()[0] for line in node("CLUSTER NODES").splitlines()} == ids and
               node.info("min_copies") == len(nodes) and node.info("moving_partitions") == 0 for node in nodes)


class OfThree(unittest.TestCase):
    options = ()

    def setUp(self):
        self.nodes = self.enterContext(Lab()).cluster(3, *self.options)
        for key in KEYS:
            until(lambda: answer(self.nodes[0], "DYN.QUORUM", "W", 3, "SET", key, key) == b"OK")

    def expect_keys_and_locks(self, node):
        until(lambda: answer(node, "MGET", *KEYS) == [key.encode() for key in KEYS])
        until(lambda: answer(node, "SET", f"lock{node.port}", 1, "NX") in (b"OK", None))


class Cache(OfThree):
    options = ("--save", "")

    def restart(self, nodes):
        for node in nodes:
            node.kill()
        for node in nodes:
            node.start()

    def test_two_of_three_nodes_restart_together(self):
        self.restart(self.nodes[1:])
        until(lambda: is_whole(self.nodes))
        for node in self.nodes:
            self.expect_keys_and_locks(node)

    def test_a_survivor_that_was_away_joins_the_new_cluster_without_its_old_keys(self):
        first, _, survivor = self.nodes
        survivor.process.send_signal(signal.SIGSTOP)
        self.restart(self.nodes[:2])
        until(lambda: answer(first, "SET", KEYS[0], "new") == b"OK")
        survivor.process.send_signal(signal.SIGCONT)
        until(lambda: is_whole(self.nodes))
        until(lambda: answer(survivor, "DYN.QUORUM", "R", 3, "MGET", *KEYS[:2]) == [b"new", None])
        until(lambda: "hold the same" in str(answer(survivor, "CLUSTER VERIFY")))


class LostDisks(OfThree):
    def losses(self, node):
        def told():
            with contextlib.suppress(redis.ResponseError):
                return node("CLUSTER RECOVER").decode()
        return until(told, 30)

    def test_recover_says_what_it_gives_up_and_makes_the_cluster_whole(self):
        survivor, *lost = self.nodes
        self.assertIn("CLUSTER FORGET", answer(survivor, "CLUSTER RECOVER", "YES"))
        self.assertIn("takes YES", answer(survivor, "CLUSTER RECOVER", "NOW"))
        ids = [node("CLUSTER MYID").decode()[-16:] for node in lost]
        for node in lost:
            node.kill()
        for node in lost:
            shutil.rmtree(node.directory)
            node.start()
        until(lambda: "CLUSTER RECOVER" in survivor.log.read_text())
        losses = self.losses(survivor)
        for text in (*ids, "all keys in 0 of the 1024 partitions"):
            self.assertIn(text, losses)
        self.assertRegex(raw_reply(lost[0], f"GET {KEYS[0]}"), b"^-CLUSTERDOWN .*not yet a member")
        self.assertEqual(survivor("CLUSTER RECOVER", "YES"), b"OK")
        until(lambda: is_whole(self.nodes))
        for node in self.nodes:
            self.expect_keys_and_locks(node)

    def test_members_that_were_only_away_make_no_second_cluster(self):
        survivor, *away = self.nodes
        survivor_id = survivor("CLUSTER MYID")
        for node in away:
            node.kill()
        self.losses(survivor)
        self.assertEqual(survivor("CLUSTER RECOVER", "YES"), b"OK")
        until(lambda: members(survivor) == 1)
        survivor.kill()
        # The other side has the majority. It goes on, and in the end it misses nobody.
        for node in away:
            node.start()
        until(lambda: answer(away[0], "CLUSTER FORGET", survivor_id) == b"OK")
        until(lambda: is_whole(away))
        # No list tells the survivor where they are.
        survivor.command += ["--cluster-join", f"127.0.0.1:{survivor.option('--cluster-port')}"]
        survivor.start()
        for node in away:
            until(lambda: "taken out" in str(answer(node, "SET", "other", 1)))
        self.expect_keys_and_locks(survivor)


if __name__ == "__main__":
    unittest.main()
