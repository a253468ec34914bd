"""The times of a full backup and of a restore beside those of an RDB file, and what the backup costs clients."""
import argparse
import statistics
import subprocess
import sys
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "process"))
from backups import start  # noqa: E402
from lab import Lab, until  # noqa: E402

FILL = """
for i = tonumber(ARGV[1]), ARGV[1] + 999 do
  local text = redis.sha1hex(i)
  redis.call('SET', string.format('key:%012d', i), text .. redis.sha1hex(text))
end"""


def rate_and_p99(node, command, keys, clients):
    output = subprocess.check_output(["redis-benchmark", "-p", str(node.port), "-t", command, "-n", "10000", "-d", "80",
                                      "-c", str(clients), "-r", str(keys), "--csv"], text=True)
    fields = output.splitlines()[-1].replace('"', "").split(",")
    return float(fields[1]), float(fields[6])


def seconds_of(work, *words):
    began = time.monotonic()
    work(*words)
    return f"{time.monotonic() - began:.1f} s"


def costs(node, keys, clients):
    """Returns the rate and the p99 within a full backup, as ratios to the runs before and after it."""
    loads = [(command, keys, each) for each in clients for command in ("get", "set")]
    if not loads:
        return []
    without, within = [[rate_and_p99(node, *load) for load in loads] for _ in range(4)], []
    while len(within) < 8:
        backup = threading.Timer(0.05, node.connect().execute_command, args=("DYN.BACKUP", "NOW"))
        backup.start()
        while (runs := [rate_and_p99(node, *load) for load in loads]) and backup.is_alive() and len(within) < 8:
            within.append(runs)
        backup.join()
    without += [[rate_and_p99(node, *load) for load in loads] for _ in range(4)]
    return [", ".join(f"{statistics.median(b) / statistics.median(a):.2f}" for a, b in zip(zip(*before), zip(*during)))
            for before, during in zip(zip(*without), zip(*within))]


def measure(lab, count, keys, clients):
    location = lab.directory / "backups"
    nodes = start(lab, count, "--backup", location)
    node = nodes[0]
    for first in range(0, keys, 1000):
        node("EVAL", FILL, 0, first)
    for each in nodes:
        each("SAVE")
    until(lambda: node.info("backup_age_seconds") == 0)
    row = [count, keys, seconds_of(node, "DYN.BACKUP", "NOW"), seconds_of(node.export)]
    first = max(location.glob("*/full/*-from-*")).name.split("-from-")[1]
    row.append(f"{sum(file.stat().st_size for file in location.glob(f'*/full/*{first}*')) / 1e6:.0f} MB")
    file = lab.directory / f"{node.port}.rdb"
    ratios = costs(node, keys, clients)
    for options, words in ((("--backup", location), ("DYN.BACKUP", "RESTORE", "LATEST", "COMMIT")),
                           ((), ("DYN.IMPORT", "FILE", str(file)))):
        for each in nodes:
            each.kill()
        nodes = start(lab, count, *options)
        row.append(seconds_of(nodes[0], *words))
        assert nodes[0]("DBSIZE") == keys
    print("|", " | ".join(map(str, row + ratios)), "|", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, nargs="+", default=[1, 3], choices=[1, 3])
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--clients", type=int, nargs="*", default=[1, 50])
    options = parser.parse_args()
    print("| nodes | keys | backup | RDB file | size | restore | import |",
          *(f"rate and p99 of {command}, {each} clients |" for each in options.clients for command in ("GET", "SET")))
    for count in options.nodes:
        with Lab() as lab:
            measure(lab, count, options.keys, options.clients)


main()
