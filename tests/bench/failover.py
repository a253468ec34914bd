#!/usr/bin/env python3
"""How long reads, plain writes, forwarded writes and decisions stop when their key's first owner fails; and lone reads after overload.

A request of each kind begins every millisecond, on a connection that is free. A gap is the longest time between two
good replies. The slowest request is mostly one that was at the failed node: so long a single client pauses.
"""
import argparse
import selectors
import signal
import socket
import threading
import time

from servers import CARTWHEEL

from cluster import cartwheel_cluster

REQUESTS = {"read": b"GET {k}plain\r\n", "write": b"SET {k}plain v\r\n", "forwarded": b"INCR {k}count\r\n",
            "decision": b"GETSET {k}lock v\r\n"}
MOST_CONNECTIONS = 900


def probe(port, fail):
    """Returns for each kind the longest gap and the slowest request, in ms."""
    waiting, free = selectors.DefaultSelector(), []
    began = due = time.monotonic()
    good = {kind: [began] for kind in REQUESTS}
    slowest = dict.fromkeys(REQUESTS, 0.0)
    while (now := time.monotonic()) < began + 2.5:
        if now >= due and len(waiting.get_map()) < MOST_CONNECTIONS:
            due = now + 0.001
            for kind, request in REQUESTS.items():
                client = free.pop() if free else socket.create_connection(("127.0.0.1", port))
                client.sendall(request)
                waiting.register(client, selectors.EVENT_READ, (kind, now))
        if fail and now > began + 0.5:
            fail = fail()
        for key, _ in waiting.select(max(due - now, 0)):
            kind, sent = key.data
            slowest[kind] = max(slowest[kind], time.monotonic() - sent)
            if key.fileobj.recv(4096)[:1] in (b"+", b"$", b":"):
                good[kind].append(time.monotonic())
            free.append(waiting.unregister(key.fileobj).fileobj)
    return {kind: (1000 * max(b - a for a, b in zip(times, [*times[1:], now])), 1000 * slowest[kind])
            for kind, times in good.items()}


def fail_over(command, number):
    system = cartwheel_cluster(command)
    try:
        while any(int(server.info("min_copies")) < 3 for server in system.servers):
            time.sleep(0.1)
        time.sleep(2)
        system.servers[0].call("GETSET", "{k}lock", "v")
        *others, decider = sorted(system.servers, key=lambda server: int(server.info("decisions")))
        figures = probe(others[0].port, lambda: decider.process.send_signal(number))
        decider.kill()
        return figures
    finally:
        system.stop()


def overload(command):
    """The clients send as fast as they are answered, and more than quorum reads can serve in a turn of 50 ms."""
    system = cartwheel_cluster(command)
    try:
        time.sleep(2)
        system.run(["set", "--pipeline", "16"], 300_000)
        load = threading.Thread(target=system.run, args=(["get", "--pipeline", "64", "--clients", "192"], 4_000_000))
        load.start()
        before = (0, 0)
        for step in range(10):
            if step in (2, 4):
                for server in system.servers:
                    server.call("CONFIG", "SET", "dyn-lone-reads", "no" if step == 2 else "yes")
            time.sleep(0.5)
            now = [sum(int(s.info(field)) for s in system.servers) for field in ("lone_reads", "asked_reads")]
            print(f"{'off' if step in (2, 3) else 'on':<4} {now[0] - before[0]:>8} lone {now[1] - before[1]:>8} asked")
            before = now
        load.join()
    finally:
        system.stop()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("-n", type=int, default=5, help="repetitions (default 5)")
    parser.add_argument("--server", default=CARTWHEEL)
    options = parser.parse_args()
    for number in (signal.SIGTERM, signal.SIGKILL, signal.SIGSTOP):
        runs = [fail_over(options.server, number) for _ in range(options.n)]
        for kind in REQUESTS:
            gap, slowest = (max(run[kind][i] for run in runs) for i in (0, 1))
            print(f"{number.name} {kind:<9} longest gap {gap:4.0f} ms, slowest request {slowest:4.0f} ms")
    overload(options.server)


if __name__ == "__main__":
    main()
