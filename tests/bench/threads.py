#!/usr/bin/env python3
"""What I/O threads take off the main thread: its CPU time for a GET without a pipeline, in plain text and with TLS.

A node without I/O threads and one with them take turns, and the table has the medians.

    make bench WHAT=threads
    make bench WHAT=threads BENCH="--io-threads 8"
"""
import argparse
import contextlib
import statistics
import tempfile

import bench
from servers import CARTWHEEL, Server, fill, make_certificates

REQUESTS = 200_000
WORKLOADS = {"GET": ["-t", "get"], "GET with TLS": ["--tls", "-t", "get"]}


def main_thread_us(server: Server) -> float:
    pid = server.process.pid
    with open(f"/proc/{pid}/task/{pid}/schedstat") as schedstat:
        return int(schedstat.read().split()[0]) / 1000


def measure(server: Server, arguments: list[str]) -> tuple[float, float]:
    """Returns the microseconds of CPU for one request: of the main thread, and of all threads."""
    before = main_thread_us(server)
    of_all = bench.benchmark(server, arguments, REQUESTS)[3]
    return (main_thread_us(server) - before) / REQUESTS, of_all


def compare(servers: list[Server], repetitions: int) -> None:
    print("| CPU us/op | without I/O threads | main thread | I/O threads | main thread's share |")
    print("|---|---|---|---|---|")
    for name, arguments in WORKLOADS.items():
        runs = [[measure(server, arguments) for server in servers] for _ in range(repetitions)]
        without = statistics.median(plain[0] for plain, _ in runs)
        main = statistics.median(threaded[0] for _, threaded in runs)
        others = statistics.median(threaded[1] - threaded[0] for _, threaded in runs)
        print(f"| {name} | {without:.1f} | {main:.1f} | {others:.1f} | {main / without:.2f} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("-n", type=int, default=5, help="repetitions (default 5)")
    parser.add_argument("--server", default=CARTWHEEL)
    parser.add_argument("--io-threads", default="2", help="of the node that has them (default 2)")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        certificates = make_certificates(stack.enter_context(tempfile.TemporaryDirectory()))
        servers = []
        for threads in ("1", options.io_threads):
            command = [options.server, "--io-threads", threads, "--io-threads-always-active", "yes"]
            servers.append(bench.with_tls(f"io-threads {threads}", command, certificates))
            stack.callback(servers[-1].stop)
            fill(servers[-1], 0, bench.KEYS, bench.VALUE_BYTES)
            servers[-1].call("SAVE")
        compare(servers, options.n)


if __name__ == "__main__":
    main()
