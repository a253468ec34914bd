"""Real servers for tests and benchmarks in Python: on free loopback ports, and stopped when their Lab ends."""
import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import redis

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "redis-compat"))
from lib.certificates import make_certificates  # noqa: E402, F401
from lib.server_process import free_port  # noqa: E402

CARTWHEEL = os.environ.get("CARTWHEEL_SERVER", str(ROOT / "build" / "cartwheel-server"))
# Debian's redis-tools has the server under this name, without the service that takes port 6379.
REDIS = os.environ.get("REDIS_SERVER") or shutil.which("redis-server") or "redis-check-rdb"
# The same variable as for the tests in C++: I/O threads serve all clients.
IO_THREADS = ["--io-threads", 3, "--io-threads-always-active", "yes"] if "CARTWHEEL_IO_THREADS" in os.environ else []
# Options with which a busy machine makes no node count as silent or slow.
PATIENT = ["--dyn-deadline", 20_000, "--dyn-rpc-timeout", 5000, "--dyn-lone-reads", "no"]


def until(condition, seconds=60):
    """Returns the first true value. A server that does not answer yet counts as false."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError, redis.ConnectionError):
            if value := condition():
                return value
        time.sleep(0.02)
    raise TimeoutError(f"the condition was false for {seconds} s")


class Node:
    def __init__(self, lab, program, name, options):
        self.lab, self.program, self.port = lab, program, free_port()
        self.directory = lab.directory / str(self.port)
        self.directory.mkdir()
        self.log = self.directory.with_suffix(".log")
        self.command = [name, "--port", self.port, "--bind", "127.0.0.1", "--dir", self.directory, *options]
        self.client = self.connect()
        self.start()

    def connect(self, **options):
        client = redis.Redis("127.0.0.1", self.port, socket_timeout=600, **options)
        client.response_callbacks = {"INFO": client.response_callbacks["INFO"]}
        return client

    def start(self):
        self.process = self.lab.spawn(self.command, self.log, executable=self.program)
        until(lambda: self.process.poll() is not None or self("PING"), 300)
        if self.process.poll() is not None:
            raise RuntimeError(f"status {self.process.returncode}: {self.log.read_text()}")

    def kill(self):
        self.process.kill()
        self.process.wait()

    def __call__(self, *words):
        return self.client.execute_command(*words)

    def info(self, field):
        return self("INFO").get(field)

    def option(self, name):
        return self.command[self.command.index(name) + 1]

    def export(self):
        path = self.lab.directory / f"{self.port}.rdb"
        subprocess.run(["redis-cli", "-p", str(self.port), "--rdb", path], check=True, capture_output=True, timeout=600)
        return path


class Lab(contextlib.ExitStack):
    def __init__(self):
        super().__init__()
        self.directory = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="cartwheel-")))

    def spawn(self, command, log, **options):
        with open(log, "ab") as output:
            process = subprocess.Popen(list(map(str, command)), stdout=output, stderr=output, **options)
        self.callback(process.wait)
        self.callback(process.kill)
        return process

    def cartwheel(self, *options):
        return Node(self, CARTWHEEL, "cartwheel-server", [*IO_THREADS, *options])

    def redis(self, *options, file=None):
        loads = ["--dir", file.parent, "--dbfilename", file.name] if file else []
        return Node(self, REDIS, "redis-server", ["--save", "", "--repl-diskless-sync-delay", 0, *loads, *options])

    def cluster(self, count, *options, each=lambda _: (), copies=3, linked=b" connected "):
        """`linked` stands in each line of CLUSTER NODES once the cluster is ready. The default needs slots behind it."""
        ports = [free_port() for _ in range(count)]
        join = ",".join(f"127.0.0.1:{port}" for port in ports)
        nodes = [self.cartwheel("--cluster-join", join, "--cluster-port", port, *options, *each(i))
                 for i, port in enumerate(ports)]
        until(lambda: all(node.info("min_copies") == min(count, copies) and node("CLUSTER NODES").count(linked) == count
                          for node in nodes))
        return nodes
