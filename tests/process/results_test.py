"""Short requests whose results would be gigabytes: each gets an error that names a limit, and the node goes on."""
import resource
import socket
import unittest

import redis
from lab import PATIENT, Lab
from raw_client import PATIENCE_S

LARGE = b"x" * (1 << 20)
MANY = 20_000  # times LARGE is 20 GiB
# A node that builds such a result ends here, and not the machine.
MOST_MEMORY = 4 << 30


def with_little_memory(node):
    """Sanitizers reserve terabytes, and so cannot be limited."""
    with open(f"/proc/{node.process.pid}/statm") as pages:
        if int(pages.read().split()[5]) * resource.getpagesize() < MOST_MEMORY:
            resource.prlimit(node.process.pid, resource.RLIMIT_DATA, (MOST_MEMORY, MOST_MEMORY))
    return node


class WithNode(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())
        self.node = with_little_memory(self.lab.cartwheel())

    def assert_refused(self, limit, *words, node=None):
        with redis.Redis("127.0.0.1", (node or self.node).port, socket_timeout=PATIENCE_S) as client:
            with self.assertRaisesRegex(redis.ResponseError, limit, msg=str(words[:4])[:300]):
                client.execute_command(*words)
            self.assertTrue(client.ping())


class Commands(WithNode):
    def assert_repeats_are_refused(self, node):
        node("MSET", "string", LARGE, "other", "a")
        node("HSET", "hash", "field", LARGE)
        node("SADD", "set", LARGE[:1000])
        node("ZADD", "ranked", 1, LARGE[:1000])
        node("RPUSH", "{hash}list", *["ing"] * MANY)
        for words in (
            ("SRANDMEMBER", "set", -10_000_000),
            ("ZRANDMEMBER", "ranked", -10_000_000, "WITHSCORES"),
            ("HRANDFIELD", "hash", -MANY, "WITHVALUES"),
            ("MGET", *["string"] * MANY),
            ("MGET", *["string", "other", "absent"] * MANY),
            ("HMGET", "hash", *["field"] * MANY),
            ("SORT", "{hash}list", "BY", "nosort", "GET", "str*"),
            ("SORT", "{hash}list", "BY", "nosort", "GET", "str*", "STORE", "{hash}sorted"),
            ("SORT", "{hash}list", "BY", "nosort", *["GET", "#"] * MANY),
            ("SORT", "{hash}list", "BY", LARGE + b"*"),
            ("EVAL", "return redis.call('srandmember', KEYS[1], -10000000)", 1, "set"),
        ):
            self.assert_refused("limit of 256 MiB", *words, node=node)
        self.assertEqual(node("MGET", "other", "absent", "string", "hash", "other", "string"),
                         [b"a", None, LARGE, None, b"a", LARGE])
        self.assertEqual(node("HRANDFIELD", "hash", -MANY), [b"field"] * MANY)

    def test_a_result_that_repeats_values_has_a_limit(self):
        self.assert_repeats_are_refused(self.node)

    def test_a_result_that_repeats_values_has_a_limit_in_a_cluster(self):
        nodes = [with_little_memory(node) for node in self.lab.cluster(3, *PATIENT)]
        self.assert_repeats_are_refused(nodes[0])
        transaction = nodes[0].client.pipeline().set("string", "changed").set("string", LARGE + b"y")
        for _ in range(MANY):
            transaction.get("string")
        self.assertRaisesRegex(redis.ResponseError, "limit of 512 MiB; nothing was done", transaction.execute)
        self.assertEqual(nodes[0]("STRLEN", "string"), len(LARGE))

    def test_descriptions_that_are_asked_for_again_and_again_have_a_limit(self):
        self.node("CLIENT", "SETNAME", LARGE)
        self.assert_refused("limit of 256 MiB", "CLIENT", "LIST", "ID", *[self.node("CLIENT", "ID")] * MANY)
        self.assert_refused("limit of 256 MiB", "COMMAND", "DOCS", *["cluster"] * 150_000)

    def test_past_the_limit_of_its_reply_a_transaction_still_writes(self):
        self.node("SET", "string", LARGE)
        transaction = self.node.client.pipeline()
        for _ in range(MANY):
            transaction.get("string")
        *reads, short_write = transaction.incr("count").execute(raise_on_error=False)
        self.assertEqual((reads.count(LARGE), short_write), (512, 1))
        self.assertIn("limit of 512 MiB; nothing was done", str(reads[-1]))

    def test_a_write_whose_reply_passes_that_limit_gets_no_error_but_ends_the_connection(self):
        self.node("SET", "string", LARGE)
        with socket.create_connection(("127.0.0.1", self.node.port), PATIENCE_S) as client:
            client.sendall(b"MULTI\r\n" + b"GET string\r\n" * 600 + b"GETDEL string\r\nINCR count\r\nEXEC\r\n")
            self.assertNotIn(b"*602", client.makefile("rb").read())
        self.assertEqual(self.node("MGET", "string", "count"), [None, b"1"])


class Scripts(WithNode):
    SHARED = "local s, t = string.rep('a', 1e6), {} for i = 1, 7000 do t[i] = s end "

    def assert_ends(self, script):
        self.assert_refused("limit of a script's memory", "EVAL", script, 0)

    def test_cjson_counts_names_holes_and_deep_tables(self):
        self.assert_ends(self.SHARED + "local row = {[s] = 1} for i = 1, #t do t[i] = row end return #cjson.encode(t)")
        self.assert_ends("cjson.encode_sparse_array(false, 0) return #cjson.encode({[2e9] = 1})")
        self.assert_ends("cjson.encode_sparse_array(true, 2, 2e9) return #cjson.encode({[1e9] = 1})")
        self.assert_ends(self.SHARED + "cjson.encode_max_depth(2000) for i = 1, 1500 do t = {t} end "
                                       "return #cjson.encode(t)")

    def test_cjson_still_makes_objects_of_sparse_arrays_and_texts_of_many_names(self):
        self.assertEqual(self.node("EVAL", "cjson.encode_sparse_array(true) return cjson.encode({[2e9] = 1})", 0),
                         b'{"2000000000":1}')
        self.assert_refused("excessively sparse", "EVAL", "return cjson.encode({[2e9] = 1})", 0)
        rows = "local row, t = {[string.rep('a', 1e6)] = 1}, {} for i = 1, 50 do t[i] = row end return #cjson.encode(t)"
        self.assertEqual(self.node("EVAL", rows, 0), 50 * 1_000_007 + 1)

    def test_the_arguments_of_a_command_have_a_limit(self):
        self.assert_ends(self.SHARED + "return redis.call('rpush', 'list', unpack(t))")

    def test_the_descriptions_of_a_library_have_a_limit(self):
        self.assert_refused("limit|timeout", "FUNCTION", "LOAD", """#!lua name=library
            local text = ('a'):rep(1e8)
            for i = 1, 100 do
              redis.register_function{function_name = 'f' .. i, description = text, callback = function() end}
            end""")


if __name__ == "__main__":
    unittest.main()
