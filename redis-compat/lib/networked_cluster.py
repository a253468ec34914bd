"""Three nodes and their clients, each in a network namespace of its own, and faults of the coordinator."""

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

NODES = (1, 2, 3)
CLIENTS = 4
FAULT_S = 5
HEALING_S = 60


class Cluster:
    """Each fault lasts for a `with` block, which gets the node. The cluster is whole again behind it."""

    def __init__(self, binary: str, stack: contextlib.ExitStack, *options: str) -> None:
        if not os.access(binary, os.X_OK):
            sys.exit(f"no server at {binary}: build it, or name another with --server")
        if missing := network.why_not():
            sys.exit(f"{os.path.basename(sys.argv[0])}: {missing}")
        self.binary, self.stack, self.options = binary, stack, options
        self.directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="redis-compat-faults-"))
        self.network = stack.enter_context(contextlib.closing(network.Network([*NODES, CLIENTS])))
        self.processes = {node: self._start(node) for node in NODES}
        self._wait_until_whole()

    def spawn(self, host: int, command: list[str], **options: Any) -> subprocess.Popen[str]:
        with self.network.hosts[host]:
            process = subprocess.Popen(command, text=True, **options)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        return process

    def ask(self, node: int, *command: str) -> str:
        with self.network.hosts[CLIENTS]:
            return subprocess.run(["redis-cli", "-h", network.address(node), *command], capture_output=True,
                                  text=True, timeout=HEALING_S).stdout

    @contextlib.contextmanager
    def killed(self) -> Iterator[int]:
        node = self._coordinator()
        self.processes[node].kill()
        yield node
        self.processes[node] = self._start(node)
        self._wait_until_whole()

    @contextlib.contextmanager
    def frozen(self) -> Iterator[int]:
        node = self._coordinator()
        self.processes[node].send_signal(signal.SIGSTOP)
        yield node
        self.processes[node].send_signal(signal.SIGCONT)
        self._wait_until_whole()

    @contextlib.contextmanager
    def cut_off(self) -> Iterator[int]:
        node = self._coordinator()
        self.network.cut(pair for other in NODES if other != node for pair in ((node, other), (other, node)))
        yield node
        self.network.heal()
        self._wait_until_whole()

    def _start(self, node: int) -> subprocess.Popen[str]:
        join = ",".join(f"{network.address(each)}:16379" for each in NODES)
        return self.spawn(node, [self.binary, "--dir", os.path.join(self.directory, str(node)), "--loglevel", "warning",
                                 "--bind", network.address(node), "--protected-mode", "no", "--cluster-join", join,
                                 "--cluster-secret", "for a network that nothing leads out of", *self.options],
                          stdout=subprocess.DEVNULL)

    def _coordinator(self) -> int:
        for node in NODES:
            if re.findall(r"node \d+ \((.*)\)", self.ask(node, "DYN.KEYINFO", "anykey"))[0] == "this node":
                return node
        sys.exit("no node lists itself first in DYN.KEYINFO")

    def _wait_until_whole(self) -> None:
        deadline = time.monotonic() + HEALING_S
        while not all("min_copies:3" in self.ask(node, "CLUSTER", "INFO") for node in NODES):
            if time.monotonic() > deadline:
                sys.exit(f"the cluster is not whole after {HEALING_S} s")
            time.sleep(0.1)
