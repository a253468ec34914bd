"""The work that applications do, as operations of bench_load (load.cc) or as real programs, and its data."""
import hashlib
from dataclasses import dataclass
from pathlib import Path

LIMITER = "local n = redis.call('incr', KEYS[1]) if n == 1 then redis.call('pexpire', KEYS[1], 60000) end return n"
LIMITER_SHA = hashlib.sha1(LIMITER.encode()).hexdigest()
MILLION = 1_000_000


@dataclass(frozen=True)
class Data:
    name: str
    count: int
    fill: str  # the operation that makes one of them
    value_bytes: int = 100


@dataclass(frozen=True)
class Workload:
    name: str
    operation: str
    data: Data
    pipeline: int = 1
    setup: str = ""  # each client does this once before a run


def made_by_the_run(keys: int, value_bytes: int = 100) -> Data:
    return Data("", keys, "", value_bytes)


@dataclass(frozen=True)
class JobQueue:
    """A program that adds jobs and works them off. An operation is one job."""
    name: str
    command: tuple[str | Path, ...]  # gets the port and the number of jobs
    data: Data = made_by_the_run(5000)
    pipeline: int = 1


QUEUES = Path(__file__).resolve().parent / "queues"
STRINGS = Data("a million strings of 100 bytes", MILLION, "SET key:@next @value")
BLOBS = Data("20,000 strings of 10 KB", 20_000, "SET blob:@next @value", 10_000)
HASHES = Data("200,000 hashes of 10 fields", 200_000,
              "HSET user:@next " + " ".join(f"field:{i} @value" for i in range(10)), 20)
BOARD = Data("a sorted set of a million members", MILLION, "ZADD board @any member:@next")
HASH = Data("a hash of a million fields", MILLION, "HSET hash field:@next @value", 12)
BACKLOG = Data("a list of 200,000 items", 200_000, "RPUSH backlog @value")

WORKLOADS: list[Workload | JobQueue] = [
    Workload("GET", "GET key:@key", STRINGS, 16),
    Workload("GET", "GET key:@key", STRINGS),
    Workload("SET", "SET key:@key @value", STRINGS, 16),
    Workload("SET", "SET key:@key @value", STRINGS),
    Workload("SET with EX", "SET key:@key @value EX 3600", STRINGS, 16),
    Workload("MGET of 10", "MGET" + " key:@any" * 10, STRINGS),
    Workload("GET of 10 KB", "GET blob:@key", BLOBS),
    Workload("SET of 10 KB", "SET blob:@key @value", BLOBS),
    Workload("INCR", "INCR count:@key", made_by_the_run(100_000), 16),
    Workload("PFADD", "PFADD visitors:@key @next", made_by_the_run(1000), 16),
    Workload("HSET", "HSET user:@key field:5 @value", HASHES, 16),
    Workload("HGETALL", "HGETALL user:@key", HASHES, 16),
    Workload("HEXPIRE", "HEXPIRE user:@key 3600 FIELDS 1 field:5", HASHES, 16),
    Workload("ZINCRBY in a large sorted set", "ZINCRBY board 1 member:@key", BOARD, 16),
    Workload("top ten of a large sorted set", "ZREVRANGE board 0 9 WITHSCORES", BOARD, 16),
    Workload("HSET in a large hash", "HSET hash field:@key @value", HASH, 16),
    Workload("SADD to a large set", "SADD seen member:@key", made_by_the_run(MILLION), 16),
    Workload("XADD", "XADD events * field @value", made_by_the_run(1, 20), 16, setup="DEL events"),
    Workload("XADD, XREADGROUP and XACK",
             "XADD jobs:@client @own field @value; XREADGROUP GROUP all one COUNT 1 STREAMS jobs:@client >; "
             "XACK jobs:@client all @own", made_by_the_run(1, 20), 16,
             setup="DEL jobs:@client; XGROUP CREATE jobs:@client all 0 MKSTREAM"),
    Workload("queue: LPUSH and RPOP", "LPUSH queue @value; RPOP queue", made_by_the_run(1)),
    Workload("queue with a backlog", "LPUSH backlog @value; RPOP backlog", BACKLOG),
    Workload("queue: LPUSH, LMOVE and LREM",
             "LPUSH {q}todo @value; LMOVE {q}todo {q}doing RIGHT LEFT; LREM {q}doing 1 @value", made_by_the_run(1)),
    Workload("lock: SET NX and DEL", "SET lock:@key me NX PX 30000; DEL lock:@key", made_by_the_run(100_000)),
    Workload("rate limiter, a script", f"EVALSHA {LIMITER_SHA} 1 limit:@key", made_by_the_run(100_000)),
    Workload("MULTI of 3 commands",
             "MULTI; HSET seen:@key at @value; HINCRBY seen:@key visits 1; EXPIRE seen:@key 3600; EXEC",
             made_by_the_run(100_000, 20)),
    JobQueue("BullMQ job", ("node", QUEUES / "bullmq.cjs")),
    JobQueue("Sidekiq job", ("ruby", QUEUES / "sidekiq.rb")),
]
