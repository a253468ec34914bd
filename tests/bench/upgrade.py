#!/usr/bin/env python3
"""Nodes of release 0.4 become nodes of this tree and go back, one at a time, under load.

It does so for a fixed list of three members, and for three and five members that have joined each other. The load has
strings, collections, JSON, Bloom filters, splices, locks, scripts and transactions. On five nodes the scripts and
transactions have keys of several teams. The run fails if an acknowledged write is lost, doubled or torn, if a lock is
given twice, or if a command is refused. Only a restart excuses an error: its node may be unavailable, and a write may
be uncertain at any node.
"""
import argparse
import collections
import contextlib
import itertools
import json
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time

from servers import CARTWHEEL, Server, free_port

# With these bytes a few hundred items make a collection that is stored in pages.
PADDING = "x" * 40
# A string of more than 4 KiB is spliced.
LONG = "." * 5000
PAY = "redis.call('decr', KEYS[1]) return redis.call('incr', KEYS[2])"
ACCOUNTS = [(f"payer:{i}", f"payee:{i}") for i in range(7)]
LOCKS = 7
# The load runs so long with each mix of releases. In that many rounds each of five nodes gets each command.
SECONDS_OF_A_MIX, ROUNDS_OF_A_MIX = 1.5, 20
# The whole run fails after this time. It takes about 50 s.
MOST_SECONDS = 180
# What a node may answer while it restarts.
UNAVAILABLE = ("NOLINK", "LOADING", "CLUSTERDOWN", "NOREPLICAS", "TRYAGAIN", "UNCERTAIN")


class Error(str):
    """An error reply."""


class Failed(Exception):
    """A command of the load has got an error."""


class Client:
    """Has one connection to each process. Unlike Server.call, it sends several commands and reads arrays."""

    def __init__(self):
        self.connections = {}

    def send(self, server, *commands):
        """Returns the replies. If the connection fails, the only reply is the error NOLINK."""
        process = server.process
        try:
            if process not in self.connections:
                connection = socket.create_connection(("127.0.0.1", server.port), 30)
                self.connections[process] = connection, connection.makefile("rb")
            connection, replies = self.connections[process]
            connection.sendall("".join(
                f"*{len(words)}\r\n" + "".join(f"${len(str(word))}\r\n{word}\r\n" for word in words)
                for words in commands).encode())
            return [self.read(replies) for _ in commands]
        except OSError as error:
            self.connections.pop(process, None)
            return [Error(f"NOLINK {error}")]

    def read(self, replies):
        line = replies.readline().decode()
        if not line.endswith("\r\n"):
            raise ConnectionError("the connection has ended")
        kind, text = line[0], line[1:-2]
        if kind in "$*" and text == "-1":
            return None
        if kind == "$":
            return replies.read(int(text) + 2)[:-2].decode("latin-1")
        if kind == "*":
            return [self.read(replies) for _ in range(int(text))]
        return {"+": str, "-": Error, ":": int}[kind](text)

    def call(self, server, *words):
        [reply] = self.send(server, words)
        if isinstance(reply, Error):
            sys.exit(f"{server.name}: {words}: {reply}")
        return reply


def lasting_writes(i):
    """Returns the writes of round i that nothing replaces. Each comes with a read, and the reply that this must get."""
    item, mark, at = f"{i}{PADDING}", f"{i:08}", 8 * i
    return [
        (("SET", f"key:{i}", i, *["NX"] * (i % 2)), ("GET", f"key:{i}"), str(i)),
        (("HSET", "hash", item, 1), ("HGET", "hash", item), "1"),
        (("SADD", "set", item), ("SISMEMBER", "set", item), 1),
        (("ZADD", "zset", 1, item), ("ZSCORE", "zset", item), "1"),
        (("JSON.SET", "document", f"$.m{i}", f'["{item}"]'), ("JSON.GET", "document", f"$.m{i}[0]"), f'["{item}"]'),
        (("BF.ADD", "filter", item), ("BF.EXISTS", "filter", item), 1),
        (("SETRANGE", "overwritten", at, mark), ("GETRANGE", "overwritten", at, at + 7), mark),
        (("SETBIT", "sparse", 4001 * i, 1), ("GETBIT", "sparse", 4001 * i), 1),
    ]


class Load(threading.Thread):
    def __init__(self, servers):
        super().__init__(daemon=True)
        self.servers, self.client, self.restarting, self.ends, self.rounds = servers, Client(), None, False, 0
        self.faults, self.uncertain, self.has_earlier_member = [], 0, True
        self.reads = []  # (a command, its reply) for each acknowledged lasting write
        self.sent, self.acknowledged = collections.Counter(), collections.Counter()  # the increments of each counter
        self.added = collections.defaultdict(set)  # the acknowledged items of each sequence
        self.popped, self.pops_in_doubt = [], 0
        self.lock_names = [f"lock:{n}" for n in range(LOCKS)]
        self.holders, self.tokens = {}, {}
        for words in (("JSON.SET", "document", "$", '{"array":[]}'), ("BF.RESERVE", "filter", 0.00001, 2000),
                      ("SET", "overwritten", LONG), ("SET", "appended", LONG), ("SETBIT", "sparse", 80_000_000, 1)):
            self.client.call(servers[0], *words)

    def send(self, server, *commands):
        """Returns the last reply, or raises Failed. An error that no restart excuses is a fault."""
        was_restarting = self.restarting
        replies = self.client.send(server, *commands)
        restarting = self.restarting or was_restarting
        of_transaction = replies[-1] if isinstance(replies[-1], list) else []
        error = next((reply for reply in replies + of_transaction if isinstance(reply, Error)), None)
        if error is None:
            return replies[-1]
        if restarting and error.startswith("UNCERTAIN"):
            self.uncertain += 1
        elif server is not restarting or not error.startswith(UNAVAILABLE):
            self.faults.append(f"{server.name}: {commands}: {error}")
        raise Failed

    def expect(self, server, words, expected):
        if (reply := self.send(server, words)) != expected:
            self.faults.append(f"{server.name}: {words}: {reply!r} in place of {expected!r}")

    def write_lasting(self, i, server, other):
        for write, read, reply in lasting_writes(i):
            # Without a member of 0.4, this write would store chunks, and there would be no way back.
            if write[1] == "sparse" and not self.has_earlier_member:
                continue
            self.send(server, write)
            self.reads.append((read, reply))
            self.expect(other, read, reply)

    def add_to_sequences(self, i, server, other):
        item = f"{i}{PADDING}"
        for name, words in (("queue", ("RPUSH", "queue", item)), ("appended", ("APPEND", "appended", f" {item}")),
                            ("array", ("JSON.ARRAPPEND", "document", "$.array", f'"{item}"'))):
            self.send(server, words)
            self.added[name].add(item)
        if i % 2:
            self.pops_in_doubt += 1
            self.popped += filter(None, [self.send(other, ("LPOP", "queue"))])
            self.pops_in_doubt -= 1

    def count(self, i, server, other):
        payer, payee = ACCOUNTS[i % len(ACCOUNTS)]
        for counter, node, commands in (("count", server, [("INCR", "count")]),
                                        (payee, other, [("EVAL", PAY, 2, payer, payee)]),
                                        (payee, server, [("MULTI",), ("DECR", payer), ("INCR", payee), ("EXEC",)])):
            self.sent[counter] += 1
            self.send(node, *commands)
            self.acknowledged[counter] += 1

    def pass_lock(self, i, server, other):
        """Each lock is held from one turn to the next, so restarts happen while it is held."""
        name = self.lock_names[i % LOCKS]
        try:
            if name in self.holders:
                self.expect(other, ("SET", name, "rival", "NX"), None)
                self.expect(other, ("DELIFEQ", name, self.holders[name]), 1)
            self.expect(server, ("SET", name, i, "NX", "PX", 1000 * MOST_SECONDS), "OK")
            self.holders[name] = i
            token = self.send(other, ("DYN.TOKEN", name, i))
            if token is None or token <= self.tokens.get(name, -1):
                self.faults.append(f"{other.name}: the token of {name} is {token} after {self.tokens.get(name)}")
            self.tokens[name] = token or 0
        except Failed:
            self.lock_names[i % LOCKS] = f"lock:{LOCKS + i}"  # the holder of the old lock is unknown

    def run(self):
        while not self.ends:
            i = self.rounds
            server, other = (self.servers[(i + n) % len(self.servers)] for n in (0, 1))
            for work in (self.write_lasting, self.add_to_sequences, self.count, self.pass_lock):
                with contextlib.suppress(Failed):
                    work(i, server, other)
            self.rounds += 1
            time.sleep(0.02)

    def await_rounds(self):
        goal = self.rounds + ROUNDS_OF_A_MIX
        time.sleep(SECONDS_OF_A_MIX)
        while self.rounds < goal:
            if not self.is_alive():
                sys.exit("the load has ended")
            time.sleep(0.05)

    def check_reads(self, server, reads):
        client, lost = Client(), []
        for first in range(0, len(reads), 200):
            batch = reads[first:first + 200]
            replies = client.send(server, *(read for read, _ in batch))
            lost += [(read, got) for (read, reply), got in itertools.zip_longest(batch, replies) if got != reply]
        if lost:
            self.faults.append(f"{server.name} lacks {len(lost)} writes, such as {lost[0]}")

    def check_sequences(self, server):
        call = self.client.call
        for name, items, in_doubt in (
                ("queue", self.popped + call(server, "LRANGE", "queue", 0, -1), self.pops_in_doubt),
                ("appended", call(server, "GET", "appended").split()[1:], 0),
                ("array", json.loads(call(server, "JSON.GET", "document", "$.array[*]")), 0)):
            lost, doubled = len(self.added[name] - set(items)), len(items) - len(set(items))
            if lost > in_doubt or doubled:
                self.faults.append(f"{server.name}: {name} has lost {lost} items, and has {doubled} twice")

    def check_counters(self, server):
        values = {key: int(self.client.call(server, "GET", key) or 0) for key in ("count", *sum(ACCOUNTS, ()))}
        for key, sent in self.sent.items():
            if not 0 < self.acknowledged[key] <= values[key] <= sent:
                self.faults.append(f"{server.name}: {key} is {values[key]}, "
                                   f"after {self.acknowledged[key]} of {sent} increments were acknowledged")
        for payer, payee in ACCOUNTS:
            if values[payer] != -values[payee]:
                self.faults.append(f"{server.name}: {payer} is {values[payer]}, but {payee} is {values[payee]}")

    def judge(self):
        """Prints what became of the writes. Returns whether all is right."""
        for server in self.servers:
            self.check_reads(server, self.reads)
            self.check_sequences(server)
            self.check_counters(server)
        writes = len(self.reads) + sum(map(len, self.added.values())) + sum(self.acknowledged.values())
        print(f"{writes} writes in {self.rounds} rounds, {self.uncertain} uncertain at a restart, "
              f"{len(self.faults)} faults", *self.faults[:10], sep="\n", flush=True)
        return not self.faults


def fixed_members(count):
    members = " ".join(f"{i + 1}=127.0.0.1:{free_port()}" for i in range(count))
    return [["--cluster-nodes", members, "--cluster-self", str(i + 1)] for i in range(count)]


def joining_members(count):
    ports = [str(free_port()) for _ in range(count)]
    join = ",".join(f"127.0.0.1:{port}" for port in ports)
    return [["--cluster-join", join, "--cluster-port", port] for port in ports]


def await_all_copies(servers):
    def is_whole(server):
        return server.info("min_copies") == "3" and server.call("CLUSTER", "NODES").count(" connected") == len(servers)

    deadline = time.monotonic() + 60
    while not all(map(is_whole, servers)):
        if time.monotonic() > deadline:
            sys.exit("the nodes are not complete members after a minute")
        time.sleep(0.1)


def has_payments_across_teams(server):
    def owners(key):
        info = Client().call(server, "DYN.KEYINFO", key)
        return set(info[info.index("owner_ids") + 1])

    return any(owners(payer) != owners(payee) for payer, payee in ACCOUNTS)


def check_export(server, load):
    """An export needs a moment, which the nodes of both releases have to make together."""
    reads = list(load.reads)
    copy = Server(f"the export of {server.name}", server.command[:1])
    try:
        with tempfile.NamedTemporaryFile() as file:
            subprocess.run(["redis-cli", "-p", str(server.port), "--rdb", file.name], capture_output=True, timeout=60,
                           check=True)
            Client().call(copy, "DYN.IMPORT", "FILE", file.name)
        load.check_reads(copy, reads)
    finally:
        copy.stop()


def restart(server, program, load):
    load.restarting = server
    server.process.terminate()
    if status := server.process.wait(60):
        load.faults.append(f"{server.name} has ended with status {status}")
    server.command[0] = program
    server.start()
    await_all_copies(load.servers)
    load.restarting = None


def upgrade_and_go_back(members, earlier, present):
    with contextlib.ExitStack() as stack:
        servers = []
        for number, options in enumerate(members, 1):
            servers.append(Server(f"node {number}", [earlier, *options, "--cluster-secret", "of an upgrade test"]))
            stack.callback(servers[-1].stop)
        await_all_copies(servers)
        while len(servers) > 3 and not has_payments_across_teams(servers[0]):
            time.sleep(0.1)  # the last members still get their partitions
        load = Load(servers)
        load.start()
        try:
            load.await_rounds()
            for program in (present, earlier):
                for server in servers:
                    if program is present and server is servers[-1]:
                        load.has_earlier_member = False
                        load.await_rounds()
                    restart(server, program, load)
                    load.await_rounds()
                    wanted = "5" if program is present and server is servers[-1] else "4"
                    told = {each.info("common_protocol") for each in servers if each.command[0] is present}
                    if told - {wanted}:
                        load.faults.append(f"common_protocol is {told} after the restart of {server.name}")
                    if server is servers[0]:
                        load.has_earlier_member = True
                        check_export(server, load)
                if program is present:
                    load.check_reads(servers[0], list(load.reads))
        finally:
            load.ends = True
            load.join(60)
        return load.judge()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("earlier", help="the cartwheel-server of release 0.4")
    parser.add_argument("--server", default=CARTWHEEL)
    options = parser.parse_args()
    # An exit stops the servers, which the default action of these signals would leave running.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("the run was terminated"))
    signal.signal(signal.SIGALRM, lambda *_: sys.exit(f"the run has taken more than {MOST_SECONDS} s"))
    signal.alarm(MOST_SECONDS)
    passed = True
    for name, members, count in (("cluster-nodes", fixed_members, 3), ("cluster-join", joining_members, 3),
                                 ("cluster-join", joining_members, 5)):
        print(f"{count} nodes with {name}: ", end="", flush=True)
        passed &= upgrade_and_go_back(members(count), options.earlier, options.server)
    return not passed


if __name__ == "__main__":
    sys.exit(main())
