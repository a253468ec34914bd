"""Random Lua scripts: commands, what they return, and how Lua's values become replies.

What differs on purpose is left out: the order of pairs(), and what only LuaJIT accepts
(docs/scripts.md). So is what tells the time.
"""

import hashlib

from comparison.pools import HOMES

# Commands whose replies are the same bytes on both servers, with what their arguments are:
# k a key, v a value, i an integer, s a small one, f a float.
COMMANDS = """get k|set k v|set k v nx|set k v xx get|set k v keepttl|setnx k v|getset k v|getdel k
 append k v|strlen k|getrange k s s|setrange k s v|incr k|decr k|incrby k i|decrby k i|incrbyfloat k f
 mget k k|mset k v k v|msetnx k v k v|del k|del k k|exists k k|type k|persist k|rename k k|copy k k
 setbit k s s|getbit k s|bitcount k|bitpos k s|bitop and k k k|bitfield k incrby u8 s i|lcs k k
 getex k persist|setex k 100000 v|expire k 100000|echo v|ping|ping v|select s|get|nosuch
 get k k|multi|config get maxmemory|keys k|hset k v v|hset k v v v v|hget k v|hdel k v|hincrby k v i|hlen k
 hmget k v v|rpush k v v|lpush k v|lpop k|rpop k s|lrange k s s|llen k|lmove k k left right|lrem k s v
 sadd k v v|srem k v|scard k|sismember k v|smove k k v|sinterstore k k k|zadd k s v|zadd k nx ch s v f v|zincrby k f v
 zscore k v|zrange k s s withscores|zrangebyscore k s i|zpopmin k|zrank k v|zunionstore k 2 k k
 sort k|sort k store k""".replace("\n", "|").split("|")

# Expressions of strings and numbers, for what is done with replies.
PLAIN = ["ARGV[1]", "KEYS[1]", "#KEYS", "#ARGV", "tostring(ARGV[2])", "tonumber(ARGV[1]) or -1", "1.5", "-7",
         "10 % 3", "2 ^ 10", "7 / 2", "'x' .. 1", "string.rep('ab', 3)", "('abc'):sub(2)", "#'four'",
         "string.format('%05.1f|%s|%q', 3.14159, 'a', 'b')", "bit.band(255, 15)", "bit.tohex(255)",
         "redis.sha1hex('abc')", "cjson.encode({1, 'a', true, {2.5}})", "cjson.decode('[1,\"x\",null]')[2]",
         "#cmsgpack.pack({1, 'a', 2.5})", "cmsgpack.unpack(cmsgpack.pack('text'))",
         "struct.unpack('>I2', struct.pack('>I2', 258))", "math.floor(3.7)", "math.max(1, 9, 4)",
         "select('#', 1, nil)", "type(nil)", "('a,b'):gsub(',', ';')"]
REPLIES = ["nil", "true", "false", "{}", "{1, 2, 3.9, 'x', nil, 4}", "{ok = 'fine'}", "{err = 'ERR mine'}",
           "{err = 'mine'}", "redis.error_reply('MY error')", "redis.status_reply('done')", "{{1, {2}}, 'a'}",
           "{double = 1.5}", "{map = {a = 1}}", "{set = {a = true}}", "{big_number = '123'}",
           "{verbatim_string = {string = 'text', format = 'txt'}}", "{1, nil, 3}", "9007199254740993", "0/1"]

# Known to both by their names, once they were loaded.
LOADED = [b"return 1", b"return redis.call('get', KEYS[1])",
          b"if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end"]
LIBRARY = (b"#!lua name=lib\nredis.register_function('put', function(keys, args) return redis.call('set', keys[1], "
           b"args[1]) end)\nredis.register_function{function_name='take', callback=function(keys) return "
           b"redis.call('get', keys[1]) end, flags={'no-writes'}}")


def _argument(stream, kind):
    one = stream.random.choice
    if kind == "k":
        return one(["KEYS[1]", "KEYS[2]", "'a'", "'b'", "'c'"])
    if kind == "v":
        return one(["ARGV[1]", "ARGV[2]", "'text'", "'12'", "3", "-1.5", "KEYS[1]"])
    if kind == "i":
        return one(["1", "'7'", "-3", "ARGV[1]", "'9223372036854775807'", "1.5"])
    if kind == "s":
        return one(["0", "1", "2", "-1", "'3'"])
    if kind == "f":
        return one(["1.5", "'0.1'", "'x'", "3"])
    return f"'{kind}'"


def _call(stream):
    words = stream.random.choice(COMMANDS).split()
    # `keys` lists in an order of its own, unless at most one key fits.
    arguments = [f"'{words[0]}'"] + [_argument(stream, word) for word in words[1:]]
    return f"redis.{stream.random.choice(['call', 'call', 'pcall'])}({', '.join(arguments)})"


def _value(stream):
    dice = stream.random.random()
    if dice < 0.5:
        return _call(stream)
    return stream.random.choice(PLAIN if dice < 0.8 else REPLIES)


def _statement(stream, depth=0):
    dice = stream.random.random()
    if dice < 0.55 or depth > 1:
        return f"r[#r + 1] = {_value(stream)}"
    if dice < 0.65:
        return f"local v = {_value(stream)} if v then r[#r + 1] = type(v) end"
    if dice < 0.75:
        return f"for i = 1, {stream.random.randint(1, 3)} do {_statement(stream, depth + 1)} end"
    if dice < 0.85:
        return f"if {_call(stream)} then {_statement(stream, depth + 1)} end"
    if dice < 0.93:
        return f"r[#r + 1] = {{pcall(function() {_statement(stream, depth + 1)} end)}}[1]"
    return f"redis.setresp({stream.random.choice([2, 3, 3])})"


def script(stream):
    """The text of a script that ends: it returns what it gathered, or a value."""
    lines = ["local r = {}"] + [_statement(stream) for _ in range(stream.random.randint(0, 5))]
    if stream.random.random() < 0.05:
        lines.insert(0, "#!lua flags=" + stream.random.choice(["no-writes", "allow-oom", "nosuch", ""]))
    lines.append("return r" if stream.random.random() < 0.7 else f"local last = {_value(stream)} return last")
    return "\n".join(lines).encode()


def arguments(stream, program):
    """What stands behind the name of EVAL, EVALSHA or FCALL."""
    homes = [key for home in HOMES.values() for key in home]
    keys = [stream.key() if stream.random.random() < 0.5 else stream.one(*homes)
            for _ in range(stream.random.choice([0, 1, 2, 2, 2]))]
    rest = [stream.value() for _ in range(stream.random.choice([0, 1, 2, 2]))]
    return [program, b"%d" % len(keys)] + keys + rest


def name_of_script(stream):
    name = hashlib.sha1(stream.random.choice(LOADED)).hexdigest().encode()
    return stream.random.choice([name, name, name.upper(), b"f" * 40, b"x"])
