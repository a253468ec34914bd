"""A Redis under load becomes three nodes, and goes back as their replica. The same for a Redis Cluster that is resharded
meanwhile, with and without PSYNC. Also the speed of loading alone, and of following one busy key.

It fails if an acknowledged write is lost or a value differs.
"""
import argparse
import random
import statistics
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "process"))
from lab import Lab, until  # noqa: E402
from moving_in import Writers, ask_all, differing_keys, fill  # noqa: E402
from redis_cluster import SLOTS, ClusterWriter, RedisCluster, slots_of_writer  # noqa: E402


def seconds_to_follow(node, source, *options):
    began = time.monotonic()
    node("DYN.IMPORT", "FROM", "127.0.0.1", source.port, *options)
    until(lambda: node.info("import_state") not in ("loading", "connecting"), 900)
    if node.info("import_state") != "following":
        sys.exit(node.info("import_error"))
    return time.monotonic() - began


def seconds_to_replicate(replica, source):
    began = time.monotonic()
    replica("REPLICAOF", "127.0.0.1", source.port)
    until(lambda: replica.info("master_link_status") == "up", 900)
    return time.monotonic() - began


def seconds_to_start(start, *options, **more):
    began = time.monotonic()
    start(*options, **more)
    return time.monotonic() - began


def is_equal(node, other):
    began, reply = time.monotonic(), node("DYN.IMPORT", "COMPARE", "127.0.0.1", other.port)
    print(f"compared in {time.monotonic() - began:.1f} s: {reply[1]} keys are equal, {reply[3]} differ", *reply[-1],
          flush=True)
    return reply[3] == 0


def go_back(lab, nodes, seconds):
    replica = lab.redis()
    print(f"a Redis is their replica after {seconds_to_replicate(replica, nodes[0]):.1f} s")
    before, writers = Writers.count(nodes[1]), Writers(nodes[1], replica)
    time.sleep(seconds)
    nodes[0]("DYN.EXPORT", "CUTOVER")
    replica("REPLICAOF", "NO", "ONE")
    acknowledged, counted, pause = writers.move()
    print(f"back after {seconds} s of load: {counted - before} of {acknowledged} increments are there; longest pause of a "
          f"client {1000 * pause:.0f} ms")
    if counted - before != acknowledged or differing_keys(nodes[2], replica):
        sys.exit("the replica differs")


def move_cluster(lab, keys, forbids):
    source = RedisCluster(lab, 3, "--client-output-buffer-limit", "replica 2gb 0 0")
    source.fill(keys)
    for primary in source.primaries if forbids else ():
        primary("ACL", "SETUSER", "default", "-psync", "-sync", "-config")
    nodes, writer, began = lab.cluster(3), ClusterWriter(source), time.monotonic()
    nodes[0]("DYN.IMPORT", "FROM", "127.0.0.1", source.primaries[0].port, "CLUSTER")
    slots = [*slots_of_writer(), *range(0, SLOTS, 16)]
    for slot in slots:
        source.move(slot, source.primaries[source.primaries.index(source.owners[slot]) - 1])
    until(lambda: nodes[0].info("import_state") in ("following", "failed"), 900)
    print(f"a Redis Cluster by {nodes[0].info('import_method')}, {len(slots)} slots moved: following after "
          f"{time.monotonic() - began:.1f} s")
    until(lambda: nodes[0].info("import_keys_in_doubt") < 100, 900)
    if forbids:
        writer.stop()
    began, reply = time.monotonic(), nodes[0]("DYN.IMPORT", "CUTOVER", *(["NOFENCE"] if forbids else []))
    print(f"cutover in {1000 * (time.monotonic() - began):.0f} ms after {writer.writes} writes: {reply.decode()}")
    writer.stop()
    if not is_equal(nodes[1], source.primaries[0]):
        sys.exit(1)


def move(lab, source, seconds):
    nodes = lab.cluster(3)
    began, writers = time.monotonic(), Writers(source, nodes[1])
    print(f"snapshot in three nodes after {seconds_to_follow(nodes[0], source):.1f} s")
    until(lambda: nodes[0].info("import_lag_bytes") < 1000, 900)
    doubts = nodes[0].info("import_keys_in_doubt")
    nodes[0]("DYN.IMPORT", "CUTOVER")
    acknowledged, counted, pause = writers.move()
    print(f"cutover after {time.monotonic() - began:.1f} s and {nodes[0].info('import_commands')} commands, {doubts} keys in "
          f"doubt: {counted} of {acknowledged} increments are there; longest pause of a client {1000 * pause:.0f} ms")
    began, file = time.monotonic(), nodes[2].export()
    print(f"export of {file.stat().st_size / 1e6:.0f} MB in {time.monotonic() - began:.1f} s", flush=True)
    differing = differing_keys(source, lab.redis(file=file))
    print(f"loaded by Redis: {len(differing)} keys differ", *differing[:10])
    if differing or counted != acknowledged:
        sys.exit(1)
    go_back(lab, nodes, seconds)


def compare_speed(source, repetitions):
    file = source.export()
    runs = {"Redis as a replica": lambda lab: seconds_to_replicate(lab.redis(), source),
            "one node, DYN.IMPORT FROM": lambda lab: seconds_to_follow(lab.cartwheel(), source),
            "Redis starts on the file": lambda lab: seconds_to_start(lab.redis, file=file),
            "one node, --import": lambda lab: seconds_to_start(lab.cartwheel, "--import", file)}
    seconds = {name: [] for name in runs}
    for name in list(runs) * repetitions:
        with Lab() as lab:
            seconds[name].append(runs[name](lab))
    for name, each in seconds.items():
        print(f"{name:28} {statistics.median(each):5.1f} s")


def follow_busy_keys(lab, at_coordinator):
    """The rate at which three nodes follow commands that depend on each other, while they are behind."""
    source, nodes, dice = lab.redis(), lab.cluster(3), random.Random(1)
    nodes.sort(key=lambda node: node("CLUSTER MYID"), reverse=not at_coordinator)
    print("the import runs at", "the coordinator" if at_coordinator else "another node")
    fill(source, 10)
    seconds_to_follow(nodes[0], source)
    loads = {"a queue": lambda i: ("RPOP", "key:7") if i % 2 else ("LPUSH", "key:7", i),
             "a hash of 20 counters": lambda i: ("HINCRBY", "counters", i % 20, 1),
             "a sorted set of 20,000": lambda i: ("ZINCRBY", "key:9", 7, dice.randrange(1000)),
             "HSET and EXPIRE, new keys": lambda i: ("EXPIRE", i // 2, 9000) if i % 2 else ("HSET", i // 2, "user", i),
             "RENAME between slots": lambda i: ("RENAME", *["renamed", "key:0"][::1 if i % 2 else -1]),
             "RPOPLPUSH between slots": lambda i: ("RPOPLPUSH", *["other", "key:7"][::1 if i % 2 else -1])}
    for name, command in loads.items():
        nodes[0]("CLIENT", "PAUSE", 60_000, "WRITE")
        count = len(ask_all(source.connect(), map(command, range(100_000))))
        offset, began = source.info("master_repl_offset"), time.monotonic()
        nodes[0]("CLIENT", "UNPAUSE")
        until(lambda offset=offset: source.info("slave0")["offset"] >= offset, 900)
        print(f"{name:28} {count / (time.monotonic() - began):7.0f} commands a second", flush=True)
    if differing := differing_keys(source, nodes[1]):
        sys.exit(f"these keys differ: {differing}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--only", choices=["move", "speed", "busy", "cluster"])
    parser.add_argument("--seconds", type=int, default=60, help="of load before the way back")
    parser.add_argument("-n", type=int, default=3, help="interleaved repetitions of the speed")
    options = parser.parse_args()
    for at_coordinator in (True, False) if options.only in (None, "busy") else ():
        with Lab() as lab:
            follow_busy_keys(lab, at_coordinator)
    for forbids in (False, True) if options.only in (None, "cluster") else ():
        with Lab() as lab:
            move_cluster(lab, options.keys, forbids)
    if options.only in ("busy", "cluster"):
        return
    with Lab() as lab:
        source = lab.redis()
        fill(source, options.keys)
        print(f"Redis {source.info('redis_version')} with {options.keys} keys")
        if options.only != "speed":
            with Lab() as own:
                move(own, source, options.seconds)
        if options.only != "move":
            compare_speed(source, options.n)


if __name__ == "__main__":
    main()
