"""Whatever a node writes, a node reads: random contents go through each such pair. SEED repeats a run."""
import os
import random
import unittest

import redis
from lab import CARTWHEEL, PATIENT, Lab, Node
from moving_in import differing_keys

SEED = int(os.environ.get("SEED", random.randrange(1 << 32)))
MIB = 1 << 20
# Texts with a meaning in one of the formats.
ODD = [b"", b" ", b"#", b"# x", b"'", b'"', b"\\", b"\\x41", b"\r\n", b"\0", b"\xff\xfe", b"\xef\xbb\xbf", b"(", b")",
       b"*", b"0", b"-0", b"01", b"-1", b"127", b"128", b"4096", b"32768", b"2147483648", b"-9223372036854775808"]
SCORES = [0, 0.1, -1, 2**53, 2**62, 2**63, 1e308, 5e-324, "inf", "-inf"]


def random_text(dice):
    length = dice.choice([1, 20, 21, 63, 64, 4095, 4096, 16383, 16384] if dice.random() < 0.05 else range(12))
    return dice.choice([dice.choice(ODD), dice.choice(ODD) * length, dice.randbytes(length), b"%d" % length])


def fill_randomly(node, dice):
    for number in range(100):
        client, key = node.connect(db=number % 3), b"%s %d" % (random_text(dice), number)
        count = dice.choice([1, 2, 128, 129, 513])
        same = random_text(dice)[:100]
        items = dice.choice([lambda: [random_text(dice) for _ in range(count)], lambda: [same] * count,
                             lambda: dice.sample(range(-2**40, 2**40), count)])()
        client.execute_command(*dice.choice([
            ("SET", key, random_text(dice)), ("RPUSH", key, *items), ("SADD", key, *items),
            ("HSET", key, *(word for item in items for word in (item, same))),
            ("ZADD", key, *(word for item in items for word in (dice.choice(SCORES), item))),
        ]))
        if dice.random() < 0.3:
            client.execute_command("PEXPIREAT", key, dice.choice([2**42, 2**47]))
        client.close()


def load_libraries(node, dice):
    for number in range(10):
        comment = random_text(dice).replace(b"]", b"")
        node("FUNCTION", "LOAD", b"#!lua name=l%d\n--[[%s]] redis.register_function('f%d', function() return %d end)"
             % (number, comment, number, number))


def libraries(node):
    return node("FUNCTION", "LIST", "WITHCODE")


class WithDice(unittest.TestCase):
    def setUp(self):
        print(f"SEED={SEED}")
        self.dice = random.Random(SEED)
        self.lab = self.enterContext(Lab())


class Data(WithDice):
    def random_node(self):
        """Its options choose the forms in which it writes collections."""
        return self.lab.cartwheel("--list-max-listpack-size", self.dice.choice([-5, -2, 1, 1000]),
                                  "--hash-max-listpack-value", self.dice.choice([0, 64, MIB]),
                                  "--zset-max-listpack-value", self.dice.choice([0, 64, MIB]))

    def test_a_backup_is_imported(self):
        node = self.random_node()
        fill_randomly(node, self.dice)
        load_libraries(node, self.dice)
        member = self.lab.cluster(3, *PATIENT)[0]
        member("DYN.IMPORT", "FILE", str(node.export()))
        last = self.lab.cartwheel("--import", member.export())
        self.assertEqual(differing_keys(node, last), [])
        self.assertEqual(libraries(last), libraries(node))

    def test_a_dump_is_restored(self):
        node, other = self.random_node(), self.lab.cartwheel()
        fill_randomly(node, self.dice)
        for database in range(3):
            with node.connect(db=database) as source, other.connect(db=database) as target:
                for key in source.keys():
                    target.restore(key, max(source.execute_command("PEXPIRETIME", key), 0), source.dump(key),
                                   absttl=True)
        self.assertEqual(differing_keys(node, other), [])

    def test_a_dump_of_functions_is_restored(self):
        node, other = self.lab.cartwheel(), self.lab.cartwheel()
        load_libraries(node, self.dice)
        other("FUNCTION", "RESTORE", node("FUNCTION", "DUMP"))
        self.assertEqual(libraries(other), libraries(node))

    def test_a_list_of_a_million_equal_items_comes_back_from_any_backup_and_from_a_dump(self):
        source, node, other = self.lab.redis(), self.lab.cartwheel(), self.lab.cartwheel()
        source("EVAL", "local ones = {} for i = 1, 5500 do ones[i] = '1' end "
                       "for i = 1, 200 do redis.call('rpush', KEYS[1], unpack(ones)) end", 1, "hits")
        node("DYN.IMPORT", "FILE", str(source.export()))
        other("DYN.IMPORT", "FILE", str(node.export()))
        other("RESTORE", "restored", 0, node("DUMP", "hits"))
        for key in ("hits", "restored"):
            self.assertEqual((other("LLEN", key), other("LINDEX", key, -1)), (1_100_000, b"1"))

    def test_a_backup_with_items_of_the_greatest_length_is_imported(self):
        limits = ("--proto-max-bulk-len", MIB, "--client-query-buffer-limit", 2 * MIB)
        node, other = self.lab.cartwheel(*limits), self.lab.cartwheel(*limits)
        longest = self.dice.randbytes(MIB)
        for words in (("SET", "s"), ("RPUSH", "l"), ("SADD", "x"), ("HSET", "h", "field"), ("ZADD", "z", 1)):
            node(*words, longest)
        other("DYN.IMPORT", "FILE", str(node.export()))
        self.assertEqual(differing_keys(node, other), [])


def random_rule(dice, nested=False):
    pattern = dice.choice([*ODD, b"a:*", b"b?"])
    rules = [sign + pattern for sign in (b"~", b"%R~", b"%W~", b"%RW~", b"&", b"+select|")]
    rules += b"allkeys resetkeys allchannels resetchannels +@all -@all +@read -@slow +get -config +config|get".split()
    if not nested:
        rules += [b"on", b"off", b"nopass", b">" + pattern, b"skip-sanitize-payload",
                  b"(%s %s)" % (random_rule(dice, True), random_rule(dice, True))]
    return dice.choice(rules)


class Files(WithDice):
    # With other values of these, the test could not go on.
    FIXED = {b"maxclients", b"timeout", b"auth-timeout", b"requirepass", b"requirepass-also", b"maxmemory",
             b"maxmemory-clients"}

    def node_with_file(self, text="timeout 0\n"):
        """A node whose first argument is a configuration file."""
        file = self.lab.directory / "node.conf"
        file.write_text(text)
        node = Node(self.lab, CARTWHEEL, "cartwheel-server", ())
        node.command.insert(1, file)
        self.restart(node)
        return node

    def restart(self, node):
        node.kill()
        node.client.close()
        node.start()

    def add_users(self, node, count):
        """Random rules go to the first hundred."""
        pipeline = node.client.pipeline(transaction=False)
        for number in range(count):
            name = b"%suser%d" % (self.dice.choice([b"", b"#", b'"', b"'", b"\\", b"\xff"]), number)
            pipeline.execute_command("ACL", "SETUSER", name, "on", f">{number}", f"~tenant{number}:*", "+@all")
            for _ in range(8 if number < 100 else 0):
                pipeline.execute_command("ACL", "SETUSER", name, random_rule(self.dice))
        pipeline.execute(raise_on_error=False)

    def test_a_node_starts_from_its_rewritten_options(self):
        node = self.node_with_file()
        values = [*ODD, b"yes", b"no", b"5", b"1000", b"65536", b"20mb", b"9223372036854775807", b"1 2", b"0.5 1e-9",
                  b"debug", b"always", b"allkeys-lru", b"allchannels", b"optional", b"normal 1gb 1gb 9", b"a b\tc"]
        for _ in range(4):
            pipeline = node.client.pipeline(transaction=False)
            for name in sorted(set(node("CONFIG", "GET", "*")[::2]) - self.FIXED):
                for value in self.dice.sample(values, 8):
                    pipeline.execute_command("CONFIG", "SET", name, value)
            pipeline.execute(raise_on_error=False)
            node("CONFIG", "REWRITE")
            before = node("CONFIG", "GET", "*")
            self.restart(node)
            self.assertEqual(node("CONFIG", "GET", "*"), before)

    def test_a_node_starts_from_its_rewritten_users(self):
        node = self.node_with_file()
        self.add_users(node, 10_000)
        node("CONFIG", "REWRITE")
        before = node("ACL", "LIST")
        self.restart(node)
        self.assertEqual(set(node("ACL", "LIST")) ^ set(before), set())

    def test_a_file_that_no_start_would_read_is_not_written(self):
        node = self.node_with_file()
        node("ACL", "SETUSER", "huge", b"~" + b"\1" * (17 * MIB))  # four bytes each in a file
        self.assertRaisesRegex(redis.ResponseError, "64 MiB", node, "CONFIG", "REWRITE")
        self.restart(node)

    def test_saved_users_are_loaded(self):
        users = self.lab.directory / "users.acl"
        users.touch()
        node = self.lab.cartwheel("--aclfile", users)
        self.add_users(node, 10_000)
        while True:  # ACL SAVE refuses, by name, a user whose line could be misread
            try:
                node("ACL", "SAVE")
                break
            except redis.ResponseError as error:
                number = str(error).split("' could not be read again")[0].rsplit("user", 1)[1].encode()
                names = [name for name in node("ACL", "USERS") if name.endswith(b"user" + number)]
                self.assertEqual(node("ACL", "DELUSER", *names), 1)
        before = set(node("ACL", "LIST"))
        node("ACL", "LOAD")
        self.assertEqual(set(node("ACL", "LIST")) ^ before, set())
        self.restart(node)
        self.assertEqual(set(node("ACL", "LIST")) ^ before, set())


if __name__ == "__main__":
    unittest.main()
