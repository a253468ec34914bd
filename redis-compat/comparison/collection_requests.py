"""Random requests on hashes, lists, sets, sorted sets and places: their valid forms and many wrong ones.

Each type has keys where it is at home and is found most of the time; the rest are keys of any type.
"""

from comparison.pools import (
    AREAS,
    FLOATS,
    HOMES,
    LEXICAL,
    MEMBERS,
    ODD_PLACES,
    RANGES,
    SCORES,
    SMALL,
    SORT_PATTERNS,
    TIMEOUTS,
    UNITS,
)

SIDES = (b"LEFT", b"RIGHT", b"left", b"right", b"LEFT", b"RIGHT", b"x")
ENDS = (b"MIN", b"MAX", b"min", b"max", b"MIN", b"MAX", b"x")
OFF_THE_EDGE = {b"180": b"179.9", b"85.05112878": b"85"}


def _at(kind):
    """The key of a collection of this kind, mostly."""
    return lambda s: s.one(*HOMES[kind]) if s.random.random() < 0.75 else s.key()


_hash, _list, _set, _zset = map(_at, ("hash", "list", "set", "zset"))


def _geo(s):
    """Not where scores are found that no place has: what Redis makes of them is not defined."""
    return s.one(*HOMES["geo"]) if s.random.random() < 0.8 else s.one(*HOMES["hash"], *HOMES["set"], b"a", b"no")


def _draw(s, pool, odd=0.15):
    """Of a pool with two halves, mostly from the first."""
    return s.one(*pool[s.random.random() < odd])


def _member(s):
    return _draw(s, MEMBERS) if s.random.random() < 0.95 else s.value()


def _members(s):
    if s.random.random() < 0.01:  # too many for Redis's packed forms
        start = s.one(0, 0, 1000)
        return [b"%d" % i for i in range(start, start + s.one(130, 520))]
    return [_member(s) for _ in range(s.one(1, 1, 2, 3, 5))]


def _place(s, odd=0.1):
    """Mostly one in Sicily, and no other one as far from anywhere."""
    if s.random.random() < odd:
        return s.one(*ODD_PLACES)
    return b"%.6f" % s.random.uniform(12.5, 15.6), b"%.6f" % s.random.uniform(36.7, 38.3)


def _score(s):
    return _draw(s, SCORES) if s.random.random() < 0.9 else s.one(*FLOATS)


def _several(at, most=3):
    return lambda s: [at(s) for _ in range(s.random.randint(1, most))]


def _counted(at):
    """numkeys and that many keys, sometimes another number."""
    def make(s):
        keys = _several(at)(s)
        return [b"%d" % len(keys) if s.random.random() < 0.95 else s.one(b"0", b"1", b"-1", b"9", b"x")] + keys
    return make


_counted_sets, _counted_zsets, _counted_lists = _counted(_set), _counted(_zset), _counted(_list)


def _either_set(s):
    """What unions and intersections of sorted sets take: sets as well."""
    return (_set if s.random.random() < 0.25 else _zset)(s)


def _hset(s):
    return [_hash(s)] + [x for member in _members(s) for x in (member, s.value())]


def _random_members(at, with_values):
    # Counts below zero are as many members as that, so no large ones are among them.
    return lambda s: [at(s)] + s.one([], [], [s.one(b"0", b"1", b"2", b"5", b"1000", b"-1", b"-3", b"-20")],
                                     [s.one(b"3", b"-4"), with_values], [b"3", b"x"], [b"x"], [b""], [b"1.5"],
                                     [b"-9223372036854775808"], [b"9223372036854775808"], [b"1", with_values, b"x"])


def _scan(at):
    return lambda s: [at(s), b"0" if s.random.random() < 0.9 else s.one(b"x", b"", b"-1", b"1.5")] + s.some(
        [b"MATCH", s.pattern()], [b"COUNT", s.one(b"1", b"2", b"10", b"1000", b"0", b"-1", b"x")], likely=0.3)


def _lpos(s):
    return [_list(s), _member(s)] + s.some([b"RANK", s.one(b"1", b"-1", b"2", b"-2", b"0", s.integer())],
                                           [b"COUNT", s.one(b"0", b"1", b"2", b"-1", b"x")],
                                           [b"MAXLEN", s.one(b"0", b"1", b"3", b"-1", b"x")])


def _count(s):
    return s.one([], [], [b"COUNT", s.one(b"1", b"2", b"10", b"0", b"-1", b"x")])


def _timeout(s):
    return _draw(s, TIMEOUTS)


def _zadd(s):
    options = s.some([s.one(b"NX", b"XX")], [s.one(b"GT", b"LT")], [b"CH"], [b"INCR"], likely=0.2)
    key = _zset(s)
    same = key == HOMES["zset"][0] and s.random.random() < 0.95  # what commands on words need
    many = [x for member in _members(s) for x in (b"0" if same else _score(s), member)]
    return [key] + options + (many[:2] if b"INCR" in options and s.random.random() < 0.8 else many)


def _limit(s):
    return s.one([], [], [b"LIMIT", s.one(b"0", b"1", b"2", b"-1", b"x"), s.one(b"1", b"2", b"10", b"-1", b"0")])


def _range(s):
    """min and max of ZRANGE with the options that fit them, or do not."""
    by = s.one([], [], [b"BYSCORE"], [b"BYSCORE"], [b"BYLEX"], [b"bylex"])
    pool = {b"": (SMALL, SMALL), b"BYSCORE": RANGES, b"BYLEX": LEXICAL}[(by or [b""])[0].upper()]
    limit = _limit(s) if by or s.random.random() < 0.05 else []
    return [_draw(s, pool), _draw(s, pool)] + by + s.one([], [], [b"REV"]) + limit


def _combination(s):
    """Weights and an aggregate for the keys in front of them; mostly as many weights as keys."""
    counted = _counted(_either_set)(s)
    weights = [_score(s) for _ in range(len(counted) - 1 if s.random.random() < 0.95 else 1)]
    return counted + s.some([b"WEIGHTS"] + weights, [b"AGGREGATE", s.one(b"SUM", b"MIN", b"max", b"x")], likely=0.3)


def _with_scores(s):
    return s.one([], [b"WITHSCORES"], [b"withscores"])


def _geoadd(s):
    places = [x for _ in range(s.one(1, 2, 4)) for x in (*_place(s), _member(s))]
    return [_geo(s)] + s.some([s.one(b"NX", b"XX")], [b"CH"], likely=0.15) + places


def _found(s):
    """What a search shows, and in which order."""
    return s.some([b"WITHCOORD"], [b"WITHDIST"], [b"WITHHASH"], likely=0.25) + _chosen(s)


def _chosen(s):
    count = s.one([], [], [b"COUNT", s.one(b"1", b"2", b"10", b"0", b"-1", b"x")])
    return s.one([], [b"ASC"], [b"DESC"], [b"asc"]) + count


def _around(s):
    center = s.one([b"FROMMEMBER", _member(s)], [b"FROMLONLAT", *_place(s)])
    area = s.one([b"BYRADIUS", _draw(s, AREAS)], [b"BYBOX", _draw(s, AREAS), _draw(s, AREAS)])
    return center + area + [_draw(s, UNITS)]


def _georadius(s):
    return [_geo(s), *_place(s), _draw(s, AREAS), _draw(s, UNITS)]


def _georadius_by_member(s):
    return [_geo(s), _member(s), _draw(s, AREAS), _draw(s, UNITS)]


def _stored(maker):
    return lambda s: maker(s) + (_found(s) if s.random.random() < 0.8 else _chosen(s) + s.one(
        [b"STORE", _geo(s)], [b"STOREDIST", s.one(*HOMES["zset"])]))


def _sort(s):
    """Without what has no order in Redis either, see SORT in NOT_SENT."""
    by = s.one([], [], [b"BY", _draw(s, SORT_PATTERNS)])
    gets = [x for _ in range(s.one(0, 0, 1, 2)) for x in (b"GET", s.one(b"#", _draw(s, SORT_PATTERNS)))]
    order = s.one([], [b"ASC"], [b"DESC"]) + ([] if by else s.one([], [b"ALPHA"], [b"alpha"]))
    limit = s.one([], [], [b"LIMIT", s.one(b"0", b"1", b"-1"), s.one(b"1", b"2", b"10", b"-1", b"0")])
    return [s.one(_list, _list, _set, _zset)(s)] + by + limit + gets + order


def filling(s, commands):
    """Requests that leave something in the homes of those types that the commands can fill."""
    few = [b"a", b"b", b"c", b"1", b"2", b"3", b"10", b"-7"]
    fill = {"HSET": lambda key: [x for member in few for x in (member, s.value())],
            "RPUSH": lambda key: few[3:] + few[3:5], "SADD": lambda key: s.random.sample(few, 5),
            "ZADD": lambda key: [x for member in few
                                 for x in (b"0" if key == HOMES["zset"][0] else _draw(s, SCORES, 0), member)],
            "GEOADD": lambda key: [x for member in few for x in (*_place(s, 0), member)]}
    return [[name.encode(), key, *fill[name](key)] for name, home in zip(fill, HOMES.values()) if name in commands
            for key in home]


MAKERS = {
    "HSET": _hset, "HMSET": _hset,
    "HSETNX": lambda s: [_hash(s), _member(s), s.value()],
    "HGET": lambda s: [_hash(s), _member(s)], "HSTRLEN": lambda s: [_hash(s), _member(s)],
    "HEXISTS": lambda s: [_hash(s), _member(s)],
    "HDEL": lambda s: [_hash(s)] + _members(s), "HMGET": lambda s: [_hash(s)] + _members(s),
    "HGETALL": lambda s: [_hash(s)], "HKEYS": lambda s: [_hash(s)], "HVALS": lambda s: [_hash(s)],
    "HLEN": lambda s: [_hash(s)],
    "HINCRBY": lambda s: [_hash(s), _member(s), s.integer()],
    "HINCRBYFLOAT": lambda s: [_hash(s), _member(s), s.one(*FLOATS)],
    "HRANDFIELD": _random_members(_hash, b"WITHVALUES"),
    "HSCAN": _scan(_hash), "SSCAN": _scan(_set), "ZSCAN": _scan(_zset),

    "LPUSH": lambda s: [_list(s)] + _members(s), "RPUSH": lambda s: [_list(s)] + _members(s),
    "LPUSHX": lambda s: [_list(s)] + _members(s), "RPUSHX": lambda s: [_list(s)] + _members(s),
    "LPOP": lambda s: [_list(s)] + s.one([], [], [s.small()]),
    "RPOP": lambda s: [_list(s)] + s.one([], [], [s.small()]),
    "LLEN": lambda s: [_list(s)], "LINDEX": lambda s: [_list(s), s.small()],
    "LRANGE": lambda s: [_list(s), s.small(), s.small()], "LTRIM": lambda s: [_list(s), s.small(), s.small()],
    "LSET": lambda s: [_list(s), s.small(), _member(s)],
    "LREM": lambda s: [_list(s), s.small(), _member(s)],
    "LINSERT": lambda s: [_list(s), s.one(b"BEFORE", b"AFTER", b"after", b"x"), _member(s), _member(s)],
    "LPOS": _lpos,
    "LMOVE": lambda s: [_list(s), _list(s), s.one(*SIDES), s.one(*SIDES)],
    "RPOPLPUSH": lambda s: [_list(s), _list(s)],
    "LMPOP": lambda s: _counted_lists(s) + [s.one(*SIDES)] + _count(s),
    "BLPOP": lambda s: _several(_list)(s) + [_timeout(s)], "BRPOP": lambda s: _several(_list)(s) + [_timeout(s)],
    "BLMOVE": lambda s: [_list(s), _list(s), s.one(*SIDES), s.one(*SIDES), _timeout(s)],
    "BRPOPLPUSH": lambda s: [_list(s), _list(s), _timeout(s)],
    "BLMPOP": lambda s: [_timeout(s)] + _counted_lists(s) + [s.one(*SIDES)] + _count(s),

    "SADD": lambda s: [_set(s)] + _members(s), "SREM": lambda s: [_set(s)] + _members(s),
    "SISMEMBER": lambda s: [_set(s), _member(s)], "SMISMEMBER": lambda s: [_set(s)] + _members(s),
    "SCARD": lambda s: [_set(s)], "SMEMBERS": lambda s: [_set(s)],
    "SMOVE": lambda s: [_set(s), _set(s), _member(s)],
    "SPOP": lambda s: [_set(s)] + s.one([], [], [s.small()], [b"1000"]),
    "SRANDMEMBER": _random_members(_set, b"x"),
    "SUNION": _several(_set), "SINTER": _several(_set), "SDIFF": _several(_set),
    "SUNIONSTORE": lambda s: [_set(s)] + _several(_set)(s), "SINTERSTORE": lambda s: [_set(s)] + _several(_set)(s),
    "SDIFFSTORE": lambda s: [_set(s)] + _several(_set)(s),
    "SINTERCARD": lambda s: _counted_sets(s) + s.one([], [b"LIMIT", s.one(b"0", b"1", b"2", b"-1", b"x")]),

    "ZADD": _zadd,
    "ZINCRBY": lambda s: [_zset(s), _score(s), _member(s)],
    "ZCARD": lambda s: [_zset(s)], "ZSCORE": lambda s: [_zset(s), _member(s)],
    "ZRANK": lambda s: [_zset(s), _member(s)], "ZREVRANK": lambda s: [_zset(s), _member(s)],
    "ZMSCORE": lambda s: [_zset(s)] + _members(s), "ZREM": lambda s: [_zset(s)] + _members(s),
    "ZCOUNT": lambda s: [_zset(s), _draw(s, RANGES), _draw(s, RANGES)],
    "ZLEXCOUNT": lambda s: [_zset(s), _draw(s, LEXICAL), _draw(s, LEXICAL)],
    "ZPOPMIN": lambda s: [_zset(s)] + s.one([], [], [s.small()]),
    "ZPOPMAX": lambda s: [_zset(s)] + s.one([], [], [s.small()]),
    "ZMPOP": lambda s: _counted_zsets(s) + [s.one(*ENDS)] + _count(s),
    "BZPOPMIN": lambda s: _several(_zset)(s) + [_timeout(s)], "BZPOPMAX": lambda s: _several(_zset)(s) + [_timeout(s)],
    "BZMPOP": lambda s: [_timeout(s)] + _counted_zsets(s) + [s.one(*ENDS)] + _count(s),
    "ZRANDMEMBER": _random_members(_zset, b"WITHSCORES"),
    "ZRANGE": lambda s: [_zset(s)] + _range(s) + _with_scores(s),
    "ZRANGESTORE": lambda s: [_zset(s), _zset(s)] + _range(s),
    "ZREVRANGE": lambda s: [_zset(s), s.small(), s.small()] + _with_scores(s),
    "ZRANGEBYSCORE": lambda s: [_zset(s), _draw(s, RANGES), _draw(s, RANGES)] + _with_scores(s) + _limit(s),
    "ZREVRANGEBYSCORE": lambda s: [_zset(s), _draw(s, RANGES), _draw(s, RANGES)] + _limit(s) + _with_scores(s),
    "ZRANGEBYLEX": lambda s: [_zset(s), _draw(s, LEXICAL), _draw(s, LEXICAL)] + _limit(s),
    "ZREVRANGEBYLEX": lambda s: [_zset(s), _draw(s, LEXICAL), _draw(s, LEXICAL)] + _limit(s),
    "ZREMRANGEBYRANK": lambda s: [_zset(s), s.small(), s.small()],
    "ZREMRANGEBYSCORE": lambda s: [_zset(s), _draw(s, RANGES), _draw(s, RANGES)],
    "ZREMRANGEBYLEX": lambda s: [_zset(s), _draw(s, LEXICAL), _draw(s, LEXICAL)],
    "ZUNION": lambda s: _combination(s) + _with_scores(s), "ZINTER": lambda s: _combination(s) + _with_scores(s),
    "ZDIFF": lambda s: _counted(_either_set)(s) + _with_scores(s),
    "ZUNIONSTORE": lambda s: [_zset(s)] + _combination(s), "ZINTERSTORE": lambda s: [_zset(s)] + _combination(s),
    "ZDIFFSTORE": lambda s: [_zset(s)] + _counted(_either_set)(s),
    "ZINTERCARD": lambda s: _counted(_either_set)(s) + s.one([], [b"LIMIT", s.one(b"0", b"1", b"2", b"-1", b"x")]),

    "GEOADD": _geoadd,
    "GEODIST": lambda s: [_geo(s), _member(s), _member(s)] + s.one([], [_draw(s, UNITS)]),
    "GEOHASH": lambda s: [_geo(s)] + _members(s), "GEOPOS": lambda s: [_geo(s)] + _members(s),
    "GEOSEARCH": lambda s: [_geo(s)] + _around(s) + _found(s),
    "GEOSEARCHSTORE": lambda s: s.one([_geo(s), _geo(s)] + _around(s) + _chosen(s),
                                      [s.one(*HOMES["zset"]), _geo(s)] + _around(s) + _chosen(s) + [b"STOREDIST"]),
    "GEORADIUS": _stored(_georadius), "GEORADIUSBYMEMBER": _stored(_georadius_by_member),
    "GEORADIUS_RO": lambda s: _georadius(s) + _found(s),
    "GEORADIUSBYMEMBER_RO": lambda s: _georadius_by_member(s) + _found(s),

    "SORT": lambda s: _sort(s) + s.one([], [], [b"STORE", _list(s)]), "SORT_RO": _sort,
}
# What fills collections comes more often than what empties them.
HOT = list(MAKERS) + "HSET HSET RPUSH LPUSH SADD SADD ZADD ZADD GEOADD".split() * 2
BLOCKING = {name for name in MAKERS if name.startswith("B")}
# They are only defined where all scores are the same: the command, and where its key stands.
ON_WORDS = {"ZRANGEBYLEX": 1, "ZREVRANGEBYLEX": 1, "ZLEXCOUNT": 1, "ZREMRANGEBYLEX": 1, "ZRANGE": 1, "ZRANGESTORE": 2}
# Spoiled, their count may ask Redis for billions of members.
COUNTED = {"HRANDFIELD", "SRANDMEMBER", "ZRANDMEMBER"}
