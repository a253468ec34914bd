#!/usr/bin/python3
"""A full cache while one of its nodes, or a whole region, is away: it stays a cache, and no deleted key comes back.

A client sets new keys at a steady rate, first while all is well and then during the outage. The outage gets ten times
the memory. The cache has to keep 80 % of its keys, take at most 1.3 times maxmemory, and have a p99 within twice the
healthy one. The nodes are stopped rather than killed, so they come back with all keys that they had.

    make soak-outage                                    three nodes, five, and two regions, for ten minutes each
    make soak-outage OUTAGE="--seconds 60 --only five"
"""
import argparse
import signal
import sys
import time
from dataclasses import dataclass
from pathlib import Path

import redis

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "process"))
from lab import Lab, until  # noqa: E402

VALUE = b"v" * 200
PIPELINE = 20
DOOMED = [f"doomed{i}" for i in range(1000)]
# The regions of the nodes, and which nodes go away.
SHAPES = {"three": (["one"] * 3, [0]), "five": (["one"] * 5, [0]), "regions": (["east"] * 3 + ["west"] * 3, [3, 4, 5])}


@dataclass
class Phase:
    keys: int  # the fewest, of the cluster
    memory: int  # the most, of a node
    p99_ms: float


class Cache:
    def __init__(self, lab, regions, maxmemory):
        options = "--save", "", "--maxmemory", maxmemory, "--maxmemory-policy", "allkeys-lru"
        self.nodes = lab.cluster(len(regions), *options,
                                 linked=b" connected", each=lambda i: ("--cluster-region", regions[i]))
        self.client = self.nodes[1].connect()
        self.written = 0

    def ask(self, commands):
        pipeline = self.client.pipeline(transaction=False)
        for command in commands:
            pipeline.execute_command(*command)
        return pipeline.execute()

    def write(self, count, seconds, nodes):
        """Looks at the nodes fifty times, but not in the first half of the time if the cache is not full yet."""
        begun, took, keys, memory = time.monotonic(), [], [], []
        rounds, is_full = count // PIPELINE, self.written > 0
        for done in range(rounds):
            time.sleep(max(begun + seconds * done / rounds - time.monotonic(), 0))
            sent = time.monotonic()
            self.ask(("SET", f"key{self.written + i}", VALUE) for i in range(PIPELINE))
            took.append(time.monotonic() - sent)
            self.written += PIPELINE
            if done % (rounds // 50) == 0 and (is_full or done > rounds // 2):
                infos = [node("INFO") for node in nodes]
                keys.append(sum(info["db0"]["keys"] for info in infos) // len(nodes))
                memory.append(max(info["used_memory_dataset"] for info in infos))
        return Phase(min(keys), max(memory), 1000 * sorted(took)[len(took) * 99 // 100])


def first_answer(node, *command):
    """A node that is back refuses until it has its links again."""
    for _ in range(10_000):
        try:
            return node(*command)
        except redis.ResponseError as error:
            if not str(error).startswith("CLUSTERDOWN"):
                raise
            time.sleep(0.001)
    return node(*command)


def run(shape, options):
    """Returns what is wrong."""
    regions, leaving = SHAPES[shape]
    with Lab() as lab:
        cache = Cache(lab, regions, options.maxmemory)
        away = [cache.nodes[i] for i in leaving]
        staying = [node for node in cache.nodes if node not in away]
        count = 10 * options.maxmemory // len(VALUE) * regions.count(regions[0]) // 3
        healthy = cache.write(count // 4, options.seconds / 4, staying)
        cache.ask(("SET", key, VALUE) for key in DOOMED)
        time.sleep(1)
        for node in away:
            node.process.send_signal(signal.SIGSTOP)
        until(lambda: sum(value == "down" for value in staying[0]("INFO", "dynamo").values()) == len(away))
        time.sleep(1)
        cache.ask(("DEL", key) for key in DOOMED)
        outage = cache.write(count, options.seconds, staying)
        for node in away:
            node.process.send_signal(signal.SIGCONT)
        # A region that was cut off shows what it has until the other one's deletions arrive.
        at_once = 0 if len(away) > 1 else first_answer(away[0], "EXISTS", *DOOMED)
        after = cache.write(count // 10, options.seconds / 10, staying)
        until(lambda: all(node.info("rebuilding_partitions") == 0 for node in cache.nodes), 300)
        until(lambda: away[0]("CLUSTER VERIFY").startswith(b"all owners"), 300)
        in_the_end = sum(node("EXISTS", *DOOMED) for node in cache.nodes)
    for name, phase in (("healthy", healthy), ("outage", outage), ("return", after)):
        print(f"{shape:8} {name:8} {phase.keys:8,} keys {phase.keys / healthy.keys:5.0%}  "
              f"{phase.memory / options.maxmemory:.2f} of maxmemory  p99 {phase.p99_ms:.2f} ms", flush=True)
    checks = {"the cache has lost more than a fifth of its keys": outage.keys < 0.8 * healthy.keys,
              "a node takes more than 1.3 times maxmemory": max(outage.memory, after.memory) > 1.3 * options.maxmemory,
              "p99 has more than doubled": outage.p99_ms > 2 * healthy.p99_ms,
              f"the node that is back shows {at_once} deleted keys": at_once > 0,
              f"{in_the_end} deleted keys are back after the repair": in_the_end > 0}
    return [f"{shape}: {text}" for text, is_wrong in checks.items() if is_wrong]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=600, help="of the outage")
    parser.add_argument("--maxmemory", type=int, default=24 << 20, help="in bytes")
    parser.add_argument("--only", choices=SHAPES, action="append")
    options = parser.parse_args()
    wrong = [line for shape in options.only or SHAPES for line in run(shape, options)]
    sys.exit("\n".join(wrong) or None)


if __name__ == "__main__":
    main()
