"""Random users and rules at both servers: what they are told, what they may run, and ACL LOG.

`_is_compared` and `_comparable` take out what docs/security.md lists as different.
"""

import hashlib
import random
import re

from . import resp
from .requests import Stream

_HASH = hashlib.sha256(b"two").hexdigest().encode()
_OF_USER = [b"#" + _HASH, b"!" + _HASH,
            *b"on on on off nopass resetpass >one >one >two <one reset clearselectors #short".split()]
_OF_KEYS = b"~* allkeys resetkeys ~a ~[a-k]* %R~[a-z]* %W~?* %RW~b %r~a %w~b &* resetchannels &n* &news".split()
_WRONG = [b"+nonsense", b"+@nonsense", b"%X~a", b"+config|nonsense", b"-select|0", b"+get|", b"+config|get|x",
          b"(+get", b"~a b", b"what", b"(on)"]
_CATEGORIES = b"""all all keyspace read write set sortedset list hash string bitmap hyperloglog geo stream pubsub
    admin fast slow blocking dangerous connection transaction scripting""".split()
_CATEGORIES_OF_MODULES = [(b"$", b"json"), (b"$", b"bloom"), (b"$", b"search")]  # the reference lacks them
_SCRIPT = b"return redis.pcall(unpack(ARGV))"
_ON_DATA = [line.split() for line in (b"GET a", b"SET a 1", b"SET b 2 GET", b"MGET a b", b"COPY a b REPLACE",
                                      b"DEL a z", b"STRLEN b", b"PUBLISH news x", b"SORT l GET a*", b"SORT l BY *")]
_OF_SESSION = [line.split() for line in (b"AUTH anna one", b"AUTH anna two", b"AUTH bert one", b"MULTI", b"EXEC",
                                         b"EXEC", b"ACL WHOAMI", b"SELECT 0")]
_OF_ADMIN = [line.split() for line in (b"ACL GETUSER anna", b"ACL GETUSER bert", b"ACL USERS", b"ACL LOG 2", b"ACL CAT",
                                       b"ACL CAT nonsense", b"ACL DELUSER bert", b"ACL DELUSER default",
                                       b"ACL GENPASS 0", b"ACL LOAD", b"ACL SAVE", b"ACL LOG x", b"ACL HELP x",
                                       b"ACL LIST", b"CONFIG SET acl-pubsub-default allchannels",
                                       b"CONFIG SET acl-pubsub-default resetchannels")]


def _right(draw, names):
    sign = draw.choice([b"+", b"+", b"-"])
    return draw.choice([draw.choice(_OF_KEYS), draw.choice(_OF_KEYS), sign + b"@" + draw.choice(_CATEGORIES),
                        sign + draw.choice(names), draw.choice([b"+select|0", b"+get|a", b"allcommands"])])


def _rule(draw, names):
    selector = b"(%s)" % b" ".join(_right(draw, names) for _ in range(3))
    return draw.choices([_right(draw, names), draw.choice(_OF_USER), selector, draw.choice(_WRONG)], [20, 6, 2, 1])[0]


def _is_compared(request):
    if not isinstance(request, list):
        return False
    if len(request) < 4 or request[0].upper() not in (b"ZDIFFSTORE", b"ZINTERSTORE", b"ZUNIONSTORE"):
        return True
    return request[2] in [b"%d" % count for count in range(1, len(request) - 2)]


def _history(seed, commands):
    """Pairs of a connection and a request. Connection 0 stays the default user's."""
    draw = random.Random(seed)
    names = sorted(name.replace(" ", "|").encode() for name in commands)
    for line in (b"ACL DELUSER anna", b"ACL LOG RESET", b"FLUSHALL", b"ACL SETUSER anna on >one +@all"):
        yield 0, line.split()
    yield 1, [b"AUTH", b"anna", b"one"]
    for _, requests in Stream(draw, 1, [2], commands).history(60):
        if draw.random() < 0.4:
            yield 0, [b"ACL", b"SETUSER", b"anna", *(_rule(draw, names) for _ in range(draw.randrange(4)))]
            yield 0, draw.choice(_OF_ADMIN)
        yield from ((0, [b"ACL", b"DRYRUN", b"anna", *each]) for each in requests if _is_compared(each))
        on_data = draw.choice(_ON_DATA)
        yield 1, draw.choice([on_data, [b"EVAL", _SCRIPT, b"0", *on_data], draw.choice(_OF_SESSION)])


def _comparable(reply):
    kind, payload = reply
    if isinstance(payload, list):
        names = [None, *(each[1] for each in payload)]
        return kind, [_comparable(each) for name, each in zip(names, payload)
                      if name not in (b"commands", b"age-seconds", b"client-info")]
    if payload and payload.startswith(b"user "):
        return kind, re.sub(rb" [+-][^ )]+", b"", payload)
    if payload and payload.startswith((b"This user", b"ERR Command")):
        return kind, re.sub(rb"(?s)\0.*'", b"'", payload)
    return kind, payload and re.sub(rb"(modifier '[<>#!])[^']*", rb"\1", payload)


def compare(ports, commands, seeds, canary):
    """Prints the first difference of each history, and returns how many histories differ."""
    different = sent = refused = 0
    for seed in seeds:
        sides = [[resp.Connection(port), resp.Connection(port)] for port in ports]
        for side in sides:
            side[0].ask(b"HELLO", b"%d" % (2 + seed % 2))
        for connection, request in _history(seed, commands):
            if canary and b"DRYRUN" in request:
                sides[1][0].ask(b"ACL", b"SETUSER", b"anna", b"allkeys")
            redis, ours = (_comparable(side[connection].ask(*request)) for side in sides)
            if request == [b"ACL", b"CAT"]:
                redis[1].extend(_CATEGORIES_OF_MODULES)
            sent += 1
            refused += "no permission" in str(redis)
            if redis != ours:
                different += 1
                print(f"\nDIFFERENCE in seed {seed} of users: {request!r:.300}\n{sides[1][0].ask(b'ACL', b'LIST')[1][0][1]}"
                      f"\nRedis: {resp.show(redis)}\nhere: {resp.show(ours)}")
                break
        for each in (*sides[0], *sides[1]):
            each.close()
    print(f"{sent} requests with random users, {refused} of them refused: {different} histories differ")
    return different
