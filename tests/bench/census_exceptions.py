"""The rows that may pass the limits of the census (census.py). docs/internals/costs.md has the reasons."""
import re
from dataclasses import dataclass

LARGE = 1000


@dataclass(frozen=True)
class Kind:
    name: str
    cases: str  # a regular expression for "SHAPE: CASE"
    times: float  # a row may take this many times its limit: about twice what the worst one takes
    least_items: int = 0
    least_nodes: int = 1
    in_block: bool | None = None  # None for both forms
    grows: bool = False  # the peer's cost does not depend on the data, so `times` is for each LARGE items

    def has(self, row):
        return (bool(re.search(self.cases, row.case)) and row.items >= self.least_items
                and row.nodes >= self.least_nodes and self.in_block in (None, row.in_block))

    def excuses(self, row, most):
        return self.has(row) and row.ratio <= most[row.nodes] * self.times * (row.items / LARGE if self.grows else 1)


EXCEPTIONS = [
    Kind("RENAME, MOVE and COPY of a large value", r"\b(RENAME|RENAMENX|MOVE|COPY) ", 600, LARGE, grows=True),
    Kind("RESTORE and the STORE commands of a large collection",
         r"(?<!string): (RESTORE|[SZ](UNION|INTER|DIFF)STORE) ", 50, LARGE),
    Kind("RESTORE, BITOP and PFMERGE of a long string", "^string: (RESTORE|BITOP) |: PFMERGE ", 8, LARGE),
    Kind("SDIFF and ZDIFF of large sets", ": [SZ]DIFF ", 2, LARGE),
    Kind("DUMP of a large list", "^list: DUMP ", 10, LARGE),
    Kind("WATCH of a long string", "^string: (WATCH|DYN.VERSION) ", 1.5, LARGE, grows=True),
    Kind("KEYS", ": KEYS ", 7),
    Kind("in a cluster: DBSIZE, SCAN and RANDOMKEY", ": (DBSIZE|SCAN|RANDOMKEY)", 10, least_nodes=3),
    Kind("in a cluster's pipeline: blocking pops", ": B(L|R|Z|LM|ZM)(POP|MOVE)", 14, least_nodes=3, in_block=False),
    Kind("in a cluster's pipeline: a write that changes nothing",
         ": (DELIFEQ k x|DYN.TOKEN|SINTER k d; SADD|XTRIM j MAXLEN ~|XREADGROUP GROUP g new|X(ACK)?DEL)", 50,
         least_nodes=3),
    Kind("in a cluster's pipeline: transactions with a script or PUBLISH", ": (EVAL|FCALL|S?PUBLISH)", 7,
         least_nodes=3, in_block=True),
]
