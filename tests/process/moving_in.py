"""Keys of all types, clients that write while a Redis is imported, and a comparison of all values."""
import itertools
import random
import threading
import time

import redis

FILL = """
for i = tonumber(ARGV[1]), tonumber(ARGV[2]) - 1 do
  local key, kind = 'key:' .. i, i % 10
  local text = redis.sha1hex(key)
  if kind < 5 then redis.call('SET', key, text .. redis.sha1hex(text))
  elseif kind == 5 then redis.call('SET', key, i)
  else
    for j = 1, i < 10 and 20000 or 8 do
      local item = text:sub(j % 30 + 1, j % 30 + 8) .. j
      if kind == 6 then redis.call('HSET', key, 'field' .. j, item)
      elseif kind == 7 then redis.call('RPUSH', key, item)
      elseif kind == 8 then redis.call('SADD', key, i % 20 == 8 and item or j)
      else redis.call('ZADD', key, j / 7, item) end
    end
  end
  if i % 7 == 0 then redis.call('PEXPIREAT', key, '41024448' .. 10000 + i % 1000) end
end"""


def stream_without_times(flat):
    """Of XINFO STREAM FULL: the entries, and of each group its last id and who has which entry."""
    stream = dict(zip(flat[::2], flat[1::2]))
    groups = [dict(zip(group[::2], group[1::2])) for group in stream[b"groups"]]
    return repr([stream[b"last-generated-id"], stream[b"entries"],
                 [(g[b"name"], g[b"last-delivered-id"], [pending[:2] for pending in g[b"pending"]]) for g in groups]])


# For each type: the command that reads a value, and what makes its reply comparable.
READS = {
    b"string": (["GET"], bytes),
    b"list": (["LRANGE", 0, -1], tuple),
    b"set": (["SMEMBERS"], frozenset),
    b"hash": (["HGETALL"], lambda flat: frozenset(zip(flat[::2], flat[1::2]))),
    b"zset": (["ZRANGE", 0, -1, "WITHSCORES"], lambda flat: tuple(zip(flat[::2], map(float, flat[1::2])))),
    b"stream": (["XINFO STREAM", "FULL", "COUNT", 0], stream_without_times),
}


def fill(source, keys):
    """Six of ten keys are strings. Collections have 8 items, and one of each type 20,000. One key of seven expires."""
    for first in range(0, keys, 10_000):
        source("EVAL", FILL, 0, first, min(keys, first + 10_000))


def ask_all(client, commands):
    pipeline = client.pipeline(transaction=False)
    for command in commands:
        pipeline.execute_command(*command)
    return pipeline.execute()


def contents(node, exact_times):
    for database in range(3):
        client, cursor = node.connect(db=database), None
        while cursor != b"0":
            cursor, keys = client.execute_command("SCAN", cursor or 0, "COUNT", 1000)
            kinds = ask_all(client, (("TYPE", key) for key in keys))
            values = ask_all(client, ((READS[kind][0][0], key, *READS[kind][0][1:]) for key, kind in zip(keys, kinds)))
            times = ask_all(client, (("PEXPIRETIME" if exact_times else "PTTL", key) for key in keys))
            for key, kind, value, expiry in zip(keys, kinds, values, times):
                yield database, key, hash((kind, READS[kind][1](value), expiry if exact_times else expiry > 0))


def differing_keys(source, other):
    exact_times = source.info("redis_version") >= "7"
    return sorted({entry[:2] for entry in set(contents(source, exact_times)) ^ set(contents(other, exact_times))})


def random_write(dice, keys=500):
    s, t, h, g, x, z = (f"{kind}:{dice.randrange(keys)}" for kind in "sshlxz")
    item = dice.randrange(30)
    return dice.choice([
        ("SET", s, item), ("SET", s, item, "EX", 9000), ("SETNX", s, item), ("APPEND", s, item), ("INCR", s),
        ("MSET", s, 1, t, 2), ("DEL", s, h), ("RENAME", s, t), ("MOVE", s, 1), ("COPY", h, h, "DB", 2, "REPLACE"),
        ("EXPIRE", h, 9000), ("PERSIST", h), ("HSET", h, item, item), ("HINCRBY", h, item, 3), ("HDEL", h, item),
        ("HINCRBYFLOAT", h, "float", 0.1), ("SETBIT", s, item, 1), ("GETDEL", s), ("SETEX", s, 9000, item),
        ("RPUSH", g, item, 1, 2), ("LPOP", g), ("LTRIM", g, 0, 5), ("RPOPLPUSH", g, "l:0"), ("SORT", g, "STORE", "l:1"),
        ("SADD", x, item, "a"), ("SPOP", x), ("SUNIONSTORE", x, x, "x:0"), ("ZADD", z, item / 4, item), ("ZPOPMIN", z),
        ("ZINCRBY", z, 0.1, item), ("EVAL", "redis.call('sadd', KEYS[1], 1) redis.call('del', KEYS[2])", 2, x, g),
    ])


def stream_write(dice):
    key, group, consumer = f"stream:{dice.randrange(3)}", dice.choice("gh"), dice.choice("abc")
    return dice.choice([
        ("XADD", key, "*", "field", dice.randrange(30)), ("XADD", key, "MAXLEN", "~", 15_000, "*", "a", 1, "b", 2),
        ("XGROUP", "CREATE", key, group, 0, "MKSTREAM"), ("XAUTOCLAIM", key, group, consumer, 0, 0, "COUNT", 2),
        ("XREADGROUP", "GROUP", group, consumer, "COUNT", 3, "STREAMS", key, ">"),
        ("EVAL", "local p = redis.call('xpending', KEYS[1], ARGV[1]) redis.call('xack', KEYS[1], ARGV[1], p[2])",
         1, key, group),
    ])


def busy_write(dice):
    """A command on one of the four large collections of `fill`."""
    item = dice.randrange(30_000)
    return dice.choice([
        ("HINCRBY", "key:6", item, 3), ("HDEL", "key:6", f"field{item}"), ("LPUSH", "key:7", item), ("RPOP", "key:7"),
        ("LSET", "key:7", item % 1000, item), ("SADD", "key:8", item), ("SPOP", "key:8"),
        ("ZINCRBY", "key:9", item / 8, item), ("ZPOPMIN", "key:9"), ("EXPIRE", "key:9", 9000 + item),
    ])


class Writer(threading.Thread):
    """Writes to the source until that refuses, and then to the target once `moved` is set."""

    def __init__(self, number, source, target, moved, rest_s):
        super().__init__(daemon=True)
        self.number, self.source, self.target, self.moved, self.rest_s = number, source, target, moved, rest_s
        self.counted, self.longest_pause_s = 0, 0
        self.start()

    def run(self):
        dice, last = random.Random(self.number), time.monotonic()
        mixed, counts = self.source.connect(), self.source.connect(db=3)
        for i in itertools.count():
            try:
                counts.execute_command("INCR", f"count:{self.number}:{i % 100}")
                last = self.count(last)
                mixed.execute_command(*random_write(dice))
            except redis.ResponseError as error:
                if "NOREPLICAS" in str(error) or isinstance(error, redis.ReadOnlyError):
                    break
            time.sleep(self.rest_s)
        self.moved.wait(60)
        self.target.connect(db=3).execute_command("INCR", f"count:{self.number}:0")
        self.count(last)

    def count(self, last):
        self.counted += 1
        self.longest_pause_s = max(self.longest_pause_s, time.monotonic() - last)
        return time.monotonic()


class Writers:
    def __init__(self, source, target, rest_s=0.004):
        self.target, self.moved = target, threading.Event()
        self.all = [Writer(number, source, target, self.moved, rest_s) for number in range(4)]

    @staticmethod
    def count(node):
        counts = node.connect(db=3)
        return sum(map(int, counts.mget(counts.keys())))

    def move(self):
        """Returns the increments that were acknowledged, those that the target has, and the longest pause."""
        self.moved.set()
        for writer in self.all:
            writer.join(60)
        return (sum(writer.counted for writer in self.all), self.count(self.target),
                max(writer.longest_pause_s for writer in self.all))
