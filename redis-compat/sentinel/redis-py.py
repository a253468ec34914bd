"""redis-py's Sentinel class, as run-sentinel describes."""

import os
import select
import sys
import time

import redis.sentinel  # type: ignore[import]

addresses = [address.split(":") for address in os.environ["COMPAT_SENTINELS"].split()]
sentinels = redis.sentinel.Sentinel([(host, int(port)) for host, port in addresses])
client = sentinels.master_for("mymaster")
acknowledged: set[bytes] = set()
errors, left, number = 0, 500, 0
longest_s, last = 0.0, time.monotonic()
while left > 0:
    number += 1
    try:
        client.sadd("numbers", number)
        acknowledged.add(b"%d" % number)
        longest_s, last = max(longest_s, time.monotonic() - last), time.monotonic()
        left -= len(select.select([sys.stdin], [], [], 0)[0])
    except redis.RedisError:
        errors += 1
        time.sleep(0.01)
    if number == 500:
        print("working", flush=True)
lost = acknowledged - client.smembers("numbers")
print(f"{len(acknowledged)} writes, {len(lost)} lost, {errors} errors, longest pause {1000 * longest_s:.0f} ms")
sys.exit(0 if not lost and sentinels.slave_for("mymaster").sismember("numbers", 1) else 1)
