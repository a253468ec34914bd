"""Random requests on streams, and on the fields of hashes that expire.

No id comes from the clock, no field expires during a comparison, and no trim is approximate.
"""

from collections.abc import Callable
from typing import Any

from comparison.pools import HOMES, MEMBERS, MOMENTS

Words = list[bytes]
Maker = Callable[[Any], Words]

NEVER_IDLE = b"100000000"
ODD_IDS = (b"-", b"+", b"0", b"0-0", b"x", b"1-x", b"", b"18446744073709551615-18446744073709551615")


def _stream(s: Any) -> bytes:
    return s.one(*HOMES["stream"]) if s.random.random() < 0.9 else s.key()


def _id(s: Any) -> bytes:
    if s.random.random() < 0.05:
        return s.one(*ODD_IDS)
    return b"%d" % s.random.randrange(1, 5) + s.one(b"-0", b"-0", b"-1", b"-2", b"")


def _ids(s: Any) -> Words:
    return [_id(s) for _ in range(s.one(1, 1, 2, 3))]


def _bound(s: Any, end: bytes) -> bytes:
    return s.one(end, end, _id(s), b"(" + _id(s))


def _group(s: Any) -> Words:
    return [_stream(s), s.one(b"g", b"g", b"g", b"h")]


def _consumer(s: Any) -> bytes:
    return s.one(b"ann", b"bob", b"")


def _count(s: Any) -> Words:
    return s.one([], [b"COUNT", s.one(b"1", b"2", b"3", b"0", b"-1", b"x")])


def _trim(s: Any) -> Words:
    return s.one([b"MAXLEN", s.small()], [b"MAXLEN", b"=", s.small()], [b"MINID", _id(s)],
                 [b"MAXLEN", b"2", b"LIMIT", b"1"])


def _xadd(s: Any) -> Words:
    new_id = s.one(b"%d-*" % s.random.randrange(1, 5), _id(s))
    return [_stream(s)] + s.some([b"NOMKSTREAM"], _trim(s), likely=0.1) + [new_id, b"f", s.value()]


def _reads(s: Any, *special_ids: bytes) -> Words:
    keys = [_stream(s) for _ in range(s.one(1, 1, 2))]
    ids = [s.one(*special_ids, _id(s)) for _ in keys]
    return _count(s) + [b"STREAMS"] + keys + ids


def _xclaim(s: Any) -> Words:
    return (_group(s) + [_consumer(s), s.one(b"0", b"0", NEVER_IDLE)] + _ids(s)
            + s.some([b"FORCE"], [b"JUSTID"], [b"RETRYCOUNT", b"3"], [b"LASTID", _id(s)], likely=0.2))


def _hash(s: Any) -> bytes:
    return s.one(*HOMES["hash"]) if s.random.random() < 0.9 else s.key()


def _fields(s: Any) -> Words:
    fields = [s.one(*MEMBERS[0]) for _ in range(s.one(1, 1, 2, 3))]
    return [b"FIELDS", b"%d" % len(fields)] + fields


def _expire(*times: bytes) -> Maker:
    return lambda s: [_hash(s), s.one(*times)] + s.some([s.one(b"NX", b"XX", b"GT", b"LT")]) + _fields(s)


def _of_fields(s: Any) -> Words:
    return [_hash(s)] + _fields(s)


MAKERS: dict[str, Maker] = {
    "XADD": _xadd,
    "XLEN": lambda s: [_stream(s)],
    "XRANGE": lambda s: [_stream(s), _bound(s, b"-"), _bound(s, b"+")] + _count(s),
    "XREVRANGE": lambda s: [_stream(s), _bound(s, b"+"), _bound(s, b"-")] + _count(s),
    "XDEL": lambda s: [_stream(s)] + _ids(s),
    "XTRIM": lambda s: [_stream(s)] + _trim(s),
    "XSETID": lambda s: [_stream(s), _id(s)] + s.some([b"ENTRIESADDED", s.small()], [b"MAXDELETEDID", _id(s)]),
    "XREAD": lambda s: _reads(s, b"0", b"$"),
    "XREADGROUP": lambda s: [b"GROUP", _group(s)[1], _consumer(s)] + s.some([b"NOACK"], likely=0.1)
    + _reads(s, b">", b">", b">", b"0"),
    "XACK": lambda s: _group(s) + _ids(s),
    "XPENDING": lambda s: _group(s) + s.one([], [_bound(s, b"-"), _bound(s, b"+"), s.small()] + s.some([_consumer(s)])),
    "XCLAIM": _xclaim,
    "XAUTOCLAIM": lambda s: _group(s) + [_consumer(s), s.one(b"0", b"0", NEVER_IDLE), _bound(s, b"0")] + _count(s)
    + s.some([b"JUSTID"]),
    "XGROUP CREATE": lambda s: _group(s) + [s.one(b"0", b"0", b"$", _id(s))] + s.some([b"MKSTREAM"]),
    "XGROUP SETID": lambda s: _group(s) + [s.one(b"0", b"$", _id(s))],
    "XGROUP DESTROY": _group,
    "XGROUP CREATECONSUMER": lambda s: _group(s) + [_consumer(s)],
    "XGROUP DELCONSUMER": lambda s: _group(s) + [_consumer(s)],
    "XGROUP HELP": lambda s: [],
    "XINFO STREAM": lambda s: [_stream(s)],
    "XINFO GROUPS": lambda s: [_stream(s)],
    "XINFO CONSUMERS": _group,
    "XINFO HELP": lambda s: [],

    "HEXPIRE": _expire(b"0", b"-1", b"x"), "HPEXPIRE": _expire(b"0", b"-1", b"x"),
    "HEXPIREAT": _expire(*MOMENTS), "HPEXPIREAT": _expire(b"1", b"4102444800000", b"4102444801000"),
    "HEXPIRETIME": _of_fields, "HPEXPIRETIME": _of_fields, "HPERSIST": _of_fields,
    "HTTL": _of_fields, "HPTTL": _of_fields,
}
HOT = ["XADD"] * 4 + ["XREADGROUP", "XGROUP CREATE"] * 2 + ["XACK", "XPENDING", "XCLAIM", "XAUTOCLAIM", "HPEXPIREAT"]
