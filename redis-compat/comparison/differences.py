"""The replies that may differ from Redis's, each with the reason: the only such table.

A row is (may these two replies stand for each other?, why). It is asked only when the replies are
not the same bytes, and never about an error: errors are compared byte by byte, but for those of
LATER_ERRORS. Whatever is not here must be equal.
"""

import os
import re

from comparison.pools import SHARED_OPTIONS
from comparison import resp

COMMANDS = os.path.join(os.path.dirname(__file__), "..", "..", "docs", "commands.md")
VOLATILE = re.compile(
        rb" ?\b(id|addr|laddr|fd|age|idle|qbuf|qbuf-free|argv-mem|multi-mem|rbs|rbp|obl|oll|"
                      rb"omem|tot-mem|watch|lib-name|lib-ver)=\S*")
MONITOR_LINE = re.compile(rb"\d+\.\d{6} \[(\d+) [^\]]*\] (.*)$", re.S)
MONITORED = b"monitored"
UNSORTED = "SORT BY nosort"
# The comparison's own requests, some in a spelling that no other request has; how many SCANs a full loop takes is each server's business; Redis
# hides the passwords of HELLO and AUTH only where the request is right.
OWN_REQUEST = re.compile(rb'"(ping" "~sync~"|[hsz]?scan"|hello"|auth"|[a-z]+" "~payload~"|'
                         rb'(?-i:sAdd|sMisMember|zMscore|hMget|zRange)")', re.I)
PAYLOAD = b"~payload~"
CONTENTS = {b"hash": (b"HGETALL",), b"set": (b"SMEMBERS",), b"list": (b"LRANGE", b"0", b"-1"),
            b"zset": (b"ZRANGE", b"0", b"-1", b"WITHSCORES")}


class Support:
    """What docs/commands.md says about every command."""

    def __init__(self, path=COMMANDS):
        with open(path, encoding="utf-8") as page:
            rows = re.findall(r"^\| ([A-Z][A-Z0-9_ -]+) \| (yes|different|no) \| ([\d.]*)",
                              page.read(), re.M)
        self.missing = {name for name, support, _ in rows if support == "no"}
        self.here = {name for name, support, _ in rows if support != "no"}
        self.later = {name for name, _, since in rows if since.startswith(("7.2", "7.4", "8.", "9."))}


SUPPORT = Support()


def near(tolerance):
    """Integers that lie this close together, of the same sign."""
    def judge(a, b, _):
        x, y = int(a[1]), int(b[1])
        return abs(x - y) <= tolerance and (x > 0) == (y > 0)
    return judge


def same_type(a, b, _):
    return a[0] == b[0] and (a[1] is None) == (b[1] is None)


def any_order(a, b, _):
    return a[0] == b[0] and sorted(a[1]) == sorted(b[1])


def pairs_in_any_order(a, b, _):
    return a[0] == b[0] and sorted(_pairs(a)) == sorted(_pairs(b))


def as_many(a, b, _):
    """Of a list: as many elements."""
    return same_type(a, b, _) and (not isinstance(a[1], list) or len(a[1]) == len(b[1]))


def same_scores(a, b, _):
    return _unsigned(a) == _unsigned(b)


def _unsigned(reply):
    if isinstance(reply[1], list):
        return reply[0], [_unsigned(element) for element in reply[1]]
    return reply[0], b"0" if reply[1] == b"-0" else reply[1]


def same_to_strcoll(a, b, _):
    return a[0] == b[0] and [element[1].split(b"\0")[0] for element in a[1]] == \
        [element[1].split(b"\0")[0] for element in b[1]]


def same_contents(a, b, sides):
    """Payloads of collections: each server restores both, and finds the same in them."""
    if a[0] != b[0] or b"\0" in (a[1][:1], b[1][:1]):
        return False
    found = [_restored(side.control, payload) for side in sides for payload in (a[1], b[1])]
    return found[0] is not None and all(contents == found[0] for contents in found)


def _restored(control, payload):
    control.ask(b"CLIENT", b"UNPAUSE")
    if control.ask(b"RESTORE", PAYLOAD, b"0", payload, b"REPLACE")[0] == b"-":
        return None
    kind = control.ask(b"TYPE", PAYLOAD)[1]
    name, *arguments = CONTENTS[kind]
    contents = _unsigned(control.ask(name, PAYLOAD, *arguments))
    control.ask(b"DEL", PAYLOAD)
    return kind, {b"hash": lambda: sorted(_pairs(contents)), b"set": lambda: sorted(contents[1])}.get(
        kind, lambda: contents[1])()


def client_id(a, b, sides):
    return int(a[1]) - sides[0].first_id == int(b[1]) - sides[1].first_id


def client_lines(a, b, sides):
    def stripped(reply, side):
        lines = []
        for line in reply[1].splitlines():
            number = int(re.match(rb"(?:txt:)?id=(\d+)", line)[1]) - side.first_id
            lines.append((number, VOLATILE.sub(b"", line)))
        return reply[0], lines
    return stripped(a, sides[0]) == stripped(b, sides[1])


def _pairs(reply):
    return list(zip(reply[1][::2], reply[1][1::2]))


def hello(a, b, sides):
    ours, theirs = dict(_pairs(a)), dict(_pairs(b))
    for fields, side in ((ours, sides[0]), (theirs, sides[1])):
        number = fields[(b"$", b"id")]
        fields[(b"$", b"id")] = (number[0], int(number[1]) - side.first_id)
        del fields[(b"$", b"version")]
    return a[0] == b[0] and ours == theirs


def config_get(a, b, _):
    def shared(reply):
        return sorted((k, v) for k, v in _pairs(reply) if k[1] in SHARED_OPTIONS)
    return a[0] == b[0] and shared(a) == shared(b)


def names_of_commands(a, b, _):
    """Of a list of names: those that both should have."""
    def common(reply):
        names = {element[1].decode().replace("|", " ").upper() for element in reply[1]}
        return {name for name in names if not _only_one_has(name)}
    return a[0] == b[0] and common(a) == common(b)


_OWN_CLUSTER = (
    "CLUSTER CANCEL",
    "CLUSTER COMMIT",
    "CLUSTER COPIES",
    "CLUSTER HOME",
    "CLUSTER JOIN",
    "CLUSTER LEAVE",
    "CLUSTER PLAN",
    "CLUSTER RECOVER",
    "CLUSTER REPAIR",
    "CLUSTER REPLACE",
    "CLUSTER REWEIGHT",
    "CLUSTER RING",
    "CLUSTER TAG",
    "CLUSTER VERIFY",
    "CLUSTER WAIT",
)


def _only_one_has(name):
    """DYN.*, JSON.*, BF.*, FT.*, SENTINEL and some of CLUSTER are commands that the reference lacks."""
    return bool({name, name.split()[0]} &
                (SUPPORT.missing | SUPPORT.later)) or name.startswith(("DYN.", "JSON.", "BF.", "FT.", "SENTINEL", *_OWN_CLUSTER))


def command_info(a, b, _):
    """Without the subcommands that only one of the servers has, and without notes about keys."""
    def common(reply):
        if reply[1] is None or not isinstance(reply[1], list):
            return reply
        entries = []
        for entry in reply[1]:
            if entry[1] is None or len(entry[1]) < 10:
                entries.append(entry)
                continue
            fields = list(entry[1])
            if fields[0][1] in (b"zrank", b"zrevrank"):
                fields[1] = (b":", b"3")  # WITHSCORE is later than the reference
            if fields[0][1] == b"wait" or (b"+", b"blocking") in fields[2][1]:  # scripts may call them since 7.2
                fields[2] = (fields[2][0], [flag for flag in fields[2][1] if flag[1] != b"noscript"])
            fields[9] = (b"*", sorted(s for s in fields[9][1]
                                      if not _only_one_has(s[1][0][1].decode().replace("|",
                                              " ").upper())))
            entries.append((entry[0], fields))
        if len(entries) > 50:  # all commands rather than those asked for
            entries = sorted(e for e in entries if not _only_one_has(e[1][0][1].decode().upper()))
        return reply[0], entries
    return _sorted_sets(common(a)) == _sorted_sets(common(b))


def _sorted_sets(reply):
    """Redis's `~` and its lists of simple strings (flags, categories) have no meaningful order."""
    if not isinstance(reply[1], list):
        return reply
    elements = [_sorted_sets(e) for e in reply[1]]
    if elements[:1] == [(b"$", b"notes")]:
        del elements[:2]
    if reply[0] == b"~" or elements and all(e[0] == b"+" for e in elements):
        elements.sort()
    return reply[0], elements


def slow_log(a, b, _):
    def stripped(reply):
        return [(e[1][3], e[1][5]) for e in reply[1]]
    return stripped(a) == stripped(b)


def libraries(a, b, _):
    """The functions of a library in any order."""
    def functions_sorted(reply):
        return [[(b"*", sorted(field[1], key=repr)) if at == 5 else field
                 for at, field in enumerate(library[1])] for library in reply[1]]
    return a[0] == b[0] and functions_sorted(a) == functions_sorted(b)


def unsubscribed(replies):
    """The confirmations of one UNSUBSCRIBE without channels: names and counts apart."""
    return [sorted((r[1][1] for r in replies), key=repr), [(r[0], r[1][0], r[1][2])
            for r in replies]]


def confirmation(a, b, _):
    return a[0] == b[0] and a[1][0] == b[1][0] and a[1][2] == b[1][2]


def is_confirmation_in_array(a, b):
    """In EXEC's reply a confirmation is an array here: clients would take a push out, and miss an element."""
    return (a[0], b[0]) == (b">", b"*") and a[1] == b[1]


def stream_info(a, b, _):
    """Without times and the sizes of Redis's tree, and without fields that the reference is too old for."""
    def fields(reply):
        if reply[1] and isinstance(reply[1][0][1], list):
            return [fields(each) for each in reply[1]]
        return [pair for pair in _pairs(reply) if pair[0][1] not in _OPEN_IN_XINFO]
    return a[0] == b[0] and fields(a) == fields(b)


_OPEN_IN_XINFO = (b"idle", b"inactive", b"radix-tree-keys", b"radix-tree-nodes")


def pending_entries(a, b, _):
    def without_times(reply):
        return [entry[1][:2] + entry[1][3:] for entry in reply[1]]
    return a[1][0][0] == b"*" and without_times(a) == without_times(b)


def each_near(tolerance):
    return lambda a, b, _: len(a[1]) == len(b[1]) and all(
        x == y or int(x[1]) > 0 and near(tolerance)(x, y, _) for x, y in zip(a[1], b[1]))


def help_text(a, b, _):
    return a[0] == b[0] and a[1][0] == b[1][0]


_CLOCK = "tells the time, which has gone on a little between the two servers"
_OURS = "is documented as our own in docs/commands.md"
_ORDER = "Redis answers in the order of a hash table with a random seed"
_RANDOM = "is drawn at random; the runner asks each server whether it has what it drew"
_COLLATED = "ALPHA compares with strcoll in Redis, to which a NUL is the end"
_HELP = "help texts are our own; what the first line says is compared"

TABLE = {
    "TTL": (near(1), _CLOCK), "PTTL": (near(2000), _CLOCK),
    "EXPIRETIME": (near(2), _CLOCK), "PEXPIRETIME": (near(2000), _CLOCK),
    "HTTL": (each_near(1), _CLOCK), "HPTTL": (each_near(2000), _CLOCK),
    "XPENDING": (pending_entries, _CLOCK), "XINFO CONSUMERS": (stream_info, _CLOCK),
    "XINFO STREAM": (stream_info, "there is no radix tree; docs/types.md"),
    "TIME": (same_type, _CLOCK), "LASTSAVE": (same_type, _CLOCK),
    "KEYS": (any_order, _ORDER), "PUBSUB CHANNELS": (any_order, _ORDER),
    "PUBSUB SHARDCHANNELS": (any_order, _ORDER),
    "UNSUBSCRIBE": (confirmation, _ORDER), "PUNSUBSCRIBE": (confirmation, _ORDER),
    "SUNSUBSCRIBE": (confirmation, _ORDER),
    "FUNCTION LIST": (libraries, _ORDER),
    "SCAN": (same_type,
             "a full loop is compared as a set by the runner; a single page is not comparable"),
    "HSCAN": (same_type, "as SCAN"), "SSCAN": (same_type, "as SCAN"), "ZSCAN": (same_type, "as SCAN"),
    "HGETALL": (pairs_in_any_order, _ORDER), "HKEYS": (any_order, _ORDER), "HVALS": (any_order, _ORDER),
    "SMEMBERS": (any_order, _ORDER), "SUNION": (any_order, _ORDER), "SINTER": (any_order, _ORDER),
    "SDIFF": (any_order, _ORDER),
    UNSORTED: (as_many, _ORDER + ": SORT BY nosort leaves a set in it, and LIMIT then takes any elements"),
    "SORT": (same_to_strcoll, _COLLATED), "SORT_RO": (same_to_strcoll, _COLLATED),
    "HRANDFIELD": (as_many, _RANDOM), "SRANDMEMBER": (as_many, _RANDOM), "ZRANDMEMBER": (as_many, _RANDOM),
    "SPOP": (as_many, "is drawn at random; the runner puts back what was not popped from both"),
    "DUMP": (same_contents, "elements stand in an order of their own, and packed or not; both servers restore both"),
    "RANDOMKEY": (same_type, "the runner asks each server whether the key exists"),
    "DBSIZE": (same_type,
               "counts expired keys until they are reclaimed; the runner asks until both agree"),
    "OBJECT ENCODING": (same_type, _OURS), "OBJECT IDLETIME": (same_type, _OURS),
    "OBJECT REFCOUNT": (same_type, _OURS + "; Redis shares small integers"),
    "MEMORY USAGE": (same_type, _OURS), "MEMORY STATS": (same_type, _OURS),
    "MEMORY DOCTOR": (same_type, _OURS),
    "LATENCY DOCTOR": (same_type, _OURS),
    "COMMAND DOCS": (same_type, _OURS), "COMMAND": (command_info,
            "Redis has the commands that are `no` in docs/commands.md"),
            "COMMAND COUNT": (same_type, _OURS),
    "COMMAND LIST": (names_of_commands, "Redis has the commands that are `no` in docs/commands.md"),
    "COMMAND INFO": (command_info,
                     "Redis has the subcommands that are `no` in docs/commands.md, and notes"),
    "INFO": (same_type,
             "numbers of the process; sections are compared in tests/server/commands/info_sections_test.cc"),
    "LATENCY HISTOGRAM": (same_type, "how long commands took"),
    "LATENCY LATEST": (same_type, "how long commands took"),
    "SLOWLOG GET": (slow_log, "numbers, times and addresses; arguments and names are compared"),
    "SLOWLOG LEN": (same_type, "how long commands took"),
    "CLIENT ID": (client_id, "counted from the first connection"),
    "CLIENT LIST": (client_lines, "addresses, ages, buffers"),
    "CLIENT INFO": (client_lines, "addresses, ages, buffers"),
    "HELLO": (hello,
              "the version and the connection's number, counted from the first connection"),
    "CONFIG GET": (config_get, "each server has options of its own; the shared ones are compared"),
}
for _name in ("ZADD ZINCRBY ZSCORE ZMSCORE ZPOPMIN ZPOPMAX ZMPOP BZPOPMIN BZPOPMAX BZMPOP ZRANGE ZREVRANGE "
              "ZRANGEBYSCORE ZREVRANGEBYSCORE ZUNION ZINTER ZDIFF").split():
    TABLE[_name] = (same_scores, "Redis forgets the sign of a score of -0 in small sorted sets, not in large ones")
for _container in ("OBJECT PUBSUB CLIENT COMMAND CONFIG LATENCY MEMORY SLOWLOG FUNCTION "
                   "MODULE SCRIPT XGROUP XINFO").split():
    TABLE[_container + " HELP"] = (help_text, _HELP)

# Errors that Cartwheel gives as Redis 7.4 does: ours, and how the replies of Redis 7.0 begin in their place.
_BAD_RANGE = ((b"ERR syntax error", b"ERR value is not an integer or out of range"), (b":0", b":-1", b"-WRONGTYPE"))
LATER_ERRORS = {
    "BITCOUNT": _BAD_RANGE, "BITPOS": _BAD_RANGE,
    "XSETID": ((b"ERR The ID specified in XSETID is smaller than current max_deleted_entry_id",),
               (b"-ERR The ID specified in XSETID is smaller", b"+OK")),
    "LPOS": ((b"ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807",), (b"",)),
    **dict.fromkeys("BLPOP BRPOP BLMOVE BRPOPLPUSH BLMPOP BZPOPMIN BZPOPMAX BZMPOP".split(),
                    ((b"ERR timeout is out of range",), (b"-ERR timeout is negative",))),
}


def _is_later_error(name, a, b):
    ours, earlier = LATER_ERRORS.get(name, ((), ()))
    return b[0] == b"-" and b[1] in ours and (a[0] + (a[1] if isinstance(a[1], bytes) else b"")).startswith(earlier)


# What no request asks for, commands and other things.
# (CLIENT REPLY OFF, then QUIT, a protocol error or a CLIENT KILL of oneself, leaves a connection
# to Redis open; the runner closes it.)
NOT_SENT = {
    "CLIENT SETINFO": "of Redis 7.2, unknown to the reference",
    "CLIENT NO-TOUCH": "of Redis 7.2, unknown to the reference",
    **dict.fromkeys(("DELEX", "DELIFEQ", "DIGEST", "MSETEX", "HGETDEL", "HGETEX", "HSETEX", "XACKDEL", "XDELEX",
                     "INCREX", "XCFGSET", "XIDMPRECORD"),
                    "of Redis 8 or Valkey 9, unknown to the reference"),
    "an id of a stream with a NUL in it": "to Redis the id ends there",
    "WAIT or a script from a monitor": "here the monitor's lines follow the reply; the runner sends PING instead",
    "PFSELFTEST": "takes Redis seconds",
    "PUBLISH in a subscriber's transaction": "Redis 7.0 puts the message into the reply to EXEC; the runner sends PING",
    "CONFIG SET of an immutable option to its value": "is accepted here",
    "several channels in a SUBSCRIBE of a transaction": "Redis's confirmations take the places of later replies",
    "CLIENT REPLY in a transaction or from a monitor": "Redis drops a part of EXEC's reply, or of the monitor's lines",
    "the id + in XREAD": "of Redis 7.4, unknown to the reference",
    "WAITAOF": "the reference has no log",
    "CLUSTER MYSHARDID": "of Redis 7.2, unknown to the reference",
    **dict.fromkeys(("REPLCONF", "SYNC"), "for redis-cli --rdb alone; tests/process/transfer_test.py runs that"),
    "PSYNC": "for Redis replicas alone",
    **dict.fromkeys(_OWN_CLUSTER, "our own"),
    **{name: "the reference is no Sentinel; run-sentinel has clients for it"
       for name in SUPPORT.here if name.startswith("SENTINEL")},
    **{name: "users.py sends it" for name in SUPPORT.here if name.startswith("ACL")},
    "values out of the bounds of maxclients and proto-max-bulk-len": "our own bounds",
    "sizes without digits": "0 in Redis's configuration, refused here",
    "times after the year 10889": "count as that year here; docs/commands.md",
    "a NUL in an inline request": "Redis waits for ever: to it, the line has no end",
    "CLIENT PAUSE 9223372036854775807": "overflows in Redis, which then does not pause",
    "bytes over 127 outside of strings in scripts": "LuaJIT takes them for letters; docs/scripts.md",
    "RESTORE of the versions 11 to 80": "of later Redis and Valkey, which the reference refuses",
    "ranges of words where scores differ": "Redis says that the result is unspecified; the runner looks at the scores",
    "places on the eastern or northern edge": "Redis misses them in some searches; docs/types.md",
    "places that are equally far away": "their order is that of the C library's qsort",
    "RESTORE of a string longer than its payload": "Redis takes the version for its end",
}


def may_differ(name, a, b, sides):
    """Whether the replies to the command `name` may be `a` from Redis and `b` from us."""
    if a == b or _is_later_error(name, a, b):
        return True
    if name not in TABLE or b"-" in (a[0], b[0]) or (b"+", b"QUEUED") in (a, b):
        return False
    if a == resp.CLOSED or b == resp.CLOSED:
        return False
    try:
        return TABLE[name][0](a, b, sides)
    except (AttributeError, IndexError, KeyError, TypeError, ValueError):
        return False  # not the shape of a reply to this command


def name_of(request):
    """The command of a request as the table spells it: `CONFIG GET`, `SET`."""
    if isinstance(request, bytes):
        request = [] if request[:1] in (b"*", b"$") else request.split()
    if not request:
        return ""
    words = [w.decode("latin-1").upper() for w in request[:2]]
    if words[0] in ("SORT", "SORT_RO") and _is_unsorted(request):
        return UNSORTED
    return " ".join(words) if " ".join(words) in TABLE else words[0]


def _is_unsorted(request):
    """Whether the pattern of BY is the same for all elements: then Redis does not sort."""
    options = [argument.upper() for argument in request]
    return any(option == b"BY" and b"*" not in pattern for option, pattern in zip(options[2:], options[3:]))


def is_push(reply):
    """A message, a confirmation of SUBSCRIBE, a line of MONITOR: not the reply to a request."""
    kind, payload = reply
    if kind in (b">", MONITORED):
        return True
    if kind == b"*" and payload and len(payload) in (3, 4):
        first = payload[0][1]
        if len(payload) == 4:
            return first == b"pmessage"
        return first in (b"message", b"smessage") or isinstance(first,
                bytes) and payload[2][0] == b":" \
            and first.endswith(b"subscribe")
    return kind == b"+" and MONITOR_LINE.match(payload) is not None


def settle_pushes(replies):
    """MONITOR's lines without times, addresses and our own requests; pattern messages, whose order
    among the patterns that match is that of a hash table in Redis, sorted. RESP3's messages go
    behind the replies: Redis 7.0 sends a client its own message before the reply to PUBLISH."""
    settled = []
    for reply in replies:
        line = MONITOR_LINE.match(reply[1]) if reply[0] == b"+" else None
        if line is not None:
            if OWN_REQUEST.search(line[2]):
                continue
            reply = (MONITORED, line[1] + b" " + line[2])
        settled.append(reply)
    settled.sort(key=lambda reply: reply == resp.CLOSED or reply[0] == b">" and reply[1][0][1].endswith(b"message"))
    start = 0
    while start < len(settled):
        end = start
        while end < len(settled) and _is_pattern_message(settled[end]) \
                and settled[end][1][2:] == settled[start][1][2:]:
            end += 1
        settled[start:end] = sorted(settled[start:end])
        start = max(end, start + 1)
    return settled


def _is_pattern_message(reply):
    return reply[0] in b">*" and isinstance(reply[1], list) and reply[1][:1] == [(b"$",
            b"pmessage")]
