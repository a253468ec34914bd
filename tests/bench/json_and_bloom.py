"""The CPU time of commands on JSON documents and Bloom filters, beside hashes and bitmaps in the same servers.

It measures as the census does, and prints the medians of rounds in which the two commands take turns.
"""
import argparse
import json
import statistics
import sys
from pathlib import Path

from census_client import Client

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "process"))
from backups import start  # noqa: E402
from lab import Lab  # noqa: E402


def rows(node):
    """Yields the data's name, its number of items, what runs before each round, and the two operations."""
    for size, count in ("1 KB", 100), ("1 MB", 70_000):
        members = {f"f{i}": 1000 for i in range(count)}
        node.client.hset("hash", mapping=members)
        for path, value in ("$.f{i}", members), ("$.a.b.f{i}", {"a": {"b": members}}):
            node("JSON.SET", "json", "$", json.dumps(value))
            yield size, count, "PING", f"JSON.GET json {path}", "HGET hash f{i}"
            yield size, count, "PING", f"JSON.NUMINCRBY json {path} 1", "HINCRBY hash f{i} 1"
    for capacity in 100, 1_000_000, 200_000_000:
        yield (f"made for {capacity:,}", 800, f"DEL filter; BF.RESERVE filter 0.01 {capacity}; BF.ADD filter first",
               "BF.ADD filter a{n}; BF.ADD filter b{n}", "SETBIT bits {i} 1; SETBIT bits {i} 0")
    node("SETBIT", "chunks", 8_000_000, 0)
    node("SETRANGE", "chunks", 0, "x" * 1_000_000)
    node("SET", "plain", "x" * 1_000_000)
    for operation in "SETRANGE {} {{i}} {{n}}", "GETBIT {} {{i}}", "BITCOUNT {}", "GET {}":
        yield "1 MB in chunks", 990_000, "PING", operation.format("chunks"), operation.format("plain")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, nargs="+", default=[1, 3], choices=[1, 3])
    parser.add_argument("--rounds", type=int, default=9)
    options = parser.parse_args()
    print("| nodes | data | command | CPU us/op | beside | CPU us/op | ratio |")
    for count in options.nodes:
        with Lab() as lab:
            nodes = start(lab, count)
            client = Client(nodes[0].port if count == 1 else nodes[0]("CLUSTER", "SLOTS")[0][2][1], nodes)
            for data, client.items, before, *operations in rows(nodes[0]):
                rounds = []
                for _ in range(options.rounds):
                    client.run(before)
                    rounds.append([client.cost_us(each, 60) / (1 + each.count(";")) for each in operations])
                ours, other = map(statistics.median, zip(*rounds))
                print(f"| {count} | {data} | {operations[0].split(';')[0]} | {ours:.2f} | {operations[1].split()[0]} "
                      f"| {other:.2f} | {ours / other:.2f} |", flush=True)


main()
