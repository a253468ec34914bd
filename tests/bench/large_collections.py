#!/usr/bin/env python3
"""Collections of millions.

    make bench WHAT=large                                       all three parts
    make bench WHAT=large BENCH="commands --beside valkey-server"

commands  a million members of 12 bytes: CPU per operation at pipeline 16 and memory beside other servers, in one
          interleaved run, and bytes of log per change. Lists have 100,000 items.
waits     how long a client of another key waits while a sorted set is indexed, copied, renamed, deleted, and expires
cluster   a set on three nodes: one is wiped and comes back, then a fourth takes the place of another
"""
import argparse
import os
import shutil
import socket
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

from bench import benchmark
from collection_commands import RANDOM, request, start
from servers import CARTWHEEL, Server, free_port

MEMBERS = 1_000_000
LISTED = 100_000
VALUE = "x" * 12
FILLS = {"z": ["ZADD", "{0}", "{0:012}"], "s": ["SADD", "{0:012}"], "h": ["HSET", "{0:012}", VALUE], "l": ["RPUSH", VALUE]}
# SADD puts new members, and SPOP takes as many; so do LPUSH and RPOP.
WORKLOADS = [
    ["zadd", "z", RANDOM, RANDOM], ["zrank", "z", RANDOM], ["zrangebyscore", "z", RANDOM, "+inf", "limit", "0", "10"],
    ["zrange", "z", "500000", "500009"], ["zscore", "z", RANDOM], ["sadd", "s", RANDOM], ["spop", "s"],
    ["hset", "h", RANDOM, VALUE], ["hget", "h", RANDOM], ["lpush", "l", VALUE], ["rpop", "l"], ["lindex", "l", "50000"],
]


def fill(server: Server, key: str, members: int) -> None:
    command, *item = FILLS[key]
    with socket.create_connection(("127.0.0.1", server.port), 60) as client:
        for first in range(0, members, 500):
            client.sendall(request(command, key, *(word.format(i) for i in range(first, first + 500) for word in item)))
            if not (reply := client.recv(1000)).startswith(b":"):
                sys.exit(f"{server.name}: {reply!r}")


def beside(ours: float, others: dict[str, float], unit: str) -> str:
    return f"{ours:6.2f} {unit}" + "".join(f" | {name} {each:6.2f}, ratio {ours / each:.2f}" for name, each in others.items())


def start_servers(options: argparse.Namespace, stack: ExitStack) -> list[Server]:
    servers = []
    for name, program in [("cartwheel", options.server)] + [(os.path.basename(p), p) for p in options.beside or ["redis-server"]]:
        servers.append(start(name, program))
        stack.callback(servers[-1].stop)
        servers[-1].call("CONFIG", "SET", "auto-aof-rewrite-percentage", "0")
    return servers


def bytes_per_item(server: Server, key: str) -> float:
    before = int(server.info("used_memory_dataset"))
    fill(server, key, MEMBERS)
    server.call("ZRANK", "z", f"{0:012}")  # builds the order index
    return (int(server.info("used_memory_dataset")) - before) / MEMBERS


def commands(options: argparse.Namespace, stack: ExitStack) -> None:
    for key in FILLS:
        # New servers, or what the flush of an earlier collection frees would be taken from this one's figure.
        with ExitStack() as own:
            sizes = {server.name: bytes_per_item(server, key) for server in start_servers(options, own)}
        print(f"memory, {FILLS[key][0]:<6}", beside(sizes.pop("cartwheel"), sizes, "B "), flush=True)
    servers = start_servers(options, stack)
    for server in servers:
        for key in FILLS:
            fill(server, key, MEMBERS)
        server.call("ZRANK", "z", f"{0:012}")
    print("whole process ", beside(servers[0].memory_mib()[1], {s.name: s.memory_mib()[1] for s in servers[1:]}, "MiB"))
    for server in servers:
        server.call("LTRIM", "l", "0", str(LISTED - 1))
    figures: dict[tuple[str, str], list[float]] = {}
    for repetition in range(options.n):
        for command in WORKLOADS:
            names = 2_000_000_000 if command[0] == "sadd" else MEMBERS
            servers[0].call("SAVE")  # so that no workload pays for what others wrote
            for server in servers if repetition % 2 == 0 else reversed(servers):
                row = benchmark(server, ["-P", "16", "-r", str(names), *command], 200_000)
                figures.setdefault((command[0], server.name), []).append(row[3])
            before = int(servers[0].info("aof_current_size"))  # nearly all pages are in the log now
            benchmark(servers[0], ["-c", "1", "-r", str(names), *command], 2000)
            figures.setdefault((command[0], "log"), []).append((int(servers[0].info("aof_current_size")) - before) / 2000)
    for name, *_ in WORKLOADS:
        cpu = {server.name: statistics.median(figures[name, server.name]) for server in servers}
        print(f"{name:<14}", beside(cpu.pop("cartwheel"), cpu, "us"), f"| log {statistics.median(figures[name, 'log']):.0f} B")


def probe(name: str, server: Server, work: Callable[[], object], command: tuple[str, ...] = ("SET", "other", "v")) -> None:
    """Sends the command again and again while the work is done."""
    waits = []
    errors = 0
    began = time.monotonic()
    with ThreadPoolExecutor(1) as pool, socket.create_connection(("127.0.0.1", server.port), 60) as client:
        done = pool.submit(work)
        while not waits or not done.done():
            sent = time.monotonic()
            client.sendall(request(*command))
            errors += client.recv(1000).startswith(b"-")
            waits.append(1000 * (time.monotonic() - sent))
            time.sleep(0.0005)
    waits.sort()
    print(f"{name:<8} {time.monotonic() - began:5.1f} s | p99 {waits[len(waits) * 99 // 100]:5.2f} ms, longest {waits[-1]:6.2f} ms, "
          f"{errors} errors | {server.memory_mib()[1]:.0f} MiB | {done.result() or ''}", flush=True)


def waits(options: argparse.Namespace, stack: ExitStack) -> None:
    server = Server("cartwheel", [options.server, "--maxmemory", options.maxmemory])
    stack.callback(server.stop)
    fill(server, "z", options.members)
    server.call("SAVE")

    def run(*lines: str) -> Iterator[str]:
        for line in lines:
            yield server.call(*line.split())
            time.sleep(0.25)  # for the expiry

    probe("quiet", server, lambda: time.sleep(3))
    # EXISTS waits until the pages of its key are gone.
    for name, *lines in [("copy", "COPY z a"), ("rename", "RENAME a b", "EXISTS a"), ("delete", "DEL b", "EXISTS b"),
                         ("index", f"ZRANK z {7:012}"), ("expire", "PEXPIRE z 1", "EXISTS z")]:
        probe(name, server, lambda lines=lines: list(run(*lines)))


def cli(server: Server, *words: str) -> list[str]:
    return subprocess.run(["redis-cli", "-p", str(server.port), *words], capture_output=True, text=True, timeout=120,
                          check=True).stdout.split("\n")


def until(holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 90
    while not holds():
        if time.monotonic() > deadline:
            sys.exit("the cluster did not come to rest")
        time.sleep(0.5)


def cluster(options: argparse.Namespace, stack: ExitStack) -> None:
    ports = [free_port() for _ in range(4)]
    nodes: list[Server] = []

    def add() -> None:
        nodes.append(Server("cartwheel", [
            options.server, "--cluster-port", str(ports[len(nodes)]), "--cluster-secret", "of a benchmark on the loopback",
            "--cluster-join", " ".join(f"127.0.0.1:{port}" for port in ports[:3])]))
        stack.callback(nodes[-1].stop)

    def is_calm() -> bool:
        return all(node.info("rebuilding_partitions") == node.info("moving_partitions") == "0" for node in nodes[:2] + nodes[-1:])

    def filled(node: Server) -> str:
        def field(name: str) -> int:
            words = cli(node, "DYN.KEYINFO", "s")
            return int(words[words.index(name) + 1]) if name in words else 0
        until(lambda: field("items") == options.members and is_calm())
        return f"{field('pages')} pages, {field('page_bytes') / 1e6:.0f} MB"

    add()
    until(lambda: bool(nodes[0].call("CLUSTER", "COMMIT")) and nodes[0].call("SCARD", "s") == "0")
    fill(nodes[0], "s", options.members)  # alone, which is faster
    for _ in range(2):
        add()
        filled(nodes[-1])
    for node in nodes:
        node.call("SAVE")
    member = ("SISMEMBER", "s", f"{7:012}")
    probe("quiet", nodes[0], lambda: time.sleep(5), member)
    nodes[2].kill()
    shutil.rmtree(nodes[2].directory)
    os.mkdir(nodes[2].directory)
    nodes[2].start()
    probe("wiped", nodes[0], lambda: filled(nodes[2]), member)
    print(*cli(nodes[0], "CLUSTER", "VERIFY"))
    add()
    until(lambda: nodes[0].call("CLUSTER", "REPLACE", *(node.call("CLUSTER", "MYID") for node in nodes[2:])).startswith("OK"))
    time.sleep(1)  # until the members have agreed on that
    until(lambda: nodes[0].call("CLUSTER", "COMMIT").startswith("OK"))
    probe("joined", nodes[0], lambda: filled(nodes[3]), member)
    print(*cli(nodes[0], "CLUSTER", "VERIFY"))


def main() -> None:
    parts = {part.__name__: part for part in (commands, waits, cluster)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", nargs="?", choices=parts)
    parser.add_argument("-n", type=int, default=3, help="repetitions of commands (default 3)")
    parser.add_argument("--server", default=CARTWHEEL)
    parser.add_argument("--beside", action="append", help="a program to compare with (redis-server); repeatable")
    parser.add_argument("--members", type=int, default=10_000_000, help="of waits and cluster")
    parser.add_argument("--maxmemory", default="4gb", help="of waits")
    options = parser.parse_args()
    for name in [options.part] if options.part else parts:
        with ExitStack() as stack:
            parts[name](options, stack)


if __name__ == "__main__":
    main()
