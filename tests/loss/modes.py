"""What the clients do: each adds integers that nobody else adds, and counts one as acknowledged when told so.

Some also remove integers again.
"""
import collections
import itertools
import random

from clients import Refused, Unknown

ACKNOWLEDGED, FAILED, UNCERTAIN = "acknowledged", "failed", "uncertain"
TAG = "{set}"  # of all keys but the unique ones and accounts: one slot, so that the same nodes serve them


def joined(elements):
    return ",".join(map(str, sorted(elements)))


def split(value):
    return set(map(int, value.split(b","))) if value else set()


def padded(number):
    """An item with which a collection grows into pages during a run."""
    return f"{number:024}"


class Items(set):
    """What was read of collections. `doubled`: there more than once; `traces`: there in part."""

    def __init__(self, items=(), traces=()):
        counts = collections.Counter(map(int, items))
        super().__init__(counts)
        self.doubled = {number for number, count in counts.items() if count > 1}
        self.traces = set(traces)


class Mode:
    counts = False      # the reading is a number, not a set
    one_by_one = False  # each element is a key
    removes = False     # it has remove()
    repeats = False     # an element can be there twice
    needs_majority = False  # it is tried only under a nemesis that leaves every node one

    async def add(self, client, number):
        """(outcome, reply): ACKNOWLEDGED, FAILED (certainly not applied) or UNCERTAIN."""
        try:
            write = await self.prepare(client, number)
        except (Refused, Unknown):
            return FAILED, None  # nothing was written yet
        try:
            return ACKNOWLEDGED, await client.call(*write)
        except Refused:
            return FAILED, None
        except Unknown:
            return UNCERTAIN, None

    async def prepare(self, client, number):
        """The key and the words of the write, after the reads that it takes."""
        raise NotImplementedError

    async def read(self, client, numbers):
        """What is there: the set, or the counter's value. Of `numbers` alone where each is a key."""
        raise NotImplementedError


class Siblings(Mode):
    """DYN.GET, union of all siblings and the new element, DYN.SET with the context read."""
    name, key = "siblings", TAG + "siblings"

    async def prepare(self, client, number):
        context, values = await client.call(self.key, "DYN.GET", self.key)
        union = set().union(*map(split, values)) | {number}
        return self.key, "DYN.SET", self.key, joined(union), "CONTEXT", context

    async def read(self, client, numbers):
        _, values = await client.call(self.key, "DYN.GET", self.key)
        return set().union(*map(split, values))


class ReadModifyWrite(Mode):
    """GET, add the new element, SET: two clients at a time overwrite each other, whatever the server does."""
    name, key = "get-set", TAG + "get-set"

    async def prepare(self, client, number):
        return self.key, "SET", self.key, joined(split(await client.call(self.key, "GET", self.key)) | {number})

    async def read(self, client, numbers):
        return split(await client.call(self.key, "GET", self.key))


class SetType(Mode):
    """SADD."""
    name, key = "sadd", TAG + "sadd"

    async def prepare(self, client, number):
        return self.key, "SADD", self.key, number

    async def read(self, client, numbers):
        return set(map(int, await client.call(self.key, "SMEMBERS", self.key)))


class Counter(Mode):
    """INCR."""
    name, key, counts = "counter", TAG + "counter", True

    async def prepare(self, client, number):
        return self.key, "INCR", self.key

    async def read(self, client, numbers):
        return int(await client.call(self.key, "GET", self.key) or 0)


class Unique(Mode):
    """SET of a key for each element, over all slots."""
    name, one_by_one = "unique", True

    @staticmethod
    def of(number):
        return f"unique:{number}"

    async def prepare(self, client, number):
        return self.of(number), "SET", self.of(number), number

    async def read(self, client, numbers):
        numbers = sorted(numbers)
        values = await client.get_all([self.of(number) for number in numbers]) if numbers else []
        return set(itertools.compress(numbers, (value == b"%d" % number for value, number in zip(values, numbers))))


class Session(Unique):
    """SET of a key that expires soon, and its renewal by PEXPIRE. A removal is a PEXPIRE of a millisecond."""
    name, removes, needs_majority = "session", True, True

    @staticmethod
    def of(number):
        return f"{TAG}session:{number}"

    async def prepare(self, client, number):
        await client.call(self.of(number), "SET", self.of(number), number, "PX", 500)
        return self.of(number), "PEXPIRE", self.of(number), 3_600_000

    async def add(self, client, number):
        outcome, reply = await super().add(client, number)
        return FAILED if reply == 0 else outcome, reply

    async def remove(self, client, own):
        """(outcome, the element). With 0 the key was lost, which the last reading shows."""
        try:
            return ACKNOWLEDGED if await client.call(self.of(own), "PEXPIRE", self.of(own), 1) else FAILED, own
        except Refused:
            return FAILED, own
        except Unknown:
            return UNCERTAIN, own


class Append(Mode):
    """APPEND."""
    name, key, repeats = "append", TAG + "append", True

    async def prepare(self, client, number):
        return self.key, "APPEND", self.key, f"{number} "

    async def read(self, client, numbers):
        return Items((await client.call(self.key, "GET", self.key) or b"").split())


class Removing(Mode):
    """Adds items to a collection, and removes some of the client's own."""
    removes = True

    def __init__(self, name, adding, removal, listing):
        self.name, self.key = name, TAG + name
        self.adding, self.removal, self.listing = adding, removal, listing

    async def prepare(self, client, number):
        command, *words = self.adding(padded(number))
        return self.key, command, self.key, *words

    async def remove(self, client, own):
        """(outcome, the element). `own`: one that this client has added.

        A node that does not know the item answers 0. It has then removed nothing."""
        try:
            removed = await client.call(self.key, self.removal, self.key, padded(own))
            return ACKNOWLEDGED if removed else FAILED, own
        except Refused:
            return FAILED, own
        except Unknown:
            return UNCERTAIN, own

    async def read(self, client, numbers):
        command, *words = self.listing
        return Items(await client.call(self.key, command, self.key, *words))


class Queue(Mode):
    """RPUSH, and LPOP of whichever element is first."""
    name, key, removes, repeats = "queue", TAG + "queue", True, True

    async def prepare(self, client, number):
        return self.key, "RPUSH", self.key, padded(number)

    async def remove(self, client, own):
        """(outcome, the element or None). An uncertain pop may have taken any one."""
        try:
            item = await client.call(self.key, "LPOP", self.key)
            return (FAILED, None) if item is None else (ACKNOWLEDGED, int(item))
        except Refused:
            return FAILED, None
        except Unknown:
            return UNCERTAIN, None

    async def read(self, client, numbers):
        return Items(await client.call(self.key, "LRANGE", self.key, 0, -1))


class Script(Mode):
    """EVAL that adds the element to a list and to a set. The element is there if both have it."""
    name, key, index, repeats = "script", TAG + "script", TAG + "script-index", True
    text = "redis.call('rpush', KEYS[1], ARGV[1]) return redis.call('sadd', KEYS[2], ARGV[1])"

    async def prepare(self, client, number):
        return self.key, "EVAL", self.text, 2, self.key, self.index, padded(number)

    async def read(self, client, numbers):
        listed = list(map(int, await client.call(self.key, "LRANGE", self.key, 0, -1)))
        indexed = set(map(int, await client.call(self.index, "SMEMBERS", self.index)))
        return Items((number for number in listed if number in indexed), indexed.symmetric_difference(listed))


class Transfer(Mode):
    """EVAL that books the element out of one account and into another. The element is there if both have it."""
    name, repeats = "transfer", True
    accounts = [TAG + "account", *(f"account:{number}" for number in range(6))]
    text = "redis.call('rpush', KEYS[1], '-' .. ARGV[1]) return redis.call('rpush', KEYS[2], '+' .. ARGV[1])"

    async def prepare(self, client, number):
        payer, payee = random.Random(number).sample(self.accounts, 2)
        return payer, "EVAL", self.text, 2, payer, payee, padded(number)

    async def read(self, client, numbers):
        lines = [line for account in self.accounts for line in await client.call(account, "LRANGE", account, 0, -1)]
        paid, received = (Items(line[1:] for line in lines if line.startswith(sign)) for sign in (b"-", b"+"))
        booked = Items(paid & received, paid ^ received)
        booked.doubled = paid.doubled | received.doubled
        return booked


MODES = {mode.name: mode for mode in (
    Siblings(), SetType(), Counter(), Unique(), ReadModifyWrite(),
    Removing("hash", lambda item: ("HSET", item, 1), "HDEL", ("HKEYS",)),
    Removing("zset", lambda item: ("ZADD", item, item), "ZREM", ("ZRANGE", 0, -1)),
    Queue(), Script(), Transfer(), Append(), Session())}
