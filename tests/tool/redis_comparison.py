"""Sends the same requests to an agent and to redis-server, and compares the replies, with their types and error texts.

Arguments: the agent's port, the socket of redis-server, the first seed, the number of seeds.
The requests avoid the differences that docs/operating/redis.md lists.
"""

import itertools
import random
import shlex
import socket
import sys
import time

NOW = int(time.time())
# The two servers run a request at different moments. Times in requests are at least 1,000 s apart.
TOLERANCE_SECONDS = 120
servers = []  # the agent and Redis, each with the family and the address of its socket
compared = 0
history = []


class Link:
    """A connection. A reply is a pair of its type in the protocol and its content."""

    def __init__(self, family, address):
        self.socket = socket.socket(family)
        self.socket.settimeout(30)
        self.socket.connect(address)
        self.file = self.socket.makefile("rb")

    def send(self, *requests):
        self.socket.sendall(b"".join(
            b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word.encode("latin-1")) for word in words)
            for words in requests))

    def receive(self):
        line = self.file.readline().decode("latin-1")
        kind, rest = line[0], line[1:-2]
        if kind in "$=" and rest != "-1":
            return kind, self.file.read(int(rest) + 2)[:-2].decode("latin-1")
        if kind in "*>%" and rest != "-1":
            return kind, [self.receive() for _ in range(int(rest) * (2 if kind == "%" else 1))]
        return (kind, int(rest)) if kind in ":$*" else (kind, rest)

    def ask(self, *words):
        self.send(words)
        return self.receive()


def require_same(ours, theirs, is_same=False):
    global compared
    compared += 1
    if not is_same and ours != theirs:
        sys.exit("\n".join(["failed after:", *history[-25:], f"agent: {ours}", f"Redis: {theirs}"]))


def is_alike(words, ours, theirs):
    """Whether the replies are the same, apart from the time that has passed and the order of keys."""
    name = words[0].upper()
    if name in ("TTL", "PTTL") and ours[0] == theirs[0] == ":" and min(ours[1], theirs[1]) > 0:
        return abs(ours[1] - theirs[1]) <= TOLERANCE_SECONDS * (1000 if name == "PTTL" else 1)
    if name == "KEYS" and ours[0] == theirs[0] == "*":
        return sorted(ours[1]) == sorted(theirs[1])
    if name == "NOSUCH":
        return all(reply[1].startswith("ERR unknown command 'NOSUCH'") for reply in (ours, theirs))
    return ours == theirs


class Pair:
    """A connection to each server."""

    def __init__(self, version=2):
        self.links = [Link(*each) for each in servers]
        self.queued = []
        for link in self.links:
            link.ask("HELLO", str(version))

    def run(self, *requests):
        """Sends the requests as one pipeline. Each has one reply."""
        requests = [shlex.split(each) if isinstance(each, str) else each for each in requests]
        for link in self.links:
            link.send(*requests)
        for words in requests:
            history.append(f"{id(self) % 1000:3} {shlex.join(words)}")
            ours, theirs = (link.receive() for link in self.links)
            is_same = is_alike(words, ours, theirs)
            if words == ["EXEC"] and all(isinstance(reply[1], list) for reply in (ours, theirs)):
                is_same = len(ours[1]) == len(theirs[1]) and all(map(is_alike, self.queued, ours[1], theirs[1]))
            if theirs == ("+", "QUEUED"):
                self.queued.append(words)
            elif words == ["MULTI"] and theirs == ("+", "OK"):
                self.queued = []
            require_same(ours, theirs, is_same)

    def script(self, text):
        """Sends requests that are separated by semicolons or lines, one at a time."""
        for request in filter(str.strip, text.replace("\n", ";").split(";")):
            self.run(request)

    def expect(self, count):
        for _ in range(count):
            require_same(*(link.receive() for link in self.links))

    def scan(self, *options):
        history.append("SCAN " + shlex.join(options))
        found = []
        for link in self.links:
            cursor, keys = None, []
            while cursor != "0":
                (_, cursor), (_, page) = link.ask("SCAN", cursor or "0", *options)[1]
                keys += page
            found.append(keys)
        require_same(sorted(found[0]), sorted(set(found[1])))  # only Redis may return a key twice


STRINGS = """
GET a; SET a 1; GET a; TYPE a; TYPE none; STRLEN a; SET a 2 NX; SET a 2 XX; SET b 2 XX; SET b 2 NX NX; SET a 3 GET
SET a 4 NX GET; SET c 4 NX GET; SET d 4 XX GET; SET a 1 NX XX; SET a 1 what; SETNX a 1; SETNX e 1; GETSET e 2; GETSET f 2
GETDEL f; GETDEL f; APPEND g ''; EXISTS g; APPEND g abc; APPEND g def; GET g; MSET a 1 b 2 a 3; MGET a b none a
MSET a; MSET a 1 b; MSETNX a 1 z 2; MSETNX y 1 z 2 y 3; MSETNX y 1 z; MGET y z; EXISTS a a none; DEL a a none b; UNLINK y z
DBSIZE; GET; DBSIZE 1; FLUSHDB what; FLUSHALL ASYNC; DBSIZE; GET ''; MGET '' a; EXISTS ''; DEL ''; TTL ''; EXPIRE '' 10
"""
COUNTERS = """
INCR n; INCRBY n 10; DECR n; DECRBY n 30; GET n; INCRBY n x; INCRBY n 1.5; INCRBY n 01; INCRBY n +1; INCRBY n ''
SET n 9223372036854775806; INCR n; INCR n; GET n; SET n -9223372036854775807; DECR n; DECR n; DECRBY m -9223372036854775808
INCRBY m -9223372036854775808; INCRBY m 9223372036854775808; SET n ''; INCR n; SET n ' 1'; INCR n; SET n '1 '; INCR n
SET n 007; INCR n; SET n -0; INCR n; SET n +1; INCR n; SET n 0; INCR n; SET n 1.0; INCR n; SET n 5 EX 1000; INCR n; TTL n
INCRBYFLOAT n 0.1; TTL n; INCRBYFLOAT n -6.1; INCRBYFLOAT f 5.0e3; INCRBYFLOAT f 1e30; INCRBYFLOAT f inf; INCRBYFLOAT f nan
INCRBYFLOAT f x; INCRBYFLOAT f ' 1'; INCRBYFLOAT f 1e99999; SET f x; INCRBYFLOAT f 1; INCRBYFLOAT h 10.5; INCRBYFLOAT h 0.1
"""
EXPIRY = f"""
TTL a; PTTL a; EXPIRE a 1000; PERSIST a; SET a 1; TTL a; PERSIST a; EXPIRE a 1000 XX; EXPIRE a 1000 GT; EXPIRE a 9000 LT; TTL a
EXPIRE a 1000 NX; EXPIRE a 8000 GT; EXPIRE a 10000 gt xx; PEXPIRE a 11000000 LT; PTTL a; PERSIST a; TTL a; EXPIRE a 1000 NX
EXPIRE a 1 NX XX; EXPIRE a 1 GT LT; EXPIRE a x what; EXPIRE a x; EXPIRE a 9223372036854775807; PEXPIRE a 9223372036854775807
EXPIREAT a 9223372036854775807; EXPIRE a -9223372036854775808; EXPIREAT a {NOW + 3000}; TTL a; PEXPIREAT a {NOW + 5000}000
TTL a; APPEND a x; TTL a; SET a 2 KEEPTTL; TTL a; SET a 3; TTL a; EXPIRE a 0; EXISTS a; SET a 1; EXPIREAT a 1; EXISTS a
SET a 1; EXPIRE a -1 GT; EXPIRE a -1 LT; EXISTS a; SET a 1 EX 1000; TTL a; SET a 1 PX 2000000 XX GET; TTL a; GETSET a 2; TTL a
SET a 1 EXAT {NOW + 3000}; TTL a; SET a 1 PXAT {NOW + 4000}000; TTL a; MSET a 1; TTL a; SET a 1 EX 1000 EX 2000; TTL a
SET a 1 EX 0; SET a 1 PX -1; SET a 1 EXAT 0; SET a 1 EX x; SET a 1 EX; SET a 1 EX 1 PX 1; SET a 1 EX 1 KEEPTTL; SET a 1 PERSIST
SET a 1 EX 9223372036854775807; SET a 1 PX 9223372036854775807; SET a 5 EXAT 1 GET; GET a; SET a 1 PXAT 1; GET a
SETEX a 1000 v; TTL a; PSETEX a 2000000 w; TTL a; SETEX a 0 v; PSETEX a -1 v; SETEX a x v; GETEX a; TTL a; GETEX a EX 3000; TTL a
GETEX a PERSIST; TTL a; GETEX a PXAT {NOW + 4000}000; TTL a; GETEX a EX 0; GETEX none EX 0; GETEX a NX; GETEX a KEEPTTL
GETEX a EX 1 PERSIST; GETEX a EXAT 1; EXISTS a
"""
TRANSACTIONS = """
EXEC; DISCARD; UNWATCH; MULTI; EXEC; MULTI; MULTI; WATCH a; SET a 1; INCR a; GET a; PING; PING x; ECHO y; SELECT 0; UNWATCH; EXEC
MULTI; SET a 5; DISCARD; GET a; MULTI; SET a 6; NOSUCH; SET a 7; EXEC; GET a; MULTI; SET a 6; GET; EXEC; GET a
MULTI; SET a x; INCR a; SET a 1 EX 0; MSET a 1 b; PING a b; APPEND a y; EXEC; GET a; MULTI; SET a 1; EXEC now; EXEC; GET a
MULTI; INCR r; EXPIRE r 1000; TTL r; EXEC; TTL r; MULTI; INCR r; INCR r; EXEC; TTL r; MULTI; DEL r; INCR r; EXEC; TTL r
MULTI; SET t 1; DEL t; EXISTS t; EXEC; WATCH a; MULTI; SET a 1; EXEC; WATCH a; SET a 1; MULTI; SET b 1; EXEC; GET b
WATCH a; EXPIRE a 1000; MULTI; EXEC; WATCH a; SET a 2; UNWATCH; MULTI; GET a; EXEC; WATCH a; SET a 3; WATCH a; MULTI; GET a; EXEC
WATCH none; DEL none; MULTI; PING; EXEC; WATCH new; SET new 1; MULTI; PING; EXEC; WATCH a; FLUSHDB; MULTI; PING; EXEC
WATCH a; SET a 1; MULTI; DISCARD; MULTI; PING; EXEC; WATCH a; SET a 2; EXEC; MULTI; PING; EXEC; MULTI; SET a 9; RESET; GET a
"""
PATTERNS = r"""
MSET hello 1 hallo 1 hxllo 1 hllo 1 heeeello 1 'h*llo' 1 'h[llo' 1 'h\llo' 1 user:1 1 user:2 1 user 1 v 1
KEYS *; KEYS h?llo; KEYS h*llo; KEYS h[ae]llo; KEYS h[^e]llo; KEYS h[a-e]llo; KEYS h[e-a]llo; KEYS 'h\*llo'; KEYS 'h\\llo'
KEYS h[; KEYS h[]llo; KEYS ''; KEYS user; KEYS user:*; KEYS **o; KEYS 'h[\[]llo'; SCAN x; SCAN 0 COUNT 0; SCAN 0 COUNT x
SCAN 0 COUNT; SCAN 0 what 1; SCAN 0 TYPE list COUNT 1000; SCAN 0 MATCH v COUNT 1000; SCAN 18446744073709551616
"""
SETTINGS = """
CONFIG GET notify-keyspace-events; CONFIG SET notify-keyspace-events KEA; CONFIG GET notify-keyspace-events
CONFIG SET notify-keyspace-events 'xEg$n'; CONFIG GET notify-*; CONFIG SET notify-keyspace-events Q; CONFIG GET notify-*
CONFIG SET notify-keyspace-events ''
"""


def written_cases(version):
    for text in (STRINGS, COUNTERS, EXPIRY, TRANSACTIONS, SETTINGS, PATTERNS):
        user = Pair(version)
        user.run("FLUSHALL")
        user.script(text)
    user.run(*(["MSET", *(word for i in range(200) for word in (f"k{part}.{i}", "1"))] for part in range(6)))
    user.run(["MSET", "x" * 1024, "1", "x" * 1023 + "y", "1", "\xff\xff", "1", "\xff\xff\xff", "1"], "DBSIZE", "KEYS *")
    for options in ([], ["MATCH", "k3.*"], ["MATCH", "*7", "COUNT", "100"], ["COUNT", "100000", "TYPE", "STRING"],
                    ["MATCH", "x*", "COUNT", "1"], ["MATCH", "x" * 1024], ["MATCH", "\xff*", "COUNT", "1"]):
        user.scan(*options)
    many = [f"k{part}.{i}" for part in range(25) for i in range(200)]
    user.run(["MGET", *many], ["EXISTS", *many], ["DEL", *many], "DBSIZE")


def subscriptions(version):
    user = Pair(version)
    user.script("UNSUBSCRIBE; PUNSUBSCRIBE; UNSUBSCRIBE x; SUBSCRIBE; SUBSCRIBE a; SUBSCRIBE a; PSUBSCRIBE a*; PING; PING x")
    user.script("GET a; NOSUCH; UNSUBSCRIBE b; UNSUBSCRIBE; UNSUBSCRIBE; PUNSUBSCRIBE a*; GET a; PING")
    user.run("SUBSCRIBE a b c")
    user.expect(2)
    user.run("GET a", "RESET", "GET a")


class Listener(Pair):
    """Subscribes to all events of keys, and to some of them by name."""

    def __init__(self, version):
        super().__init__(version)
        self.run("PSUBSCRIBE __key*@0__:*", "SUBSCRIBE __keyspace@0__:a", "SUBSCRIBE __keyevent@0__:del")

    def compare_until(self, word):
        found = []
        for link in self.links:
            found.append([link.receive()])
            while not any(str(text).endswith(word) for _, text in found[-1][-1][1]):
                found[-1].append(link.receive())
        for ours, theirs in itertools.zip_longest(*found):
            require_same(ours, theirs)


def notifications(version, classes):
    user = Pair(version)
    user.run("FLUSHALL", ["CONFIG", "SET", "notify-keyspace-events", classes])
    listener = Listener(version)
    user.script("""SET a 1; SET a 2 EX 1000; INCR a; DECRBY a 2; APPEND a x; PERSIST a; PERSIST a; EXPIRE a 1000; SETNX a 1
        DEL a none; DEL none; MSET b 1 a 2; GETSET a 3; GETEX a EX 1000; GETEX a PERSIST; GETDEL a; EXPIRE b -1; INCR n
        APPEND s x; SETEX t 1000 v; EXPIRE none 1; INCR s; MULTI; SET z 1; INCR n; APPEND s y; DEL t; EXEC; SET last 1; DEL last""")
    listener.compare_until("last")
    if "A" in classes:
        user.run("SET brief 1 EX 1000", "PEXPIRE brief 30")
        listener.compare_until("expired")
        user.run("GET brief", "TTL brief")
    user.run(["CONFIG", "SET", "notify-keyspace-events", ""])


class Requests:
    """Draws requests for a few keys."""

    def __init__(self, seed, is_for_events):
        self.draw = random.Random(seed)
        self.is_for_events = is_for_events
        self.times = self.draw.sample(range(1000, 10_000_000, 1000), 5000)

    def key(self):
        return self.draw.choice(["a", "b", "ab", "a*", "\xe4\x00\r\n"])

    def value(self):
        return self.draw.choice(["", "0", "1", "-7", "42", "x", "1.5", "9223372036854775807", "-9223372036854775808"])

    def time(self, unit, may_be_over=False):
        if self.draw.random() < 0.1:
            return self.draw.choice(["0", "-1", "x"] + (["1"] if may_be_over and unit.endswith("AT") else []))
        return str((self.times.pop() + (NOW if unit.endswith("AT") else 0)) * (1000 if unit.startswith("P") else 1))

    def some(self, *words):
        return self.draw.sample(words, self.draw.choice([0, 0, 1, 1, 2]))

    def pattern(self):
        return "".join(self.draw.choices("ab**?[]^-\\", k=self.draw.randint(1, 5)))

    def on_objects(self):
        key, value, pick = self.key, self.value, self.draw.choice
        unit = pick(["EX", "PX", "EXAT", "PXAT"])
        keys = [key() for _ in range(self.draw.randint(1, 4))]
        expire = {"EX": "EXPIRE", "PX": "PEXPIRE", "EXAT": "EXPIREAT", "PXAT": "PEXPIREAT"}[unit]
        if self.is_for_events:
            keys = list(dict.fromkeys(keys))
        return pick([
            [pick(["GET", "GETDEL", "STRLEN", "TYPE", "TTL", "TTL", "PTTL", "PERSIST"]), key()],
            [pick(["INCR", "DECR", "TTL", "GET"]), key()],
            [pick(["INCRBY", "DECRBY", "APPEND", "GETSET", "SETNX"]), key(), value()],
            ["GET", key()] if self.is_for_events else ["INCRBYFLOAT", key(), value()],
            ["SET", key(), value(), *self.some("NX", "XX", "GET", "GET" if self.is_for_events else "KEEPTTL")],
            ["SET", key(), value(), *self.some("NX", "XX", "GET", "KEEPTTL"), unit, self.time(unit)],
            pick([["SETEX", key(), self.time("EX"), value()], ["PSETEX", key(), self.time("PX"), value()]]),
            [expire, key(), self.time(unit, True), *self.some("NX", "XX", "GT", "LT")],
            ["GETEX", key(), *pick([[], ["PERSIST"], [unit, self.time(unit, True)]])],
            [pick(["MGET", "EXISTS", "DEL"]), *keys],
            [pick(["MSET", "MSETNX"]), *(word for each in keys for word in (each, value()))],
        ])

    def several(self, most):
        return [self.on_objects() for _ in range(self.draw.randint(0, most))]


def random_sequence(seed):
    history.append(f"seed {seed}")
    requests = Requests(seed, False)
    draw = requests.draw
    user, other = Pair(2 + seed % 2), Pair()
    user.run("FLUSHALL")
    for _ in range(60):
        user.run(*requests.several(6), ["KEYS", requests.pattern()], "DBSIZE")
        if draw.random() < 0.5:
            # One request in between cannot both create and erase a key, which only Redis would notice.
            user.run(["WATCH", requests.key(), requests.key()])
            draw.choice([user, other]).run(requests.on_objects())
        user.run("MULTI", *requests.several(8), "EXEC" if draw.random() < 0.9 else "DISCARD")
    user.scan("COUNT", "1")


def random_events(seed):
    history.append(f"events of seed {seed}")
    requests = Requests(seed, True)
    user = Pair()
    user.run("FLUSHALL", "CONFIG SET notify-keyspace-events KEAn")
    listener = Listener(2 + seed % 2)
    for _ in range(200):
        user.run(requests.on_objects())
    user.run("SET last 1")
    listener.compare_until("last")


def main(port, redis_socket, first_seed, seeds):
    servers[:] = (socket.AF_INET, ("127.0.0.1", port)), (socket.AF_UNIX, redis_socket)
    for protocol in (2, 3):
        written_cases(protocol)
        subscriptions(protocol)
        for letters in ("KEA", "KEAn", "Kg", "E$"):
            notifications(protocol, letters)
    for number in range(first_seed, first_seed + seeds):
        random_sequence(number)
        random_events(number)
    print(f"{compared} replies and notifications are the same")


if __name__ == "__main__":
    main(int(sys.argv[1]), sys.argv[2], int(sys.argv[3]), int(sys.argv[4]))
