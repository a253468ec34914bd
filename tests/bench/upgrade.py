#!/usr/bin/env python3
"""Three nodes of an earlier build become nodes of this one and go back, one at a time, under load.

It fails if an acknowledged write is lost, or if a node that is not restarting gives an error.
"""
import argparse
import itertools
import sys
import threading
import time

from servers import CARTWHEEL

from cluster import cartwheel_cluster


class Load(threading.Thread):
    def __init__(self, servers):
        super().__init__(daemon=True)
        self.servers, self.restarting, self.ends = servers, None, False
        self.keys, self.errors, self.counted, self.in_doubt = [], [], 0, 0

    def call(self, server, *command):
        try:
            reply = server.call(*command)
        except OSError as error:
            reply = str(error)
        is_good = reply == "OK" or reply.isdigit()
        if not is_good and server is not self.restarting:
            self.errors.append(f"{server.name}: {command}: {reply}")
        return is_good

    def run(self):
        for i in itertools.takewhile(lambda _: not self.ends, range(20_000)):
            server = self.servers[i % 3]
            if self.call(server, "SET", str(i), str(i), *["NX"] * (i % 2)):
                self.keys.append(str(i))
                self.call(self.servers[(i + 1) % 3], "GET", str(i))
                is_counted = self.call(server, "INCR", "count")
                self.counted += is_counted
                self.in_doubt += not is_counted
            time.sleep(0.005)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("earlier", help="the earlier cartwheel-server")
    parser.add_argument("--server", default=CARTWHEEL)
    options = parser.parse_args()
    system = cartwheel_cluster(options.earlier)
    try:
        time.sleep(3)
        load = Load(system.servers)
        load.start()
        for binary, server in itertools.product((options.server, options.earlier), system.servers):
            time.sleep(2)
            load.restarting = server
            server.process.terminate()
            server.process.wait(60)
            server.command[0] = binary
            server.start()
            time.sleep(2)
            load.restarting = None
        load.ends = True
        load.join()
        lost = [key for key in load.keys if any(server.call("GET", key) != key for server in system.servers)]
        count = int(system.servers[0].call("GET", "count"))
    finally:
        system.stop()
    print(f"{len(load.keys)} keys, {len(lost)} lost; {count} counted of {load.counted}; {len(load.errors)} errors",
          *load.errors[:10], sep="\n")
    return bool(lost or load.errors or not 0 < load.counted <= count <= load.counted + load.in_doubt)


if __name__ == "__main__":
    sys.exit(main())
