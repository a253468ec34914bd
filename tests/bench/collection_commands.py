#!/usr/bin/env python3
"""Commands on collections and HyperLogLogs: server CPU per operation beside other servers, in one interleaved run.

    make bench WHAT=collections                                          beside redis-server, 5 repetitions
    make bench WHAT=collections BENCH="-n 3 --only z --beside valkey-server"

Hashes have 10 fields, sets and sorted sets 100 members. Printed are medians, and the ratio to the server beside.
"""
import argparse
import os
import statistics
import subprocess

from bench import benchmark
from servers import CARTWHEEL, Server

HASHES = 1_000_000
SETS = 50_000
VALUE = "x" * 12
RANDOM = "__rand_int__"

# name, number of keys, the command. Lists are filled and emptied by turns, and so is the stream read.
WORKLOADS: list[tuple[str, int, list[str]]] = [
    ("hset", HASHES, ["hset", f"h:{RANDOM}", "field:000005", VALUE]),
    ("hget", HASHES, ["hget", f"h:{RANDOM}", "field:000005"]),
    ("hgetall", HASHES, ["hgetall", f"h:{RANDOM}"]),
    ("lpush", HASHES, ["lpush", f"l:{RANDOM}", VALUE]),
    ("rpop", HASHES, ["rpop", f"l:{RANDOM}"]),
    ("sadd", SETS, ["sadd", f"s:{RANDOM}", "member:000050"]),
    ("sadd new", SETS, ["sadd", f"new:{RANDOM}", f"member:{RANDOM}"]),
    ("sismember", SETS, ["sismember", f"s:{RANDOM}", "member:000050"]),
    ("zadd", SETS, ["zadd", f"z:{RANDOM}", RANDOM, "member:000050"]),
    ("zscore", SETS, ["zscore", f"z:{RANDOM}", "member:000050"]),
    ("zrange", SETS, ["zrange", f"z:{RANDOM}", "0", "9"]),
    ("hexpire", HASHES, ["hexpire", f"h:{RANDOM}", "3600", "fields", "1", "field:000005"]),
    ("xadd", SETS, ["xadd", "events", "*", "field", VALUE]),
    ("xreadgroup", SETS, ["xreadgroup", "group", "readers", "one", "count", "1", "streams", "events", ">"]),
    ("pfadd", 1000, ["pfadd", f"visitors:{RANDOM}", f"{RANDOM}:{RANDOM}"]),
]


def request(*arguments: str) -> bytes:
    return b"*%d\r\n" % len(arguments) + b"".join(b"$%d\r\n%s\r\n" % (len(a), a.encode()) for a in arguments)


def fill(server: Server, hashes: int, sets: int) -> None:
    """The collections whose names redis-benchmark makes."""
    fields = [text for i in range(10) for text in (f"field:{i:06}", VALUE)]
    members = [f"member:{i:06}" for i in range(100)]
    scored = [text for i, member in enumerate(members) for text in (str(i), member)]
    with subprocess.Popen(["redis-cli", "-p", str(server.port), "--pipe"], stdin=subprocess.PIPE,
                          stdout=subprocess.DEVNULL) as cli:
        assert cli.stdin is not None
        for count, command, prefix, items in ((hashes, "HSET", "h", fields), (sets, "SADD", "s", members),
                                              (sets, "ZADD", "z", scored)):
            pattern = request(command, f"{prefix}:{RANDOM}", *items).replace(RANDOM.encode(), b"%012d")
            cli.stdin.writelines(pattern % i for i in range(count))
        cli.stdin.close()
        cli.wait(600)


def start(name: str, program: str) -> Server:
    # All data are in memory, as those of the others.
    options = ["--maxmemory", "4gb"] if name == "cartwheel" else ["--appendonly", "yes", "--save", ""]
    return Server(name, [program, *options])


def memory(programs: dict[str, str]) -> None:
    hashes = 1_000_000
    figures = {}
    for name, program in programs.items():
        server = start(name, program)
        try:
            fill(server, hashes, 0)
            figures[name] = server.memory_mib()[1]
        finally:
            server.stop()
    ours = figures.pop("cartwheel")
    print(f"memory of {hashes} hashes: {ours:.0f} MiB; "
          + ", ".join(f"{name} {mib:.0f} MiB, ratio {ours / mib:.2f}" for name, mib in figures.items()))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("-n", type=int, default=5, help="repetitions (default 5)")
    parser.add_argument("--only", default="", help="workloads whose name starts so; memory is one")
    parser.add_argument("--server", default=CARTWHEEL)
    parser.add_argument("--beside", action="append", help="a program to compare with (redis-server); repeatable")
    parser.add_argument("--requests", type=int, default=500_000)
    options = parser.parse_args()
    programs = {"cartwheel": options.server}
    programs |= {os.path.basename(program): program for program in options.beside or ["redis-server"]}

    workloads = [each for each in WORKLOADS if each[0].startswith(options.only)]
    servers: list[Server] = []
    figures: dict[tuple[str, str], list[float]] = {}
    try:
        for name, program in programs.items():
            servers.append(start(name, program))
            fill(servers[-1], HASHES, SETS)
            servers[-1].call("XGROUP", "CREATE", "events", "readers", "0", "MKSTREAM")
        for repetition in range(options.n):
            for name, keys, command in workloads:
                servers[0].call("SAVE")  # so that no workload pays for what others wrote
                for server in servers if repetition % 2 == 0 else reversed(servers):
                    if server.call(command[0]).startswith("ERR unknown command"):
                        continue
                    row = benchmark(server, ["-P", "16", "-r", str(keys), *command], options.requests)
                    figures.setdefault((name, server.name), []).append(row[3])
    finally:
        for server in servers:
            server.stop()
    for name, _, _ in workloads:
        ours = statistics.median(figures[name, "cartwheel"])
        print(f"{name:<10} {ours:5.2f} us", end="")
        for other in (each for each in list(programs)[1:] if (name, each) in figures):
            theirs = statistics.median(figures[name, other])
            print(f" | {other} {theirs:5.2f} us, ratio {ours / theirs:.2f}", end="")
        print()
    if "memory".startswith(options.only):
        memory(programs)


if __name__ == "__main__":
    main()
