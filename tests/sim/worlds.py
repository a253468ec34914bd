#!/usr/bin/python3
"""Plays all worlds of the simulator until the time is over, and ends with a table.

The world that has had the least CPU time plays next. So a world with slow seeds plays fewer of them, and a busy machine
shortens all worlds alike. Each world plays at least one seed, and none after a seed that breaks something.
"""
import argparse
import os
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass

# The options of `simulate`, which has five nodes by default here.
WORLDS = [
    "", "--nodes 1", "--nodes 3", "--md5", "--moves", "--feed --moves", "--small-moves", "--birth",
    "--items", "--pages", "--locks", "--log", "--regions", "--absence", "--model", "--model --nodes 3",
    "--order", "--order --nodes 3", "--order --nodes 7",
    "--spanning", "--spanning --nodes 7", "--tags", "--tags --nodes 7",
    "--exact", "--exact --nodes 3", "--exact --nodes 7", "--exact --moves", "--upgrade", "--upgrade --order",
    "--pipelines", "--pipelines --nodes 3", "--pipelines --nodes 7", "--pipelines --moves",
    "--restore", "--restore --nodes 1", "--restore --nodes 3",
    "--search", "--search --nodes 1", "--search --nodes 3",
]
TURN_SECONDS = 3


@dataclass
class World:
    options: str
    seeds: int = 0
    seconds: float = 0  # of CPU
    is_broken: bool = False

    def seeds_of_turn(self):
        """At most as many as it has played, since a few quick seeds say little of the next."""
        return max(1, min(self.seeds, int(TURN_SECONDS * self.seeds / max(self.seconds, 0.001))))


def play(simulate, first, jobs, deadline):
    worlds = [World(options) for options in WORLDS]
    idle, playing = list(worlds), {}
    while True:
        due = [world for world in idle if world.seeds == 0 or time.monotonic() < deadline]
        if due and len(playing) < jobs:
            world = min(due, key=lambda each: (each.seconds, each.seeds))
            idle.remove(world)
            seeds, output = world.seeds_of_turn(), tempfile.TemporaryFile("w+", errors="replace")
            command = [simulate, "--nodes", "5", "--steps", "300", *world.options.split(),
                       "--first", str(first + world.seeds), "--seeds", str(seeds), "--until-broken"]
            process = subprocess.Popen(command, stdout=output, stderr=output)
            playing[process.pid] = world, process, output
            world.seeds += seeds
            continue
        if not playing:
            return worlds
        pid, status, usage = os.wait4(-1, 0)
        world, process, output = playing.pop(pid)
        process.returncode = status
        world.seconds += usage.ru_utime + usage.ru_stime
        world.is_broken = status != 0
        with output:
            if world.is_broken:
                output.seek(0)
                print(" ".join(process.args), output.read(), sep="\n", flush=True)
            else:
                idle.append(world)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("simulate", help="the simulator's program")
    parser.add_argument("--minutes", type=float, required=True)
    parser.add_argument("--first", type=int, default=1, help="the first seed of each world")
    parser.add_argument("--jobs", type=int, default=1)
    options = parser.parse_args()
    worlds = play(options.simulate, options.first, options.jobs, time.monotonic() + 60 * options.minutes)
    for world in worlds:
        print(f"{world.options or '(plain)':22} {world.seeds:8} seeds {world.seconds:6.0f} s of CPU  "
              f"{'BROKEN' if world.is_broken else 'passed'}")
    return any(world.is_broken for world in worlds)


if __name__ == "__main__":
    sys.exit(main())
