"""Nodes and their clients, each in a network namespace of its own, and faults of a key's coordinator."""

import contextlib
import importlib
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tests", "loss"))
network: Any = importlib.import_module("network")

FAULT_S = 5
HEALING_S = 60


class Cluster:
    """Each fault lasts for a `with` block, which gets the node. The cluster is whole again behind it."""

    def __init__(self, binary: str, size: int, stack: contextlib.ExitStack, *options: str) -> None:
        if not os.access(binary, os.X_OK):
            sys.exit(f"no server at {binary}: build it, or name another with --server")
        if missing := network.why_not():
            sys.exit(f"{os.path.basename(sys.argv[0])}: {missing}")
        self.binary, self.stack, self.options = binary, stack, options
        self.nodes = range(1, size + 1)
        self.clients = size + 1  # their host
        self.directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="redis-compat-faults-"))
        self.network = stack.enter_context(contextlib.closing(network.Network([*self.nodes, self.clients])))
        self.processes = {node: self._start(node) for node in self.nodes}
        self._wait_until_whole()

    def spawn(self, host: int, command: list[str], **options: Any) -> subprocess.Popen[str]:
        with self.network.hosts[host]:
            process = subprocess.Popen(command, text=True, **options)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        return process

    def ask(self, node: int, *command: str) -> str:
        with self.network.hosts[self.clients]:
            return subprocess.run(["redis-cli", "-h", network.address(node), *command], capture_output=True,
                                  text=True, timeout=HEALING_S).stdout

    @contextlib.contextmanager
    def killed(self, key: str) -> Iterator[int]:
        node = self._coordinator(key)
        self.processes[node].kill()
        self.processes[node].wait()  # until then its ports accept connections
        yield node
        self.processes[node] = self._start(node)
        self._wait_until_whole()

    @contextlib.contextmanager
    def frozen(self, key: str) -> Iterator[int]:
        node = self._coordinator(key)
        self.processes[node].send_signal(signal.SIGSTOP)
        yield node
        self.processes[node].send_signal(signal.SIGCONT)
        self._wait_until_whole()

    @contextlib.contextmanager
    def cut_off(self, key: str) -> Iterator[int]:
        node = self._coordinator(key)
        self.network.cut(pair for other in self.nodes if other != node for pair in ((node, other), (other, node)))
        yield node
        self.network.heal()
        self._wait_until_whole()

    def _start(self, node: int) -> subprocess.Popen[str]:
        join = ",".join(f"{network.address(each)}:16379" for each in self.nodes)
        return self.spawn(node, [self.binary, "--dir", os.path.join(self.directory, str(node)), "--loglevel", "warning",
                                 "--bind", network.address(node), "--protected-mode", "no", "--cluster-join", join,
                                 "--cluster-secret", "for a network that nothing leads out of", *self.options],
                          stdout=subprocess.DEVNULL)

    def _coordinator(self, key: str) -> int:
        for node in self.nodes:
            if re.findall(r"node \d+ \((.*)\)", self.ask(node, "DYN.KEYINFO", key))[0] == "this node":
                return node
        sys.exit("no node lists itself first in DYN.KEYINFO")

    def _is_whole_at(self, node: int) -> bool:
        wanted = {"cluster_min_copies:3", f"cluster_size:{len(self.nodes)}"}
        return wanted <= set(self.ask(node, "CLUSTER", "INFO").split())

    def _wait_until_whole(self) -> None:
        deadline = time.monotonic() + HEALING_S
        while not all(map(self._is_whole_at, self.nodes)):
            if time.monotonic() > deadline:
                sys.exit(f"the cluster is not whole after {HEALING_S} s")
            time.sleep(0.1)
