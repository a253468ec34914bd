"""What the tests and the benchmark of backups share."""
import contextlib
import itertools
import random
import subprocess
import threading
import time

import redis

from lab import CARTWHEEL, until

ACCOUNTS = [f"account:{i}" for i in range(50)]


def start(lab, count, *options):
    return [lab.cartwheel(*options)] if count == 1 else lab.cluster(count, *options)


def tool(*words):
    """Returns the exit status and the output."""
    done = subprocess.run([CARTWHEEL, *map(str, words)], capture_output=True, text=True, timeout=900)
    return done.returncode, done.stdout + done.stderr


def restore(node, *words):
    return b"\n".join(node("DYN.BACKUP", "RESTORE", *words)).decode()


def await_backup(node):
    """Waits until the backups have all that was written so far."""
    now = time.time()
    until(lambda: node.info("backup_last_time") > now, 120)


def writer_among(nodes):
    return next(node for node in nodes if nodes[0].info("backup_writer").endswith(f":{node.port}"))


class Load(contextlib.AbstractContextManager):
    """Each client moves money between accounts, and writes numbered keys, each after the one before it is stored."""

    def __init__(self, nodes):
        self.goes_on = True
        self.times = [[] for _ in nodes]  # for each client and number: when it was sent, and when acknowledged
        self.errors = []
        self.threads = [threading.Thread(target=self.run, args=each, daemon=True) for each in enumerate(nodes)]
        for thread in self.threads:
            thread.start()
        until(lambda: all(len(times) > 20 for times in self.times))

    def __exit__(self, *_):
        self.goes_on = False
        for thread in self.threads:
            thread.join(60)

    def run(self, name, node):
        client, dice, times = node.connect(), random.Random(name), self.times[name]
        pay = "redis.call('decrby', KEYS[1], ARGV[1]) redis.call('incrby', KEYS[2], ARGV[1])"
        sent = time.time()
        while self.goes_on:
            try:
                client.eval(pay, 2, *dice.sample(ACCOUNTS, 2), dice.randrange(1000))
                client.set(f"write:{name}:{len(times)}", 1)
                times.append((sent, time.time()))
                sent = time.time()
            except redis.RedisError as error:
                self.errors.append(error)
                time.sleep(0.02)

    def check(self, node, has_until, lacks_from):
        """The node has one moment between the two times."""
        assert sum(int(each or 0) for each in node("MGET", *ACCOUNTS)) == 0, "a transfer is torn"
        for name, times in enumerate(self.times):
            numbers = sorted(int(key.split(b":")[2]) for key in node("KEYS", f"write:{name}:*"))
            assert all(a == b for a, b in zip(numbers, itertools.count())), "a write lacks one that came before it"
            assert all(done >= has_until for _, done in times[len(numbers):]), "an acknowledged write is missing"
            assert all(sent < lacks_from for sent, _ in times[:len(numbers)]), "a later write is there"
