"""The rows that may pass the limits of the census (census.py). docs/performance.md has the reason for each kind."""
import re
from dataclasses import dataclass


@dataclass(frozen=True)
class Kind:
    name: str
    cases: str  # a regular expression for "SHAPE: CASE"
    least_items: int = 0
    least_nodes: int = 1
    in_block: bool | None = None  # None for both forms

    def has(self, row):
        return (bool(re.search(self.cases, row.case)) and row.items >= self.least_items
                and row.nodes >= self.least_nodes and self.in_block in (None, row.in_block))


LARGE = 1000
EXCEPTIONS = [
    Kind("RENAME, MOVE and COPY of a large value", r"\b(RENAME|RENAMENX|MOVE|COPY) ", LARGE),
    Kind("RESTORE and the STORE commands of a large collection",
         r"(?<!string): (RESTORE|[SZ](UNION|INTER|DIFF)STORE) ", LARGE),
    Kind("DUMP of a large list", "^list: DUMP ", LARGE),
    Kind("WATCH of a long string", "^string: (WATCH|DYN.VERSION) ", LARGE),
    Kind("KEYS", ": KEYS ", LARGE),
    Kind("in a cluster: DBSIZE, SCAN and RANDOMKEY", ": (DBSIZE|SCAN|RANDOMKEY)", least_nodes=3),
    Kind("in a cluster's pipeline: blocking pops", ": B(L|R|Z|LM|ZM)(POP|MOVE)", least_nodes=3, in_block=False),
    Kind("in a cluster's pipeline: a command on a key whose last write has changed nothing",
         ": (DELIFEQ k x|DYN.TOKEN|SINTER k d; SADD|XTRIM j MAXLEN ~|XREADGROUP GROUP g new)", least_nodes=3),
    Kind("in a cluster's pipeline: transactions with a script or PUBLISH", ": (EVAL|FCALL|S?PUBLISH)",
         least_nodes=3, in_block=True),
]
