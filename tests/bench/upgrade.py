#!/usr/bin/env python3
"""Three nodes of an earlier build become nodes of this one and go back, one at a time, under load.

With several earlier builds they pass through each of them, in both directions.
It does so for a fixed list of members, and for members that have joined each other. The load has strings and a counter,
and also collections and scripts if the earlier build knows them. It fails if an acknowledged write is lost, if an item is popped
twice, or if a node that is not restarting gives an error. During a restart, a write may be uncertain at any node.
"""
import argparse
import itertools
import subprocess
import sys
import tempfile
import threading
import time

from servers import CARTWHEEL, Server, free_port

from cluster import System, cartwheel_cluster

# With these bytes a few hundred items make a collection that is stored in pages.
PADDING = "x" * 40
# The command that adds an item, and the one that then answers 1.
COLLECTIONS = [
    lambda item: (("HSET", "hash", item, "1"), ("HGET", "hash", item)),
    lambda item: (("SADD", "set", item), ("SISMEMBER", "set", item)),
    lambda item: (("ZADD", "zset", "1", item), ("ZSCORE", "zset", item)),
]
NIL = "-1"
PAY = "redis.call('decr', KEYS[1]) return redis.call('incr', KEYS[2])"


def joined_cluster(command):
    ports = [str(free_port()) for _ in range(3)]
    join = ",".join(f"127.0.0.1:{port}" for port in ports)
    servers = [Server(f"cartwheel {i + 1}", [command, "--cluster-join", join, "--cluster-port", port])
               for i, port in enumerate(ports)]
    return System("cartwheel", servers, [server.port for server in servers])


def await_all_copies(servers):
    """Release 0.1 has no min_copies."""
    def is_whole(server):
        return "cluster_known_nodes:3" in server.call("CLUSTER", "INFO") and server.info("rebuilding_partitions") == "0"

    deadline = time.monotonic() + 60
    while not all(map(is_whole, servers)):
        if time.monotonic() > deadline:
            sys.exit("the nodes are not three complete members after a minute")
        time.sleep(0.1)


class Load(threading.Thread):
    def __init__(self, servers, with_collections):
        super().__init__(daemon=True)
        self.servers, self.with_collections, self.restarting, self.ends = servers, with_collections, None, False
        self.errors, self.uncertain, self.counted, self.counts_in_doubt = [], 0, 0, 0
        self.keys, self.items = [], []  # (a command, its reply) for each acknowledged write
        self.pushed, self.popped, self.pops_in_doubt = set(), [], 0
        self.paid, self.payments_in_doubt = 0, 0
        has_one_coordinator = "one_coordinator:1" in servers[0].call("INFO", "dynamo")
        self.accounts = ("payer", "payee") if has_one_coordinator else ("{t}payer", "{t}payee")

    def call(self, server, *command):
        """Returns the reply, or None after an error."""
        try:
            reply = server.call(*command)
        except OSError as error:
            reply = str(error)
        if reply in ("OK", NIL) or reply.removesuffix(PADDING).isdigit():
            return reply
        if self.restarting and server is not self.restarting and reply.startswith("UNCERTAIN"):
            self.uncertain += 1
        elif server is not self.restarting:
            self.errors.append(f"{server.name}: {command}: {reply}")
        return None

    def write_string(self, i, server, other):
        if self.call(server, "SET", str(i), str(i), *["NX"] * (i % 2)) is None:
            return
        self.keys.append((("GET", str(i)), str(i)))
        if self.call(other, "GET", str(i)) == NIL and other is not self.restarting:
            self.errors.append(f"{other.name} does not have the key {i}")
        is_counted = self.call(server, "INCR", "count") is not None
        self.counted += is_counted
        self.counts_in_doubt += not is_counted

    def write_items(self, i, server, other):
        item = f"{i}{PADDING}"
        write, read = COLLECTIONS[i // 3 % 3](item)
        if self.call(server, *write) is not None:
            self.items.append((read, "1"))
        if self.call(server, "RPUSH", "queue", item) is not None:
            self.pushed.add(item)
        if i % 2:
            popped = self.call(other, "LPOP", "queue")
            self.pops_in_doubt += popped is None
            self.popped += [popped] * (popped not in (None, NIL))

    def pay(self, server):
        is_paid = self.call(server, "EVAL", PAY, "2", *self.accounts) is not None
        self.paid += is_paid
        self.payments_in_doubt += not is_paid

    def are_payments_right(self):
        debt, credit = (int(self.servers[0].call("GET", account)) for account in self.accounts)
        print(f"{self.paid} scripts have paid {-debt}, and {credit} have come")
        return -debt == credit and 0 < self.paid <= credit <= self.paid + self.payments_in_doubt

    def run(self):
        for i in itertools.takewhile(lambda _: not self.ends, range(20_000)):
            server, other = self.servers[i % 3], self.servers[(i + 1) % 3]
            self.write_string(i, server, other)
            if self.with_collections:
                self.write_items(i, server, other)
                self.pay(other)
            time.sleep(0.005)

    def judge(self):
        """Prints what became of the writes. Returns whether all is right."""
        written = self.keys + self.items
        lost = sum(any(server.call(*read) != reply for server in self.servers) for read, reply in written)
        count = int(self.servers[0].call("GET", "count"))
        for _ in range(int(self.servers[0].call("LLEN", "queue")) if self.with_collections else 0):
            self.popped.append(self.servers[0].call("LPOP", "queue"))
        lost += max(0, len(self.pushed - set(self.popped)) - self.pops_in_doubt)
        doubled = len(self.popped) - len(set(self.popped))
        print(f"{len(self.keys)} keys, {len(self.items) + len(self.pushed)} items, {lost} lost, {doubled} doubled; "
              f"{count} counted of {self.counted}; {self.uncertain} uncertain at a restart; {len(self.errors)} errors",
              *self.errors[:10], sep="\n")
        if self.with_collections and not self.are_payments_right():
            return False
        return not (lost or doubled or self.errors) and 0 < self.counted <= count <= self.counted + self.counts_in_doubt


def check_export(server, load):
    """Beside release 0.3 there are no moments, and an export scans the keys."""
    written = load.keys + load.items
    copy = Server("the copy", server.command[:1])
    try:
        with tempfile.NamedTemporaryFile() as file:
            subprocess.run(["redis-cli", "-p", str(server.port), "--rdb", file.name], capture_output=True, timeout=60)
            imported = copy.call("DYN.IMPORT", "FILE", file.name)
        if any(copy.call(*read) != reply for read, reply in written):
            load.errors.append(f"{server.name}: its RDB file is not whole: {imported}")
    finally:
        copy.stop()


def upgrade_and_go_back(system, options):
    try:
        await_all_copies(system.servers)
        time.sleep(3)
        load = Load(system.servers, "unknown command" not in system.servers[0].call("HLEN", "hash"))
        load.start()
        way = [*options.earlier[1:], options.server, *reversed(options.earlier)]
        for binary, server in itertools.product(way, system.servers):
            time.sleep(2)
            load.restarting = server
            server.process.terminate()
            server.process.wait(60)
            server.command[0] = binary
            server.start()
            time.sleep(2)
            await_all_copies(system.servers)
            load.restarting = None
            if binary == options.server:
                check_export(server, load)
        load.ends = True
        load.join()
        return load.judge()
    finally:
        system.stop()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("earlier", nargs="+", help="the earlier cartwheel-servers, the oldest first")
    parser.add_argument("--server", default=CARTWHEEL)
    options = parser.parse_args()
    passed = True
    for name, start in (("cluster-nodes", cartwheel_cluster), ("cluster-join", joined_cluster)):
        print(f"{name}: ", end="", flush=True)
        passed &= upgrade_and_go_back(start(options.earlier[0]), options)
    return not passed


if __name__ == "__main__":
    sys.exit(main())
