"""What the census (census.py) measures: at least one case for each command on data.

A case is one or more commands that leave the data about as large as they were. The first one is its subject. The keys
`k` and `j` hold the data, and `d` is a destination. Behind `|` stands what the peer gets instead.

    {i}      the number of a random item, the same in all commands of one operation
    {n}      a number that grows with each operation, and is above that of every item
    {size}   the number of items
    {whole}  a new string of the data's size
    {dump}   what DUMP gives for k
"""
import hashlib
from dataclasses import dataclass

BYTES_OF_ITEM = 10
SCRIPT = "return(redis.call('STRLEN',KEYS[1]))"
SHA = hashlib.sha1(SCRIPT.encode()).hexdigest()
LIBRARY = """#!lua name=census
redis.register_function{function_name = 'length', flags = {'no-writes'},
                        callback = function(keys) return redis.call('STRLEN', keys[1]) end}"""


@dataclass(frozen=True)
class Shape:
    """One kind of data, and the cases that run on it, one a line."""
    name: str
    command: str  # fills {key}; it is followed by `item` for each of up to `at_once` items
    item: str
    lines: str
    at_once: int = 500
    then: str = ""  # runs once on the filled data
    first: str = ""  # runs once before that
    for_peer: "Shape | None" = None  # the data of a peer, which lacks this type

    @property
    def cases(self):
        return [line.strip() for line in self.lines.splitlines() if line.strip()]


ON_ANY_TYPE = """
    EXISTS k
    TYPE k
    OBJECT ENCODING k
    MEMORY USAGE k
    EXPIRE k {n}; PERSIST k
    WATCH k; UNWATCH
    DUMP k
    RESTORE d 0 {dump} REPLACE
    COPY k d REPLACE
    DEL d; COPY k d
    RENAME k d; RENAME d k
"""

SHAPES = [
    Shape("string", "SET {key} {whole}", "", at_once=1 << 30, lines=ON_ANY_TYPE + f"""
        EVAL {SCRIPT} 1 k
        EVAL_RO {SCRIPT} 1 k
        EVALSHA {SHA} 1 k
        EVALSHA_RO {SHA} 1 k""" + """
        FCALL length 1 k
        FCALL_RO length 1 k
        GET k
        MGET k j
        STRLEN k
        GETRANGE k {i} {i}
        SUBSTR k {i} {i}
        DIGEST k | BITCOUNT k
        SET k {whole}
        SETEX d 3600 {whole}
        PSETEX d 3600000 {whole}
        SETNX d {whole}; DEL d
        GETSET k {whole}
        GETDEL d; SET d {whole}
        UNLINK d; SET d {whole}
        GETEX k EX {n}; GETEX k PERSIST
        MSET k {whole} j {whole}
        MSETNX d {whole}; DEL d
        MSETEX 1 d {whole} EX 3600 | SET d {whole} EX 3600
        DELEX d IFNE x; SET d {whole} | DEL d; SET d {whole}
        DELIFEQ k x | STRLEN k
        LCS k d LEN; SET d abc
        TOUCH k
        TTL k
        PTTL k
        EXPIRETIME k
        PEXPIRETIME k
        PEXPIRE k {n}
        EXPIREAT k 30{n}
        PEXPIREAT k 30{n}000
        PERSIST k; EXPIRE k {n}
        OBJECT IDLETIME k
        OBJECT REFCOUNT k
        RENAMENX k d; RENAMENX d k
        MOVE k 1; SELECT 1; MOVE k 0; SELECT 0
        DYN.GET k | GET k
        DYN.SET d {whole}; DEL d | SET d {whole}; DEL d
        DYN.DUMP k | DUMP k
        DYN.VERSION k | EXISTS k
        DYN.TOKEN d x; SET d x NX | GET d; SET d x NX
        GETBIT k {i}
        SETBIT k {i} 1; SETBIT k {i} 0
        BITCOUNT k
        BITPOS k 1 {i}
        BITOP AND d k j
        BITFIELD k INCRBY u8 #{i} 1
        BITFIELD_RO k GET u8 #{i}
        SETRANGE k {i} {n}
        APPEND k x"""),
    Shape("many keys", "MSET", "{key}{i} 1", """
        INCR k{i}
        DECR k{i}
        INCRBY k{i} 5
        DECRBY k{i} 5
        INCRBYFLOAT j{i} 0.5
        INCREX k{i} EX 3600 ENX; PERSIST k{i} | INCR k{i}; EXPIRE k{i} 3600 NX; PERSIST k{i}
        HSET new{n} user ann; EXPIRE new{n} 3600; DEL new{n}
        SCAN 0
        KEYS k{i}
        RANDOMKEY
        DBSIZE
        INFO
        PING
        PUBLISH channel {n}
        SPUBLISH channel {n}"""),
    Shape("hash", "HSET {key}", "f{i} {i}", ON_ANY_TYPE + """
        HGET k f{i}
        HMGET k f{i} f1 f2
        HEXISTS k f{i}
        HSTRLEN k f{i}
        HLEN k
        HGETALL k
        HKEYS k
        HVALS k
        HRANDFIELD k 3
        HSCAN k 0
        HSET k f{i} {n}
        HMSET k f{i} {n} f1 {n} f2 {n} f3 {n} f4 {n} f5 {n} f6 {n} f7 {n} f8 {n} f9 {n}
        HSETNX k f{n} x; HDEL k f{n}
        HDEL k f{i}; HSET k f{i} {n}
        HGETDEL k FIELDS 1 f{i}; HSET k f{i} {n}
        HEXPIRE j {n} FIELDS 1 f{i}
        HPEXPIRE j {n} FIELDS 1 f{i}
        HEXPIREAT j 30{n} FIELDS 1 f{i}
        HPEXPIREAT j 30{n}000 FIELDS 1 f{i}
        HPERSIST j FIELDS 1 f{i}; HEXPIRE j {n} FIELDS 1 f{i}
        HSETEX j EX {n} FIELDS 1 f{i} {n}
        HGETEX j EX {n} FIELDS 1 f{i}
        HTTL j FIELDS 1 f{i}
        HPTTL j FIELDS 1 f{i}
        HEXPIRETIME j FIELDS 1 f{i}
        HPEXPIRETIME j FIELDS 1 f{i}
        HINCRBYFLOAT j f{i} 0.5
        HINCRBY k f{i} 1
        HINCRBY k f{n} 1; HDEL k f{n}"""),
    Shape("hash of counters", "HINCRBY {key}", "f{i} 1", at_once=1, lines="""
        HGET k f{i}
        HGETALL k
        HINCRBY k f{i} 1
        HMSET k f{i} {n} f1 {n} f2 {n} f3 {n} f4 {n} f5 {n} f6 {n} f7 {n} f8 {n} f9 {n}"""),
    Shape("list", "RPUSH {key}", "{i}", ON_ANY_TYPE + """
        LLEN k
        LINDEX k {i}
        LRANGE k 0 9
        LRANGE k 0 -1
        LPOS k {i}
        SORT k LIMIT 0 10 STORE d
        SORT_RO k LIMIT 0 10
        LINSERT k BEFORE {i} {n}; LREM k 1 {n}
        LREM k 1 {i}; RPUSH k {i}
        LSET k {i} {n}
        LPUSH k {n}; RPOP k
        RPUSH k {n}; LPOP k
        LPUSHX k {n}; RPOP k
        RPUSHX k {n}; LPOP k
        LLEN k; RPUSH k {n}; LPOP k
        LTRIM k 0 {size}; LPUSH k {n}
        LPOP k 2; RPUSH k {n} {n}
        RPOP k 2; LPUSH k {n} {n}
        BLPOP k 1; RPUSH k {n}
        BRPOP d k 1; LPUSH k {n}
        LMPOP 2 d k LEFT; RPUSH k {n}
        BLMPOP 1 2 d k LEFT; RPUSH k {n}
        LMOVE k j LEFT RIGHT; LMOVE j k LEFT RIGHT
        BLMOVE k j LEFT RIGHT 1; BLMOVE j k LEFT RIGHT 1
        RPOPLPUSH k j; RPOPLPUSH j k
        BRPOPLPUSH k j 1; BRPOPLPUSH j k 1"""),
    Shape("list that was longer", "RPUSH {key}", "{i}", then=f"RPUSH k{' x' * 5000}; RPOP k 5000", lines="""
        RENAME k d; RENAME d k
        RPUSH k {n}; LPOP k
        RPOPLPUSH k j; RPOPLPUSH j k"""),
    Shape("set", "SADD {key}", "m{i}", ON_ANY_TYPE + """
        SCARD k
        SISMEMBER k m{i}
        SMISMEMBER k m{i} m1 m2
        SMEMBERS k
        SRANDMEMBER k 3
        SSCAN k 0
        SDIFF k j
        SINTER k j
        SINTER k d; SADD d m1
        SUNION k j
        SINTERCARD 2 k j LIMIT 5
        SDIFFSTORE d k j
        SINTERSTORE d k j
        SUNIONSTORE d k j
        SADD k a{n} b{n} c{n} d{n} e{n}; SREM k a{n} b{n} c{n} d{n} e{n}
        SREM k m{i}; SADD k m{i}
        SMOVE k d m{i}; SMOVE d k m{i}
        SPOP k; SADD k m{n}"""),
    Shape("sorted set", "ZADD {key}", "{i} m{i}", ON_ANY_TYPE + """
        ZCARD k
        ZSCORE k m{i}
        ZMSCORE k m{i} m1 m2
        ZRANK k m{i}
        ZREVRANK k m{i}
        ZCOUNT k 0 {i}
        ZRANGE k {i} {i}
        ZRANGE k 0 -1
        ZREVRANGE k 0 9 WITHSCORES
        ZRANGEBYSCORE k {i} +inf LIMIT 0 10
        ZREVRANGEBYSCORE k {i} -inf LIMIT 0 10
        ZRANGESTORE d k 0 9
        ZRANDMEMBER k 3
        ZSCAN k 0
        ZDIFF 2 k j
        ZINTER 2 k j
        ZUNION 2 k j
        ZINTERCARD 2 k j LIMIT 5
        ZDIFFSTORE d 2 k j
        ZINTERSTORE d 2 k j
        ZUNIONSTORE d 2 k j
        ZREM k m{i}; ZADD k {i} m{i}
        ZREMRANGEBYSCORE k {i} {i}; ZADD k {i} m{i}
        ZREMRANGEBYRANK k {i} {i}; ZADD k {i} m{i}
        ZADD k {n} m{i}
        DYN.ZINCRBY j 1 m{i} | ZINCRBY j 1 m{i}
        ZINCRBY j 1 m{i}
        ZPOPMIN k; ZADD k {n} m{n}
        ZPOPMAX k; ZADD k {n} m{n}
        BZPOPMIN k 1; ZADD k {n} m{n}
        BZPOPMAX k 1; ZADD k {n} m{n}
        ZMPOP 2 d k MIN; ZADD k {n} m{n}
        BZMPOP 1 2 d k MIN; ZADD k {n} m{n}"""),
    Shape("sorted names", "ZADD {key}", "0 m{i}", """
        ZLEXCOUNT k - [m{i}
        ZRANGEBYLEX k [m{i} + LIMIT 0 10
        ZREVRANGEBYLEX k [m{i} - LIMIT 0 10
        ZREMRANGEBYLEX k [m{i} [m{i}; ZADD k 0 m{i}"""),
    Shape("places", "GEOADD {key}", "13.{i} 52.{i} m{i}", """
        GEOPOS k m{i}
        GEOHASH k m{i}
        GEODIST k m{i} m1
        GEORADIUS k 13.{i} 52.{i} 10 m
        GEORADIUS_RO k 13.{i} 52.{i} 10 m
        GEORADIUSBYMEMBER k m{i} 10 m
        GEORADIUSBYMEMBER_RO k m{i} 10 m
        GEOSEARCH k FROMMEMBER m{i} BYBOX 1 1 km ASC COUNT 10
        GEOSEARCHSTORE d k FROMMEMBER m{i} BYRADIUS 10 m
        GEOADD k 13.{n} 52.{i} m{i}"""),
    Shape("JSON object", "JSON.SET {key}", "$.f{i} {i}", at_once=1, first="JSON.MSET k $ {{}} j $ {{}}",
          then='JSON.MSET j $.s "" j $.t true', for_peer=Shape("", "HSET {key}", "f{i} {i}", ""), lines="""
        JSON.GET k $.f{i} | HGET k f{i}
        JSON.GET k | HGETALL k
        JSON.MGET k j $.f{i} | HGET k f{i}; HGET j f{i}
        JSON.TYPE k $.f{i} | HEXISTS k f{i}
        JSON.RESP k $.f{i} | HGET k f{i}
        JSON.STRLEN j $.s | HSTRLEN j f0
        JSON.OBJLEN k | HLEN k
        JSON.OBJKEYS k | HKEYS k
        DYN.JSONCHECK k $.f{i} 1 | HGET k f{i}
        JSON.NUMINCRBY k $.f{i} 1 | HINCRBY k f{i} 1
        JSON.NUMMULTBY k $.f{i} -1 | HINCRBY k f{i} 1
        JSON.TOGGLE j $.t | HINCRBY j t 1
        JSON.SET k $.f{i} {n} | HSET k f{i} {n}
        JSON.SET d $ {{"a":{n},"b":"x","c":[1,2]}} | DEL d; HSET d a {n} b x c0 1 c1 2
        JSON.MSET k $.f{i} {n} j $.f{i} {n} | HSET k f{i} {n}; HSET j f{i} {n}
        JSON.MERGE k $ {{"f{i}":{n}}} | HSET k f{i} {n}
        JSON.STRAPPEND j $.s "x"; JSON.SET j $.s "y" | HSET j s yx; HSET j s y
        JSON.CLEAR k $.f{i}; JSON.SET k $.f{i} 1 | HSET k f{i} 0; HSET k f{i} 1
        JSON.DEL k $.f{i}; JSON.SET k $.f{i} 1 | HDEL k f{i}; HSET k f{i} 1
        JSON.FORGET k $.f{i}; JSON.SET k $.f{i} 1 | HDEL k f{i}; HSET k f{i} 1"""),
    Shape("JSON array", "JSON.ARRAPPEND {key} $.a", "{i}", first='JSON.MSET k $ {{"a":[]}} j $ {{"a":[]}}',
          for_peer=Shape("", "RPUSH {key}", "{i}", ""), lines="""
        JSON.GET k $.a[{i}] | LINDEX k {i}
        JSON.ARRLEN k $.a | LLEN k
        JSON.ARRINDEX k $.a {i} | LPOS k {i}
        JSON.ARRAPPEND k $.a 1; JSON.ARRPOP k $.a | RPUSH k 1; RPOP k
        JSON.ARRPOP k $.a 0; JSON.ARRAPPEND k $.a 1 | LPOP k; RPUSH k 1
        JSON.ARRINSERT k $.a 0 1; JSON.ARRPOP k $.a | LPUSH k 1; RPOP k
        JSON.ARRTRIM k $.a 1 -1; JSON.ARRAPPEND k $.a 1 | LTRIM k 1 -1; RPUSH k 1"""),
    Shape("Bloom filter", "BF.MADD {key}", "{i}", first="BF.RESERVE k 0.01 {size}0",
          for_peer=Shape("", "SADD {key}", "m{i}", ""), lines="""
        BF.EXISTS k {i} | SISMEMBER k m{i}
        BF.MEXISTS k {i} {n} | SMISMEMBER k m{i} m{n}
        BF.CARD k | SCARD k
        BF.INFO k ITEMS | SCARD k
        BF.SCANDUMP k 0 | SRANDMEMBER k
        BF.ADD k {n} | SADD k m{n}
        BF.MADD k {n} a{n} | SADD k m{n} a{n}
        BF.INSERT k NOCREATE ITEMS {n} | SADD k m{n}
        BF.RESERVE d 0.01 100; DEL d | SETBIT d 1151 1; DEL d
        BF.LOADCHUNK j 9 {n} | SETRANGE d 0 {n}"""),
    Shape("HyperLogLog", "PFADD {key}", "{key}{i}", """
        PFCOUNT k
        PFCOUNT k j
        PFMERGE d k j
        PFADD k k{i}
        PFADD k {n}; PFCOUNT k"""),
    # All entries of k are pending. The group of j has read all, and keeps nothing pending.
    Shape("stream", "XADD {key}", "{i}-1 job {i}", at_once=1,
          then="XGROUP CREATE k g 0; XREADGROUP GROUP g old STREAMS k >; XGROUP CREATE j g $", lines=ON_ANY_TYPE + """
        XLEN k
        XRANGE k {i} + COUNT 10
        XREVRANGE k {i} - COUNT 10
        XREAD COUNT 10 STREAMS k {i}
        XPENDING k g
        XPENDING k g - + 10 new
        XINFO STREAM k
        XINFO STREAM k FULL
        XINFO GROUPS k
        XINFO CONSUMERS k g
        XREADGROUP GROUP g new COUNT 1 STREAMS k 0
        XGROUP CREATE k h $; XGROUP DESTROY k h
        XGROUP DESTROY j h; XGROUP CREATE j h $
        XGROUP SETID j g $
        XGROUP CREATECONSUMER j g c; XGROUP DELCONSUMER j g c
        XGROUP DELCONSUMER k g c; XGROUP CREATECONSUMER k g c
        XCLAIM k g other 0 {i}-1
        XAUTOCLAIM k g old 0 {i} COUNT 10
        XACK k g {i}-1; XCLAIM k g old 0 {i}-1 FORCE JUSTID
        XREADGROUP GROUP g old COUNT 1 CLAIM 0 STREAMS k > | XAUTOCLAIM k g old 0 0 COUNT 1
        XIDMPRECORD k p {n} {i}-1 | XCLAIM k g other 0 {i}-1 JUSTID
        XSETID j {n}
        XADD j MAXLEN {size} {n} job x; XREADGROUP GROUP g c COUNT 1 STREAMS j >; XACK j g {n}
        XTRIM j MAXLEN ~ {size}; XADD j {n} job x
        XDEL k {i}-1; XADD k {n} job x; XDEL k {n}
        XDELEX j IDS 1 {i}-1; XADD j {n} job x; XDELEX j IDS 1 {n} | XDEL j {i}-1; XADD j {n} job x; XDEL j {n}
        XACKDEL k g IDS 1 {i}-1 | XACK k g {i}-1; XDEL k {i}-1
        XADD d 20261229120000-{n} job x
        XADD d IDMP p {n} MAXLEN {size} * job x | XADD d MAXLEN {size} * job x
        XCFGSET j IDMP-DURATION 1; XCFGSET j IDMP-DURATION 2 | XGROUP SETID j g 0; XGROUP SETID j g $"""),
]

# The commands on data that have no case, by their reason.
LEFT_OUT = {
    "it leaves no data for the next operation": ["FLUSHALL", "FLUSHDB", "SWAPDB"],
    "it works on no data": ["SSUBSCRIBE", "SUNSUBSCRIBE", "FUNCTION DELETE", "FUNCTION FLUSH", "FUNCTION LOAD",
                            "FUNCTION RESTORE"],
    "it is for debugging": ["PFDEBUG", "DYN.KEYINFO", "BF.DEBUG", "JSON.DEBUG DEPTH", "JSON.DEBUG FIELDS",
                            "JSON.DEBUG MEMORY"],
    "it needs another maxmemory-policy": ["OBJECT FREQ"],
    "no peer here has search, so it has a benchmark of its own": [f"FT.{name}" for name in """
        _ALIASADDIFNX _ALIASDELIFX _ALTERIFNX _CREATEIFNX _DROPINDEXIFX _LIST AGGREGATE ALIASADD ALIASDEL ALIASLIST
        ALIASUPDATE ALTER CREATE CURSOR DROPINDEX EXPLAIN EXPLAINCLI INFO SEARCH""".split()],
    "no peer has anything like it": ["DYN.DEL", "DYN.EXTEND"],
}
