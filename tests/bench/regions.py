"""Two regions of three nodes in network namespaces: latency beside one region, a cut, a thin link, a destroyed region.

It fails if a plain write gets an error or is lost, or the regions do not become equal. Takes root.
"""
import argparse
import collections
import contextlib
import itertools
import statistics
import sys
import threading
import time
from pathlib import Path

import redis
from long_link import LongLink

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "process"))
from lab import CARTWHEEL, Lab, until  # noqa: E402

EQUAL = b"all owners of each"


class Node:
    def __init__(self, lab, link, side, port, join, *options):
        self.side, self.address, self.port = link.sides[side], link.ADDRESSES[side], port
        directory = lab.directory / f"{side}-{port}"
        directory.mkdir()
        command = [CARTWHEEL, "--port", port, "--bind", self.address, "--dir", directory, "--protected-mode", "no",
                   "--cluster-join", join, "--cluster-secret", "of two namespaces", *options]
        with self.side:
            self.process = lab.spawn(command, directory.with_suffix(".log"))
        self.client = until(self.connect)

    def connect(self):
        with self.side:
            client = redis.Redis(self.address, self.port, single_connection_client=True, socket_timeout=120)
        client.response_callbacks = {"INFO": client.response_callbacks["INFO"]}
        return client

    def __call__(self, *words):
        return self.client.execute_command(*words)


def start(lab, link, names, first_port):
    """Returns the nodes of each region. Its coordinator comes first."""
    ports = range(first_port, first_port + 3)
    join = ",".join(f"{link.ADDRESSES[side]}:{port + 10000}" for side in range(len(names)) for port in ports)
    regions = [[Node(lab, link, side, port, join, "--cluster-region", name) for port in ports]
               for side, name in enumerate(names)]
    until(lambda: all(node("INFO").get("min_copies") == 3 and
                      node("CLUSTER NODES").count(b" connected") == 3 * len(names)
                      for nodes in regions for node in nodes))
    return [sorted(nodes, key=lambda node: node("CLUSTER MYID")) for nodes in regions]


@contextlib.contextmanager
def two_regions(milliseconds):
    with LongLink(milliseconds / 1000) as link, Lab() as lab:
        yield (lab, link, *start(lab, link, ("east", "west"), 7001))


def microseconds(node, *words):
    time.sleep(0.002)  # the nodes of both regions share this machine's cores
    began = time.perf_counter()
    node(*words)
    return (time.perf_counter() - began) * 1e6


def latency(milliseconds):
    commands = {"GET": lambda i: ("GET", f"s{i % 50}"), "SET": lambda i: ("SET", f"s{i % 50}", i),
                "INCR": lambda i: ("INCR", f"c{i % 50}"), "HSET": lambda i: ("HSET", f"h{i % 50}", i % 20, i),
                "LPUSH": lambda i: ("LPUSH", f"l{i % 50}", i)}
    with two_regions(milliseconds) as (lab, link, east, west):
        clusters = {"one region": start(lab, link, ("default",), 7101)[0], "home": east, "far": west}
        print(f"{milliseconds} ms between the regions; median in microseconds of clients at all nodes")
        for name, command in commands.items():
            times = collections.defaultdict(list)
            for batch, (where, nodes) in itertools.product(range(9), clusters.items()):
                times[where] += [microseconds(nodes[batch % 3], *command(batch * 50 + i)) for i in range(50)]
            one, home, far = (statistics.median(times[where]) for where in clusters)
            print(f"  {name:6} one region {one:4.0f}   home {home:4.0f} ({home / one:.2f})   "
                  f"far {far:4.0f} ({far / one:.2f})")
        for how in ("HOME", "LOCAL"):
            locks = [microseconds(west[i % 3], "DYN.QUORUM", "DECIDE", how, "SET", f"{how}{i}", 1, "NX")
                     for i in range(30)]
            print(f"  a lock from the far region, DECIDE {how}: {statistics.median(locks) / 1000:.1f} ms", flush=True)


class Writer(threading.Thread):
    """Writes all types, and deletes every other string again."""

    def __init__(self, node, name):
        super().__init__(name=name, daemon=True)
        self.client, self.rounds, self.error, self.stops = node.connect(), 0, None, False
        self.start()

    def run(self):
        try:
            while not self.stops:
                item = f"{self.name}:{self.rounds}"
                for words in [("SET", item, 1), ("INCR", "counter"), ("HSET", "hash", item, 1),
                              ("HINCRBY", "counts", "n", 1), ("SADD", "set", item), ("ZADD", "zset", self.rounds, item),
                              ("RPUSH", "list", item), ("PFADD", "hll", item), *[("DEL", item)] * (self.rounds % 2)]:
                    self.client.execute_command(*words)
                self.rounds += 1
                time.sleep(0.01)
        except redis.RedisError as error:
            self.error = error

    def stop(self):
        self.stops = True
        self.join()
        if self.error:
            sys.exit(f"{self.name}: {self.error}")


def check(nodes, writers, deleted):
    items = sorted(f"{writer.name}:{i}".encode() for writer in writers for i in range(writer.rounds))
    for node in nodes:
        strings = node("MGET", *items)
        facts = {"counter": int(node("GET", "counter")) == int(node("HGET", "counts", "n")) == len(items),
                 "strings": all((value is None) == (int(item.split(b":")[1]) % 2 == 1)
                                for item, value in zip(items, strings)),
                 "deleted keys": node("EXISTS", *deleted) == 0,
                 "hll": abs(node("PFCOUNT", "hll") / len(items) - 1) < 0.04}
        for words in (("HKEYS", "hash"), ("SMEMBERS", "set"), ("ZRANGE", "zset", 0, -1), ("LRANGE", "list", 0, -1)):
            facts[words[1]] = sorted(node(*words)) == items
        if wrong := [name for name, holds in facts.items() if not holds]:
            sys.exit(f"wrong at {node.address}:{node.port}: {wrong}")
    print(f"  all of {len(items)} rounds of 8 writes are at each node, counters are exact, deleted keys stay deleted")


def disturb(seconds, bytes_a_second):
    """Cuts the link, or makes it thin."""
    with two_regions(150) as (_, link, east, west):
        deleted = [f"old{i}" for i in range(200)]
        for key in deleted:
            east[0]("SET", key, 1)
        east[0]("WAIT", 5, 0)
        writers = [Writer(node, f"w{i}") for i, node in enumerate(east[:2] + west[:2])]
        time.sleep(2)
        link.is_cut.value, link.bytes_a_second.value = not bytes_a_second, bytes_a_second
        for i, key in enumerate(deleted):
            (east, west)[i % 2][2]("DEL", key)
        time.sleep(seconds)
        for writer in writers:
            writer.stop()
        info = east[0]("INFO")
        print(f"{seconds} s at {bytes_a_second} bytes a second: no error; {info['region0']}, "
              f"{info['used_memory_rss'] >> 20} MiB resident")
        link.is_cut.value = link.bytes_a_second.value = 0
        began = time.monotonic()
        until(lambda: all(node("INFO")["region0"]["lag_bytes"] == 0 for node in east + west), 300)
        print(f"  no lag {time.monotonic() - began:.1f} s after the healing")
        until(lambda: east[0]("CLUSTER VERIFY").startswith(EQUAL), 300)
        print(f"  CLUSTER VERIFY is equal after {time.monotonic() - began:.1f} s", flush=True)
        check(east + west, writers, deleted)


def destroy(milliseconds):
    with two_regions(milliseconds) as (_, link, east, west):
        writer, acknowledged = Writer(west[1], "west"), []
        end = time.monotonic() + 5
        while time.monotonic() < end:
            east[1]("INCR", "of the lost region")
            acknowledged.append(time.monotonic())
        link.is_cut.value = True
        for node in east:
            node.process.kill()
        time.sleep(6)
        arrived = int(west[0]("GET", "of the lost region"))
        lost = acknowledged[-1] - acknowledged[arrived - 1]
        print(f"the home is destroyed at {milliseconds} ms: {len(acknowledged) - arrived} of {len(acknowledged)} "
              f"writes had not arrived, those of its last {1000 * lost:.0f} ms")
        west[0]("CLUSTER HOME", "west", "FORCE")
        west[0]("CLUSTER WAIT", 120)
        if west[2]("SET", "lock", 1, "NX") != b"OK":
            sys.exit("the new home gives no lock")
        writer.stop()
        check(west, [writer], ["none"])


def main():
    parts = {"latency": lambda: [latency(40), latency(150)], "cut": lambda: disturb(options.seconds, 0),
             "thin": lambda: disturb(options.seconds, 20_000), "destroy": lambda: [destroy(40), destroy(150)]}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=list(parts))
    parser.add_argument("--seconds", type=int, default=60, help="for which the link is cut or thin")
    options = parser.parse_args()
    for name, part in parts.items():
        if options.only in (None, name):
            part()


if __name__ == "__main__":
    main()
