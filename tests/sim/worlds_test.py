#!/usr/bin/python3 -B
"""worlds.py, with a script in the place of the simulator."""
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from worlds import WORLDS

HERE = Path(__file__).parent


class Worlds(unittest.TestCase):
    def play(self, script, minutes):
        """Returns how worlds.py has ended, and the arguments of each call of the simulator."""
        simulate = Path(self.enterContext(tempfile.TemporaryDirectory()), "simulate")
        simulate.write_text(f'#!/bin/sh\necho "$*" >> "$0.calls"\n{script}\n')
        simulate.chmod(0o755)
        done = subprocess.run([HERE / "worlds.py", simulate, "--minutes", str(minutes), "--first", "7", "--jobs", "2"],
                              capture_output=True, text=True, timeout=60, check=False)
        return done, simulate.with_suffix(".calls").read_text().splitlines()

    def test_each_world_plays_a_seed_also_without_time(self):
        done, calls = self.play("", 0)
        self.assertEqual((done.returncode, len(set(calls))), (0, len(WORLDS)))

    def test_a_world_plays_each_seed_once_until_one_is_broken(self):
        done, calls = self.play('case "$*" in *"--first 15 "*) echo the story; exit 1;; esac', 10)
        self.assertEqual(done.returncode, 1)
        self.assertEqual([done.stdout.count(text) for text in ("the story", "BROKEN")], [len(WORLDS)] * 2)
        turns = [re.search(r"--first (\d+) --seeds (\d+)", call).groups() for call in calls if "--birth" in call]
        self.assertEqual(turns, [("7", "1"), ("8", "1"), ("9", "2"), ("11", "4"), ("15", "8")])

    def test_no_world_of_the_simulator_is_left_out(self):
        named = re.findall(r'\{"(--[a-z-]+)", +Run\w+World\}', (HERE / "main.cc").read_text())
        self.assertIn("--order", named)
        self.assertEqual(set(named) - set(" ".join(WORLDS).split()), set())


if __name__ == "__main__":
    unittest.main()
