"""A real Redis Cluster in a Lab, which can be resharded and written to."""
import contextlib
import itertools
import random
import threading
import time

import redis
from lab import free_port, until
from moving_in import FILL, random_write
from redis.crc import key_slot

SLOTS = 16384


class RedisCluster:
    def __init__(self, lab, primaries, *options):
        self.lab, self.options, self.nodes = lab, options, []
        self.primaries = [self.add_node() for _ in range(primaries)]
        self.owners = [self.primaries[slot * primaries // SLOTS] for slot in range(SLOTS)]
        for node in self.primaries:
            node("CLUSTER", "ADDSLOTS", *(slot for slot in range(SLOTS) if self.owners[slot] is node))
        self.await_agreement()

    def add_node(self):
        node = self.lab.redis("--cluster-enabled", "yes", "--cluster-port", free_port(), "--cluster-node-timeout", 3000,
                              "--cluster-allow-replica-migration", "no", *self.options)
        node("CLUSTER", "SET-CONFIG-EPOCH", len(self.nodes) + 1)
        for other in self.nodes:
            node("CLUSTER", "MEET", "127.0.0.1", other.port, other.option("--cluster-port"))
        self.nodes.append(node)
        return node

    def await_agreement(self):
        until(lambda: all(b"cluster_state:ok" in node("CLUSTER", "INFO")
                          and b"handshake" not in node("CLUSTER", "NODES")
                          and len(node("CLUSTER", "NODES").splitlines()) == len(self.nodes) for node in self.nodes))

    def add_replica(self, primary):
        replica = self.add_node()
        self.await_agreement()
        replica("CLUSTER", "REPLICATE", primary("CLUSTER", "MYID"))
        until(lambda: replica.info("master_link_status") == "up" and
              all(b"slave" in node("CLUSTER", "NODES") for node in self.nodes))
        return replica

    def owner_of(self, key):
        return self.owners[key_slot(key.encode())]

    def fill(self, keys):
        """With the keys of `moving_in.fill`, and a stream and a HyperLogLog for each fifty."""
        scripts = {node: node("SCRIPT", "LOAD", FILL) for node in self.primaries}
        for first in range(0, keys, 10_000):
            pipelines = {node: node.client.pipeline(transaction=False) for node in self.primaries}
            for i in range(first, min(keys, first + 10_000)):
                key = f"key:{i}"
                pipeline = pipelines[self.owner_of(key)]
                pipeline.execute_command("EVALSHA", scripts[self.owner_of(key)], 1, key, i, i + 1)
                if i % 50 == 0:
                    pipeline.execute_command("XADD", f"{{{key}}}stream", "*", "number", i)
                    pipeline.execute_command("XGROUP", "CREATE", f"{{{key}}}stream", "group", 0)
                    pipeline.execute_command("PFADD", f"{{{key}}}visitors", i, key)
            for pipeline in pipelines.values():
                pipeline.execute()

    def move(self, slot, target, finishes=True):
        """As redis-cli does it. Unless it `finishes`, half of the keys stay."""
        source = self.owners[slot]
        target("CLUSTER", "SETSLOT", slot, "IMPORTING", source("CLUSTER", "MYID"))
        source("CLUSTER", "SETSLOT", slot, "MIGRATING", target("CLUSTER", "MYID"))
        while keys := source("CLUSTER", "GETKEYSINSLOT", slot, 1000):
            source("MIGRATE", "127.0.0.1", target.port, "", 0, 60_000, "KEYS", *keys[::1 if finishes else 2])
            if not finishes:
                return
        target("CLUSTER", "SETSLOT", slot, "NODE", target("CLUSTER", "MYID"))
        # Moves that follow each other faster than their epochs spread leave the nodes at odds for ever.
        until(lambda: len({tuple(sorted(line.split()[6] for line in node("CLUSTER", "NODES").splitlines()
                                        if b"master" in line))
                           for node in self.primaries}) == 1)
        for node in self.primaries:
            node("CLUSTER", "SETSLOT", slot, "NODE", target("CLUSTER", "MYID"))
        self.owners[slot] = target


class ClusterWriter(threading.Thread):
    """Writes to the keys of a hundred slots, following MOVED and ASK, until the cluster is fenced or it is stopped."""

    def __init__(self, cluster, rest_s=0.001):
        super().__init__(daemon=True)
        self.cluster, self.rest_s, self.writes, self.stopped = cluster, rest_s, 0, threading.Event()
        self.start()

    def stop(self):
        self.stopped.set()
        self.join(60)

    def run(self):
        dice, clients = random.Random(1), {}
        for i in itertools.takewhile(lambda _: not self.stopped.is_set(), itertools.count()):
            tag = f"{{{i % 100}}}"
            words = [tag + word if isinstance(word, str) and word[1:2] == ":" else word
                     for word in random_write(dice, 3)]
            port, asks = self.cluster.owner_of(tag).port, False
            for _ in range(3):
                with contextlib.suppress(redis.ConnectionError):
                    if port not in clients:
                        clients[port] = redis.Redis("127.0.0.1", port, single_connection_client=True)
                    try:
                        if asks:
                            clients[port].execute_command("ASKING")
                        clients[port].execute_command(*words)
                        self.writes += 1
                        break
                    except redis.ResponseError as error:
                        if "NOREPLICAS" in str(error):
                            return
                        if not str(error).startswith(("MOVED", "ASK")):
                            break
                        port, asks = int(str(error).rsplit(":", 1)[1]), str(error).startswith("ASK")
            time.sleep(self.rest_s)


def slots_of_writer():
    return [key_slot(b"%d" % number) for number in range(100)]
