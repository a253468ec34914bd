"""The times of a full backup and of a restore, and a client's p99 during the backup and before it."""
import argparse
import statistics
import subprocess
import sys
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "process"))
from backups import restore, start  # noqa: E402
from lab import Lab, until  # noqa: E402

FILL = """
for i = tonumber(ARGV[1]), ARGV[1] + 999 do
  local text = redis.sha1hex(i)
  redis.call('SET', string.format('key:%012d', i), text .. redis.sha1hex(text))
end"""


def p99_ms(node, command, keys, clients):
    output = subprocess.check_output(["redis-benchmark", "-p", str(node.port), "-t", command, "-n", "10000", "-d", "80",
                                      "-c", str(clients), "-r", str(keys), "--csv"], text=True)
    return float(output.splitlines()[-1].split(",")[6].strip('"'))


def seconds_of(work, *words):
    began = time.monotonic()
    work(*words)
    return f"{time.monotonic() - began:.1f} s"


def latencies(node, keys, clients):
    """Returns the medians of the runs before and after a full backup, and of those within it."""
    loads = [(command, keys, each) for each in clients for command in ("get", "set")]
    if not loads:
        return []
    without, within = [[p99_ms(node, *load) for load in loads] for _ in range(3)], []
    backup = threading.Thread(target=node.connect().execute_command, args=("DYN.BACKUP", "NOW"))
    backup.start()
    while (p99s := [p99_ms(node, *load) for load in loads]) and backup.is_alive():
        within.append(p99s)
    without += [[p99_ms(node, *load) for load in loads] for _ in range(3)]
    return [f"{statistics.median(a):.3f}, {statistics.median(b):.3f} ms" for a, b in zip(zip(*without), zip(*within))]


def measure(lab, count, keys, clients):
    location = lab.directory / "backups"
    nodes = start(lab, count, "--backup", location)
    node = nodes[0]
    for first in range(0, keys, 1000):
        node("EVAL", FILL, 0, first)
    for each in nodes:
        each("SAVE")
    until(lambda: node.info("backup_age_seconds") == 0)
    row = [count, keys, seconds_of(node, "DYN.BACKUP", "NOW")]
    newest = max(location.glob("full/*Z"))
    row.append(f"{sum(file.stat().st_size for file in location.glob(f'full/{newest.name}*')) / 1e6:.0f} MB")
    p99s = latencies(node, keys, clients)
    for each in nodes:
        each.kill()
    node = start(lab, count, "--backup", location)[0]
    row.append(seconds_of(restore, node, "LATEST", "COMMIT"))
    assert node("DBSIZE") == keys
    print("|", " | ".join(map(str, row + p99s)), "|", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, nargs="+", default=[1, 3], choices=[1, 3])
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--clients", type=int, nargs="*", default=[1, 50])
    options = parser.parse_args()
    print("| nodes | keys | backup | size | restore |",
          *(f"p99 of {command}, {each} clients |" for each in options.clients for command in ("GET", "SET")))
    for count in options.nodes:
        with Lab() as lab:
            measure(lab, count, options.keys, options.clients)


main()
