"""Plays a history on both servers and finds the first reply that differs; shrinks it.

When has a server said all it has to say? A second connection is asked twice: the first answer
comes after a turn of the server's loop in which the request was readable, the second after the turn
that wrote the replies. Only a difference makes us wait longer, in case something is on its way.
"""

import collections
import itertools
import time

from comparison import collection_requests, differences, resp
from comparison.pools import CONFIG_VALUES

Difference = collections.namedtuple("Difference", "step connection requests redis ours")
SYNC = [b"PING", b"~sync~"]
WAITING = collection_requests.BLOCKING | {"WAIT"}
UNSUBSCRIBES = {"UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE"}
# What tells whether members are there. The spelling keeps them apart from the requests of a history.
LOOK_UP = {"SRANDMEMBER": b"sMisMember", "ZRANDMEMBER": b"zMscore", "HRANDFIELD": b"hMget"}
CURSOR_AT = {"SCAN": 1, "HSCAN": 2, "SSCAN": 2, "ZSCAN": 2}  # the place of the cursor among the arguments
CLEAN = [(b"CLIENT", b"UNPAUSE"), (b"FLUSHALL",), (b"SLOWLOG", b"RESET"), (b"CONFIG", b"RESETSTAT")]


class Side:
    """One of the two servers and the connections to it."""

    def __init__(self, port, connections):
        self.port = port
        self.control = resp.Connection(port)
        self.first_id = int(self.control.ask(b"CLIENT", b"ID")[1])
        self.opened = 0
        self.connections = [None] * connections
        self.ids = [0] * connections
        self.defaults = self._options()

    def _options(self):
        reply = self.control.ask(b"CONFIG", b"GET", *CONFIG_VALUES)
        return {k[1]: v[1] for k, v in zip(reply[1][::2], reply[1][1::2])
                if k[1] not in (b"port", b"databases", b"unixsocketperm")}

    def reset(self):
        """Empty, with the options it started with, and with no connections but ours."""
        for connection in self.connections:
            if connection is not None:
                connection.close()
        self.connections = [None] * len(self.connections)
        for request in CLEAN:
            self.control.ask(*request)
        changed = [x for k, v in self._options().items() if self.defaults[k] != v
                   for x in (k, self.defaults[k])]
        if changed and self.control.ask(b"CONFIG", b"SET", *changed)[0] == b"-":
            raise RuntimeError(f"cannot restore {changed}")
        while len(self.control.ask(b"CLIENT", b"LIST")[1].splitlines()) > 1:
            time.sleep(0.001)
        for index in range(len(self.connections)):
            self._open(index)

    def _open(self, index):
        self.connections[index] = resp.Connection(self.port)
        self.connections[index].ask(b"PING", b"~sync~")  # so that both servers accept in the same order
        self.opened += 1
        self.ids[index] = self.first_id + self.opened

    def send(self, index, requests):
        if self.connections[index].closed:
            self._open(index)
        self.connections[index].send(b"".join(map(self._bytes, requests)))

    def _bytes(self, request):
        if isinstance(request, bytes):
            return request
        return resp.encode([self._resolve(argument) for argument in request])

    def _resolve(self, argument):
        if not argument.endswith(b"@") or not argument.startswith((b"@id", b"@addr", b"@laddr")):
            return argument
        what, index = argument[1:-2], int(argument[-2:-1])
        if what == b"id":
            return b"%d" % self.ids[index]
        return self.connections[index].address if what == b"addr" else b"127.0.0.1:%d" % self.port

    def drain(self):
        return [connection.drain() for connection in self.connections]


class Runner:
    def __init__(self, redis_port, our_port, connections, canary=False):
        self.sides = [Side(redis_port, connections), Side(our_port, connections)]
        self.canary = canary
        self.patience = (0.02, 0.1, 0.4)  # seconds to wait for what may be on its way
        self.queued = [[] for _ in range(connections)]  # names of what waits for EXEC
        self.sent = [[] for _ in range(connections)]  # names of what may still be answered
        self.held = [False] * connections
        self.at_once = [True] * connections  # no transaction is open: requests are carried out as they come
        self.monitors = set()  # connections that have sent MONITOR
        self.subscribers = set()  # connections that have sent SUBSCRIBE or its like
        self.delayed = [set() for _ in range(connections)]  # names of what was sent together, or behind a wait
        self.silenced = set()  # connections that have sent CLIENT REPLY
        self.has_paused = False
        self.last = None  # what was sent last

    def run(self, history):
        """The first difference, or None."""
        for side in self.sides:
            side.reset()
        self.queued, self.sent = [[] for _ in self.queued], [[] for _ in self.queued]
        self.held = [False] * len(self.queued)
        self.at_once = [True] * len(self.queued)
        self.monitors, self.subscribers, self.silenced, self.has_paused = set(), set(), set(), False
        self.delayed = [set() for _ in self.queued]
        for number, (connection, requests) in enumerate(history):
            self.last = connection, requests
            difference = self._step(number, connection, requests)
            if difference is not None:
                return difference
        return None

    def _step(self, number, connection, requests):
        requests = [self._settled(connection, request) for request in requests]
        self._note_sent(connection, requests)
        for side in self.sides:
            side.send(connection, requests)
        if any(differences.name_of(request) in WAITING for request in requests):
            time.sleep(0.01)
        self._sync()
        replies = [side.drain() for side in self.sides]
        for wait in self.patience + (0,):
            self._follow_up(connection, requests, replies)
            if self.canary:
                replies[1][connection] = [_plant(r) for r in replies[1][connection]]
            wrong = [(c, pair) for c in range(len(self.queued)) if (pair := self.first_difference(
                self.sent[c], replies[0][c], replies[1][c], self.delayed[c])) is not None]
            if not wrong:
                break
            if wait == 0:
                return Difference(number, wrong[0][0], requests, *wrong[0][1])
            time.sleep(wait)
            self._sync()
            for side, so_far in zip(self.sides, replies):
                for c, more in enumerate(side.drain()):
                    so_far[c] += more
        for c, answered in enumerate(replies[0]):
            if answered:
                self.held[c] = False
            elif c == connection:
                self.held[c] = True
        self._remember(connection, requests, replies[0][connection])
        return None

    def _settled(self, connection, request):
        """The request, or one in its place whose reply Redis does not leave open."""
        name = differences.name_of(request)
        if isinstance(request, bytes) and connection in self.silenced:
            return [b"PING"]  # after a protocol error that it may not tell, Redis keeps the connection
        if name == "MONITOR":
            self.monitors.add(connection)
        if name.startswith(("WAIT", "EVAL", "FCALL")) and connection in self.monitors:
            return [b"PING"]
        if name in ("SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE"):
            self.subscribers.add(connection)
        if name in ("PUBLISH", "SPUBLISH") and connection in self.subscribers and not self.at_once[connection]:
            return [b"PING"]
        if name.endswith("SUBSCRIBE") and not self.at_once[connection] and not isinstance(request, bytes):
            return [*request, b"ch1"][:2]
        if name == "CLIENT" and b"REPLY" in b" ".join(request[1:2]).upper() \
                and (connection in self.monitors or not self.at_once[connection]):
            return [b"PING"]
        if name in ("XREAD", "XREADGROUP") and not isinstance(request, bytes):
            return [b"0" if word == b"+" else word for word in request]
        if name == "GEOADD" and not isinstance(request, bytes):
            return [collection_requests.OFF_THE_EDGE.get(word, word) for word in request]
        self.at_once[connection] = self.at_once[connection] and name != "MULTI"
        if name == "CLIENT" and b"PAUSE" in b" ".join(request[1:2]).upper():
            if self.has_paused:  # a short pause of all would last as long as an earlier one of writes
                return [b"PING"]
            self.at_once, self.has_paused = [False] * len(self.at_once), True
        if name == "CLIENT" and b"REPLY" in b" ".join(request[1:2]).upper():
            self.silenced.add(connection)
        at_once = self.at_once[connection] and not self.held[connection]
        if name == "SPOP" and len(request) > 1 and not at_once:
            return [*request[:2], b"100000"]  # nothing can be put back that only one server popped
        at = collection_requests.ON_WORDS.get(name)
        if at and len(request) > at and ("LEX" in name or b"BYLEX" in [word.upper() for word in request]) \
                and not (at_once and self._has_one_score(connection, request[at])):
            return [b"ZCARD", request[at]]
        return request

    def _has_one_score(self, connection, key):
        """Whether all members of a sorted set have the same one; true of whatever is none."""
        ends = [self._ask(0, connection, [b"zRange", key, end, end, b"WITHSCORES"]) for end in (b"0", b"-1")]
        return all(len(end) == 1 for end in ends) and _members(ends[0][0])[1:] == _members(ends[1][0])[1:]

    def _note_sent(self, connection, requests):
        """Replies that WAIT or CLIENT PAUSE hold back come with those of later requests."""
        if not self.held[connection]:
            self.sent[connection] = []
        self.sent[connection] += [differences.name_of(request) for request in requests]
        if len(self.sent[connection]) > 1:
            self.delayed[connection].update(self.sent[connection])

    def _sync(self):
        for _ in range(2):
            for side in self.sides:
                side.control.send(resp.encode(SYNC))
            for side in self.sides:
                while True:
                    reply = resp.parse_reply(side.control.buffer, 0)
                    if reply is not None:
                        break
                    received = side.control.socket.recv(65536)
                    if not received:
                        raise ConnectionError(f"port {side.port} closed the control connection")
                    side.control.buffer += received
                side.control.buffer = side.control.buffer[reply[1]:]

    def first_difference(self, names, ours, theirs, delayed=()):
        """The replies of the two servers that do not go together, None if all do. `names` are those
        of the commands that they may be replies to. Any of `delayed` may be answered late."""
        if ours == theirs:
            return None
        a, b = differences.settle_pushes(ours), differences.settle_pushes(theirs)
        if names and names[-1] in UNSUBSCRIBES and all(map(differences.is_push, a + b)) \
                and differences.unsubscribed(a) == differences.unsubscribed(b):
            return None
        if names and names[-1] == "EXEC" and a == [resp.CLOSED] and b[-1:] == a:
            return None  # a client that killed itself: Redis closes in the midst of EXEC's array
        answers = sum(not differences.is_push(reply) for reply in a)
        if names and names[-1] == "EXEC" and answers > len(names):
            # Confirmations of subscriptions made EXEC's array end before the last replies.
            missing = answers - len(names)
            names = names + max(self.queued, key=len)[-missing:] + [""] * missing
            names = names[:answers]
        if answers < len(names):  # confirmations are no answers
            names = [name for name in names if not name.endswith("SUBSCRIBE")]
        arrays = "EXEC" in names  # one that was too short may have waited for other replies
        names = iter(names[-answers:] if len(a) == len(b) and answers <= len(names) else ())
        for x, y in itertools.zip_longest(a, b):
            name = next(names, None) if x is not None and not differences.is_push(x) else None
            if x == y or name is not None and self._same(name, x, y):
                continue
            if x and y and any(self._same(late, x, y) for late in delayed):
                continue
            if not (arrays and x and y and self._same("EXEC", x, y)):
                return x, y
        return None

    def _same(self, name, a, b):
        if name == "EXEC" and a[0] == b[0] == b"*" and a[1] and b[1]:
            # Which reply is whose is lost to CLIENT REPLY SKIP and to confirmations.
            return len(a[1]) == len(b[1]) and all(
                x == y or differences.is_confirmation_in_array(x, y)
                or any(differences.may_differ(queued, x, y, self.sides)
                              for queue in self.queued for queued in queue)
                for x, y in zip(a[1], b[1]))
        return differences.may_differ(name, a, b, self.sides)

    def _remember(self, connection, requests, replies):
        """Which commands wait for EXEC, because its reply is theirs."""
        replies = [reply for reply in replies if not differences.is_push(reply)]
        queue = self.queued[connection]
        if resp.CLOSED in replies:
            queue.clear()
        for request, reply in zip(requests, replies) if len(requests) == len(replies) else ():
            name = differences.name_of(request)
            if reply == (b"+", b"QUEUED"):
                if isinstance(request, bytes):
                    request = request.split()
                # In RESP2 a subscription's confirmations stand among the replies, one a channel.
                name = request[0].upper()
                many = name.endswith(b"SUBSCRIBE") and name != b"SSUBSCRIBE"
                several = len(request) - 1 if many else 1
                queue += [differences.name_of(request)] * max(1, several)
            elif name in ("EXEC", "DISCARD", "RESET") or (name, reply) == ("MULTI", (b"+", b"OK")):
                queue.clear()
            if name in ("EXEC", "DISCARD", "RESET") and not (reply[0] == b"-" and reply[1].startswith(b"ERR wrong")):
                self.at_once[connection] = True

    def _follow_up(self, connection, requests, replies):
        """What one reply does not tell: all pages of a SCAN, that a random key or member exists, how
        many keys there are once the expired ones are gone. Puts back what SPOP drew."""
        if len(requests) != 1:
            return
        name = differences.name_of(requests[0])
        redis = self.sides[0].connections[connection]
        if (name in ("QUIT", "CLIENT") or isinstance(requests[0],
                bytes)) and replies[1][connection] == [resp.CLOSED] and not replies[0][connection]:
            redis.close()  # it waits for the reply that CLIENT REPLY OFF keeps from being sent
            replies[0][connection].append(resp.CLOSED)
        if isinstance(requests[0], bytes):
            return
        ours = [[r for r in side[connection] if not differences.is_push(r)] for side in replies]
        if [len(r) for r in ours] != [1, 1] or ours[0][0][0] != ours[1][0][0]:
            return
        cursor = CURSOR_AT.get(name)
        if cursor and ours[0][0][0] == b"*" and requests[0][cursor] == b"0":
            for index in (0, 1):
                replies[index][connection] = [self._scan(index, connection, requests[0],
                        ours[index][0])]
        elif name == "RANDOMKEY" and ours[0][0][0] == b"$" and None not in (ours[0][0][1],
                ours[1][0][1]):
            for index in (0, 1):
                key = ours[index][0][1]
                replies[index][connection] = self._ask(index, connection, [b"EXISTS", key])
        elif name in LOOK_UP and ours[0][0][0] in b"$*":
            for index in (0, 1):
                replies[index][connection] = [self._look_up(index, connection, requests[0], ours[index][0])]
        elif name == "SPOP" and ours[0][0][0] in b"$*~" \
                and sorted(_members(ours[0][0])) != sorted(_members(ours[1][0])):
            for index in (0, 1):
                self._ask(index, connection, [b"sAdd", requests[0][1], *_members(ours[index][0])])
        elif name == "DBSIZE" and ours[0][0][0] == b":":
            deadline = time.monotonic() + 3
            while replies[0][connection] != replies[1][connection] and time.monotonic() < deadline:
                time.sleep(0.05)
                for index in (0, 1):
                    replies[index][connection] = self._ask(index, connection, requests[0])

    def _scan(self, index, connection, request, reply):
        """A full loop: each key, member or pair once, in order."""
        at, found, pages = CURSOR_AT[differences.name_of(request)], set(), 0
        size = 2 if request[0].upper() in (b"HSCAN", b"ZSCAN") else 1
        while True:
            elements = [element[1] for element in reply[1][1][1]]
            found.update(zip(*[iter(elements)] * size))
            cursor, pages = reply[1][0][1], pages + 1
            if cursor == b"0" or pages > 1000:
                return (b"*", [(b"$", cursor), (b"*", [(b"$", part) for each in sorted(found) for part in each])])
            reply = self._ask(index, connection, request[:at] + [cursor] + request[at + 1:])[0]

    def _look_up(self, index, connection, request, reply):
        """Of members drawn at random: how many, whether all are there, and whether none is drawn twice."""
        members = _members(reply)
        if len(request) == 4 and members:  # with values or scores, in pairs unless the protocol has nested them
            members = members[::2]
        if not members:
            return reply
        found = self._ask(index, connection, [LOOK_UP[differences.name_of(request)], request[1], *members])[0][1]
        there = all(element[0] != b"_" and element[1] is not None and element != (b":", b"0") for element in found)
        twice = len(request) > 2 and request[2][:1] != b"-" and len(set(members)) < len(members)
        return (b"drawn", b"%d members, there: %d, twice: %d" % (len(members), there, twice))

    def _ask(self, index, connection, request):
        self.sides[index].send(connection, [request])
        self._sync()
        return [r for r in self.sides[index].drain()[connection] if not differences.is_push(r)]


def _members(reply):
    """The members in a reply, which may be one, a list, or a list of pairs."""
    if not isinstance(reply[1], list):
        return [reply[1]] if reply[1] is not None else []
    return [part for element in reply[1] for part in _members(element)]


def _plant(reply):
    """The canary's difference: one integer is another one."""
    return (b":", b"43") if reply == (b":", b"42") else reply


def signature(difference):
    """What kind of difference it is, to see whether a shorter history still shows the same."""
    def kind(reply):
        if reply is None:
            return None
        return reply[0], reply[1][:12] if reply[0] == b"-" else None
    return kind(difference.redis), kind(difference.ours), \
        {differences.name_of(request) for request in difference.requests}


def same_kind(one, other):
    a, b = signature(one), signature(other)
    return a[:2] == b[:2] and bool(a[2] & b[2])


def shrink(runner, history, difference, runs=400):
    """The shortest history found that ends in the same kind of difference, and that difference."""
    runner.patience = (0.02,)  # a slip of it only makes the shortest history longer
    history = history[:difference.step + 1]
    split = [(c, [request]) for c, requests in history for request in requests]
    for candidate in (split, history):
        again = runner.run(candidate)
        if again is not None and same_kind(again, difference):
            history, difference = candidate[:again.step + 1], again
            break
    else:
        return history, None
    size = max(1, len(history) // 2)
    while runs > 0:
        at, progress = 0, False
        while at < len(history) and runs > 0:
            shorter = history[:at] + history[at + size:]
            runs -= 1
            again = runner.run(shorter) if shorter else None
            if again is not None and same_kind(again, difference):
                history, difference, progress = shorter[:again.step + 1], again, True
            else:
                at += size
        if size == 1 and not progress:
            break
        size = max(1, size // 2)
    return history, difference
