"""Search on one node: vectors beside hnswlib, queries and writes beside plain commands, and waits during a build.

CPU times are medians of rounds in which the two sides take turns.
"""
import argparse
import contextlib
import gzip
import random
import statistics
import subprocess
import time
from pathlib import Path

import redis
from servers import CARTWHEEL, ROOT, Server

FASHION = Path("/usr/share/datasets/fashion-mnist")
CLIENTS = 10


@contextlib.contextmanager
def node():
    server = Server("cartwheel", [CARTWHEEL, "--maxmemory", "4gb"])
    try:
        yield server, redis.Redis(port=server.port)
    finally:
        server.stop()


def send_all(client, commands):
    pipeline = client.pipeline(transaction=False)
    for command in commands:
        if len(pipeline.execute_command(*command)) == 1000:
            pipeline.execute()
    pipeline.execute()


def vectors(options):
    directory = Path(ROOT) / "build" / "vectors"
    directory.mkdir(exist_ok=True)
    for packed in FASHION.glob("*-images-*.gz"):
        (directory / packed.stem).write_bytes(gzip.decompress(packed.read_bytes()))
    print("| vectors | filter | recall | ef | CPU us | hnswlib: ef | CPU us | times the queries |", flush=True)
    for name in options.vectors:
        with node() as (server, _):
            subprocess.run([f"{ROOT}/build/tests/bench_vectors", str(server.port), str(server.process.pid), name,
                            directory], check=True)


def cost_us(server, connections, command, count):
    """Each connection has one command under way."""
    before = server.cpu_seconds()
    for _ in range(count // CLIENTS):
        for connection in connections:
            connection.send_command(*command())
        for connection in connections:
            connection.read_response()
    return (server.cpu_seconds() - before) * 1e6 / count


def fields(options):
    pick = random.Random(1).randrange
    words = [f"w{i}" for i in range(20_000)]

    def product(key):
        return ("HSET", key, "shop", f"s{pick(1000)}", "brand", f"b{pick(100)}", "color", f"c{pick(5)}",
                "price", pick(100_000) / 100,
                "sold", pick(10**6), "title", " ".join(words[pick(1 + pick(len(words)))] for _ in range(5)))

    def query(tag, width, order):
        least = pick(1000 - width)
        return "FT.SEARCH", "i", f"{tag} @price:[{least} {least + width}]", "SORTBY", order, "LIMIT", 0, 10

    def read():
        return "HGETALL", f"p:{pick(options.documents)}"

    rows = [(f"a tag of {share} and a range of {width // 10} %, by {order}",
             lambda tag=tag, values=values, width=width, order=order: query(tag % pick(values), width, order), read)
            for share, tag, values in (("0.1 %", "@shop:{s%d}", 1000), ("1 %", "@brand:{b%d}", 100),
                                       ("20 %", "@color:{c%d}", 5))
            for width, order in ((100, "price"), (500, "sold"))]
    rows += [("HSET of a whole hash", lambda: product(f"p:{pick(options.documents)}"),
              lambda: product(f"q:{pick(options.documents // 10)}")),
             ("HSET of one field", lambda: ("HSET", f"p:{pick(options.documents)}", "sold", pick(10**6)),
              lambda: ("HSET", f"q:{pick(options.documents // 10)}", "sold", pick(10**6)))]
    with node() as (server, client):
        client.execute_command(*"FT.CREATE i PREFIX 1 p: SCHEMA shop TAG brand TAG color TAG price NUMERIC SORTABLE "
                               "sold NUMERIC SORTABLE title TEXT".split())
        send_all(client, (product(f"p:{i}") for i in range(options.documents)))
        send_all(client, (product(f"q:{i}") for i in range(options.documents // 10)))
        client.execute_command("FT.SEARCH", "i", "*", "LIMIT", 0, 0)
        connections = [redis.Connection(port=server.port) for _ in range(CLIENTS)]
        print(f"| among {options.documents:,} | CPU us | HGETALL, or HSET without an index | ratio |")
        for name, *commands in rows:
            rounds = [[cost_us(server, connections, each, 500) for each in commands] for _ in range(5)]
            ours, plain = map(statistics.median, zip(*rounds))
            print(f"| {name} | {ours:.1f} | {plain:.1f} | {ours / plain:.1f} |", flush=True)


def waits(options):
    dimensions = 128
    generator = random.Random(1)

    def vector():  # floats of 0.5 to 2, or their negatives
        data = bytearray(generator.randbytes(4 * dimensions))
        data[3::4] = bytes(data[3::4]).translate(b"\x3f\xbf" * 128)
        return bytes(data)

    def report(phase, goes_on):
        times = []
        while goes_on():
            for _ in range(100):
                began = time.perf_counter()
                client.get("k")
                times.append(1e3 * (time.perf_counter() - began))
        p99 = statistics.quantiles(times, n=100)[98]
        print(f"GET {phase}: p99 {p99:.2f} ms, longest {max(times):.1f} ms", flush=True)

    with node() as (server, client):
        send_all(client, (("HSET", i, "v", vector()) for i in range(options.documents)))
        client.execute_command(*f"FT.CREATE i SCHEMA v VECTOR HNSW 6 TYPE FLOAT32 DIM {dimensions} "
                               "DISTANCE_METRIC L2".split())
        began = time.monotonic()
        report(f"while {options.documents:,} vectors are read",
               lambda: f"documents={options.documents}," not in server.call("INFO", "search"))
        print(f"the index answers after {time.monotonic() - began:.0f} s")
        end = time.monotonic() + options.link_seconds
        report("while they are linked", lambda: time.monotonic() < end)


def main():
    parts = {part.__name__: part for part in (vectors, fields, waits)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", nargs="+", choices=parts, default=list(parts))
    parser.add_argument("--vectors", nargs="+", choices=["fashion", "clustered"], default=["fashion", "clustered"])
    parser.add_argument("--documents", type=int, default=1_000_000)
    parser.add_argument("--link-seconds", type=int, default=30)
    options = parser.parse_args()
    for name in options.only:
        parts[name](options)


main()
