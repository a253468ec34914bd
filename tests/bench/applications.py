#!/usr/bin/env python3
"""The work of applications: server CPU per operation on one node and on three, beside each peer that is installed.

Each peer runs alone. The first one also runs with two replicas, which acknowledge nothing. All systems take turns, and
the table has the medians. CPU is that of all processes of a system, until they are idle again.

    make bench
    make bench BENCH="-n 3 --only h --beside /opt/valkey/bin/valkey-server"
    make optimized bench BENCH="--server build-optimized/cartwheel-server --chart docs/pictures/cpu.svg"
"""
import argparse
import contextlib
import os
import re
import shlex
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Callable

import bench
from chart import bar_chart
from cluster import LOAD, cartwheel_cluster
from servers import CARTWHEEL, Server
from workloads import LIMITER, WORKLOADS, Data, JobQueue, Workload

CLIENTS = 48
ONE, THREE = "one node", "three nodes"


class System:
    """Servers whose CPU time and memory count together. Clients connect to `ports`."""

    def __init__(self, name: str, servers: list[Server], ports: list[int]) -> None:
        self.name, self.servers, self.ports = name, servers, ports
        self.runs = 0  # the seed, so that a run does not repeat the keys of the last one

    def coordinator_port(self) -> int:
        """Returns the port to which Sentinel would send a client."""
        if len(self.ports) == 1:
            return self.ports[0]
        ask = ["redis-cli", "-p", str(self.ports[0]), "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "bench"]
        return int(subprocess.check_output(ask).split()[-1])

    def fill(self, data: Data) -> float:
        """Returns the MiB that the data take."""
        before = self._memory_mib()
        self._load(data, data.fill, ["--requests", str(data.count), "--pipeline", "16"])
        self._await_idle()
        return self._memory_mib() - before

    def rewrite_logs(self) -> None:
        """Keeps the next workload from paying for a rewrite that earlier workloads have made due."""
        for server in self.servers:
            server.call("BGREWRITEAOF")
        self._await_idle()

    def measure(self, workload: Workload | JobQueue, milliseconds: int) -> float | None:
        """Returns the microseconds of CPU for one operation, or None if the system lacks the command."""
        if isinstance(workload, JobQueue):
            return self._cost_of(lambda: self._run_jobs(workload))
        command = re.split("[ ;]", workload.operation)[0]
        if self.servers[0].call(command).startswith("ERR unknown command"):
            return None
        if workload.setup:
            self._load(workload.data, workload.setup, ["--requests", str(CLIENTS)])
            self._await_idle()
        options = ["--milliseconds", str(milliseconds), "--pipeline", str(workload.pipeline)]
        return self._cost_of(lambda: self._load(workload.data, workload.operation, options))

    def _cost_of(self, work: Callable[[], int]) -> float:
        before = self._cpu_seconds()
        operations = work()
        self._await_idle()
        return (self._cpu_seconds() - before) / operations * 1e6

    def _run_jobs(self, queue: JobQueue) -> int:
        subprocess.run([*queue.command, str(self.coordinator_port()), str(queue.data.count)], check=True, timeout=600)
        return queue.data.count

    def _load(self, data: Data, operation: str, options: list[str]) -> int:
        self.runs += 1
        done = subprocess.run(
            [LOAD, "--ports", ",".join(map(str, self.ports)), "--clients", str(CLIENTS), "--keys", str(data.count),
             "--value-bytes", str(data.value_bytes), "--seed", str(self.runs), "--do", operation, *options],
            capture_output=True, text=True, timeout=600)
        if done.returncode != 0:
            sys.exit(f"{operation} on {self.name} failed: {done.stderr}")
        errors, operations = map(int, done.stdout.split()[3:])
        if errors:
            print(f"{self.name} answered {errors} errors to {operation}: {done.stderr.strip()}", file=sys.stderr)
        return operations

    def _await_idle(self) -> None:
        """A flush or a rewrite of the log belongs to the run that has caused it."""
        for _ in range(300):
            before = self._cpu_seconds()
            time.sleep(0.1)
            if self._cpu_seconds() - before < 0.025 and not any(map(_rewrites_log, self.servers)):
                return

    def _cpu_seconds(self) -> float:
        ticks = 0
        for server in self.servers:
            with open(f"/proc/{server.process.pid}/stat") as stat:
                ticks += sum(map(int, stat.read().rpartition(")")[2].split()[11:15]))  # with the ended children
        return ticks / os.sysconf("SC_CLK_TCK")

    def _memory_mib(self) -> float:
        return sum(server.memory_mib()[1] for server in self.servers)


def _rewrites_log(server: Server) -> bool:
    return "aof_rewrite_in_progress:1" in server.call("INFO", "persistence")


def name_of(program: str) -> str:
    version = subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout
    number = re.search(r"v=(\d+\.\d+)", version)
    return f"{version.split()[0]} {number[1]}" if number else os.path.basename(program)


def peers_of(options: argparse.Namespace) -> list[str]:
    return options.beside or [path for path in map(shutil.which, ("valkey-server", "redis-server")) if path]


def start(name: str, command: list[str], stack: contextlib.ExitStack) -> Server:
    server = Server(name, command)
    stack.callback(server.stop)
    return server


def alone(name: str, command: list[str], stack: contextlib.ExitStack) -> System:
    server = start(name, command, stack)
    return System(name, [server], [server.port])


def start_ones(options: argparse.Namespace, stack: contextlib.ExitStack) -> list[System]:
    settings = shlex.split(options.redis_options)
    return [alone(ONE, [options.server], stack),
            *(alone(name_of(peer), [peer, *settings], stack) for peer in peers_of(options))]


def start_systems(options: argparse.Namespace, stack: contextlib.ExitStack) -> tuple[list[System], list[System]]:
    """Returns the systems of one server, and those of three. Cartwheel is the first of each."""
    ones = start_ones(options, stack)
    peer, settings = peers_of(options)[0], shlex.split(options.redis_options)
    cluster = cartwheel_cluster(options.server)
    stack.callback(cluster.stop)
    replicated = alone(f"{name_of(peer)}, 2 replicas", [peer, *settings], stack)
    follow = ["--replicaof", "127.0.0.1", str(replicated.ports[0])]
    replicated.servers[0].call("CONFIG", "SET", "repl-diskless-sync-delay", "0")
    replicated.servers += [start("replica", [peer, *settings, *follow], stack) for _ in range(2)]
    deadline = time.monotonic() + 60
    while (replicated.servers[0].call("INFO", "replication").count("state=online") < 2 or
           any(server.call("SET", "ready", "1") != "OK" for server in cluster.servers)):
        if time.monotonic() > deadline:
            sys.exit("the cluster or the replicas did not become ready")
        time.sleep(0.2)
    return ones, [System(THREE, cluster.servers, cluster.ports), replicated]


def print_row(cells: list[str]) -> None:
    print("| " + " | ".join(cells) + " |", flush=True)


def print_head(cells: list[str]) -> None:
    print_row(cells)
    print("|" + "---|" * len(cells))


def median_costs(systems: list[System], workload: Workload | JobQueue, options: argparse.Namespace) -> dict[str, float]:
    runs: dict[str, list[float]] = {}
    for repetition in range(options.n):
        for system in systems if repetition % 2 == 0 else reversed(systems):
            cost = system.measure(workload, options.milliseconds)
            if cost is not None:
                runs.setdefault(system.name, []).append(cost)
    return {name: statistics.median(costs) for name, costs in runs.items()}


def memory_of(data: Data, options: argparse.Namespace) -> list[float]:
    """Measures new servers: in used ones, the data would fill memory that earlier work has left free."""
    with contextlib.ExitStack() as stack:
        return [system.fill(data) for system in start_ones(options, stack)]


def run(ones: list[System], threes: list[System], workloads: list[Workload | JobQueue],
        options: argparse.Namespace) -> None:
    systems = ones + threes
    for system in systems:
        system.servers[0].call("SCRIPT", "LOAD", LIMITER)
    memory: dict[Data, list[float]] = {}
    labels: list[str] = []
    panels: dict[str, list[float]] = {"one node / the best peer": [], f"three nodes / {threes[1].name}": []}
    print_head(["CPU us/op", "pipeline", *(system.name for system in systems)])
    for workload in workloads:
        if workload.data.fill and workload.data not in memory:
            memory[workload.data] = memory_of(workload.data, options)
            for system in systems:
                system.fill(workload.data)
        for peer in ones[1:] + threes[1:]:
            peer.rewrite_logs()
        costs = median_costs(systems, workload, options)
        print_row([workload.name, str(workload.pipeline),
                   *(f"{costs[system.name]:.1f}" if system.name in costs else "" for system in systems)])
        if threes[1].name in costs:
            labels.append(workload.name + (f", pipeline {workload.pipeline}" if workload.pipeline > 1 else ""))
            for ratios, (ours, *peers) in zip(panels.values(), (ones, threes)):
                ratios.append(costs[ours.name] / min(costs[peer.name] for peer in peers if peer.name in costs))
    if memory:
        print()
        print_head(["memory, MiB", *(system.name for system in ones)])
    for data, sizes in memory.items():
        print_row([data.name, *(f"{size:.0f}" for size in sizes)])
    if options.chart:
        with open(options.chart, "w") as file:
            file.write(bar_chart(labels, panels))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("-n", type=int, default=5, help="repetitions (default 5)")
    parser.add_argument("--milliseconds", type=int, default=1000, help="of each run (default 1000)")
    parser.add_argument("--only", default="", help="workloads whose name starts so; else those of make bench WHAT=node")
    parser.add_argument("--server", default=CARTWHEEL)
    parser.add_argument("--beside", action="append", help="a peer's program; repeatable (default: those on the PATH)")
    parser.add_argument("--redis-options", default="--appendonly yes --appendfsync everysec --save ''",
                        help="the options of the peers")
    parser.add_argument("--chart", metavar="FILE", help="draws the ratios to the peers, as SVG")
    options = parser.parse_args()
    workloads = [each for each in WORKLOADS if each.name.lower().startswith(options.only.lower())]
    if not workloads:
        return bench.main()
    with contextlib.ExitStack() as stack:
        run(*start_systems(options, stack), workloads, options)


if __name__ == "__main__":
    main()
