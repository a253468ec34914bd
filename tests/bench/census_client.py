"""The client of the census: it sends the operations of a case to one system, and reads the servers' CPU time."""
import itertools
import random
import re
import select
import sys
import time
from pathlib import Path

from census_cases import BYTES_OF_ITEM, LIBRARY, SCRIPT

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "redis-compat"))
from comparison.resp import Connection, encode  # noqa: E402

PIPELINE = 16
# Parsing long replies would take most of the time. So a batch ends with this command, and only its reply is looked for.
END, END_REPLY = encode([b"ECHO", b"end of batch"]), b"$12\r\nend of batch\r\n"
ERROR = re.compile(rb"\r\n-([A-Z]{3,} [^\r]*)")


class Refused(Exception):
    """The server has answered a command with an error."""


class Client:
    def __init__(self, port, servers):
        """Connects to `port`, which is that of one of the `servers`."""
        self.connection, self.bystander = Connection(port), Connection(port)
        self.pids = [server.process.pid for server in sorted(servers, key=lambda server: server.port != port)]
        self.numbers = itertools.count(10_000_000)
        self.dice = random.Random(1)
        self.items, self.dump = 0, b""
        self.keys = {}
        self._exchange(encode([b"SCRIPT", b"LOAD", SCRIPT.encode()]) +
                       encode([b"FUNCTION", b"LOAD", b"REPLACE", LIBRARY.encode()]))

    def commands_on_data(self):
        """Yields the commands and subcommands that have keys, or that the server calls a read or a write."""
        for _, command in self.connection.ask(b"COMMAND")[1]:
            for row in [fields for _, fields in command[9][1]] or [command]:
                if row[8][1] or {b"readonly", b"write"} & {flag for _, flag in row[2][1]}:
                    yield row[0][1].decode().upper().replace("|", " ")

    def fill(self, shape, items):
        self.items = items
        self.run("FLUSHALL")
        self._name_anew(b"k", b"j")
        self.run(shape.first or "PING")
        for key in "kj":
            commands = []
            for first in range(0, items, shape.at_once):
                words = (shape.item.format(key=key, i=i) for i in range(first, min(items, first + shape.at_once)))
                commands += self._requests(" ".join([shape.command.replace("{key}", key), *words]))
            step = max(1, 1000 // shape.at_once)
            for first in range(0, len(commands), step):
                self._exchange(b"".join(commands[first:first + step]))
        self.run(shape.then or "PING")
        self.dump = self.connection.ask(b"DUMP", self.keys[b"k"])[1]

    def run(self, operation, times=1):
        self._exchange(b"".join(request for _ in range(times) for request in self._requests(operation)), operation)

    def cost_us(self, operation, milliseconds):
        """Returns the CPU time of all servers for one operation. The first one counts only if it fills the time."""
        self.run("DEL d")
        self._name_anew(b"d")
        before, began = self._cpu_us_when_idle(), time.monotonic()
        self.run(operation)
        fitting = int(milliseconds / 1000 / (time.monotonic() - began))
        after_first = self._cpu_us_when_idle()
        if fitting == 0:
            return after_first - before
        operations, until = 0, time.monotonic() + milliseconds / 1000
        while operations == 0 or time.monotonic() < until:
            self.run(operation, min(PIPELINE, fitting))
            operations += min(PIPELINE, fitting)
        return (self._cpu_us_when_idle() - after_first) / operations

    def hold_us(self, operation):
        """Returns the most CPU time that the server takes between two replies to another client."""
        longest, before = 0, _cpu_us(self.pids[0])
        requests = self._requests(operation)
        for request in [b"".join(requests)] if operation.startswith("MULTI") else requests:
            self.connection.send(request + END)
            is_answered = False
            while not is_answered:
                is_answered = bool(select.select([self.connection.socket], [], [], 0.001)[0])
                self.bystander.ask(b"PING")
                now = _cpu_us(self.pids[0])
                longest, before = max(longest, now - before), now
            self._read_to_end(operation)
            before = _cpu_us(self.pids[0])
        return longest

    def _name_anew(self, *keys):
        """In a cluster a deleted key remembers its pages and decisions for a while. No case is to inherit them."""
        self.keys |= {key: b"%s:%x" % (key, next(self.numbers)) for key in keys}

    def _requests(self, operation):
        n = next(self.numbers)
        text = operation.format(i=self.dice.randrange(self.items), n=n, size=self.items, whole="@whole", dump="@dump")
        large = {b"@dump": self.dump, b"@whole": b"%0*d" % (BYTES_OF_ITEM, n) * self.items if "@whole" in text else b""}
        words = large | self.keys
        return [encode([words.get(word, word) for word in command.split()]) for command in text.encode().split(b";")]

    def _exchange(self, requests, what="the set-up"):
        self.connection.send(requests + END)
        self._read_to_end(what)

    def _read_to_end(self, what):
        self.connection.socket.settimeout(120)
        replies = bytearray(b"\r\n")
        while not replies.endswith(END_REPLY):
            received = self.connection.socket.recv(1 << 16)
            if not received:
                raise ConnectionError(f"the server has closed the connection during {what}")
            replies += received
        if error := ERROR.search(replies):
            raise Refused(f"{what}: {error[1].decode()}")

    def _cpu_us_when_idle(self):
        """Replicas, and work in slices, go on after the reply."""
        used = sum(map(_cpu_us, self.pids))
        for _ in range(2000):
            time.sleep(0.002)
            before, used = used, sum(map(_cpu_us, self.pids))
            if used - before < 200 and not any(map(_is_running, self.pids)):
                break
        return used


def _cpu_us(pid):
    return int(Path(f"/proc/{pid}/schedstat").read_text().split()[0]) / 1000


def _is_running(pid):
    return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "R"
