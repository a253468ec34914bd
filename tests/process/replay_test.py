"""Each write command of the source is replayed to the same keys, live and from its append-only file.

REDIS_SERVER names another version, or a Valkey. The test fails if that has a write command without an example here.
"""
import contextlib
import unittest

import redis
from lab import Lab, until

# Each example has keys of its own: S, T and N are strings, L and M lists, X and Y sets, Z and W sorted sets, H is a
# hash, P and Q are HyperLogLogs, G has places, R is a stream with the group g, and D does not exist.
# FAR is a time in ms.
SETUP = """SET S hello; SET T world; SET N 10; RPUSH L 3 1 2 1; RPUSH M a b; SADD X a b c; SADD Y b c d;
ZADD Z 0.1 a 2 b 3 c; ZADD W 1 b 5 e; HSET H a 1 b 2.5 c x; PFADD P a b; PFADD Q b c; GEOADD G 13 38 a 15 37 b;
XADD R 1-1 a 1; XADD R 2-1 b 2; XADD R 3-1 c 3; XGROUP CREATE R g 0; XREADGROUP GROUP g c COUNT 2 STREAMS R >"""
EXAMPLES = """
APPEND S !
DECR N; DECRBY N 3; INCR N; INCRBY N 7; INCRBYFLOAT N 0.1
GETDEL S; GETEX T EX 9000; GETEX N PXAT FAR; GETEX N PERSIST
GETSET S x; SETNX D x; SETEX T 9000 x; PSETEX N 9000000 x
MSET S 1 D 2
MSETNX D 1
MSETEX 2 S 1 D 2 EX 9000; MSETEX 1 T 1 XX PXAT FAR; MSETEX 1 T 2 KEEPTTL
SET S x GET EX 9000 XX; SET S y KEEPTTL; SET D px NX GET; SET T ex PXAT FAR GET; SET N 1 EXAT 99999999999999
SET S x EX 9000 IFEQ hello; SET T ex IFNE ex; SET N 1 IFDNE 0123456789abcdef KEEPTTL
SETRANGE S 9 x; SETBIT T 99 1; BITFIELD N SET u8 0 7 OVERFLOW SAT INCRBY i5 9 99
BITOP XOR D S T; BITOP NOT S T
BITOP DIFF D S T; BITOP ONE N S T; BITOP ANDOR S S T; BITOP DIFF1 T N T
DELEX S IFEQ hello; DELEX T; DELIFEQ N 10
INCREX N BYINT 5 EX 9000; INCREX D BYFLOAT 0.5 PXAT FAR
DEL S L; UNLINK H Z
COPY H D; COPY L T DB 1; COPY X S REPLACE; MOVE Z 2; RENAME R T; RENAMENX W Z
EXPIRE S 9000; PEXPIRE T 9000000 NX; EXPIREAT L 99999999999999; PEXPIREAT H FAR; PERSIST S; EXPIRE N -1
SORT L STORE D; SORT M ALPHA DESC LIMIT 0 1 STORE S
LPUSH L x y; RPUSH L z; LPUSHX L p; RPUSHX L q; LPOP L; RPOP L 2; LINSERT L BEFORE 1 i; LSET L 0 s; LREM L -1 1
LTRIM L 1 2; LMOVE L M LEFT RIGHT; RPOPLPUSH M D; LMPOP 1 M LEFT COUNT 1
BLPOP L 1; BRPOP L 1; BLMOVE L M RIGHT LEFT 1; BRPOPLPUSH M D 1; BLMPOP 1 1 M RIGHT COUNT 1
SADD X d e; SREM X a; SMOVE X Y e; SPOP X; SPOP Y 2; SPOP Y 9
SINTERSTORE D X Y; SUNIONSTORE S X Y; SDIFFSTORE X X Y
ZADD Z GT CH 9 a 1 b 4 d; ZADD Z XX INCR 0.2 c; ZINCRBY W 0.1 b; ZINCRBY W 0.2 b; ZINCRBY W 0.3 b; ZREM Z d
ZPOPMIN Z; ZPOPMAX W 1; ZMPOP 1 Z MAX COUNT 1
BZPOPMIN Z 1; BZPOPMAX W 1; BZMPOP 1 1 Z MIN COUNT 1
ZREMRANGEBYRANK Z 0 0; ZREMRANGEBYSCORE Z 3 3; ZADD D 0 a 0 b; ZREMRANGEBYLEX D [a [a
ZUNIONSTORE D 2 Z W WEIGHTS 2 3 AGGREGATE MAX; ZINTERSTORE S 2 Z X; ZDIFFSTORE T 2 Z W; ZRANGESTORE N Z 3 1 BYSCORE REV
ZUNIONSTORE D 2 Z W AGGREGATE COUNT; ZINTERSTORE S 2 Z W AGGREGATE COUNT WEIGHTS 2 3
GEOADD G CH 14 38 a; GEOSEARCHSTORE D G FROMLONLAT 15 37 BYRADIUS 500 km ASC
GEORADIUS G 15 37 500 km STORE D; GEORADIUSBYMEMBER G a 500 km STORE S
HSET H d 4; HMSET H e 5; HSETNX H f 6; HDEL H c; HINCRBY H a 2; HINCRBYFLOAT H b 0.1
HEXPIRE H 9000 FIELDS 1 a; HPEXPIRE H 9000000 NX FIELDS 1 b; HEXPIREAT H 4102444800 FIELDS 1 c; HPERSIST H FIELDS 1 a
HPEXPIREAT H FAR FIELDS 2 a b NX; HPEXPIREAT H FAR FIELDS 1 c; HINCRBYFLOAT H c 1; HEXPIRE H 0 FIELDS 1 a
HPEXPIREAT H FAR FIELDS 1 b; HINCRBYFLOAT H b 0.1; HINCRBY H a 1
HSETEX H FNX EX 9000 FIELDS 1 d 4; HSETEX H PXAT FAR FXX FIELDS 1 a px; HSETEX H KEEPTTL FIELDS 1 a 9
HSETEX H FIELDS 2 pxat fields fnx 1 PXAT FAR; HSETEX H FIELDS 1 a 2 FXX
HSETEX D NX PXAT FAR FIELDS 1 a 1; HSETEX H XX FXX EX 9000 FIELDS 1 a 2
HGETEX H EX 9000 FIELDS 2 a b; HGETEX H PERSIST FIELDS 1 a; HGETDEL H FIELDS 1 c; HGETEX H FIELDS 1 a PXAT FAR
PFADD P c d; PFMERGE D P Q; PFCOUNT Q; PFDEBUG TODENSE Q
XADD R * d 4; XADD R MAXLEN ~ 2 LIMIT 10 * e 5; XADD D NOMKSTREAM * a 1; XADD R MINID 2 * limit 1; XDEL R 3-1
XADD R MAXLEN 2 ACKED * d 4; XADD R DELREF MAXLEN 1 * e 5; XTRIM R MAXLEN 0 KEEPREF
XADD R IDMP producer one * d 4; XADD R IDMPAUTO producer * e 5; XCFGSET R IDMP-DURATION 300
XIDMPRECORD R producer one 1-1
XTRIM R MINID ~ 3; XTRIM R MAXLEN 2; XSETID R 9-9 ENTRIESADDED 9 MAXDELETEDID 1-1
XACK R g 1-1; XCLAIM R g d 0 2-1; XAUTOCLAIM R g e 0 0; XREADGROUP GROUP g f NOACK STREAMS R >
XREADGROUP GROUP g d CLAIM 0 STREAMS R >
XNACK R g FAIL IDS 1 1-1
XACKDEL R g DELREF IDS 1 1-1; XDELEX R ACKED IDS 2 2-1 3-1
XGROUP CREATE D h $ MKSTREAM; XGROUP SETID R g 1-1; XGROUP CREATECONSUMER R g d; XGROUP DELCONSUMER R g c
XGROUP DESTROY R g
EVAL redis.call('del',KEYS[1]) 1 S
"""
# Those that have a test of their own, that come as other commands, or whose keys do not exist here.
ELSEWHERE = {"flushall", "flushdb", "swapdb", "restore", "restore-asking", "migrate", "sflush", "trimslots"}
# Redis 8.0.2 of Debian 13 passes this on as an HSET, so its own replicas and its own file lose the field's expiry.
BROKEN_IN = {"8.0.2": "HPEXPIREAT H FAR FIELDS 1 b; HINCRBYFLOAT H b 0.1; HINCRBY H a 1"}
FOREIGN = ("ar", "v", "function|", "cluster|")


def requests_of(line, number):
    for request in line.split(";"):
        yield [f"{{{number}}}{word}" if word in "S T N L M X Y Z W H P Q G R D".split() else
               4_102_444_800_123 if word == "FAR" else word for word in request.split()]


class Replay(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())
        self.source = self.lab.redis("--appendonly", "yes", "--appendfsync", "always")

    def write_examples(self):
        """An example in the words of another version is refused."""
        broken = BROKEN_IN.get(self.source.info("redis_version"))
        for number, line in enumerate(EXAMPLES.strip().splitlines()):
            if line == broken:
                continue
            for request in requests_of(SETUP, number):
                self.source(*request)
            for request in requests_of(line, number):
                with contextlib.suppress(redis.ResponseError):
                    self.source(*request)
        for key in self.source("KEYS", "*[HRZ]"):
            self.source("RESTORE", key + b" restored", 9_000_000, self.source("DUMP", key))
        with contextlib.suppress(redis.ResponseError):
            self.source("HSETEX", "brief", "PX", 300, "FIELDS", 1, "a", 1)
            self.source("RESTORE", "persisted", 0, self.source("DUMP", "brief"))
            self.source("HPERSIST", "persisted", "FIELDS", 1, "a")
            until(lambda: not self.source("HEXISTS", "brief", "a"))

    def assert_same(self, node):
        reply = node("DYN.IMPORT", "COMPARE", "127.0.0.1", self.source.port)
        self.assertEqual(reply[-1], [])
        self.assertGreater(reply[1], 700)

    def test_each_write_command_has_an_example_that_runs(self):
        self.write_examples()
        rows = [row for command in self.source("COMMAND") for row in (command, *command[9])]
        writes = {row[0].decode().lower() for row in rows if b"write" in row[2]}
        stats = self.source("INFO", "commandstats")
        done = {name[8:] for name, each in stats.items() if each["calls"] > each["failed_calls"]}
        self.assertEqual({name for name in writes - done - ELSEWHERE if not name.startswith(FOREIGN)}, set())

    def test_live(self):
        nodes = self.lab.cluster(3)
        nodes[0]("DYN.IMPORT", "FROM", "127.0.0.1", self.source.port)
        until(lambda: nodes[0].info("import_state") == "following")
        self.write_examples()
        self.assertEqual(nodes[0]("DYN.IMPORT", "CUTOVER"), b"OK")
        self.assert_same(nodes[1])

    def test_from_the_append_only_file_also_over_its_own_keys(self):
        self.write_examples()
        for node in (self.lab.cartwheel(), self.lab.cluster(3)[0]):
            for _ in range(2):
                node("DYN.IMPORT", "FILE", str(next(self.source.directory.glob("appendonly*"))))
                self.assert_same(node)

    def test_swapdb_live_and_from_the_file(self):
        self.write_examples()
        node = self.lab.cartwheel()
        node("DYN.IMPORT", "FROM", "127.0.0.1", self.source.port)
        until(lambda: node.info("import_state") == "following")
        self.source("SWAPDB", 0, 1)
        self.source("INCR", "behind it")
        self.assertEqual(node("DYN.IMPORT", "CUTOVER"), b"OK")
        self.assert_same(node)
        self.assert_same(self.lab.cartwheel("--import", next(self.source.directory.glob("appendonly*"))))


if __name__ == "__main__":
    unittest.main()
