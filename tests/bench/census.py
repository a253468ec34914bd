#!/usr/bin/env python3
"""The CPU time of every command on data beside a peer, the worst first. A command that has no case is an error.

Each case (census_cases.py) runs on 10, 200, 10,000 and 100,000 items; a string has 10 bytes an item. It runs alone, and
in a transaction with a second key. One node stands beside the peer, and three nodes beside the peer with two replicas.
One client sends pipelines to the coordinator. Only the main threads count, so a flush falls on no other case. It fails
if a row passes a limit and no kind in census_exceptions.py excuses it.

    make bench WHAT=census BENCH="--beside valkey-server"
    make bench WHAT=census BENCH="--only '^hash: H.*EXPIRE' --most 0,0"      prints their rows
"""
import argparse
import contextlib
import re
import sys
from dataclasses import dataclass

from applications import print_head, print_row, start_systems
from census_cases import LEFT_OUT, SHAPES
from census_client import Client, Refused
from census_exceptions import EXCEPTIONS
from servers import CARTWHEEL

# The cost of a case may grow this much faster than the peer's, from the last size but one to the last.
MOST_GROWTH = 3
LONGEST_HOLD_US = 20_000
# A row over its limit is measured twice, and this often if it is near the limit or grows. The least costs count.
ATTEMPTS = 3


@dataclass
class Row:
    case: str
    nodes: int
    in_block: bool
    items: int
    ours_us: float = float("inf")
    peer_us: float = float("inf")
    ours_holds_us: float = 0
    peer_holds_us: float = 0
    smaller: "Row | None" = None  # the same case on less data, if growth is to be judged

    @property
    def ratio(self):
        return self.ours_us / self.peer_us

    @property
    def growth(self):
        return self.ratio / self.smaller.ratio if self.smaller else 1

    def findings(self, most):
        found = {"costs": self.ratio > most[self.nodes], "grows": self.growth > MOST_GROWTH,
                 f"holds up for {self.ours_holds_us / 1000:.0f} ms":
                     self.ours_holds_us > LONGEST_HOLD_US >= self.peer_holds_us}
        return [text for text, holds in found.items() if holds]


def commands_without_case(client, shapes=SHAPES):
    known = [case + " " for shape in shapes for case in shape.cases]
    known += [name + " " for names in LEFT_OUT.values() for name in names]
    return [name for name in client.commands_on_data() if not any(re.match(name + "[ ;]", each) for each in known)]


def operations_of(case, in_block):
    """Returns the commands for Cartwheel, and those for the peer."""
    ours, _, peers = case.partition(" | ")
    form = "MULTI; {}; INCR other; EXEC" if in_block else "{}"
    return form.format(ours), form.format(peers or ours)


def forms_of(case):
    """Returns the values of `in_block` with which the case runs."""
    is_in_no_block = re.match(r"WATCH|DYN\.(GET|SET|DUMP|VERSION|TOKEN)", case)
    return [False] if is_in_no_block else [False, True]


def measure(row, clients, operations, options):
    """Returns False if the peer lacks a command of the case."""
    (ours, peer), (our_operation, peer_operation) = clients, operations
    for attempt in range(ATTEMPTS):
        try:
            row.peer_us = min(row.peer_us, peer.cost_us(peer_operation, options.milliseconds))
        except Refused as error:
            if "unknown command" not in str(error):
                raise
            return False
        row.ours_us = min(row.ours_us, ours.cost_us(our_operation, options.milliseconds))
        most = options.most[row.nodes]
        is_clear = row.ratio <= most or (attempt > 0 and row.ratio >= 1.5 * most)
        if is_clear and row.growth <= MOST_GROWTH:
            break
    if row.ours_us > LONGEST_HOLD_US:
        row.ours_holds_us, row.peer_holds_us = ours.hold_us(our_operation), peer.hold_us(peer_operation)
    return True


def rows_of(shape, nodes, clients, options):
    cases = [case for case in shape.cases if re.search(options.only, f"{shape.name}: {case}")]
    smaller = {}
    for items in options.items if cases else []:
        print(f"{shape.name}, {items:,} items, nodes: {nodes}", file=sys.stderr, flush=True)
        for client, data in zip(clients, (shape, shape.for_peer or shape)):
            client.fill(data, items)
        for case, in_block in ((case, in_block) for case in cases for in_block in forms_of(case)):
            row = Row(f"{shape.name}: {operations_of(case, False)[0]}", nodes, in_block, items)
            if items == options.items[-1]:
                row.smaller = smaller.get((case, in_block))
            if not measure(row, clients, operations_of(case, in_block), options):
                print(f"left out, as the peer lacks it: {case}", file=sys.stderr)
                continue
            smaller[case, in_block] = row
            yield row


def print_rows(rows, most):
    print_head(["case", "nodes", "form", "items", "CPU us/op", "peer", "ratio", "finding"])
    for row in rows:
        print_row([row.case, str(row.nodes), "block" if row.in_block else "alone", f"{row.items:,}",
                   f"{row.ours_us:.1f}", f"{row.peer_us:.1f}", f"{row.ratio:.1f}", ", ".join(row.findings(most))])


def report(rows, most):
    """Prints the rows that pass a limit, and returns how many of them are no exception."""
    over = sorted((row for row in rows if row.findings(most)), key=lambda row: -row.ratio)
    bad = [row for row in over if not any(kind.excuses(row, most) for kind in EXCEPTIONS)]
    print_rows(bad, most)
    print("\nThe worst row of each exception:\n")
    worst = (next((row for row in over if kind.excuses(row, most)), None) for kind in EXCEPTIONS)
    print_rows(filter(None, worst), most)
    print(f"\n{len(rows) - len(over)} of {len(rows)} rows are within the limits, "
          f"{len(over) - len(bad)} are exceptions, and {len(bad)} are neither")
    return len(bad)


def numbers(text):
    return [int(word) for word in text.split(",")]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", default="", help="a regular expression for 'SHAPE: CASE'")
    parser.add_argument("--items", type=numbers, default="10,200,10000,100000")
    parser.add_argument("--nodes", type=int, choices=[1, 3], help="default: both")
    parser.add_argument("--most", type=lambda text: dict(zip((1, 3), numbers(text), strict=True)), default="3,4",
                        help="the largest ratios that pass, on one node and on three (default 3,4)")
    parser.add_argument("--milliseconds", type=int, default=30, help="of each measurement (default 30)")
    parser.add_argument("--server", default=CARTWHEEL)
    parser.add_argument("--beside", nargs=1, help="the peer's program (default: one on the PATH)")
    parser.add_argument("--redis-options", default="--appendonly yes --auto-aof-rewrite-percentage 0 --save ''")
    options = parser.parse_args()
    rows = []
    with contextlib.ExitStack() as stack:
        for nodes, systems in zip((1, 3), start_systems(options, stack)):
            clients = [Client(each.coordinator_port(), each.servers) for each in systems[:2]]
            if missing := commands_without_case(clients[0]):
                sys.exit(f"census_cases.py has no case for {', '.join(missing)}")
            if options.nodes in (None, nodes):
                rows += [row for shape in SHAPES for row in rows_of(shape, nodes, clients, options)]
    if not rows:
        sys.exit(f"no case matches '{options.only}'")
    sys.exit(1 if report(rows, options.most) else 0)


if __name__ == "__main__":
    main()
