"""Runs bench_repair (repair.cc) with the given options, after it has found both of its planted faults."""
import subprocess
import sys
from pathlib import Path

PROGRAM = Path(__file__).resolve().parents[2] / "build/tests/bench_repair"

for fault, finding in (("missed", "hold different things"), ("lost", "not what the records say")):
    said = subprocess.run([PROGRAM, "--canary", fault], capture_output=True, text=True, check=False)
    if finding not in said.stdout + said.stderr:
        sys.exit(f"bench_repair does not find the planted fault '{fault}'")
sys.exit(subprocess.call([PROGRAM, *sys.argv[1:]]))
