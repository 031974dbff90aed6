"""Uses an agent as clients of Redis do. Arguments: its port for them, its process id."""

import contextlib
import os
import pathlib
import signal
import socket
import struct
import sys
from concurrent.futures import ThreadPoolExecutor

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tools"))
import redis  # noqa: E402
from disturbances import RedisPort, check_memory  # noqa: E402
from harness import check, wait_until  # noqa: E402

port, agent = int(sys.argv[1]), sys.argv[2]


def connect():
    return socket.create_connection(("127.0.0.1", port))


def objects(client):
    check(client.set("k", "v"), "SET")
    check(client.get("k") == b"v", "GET")
    check(client.set("k", "w", nx=True) is None, "SET NX leaves an object as it is")
    check(client.set("k", "w", xx=True, get=True) == b"v", "SET XX GET returns the old value")
    check(client.mget("k", "none") == [b"w", None], "MGET")
    with client.pipeline(transaction=False) as many:
        for i in range(1000):
            many.set(f"p{i}", i)
        for i in range(1000):
            many.get(f"p{i}")
        check(many.execute()[1000:] == [b"%d" % i for i in range(1000)], "a pipeline")
    check(client.delete(*(f"p{i}" for i in range(1000)), "none", "") == 1000, "DEL counts what existed")
    large = b"x" * 1_000_000
    check(client.set("large", large) and client.get("large") == large, "a large value")
    with client.pipeline(transaction=False) as many:
        for _ in range(30):
            many.set("large", large).get("large")
        check(many.execute() == [True, large] * 30, "a pipeline that is larger than the buffers of its connection")
    try:
        client.lpush("k", "v")
        check(False, "an unknown command is an error")
    except redis.ResponseError as refused:
        check("artillery supports" in str(refused), "an unknown command names the others")


def transactions(client):
    check(client.pipeline().set("t", 1, ex=100).incr("t").get("t").execute() == [True, 2, b"2"], "a transaction")
    check(0 < client.ttl("t") <= 100, "INCR keeps the expiry")
    many = {f"m{i}": i for i in range(1000)}
    check(client.mset(many), "MSET of 1,000 keys")
    with client.pipeline() as steps:
        for key in many:
            steps.incr(key)
        check(steps.execute() == list(range(1, 1001)), "a default pipeline of 1,000 commands")
    client.delete(*many)
    client.mset({"from": 0, "to": 0})

    def transfer(steps):
        have = int(steps.get("from"))
        steps.multi()
        steps.set("from", have - 1).incr("to")

    def work(_):
        for _ in range(25):
            client.transaction(transfer, "from")
            client.pipeline().incr("hits").expire("hits", 100).execute()
            client.incr("plain")
            check(sum(map(int, client.mget("from", "to"))) == 0, "MGET sees a transaction as a whole")

    with ThreadPoolExecutor(8) as clients:
        list(clients.map(work, range(8)))
    check(client.mget("from", "to", "hits", "plain") == [b"-200", b"200", b"200", b"200"], "no update is lost")


def figures(client):
    client.flushdb()
    check("db0" not in client.info("keyspace"), "an empty database has no line in INFO")
    client.pipeline().mset({f"f{i}": i for i in range(99)}).set("brief", 1, ex=1000).execute()
    shown = client.info()
    check(shown["db0"] == {"keys": 100, "expires": 1, "avg_ttl": 0}, "INFO counts the keys")
    check(shown["used_memory"] > 0 and shown["total_commands_processed"] > 4, "INFO counts memory and commands")
    with greeted() as other:
        check("%s:%d" % other.getsockname() in [each["addr"] for each in client.client_list()], "CLIENT LIST")
    client.flushdb()


def scans(client):
    client.mset({f"s{i}": i for i in range(200)})
    seen = []
    for key in client.scan_iter(match="s*", count=7):
        seen.append(key)
        client.delete(key)
    check(seen == sorted(b"s%d" % i for i in range(200)), "a scan returns each key once while keys are erased")


def is_reset(link):
    """Does not read: the agent publishes in steps, and a reader could keep up with them."""
    try:
        link.sendall(b"PING\r\n")
    except ConnectionError:
        return True
    return False


def notifications(client):
    client.config_set("notify-keyspace-events", "KEA")
    with client.pubsub() as events:
        events.subscribe("__keyevent@0__:expired")
        check(events.get_message(timeout=30)["type"] == "subscribe", "SUBSCRIBE")
        client.set("brief", 1, px=20)
        check(events.get_message(timeout=30)["data"] == b"brief", "an object expires")
    with connect() as deaf:
        deaf.settimeout(30)
        deaf.sendall(b"PSUBSCRIBE " + b" ".join(b"*" * stars for stars in range(1, 41)) + b"\r\n")
        check(deaf.recv(1), "PSUBSCRIBE")
        for _ in range(4):
            client.mset({f"{i:01000}": 1 for i in range(250)})
        wait_until("a subscriber that does not read is disconnected", lambda: is_reset(deaf))
    client.config_set("notify-keyspace-events", "")


def many_subscribers(client):
    """Their notifications leave in turns. They read only at the end, so the system takes a part of some messages."""
    client.config_set("notify-keyspace-events", "E$")
    links = [greeted() for _ in range(12)]
    readers = [each.makefile("rb") for each in links]
    for link, reader in zip(links, readers):
        link.settimeout(30)
        link.sendall(b"SUBSCRIBE __keyevent@0__:set\r\n")
        check(reader.read(48).endswith(b":1\r\n"), "SUBSCRIBE")
    expected = b""
    for batch in range(50):
        keys = [b"%0500d%0500d" % (batch, i) for i in range(100)]
        client.mset(dict.fromkeys(keys, 1))
        expected += b"".join(b"*3\r\n$7\r\nmessage\r\n$18\r\n__keyevent@0__:set\r\n$1000\r\n%s\r\n" % key for key in keys)
    for link, reader in zip(links, readers):
        with link, reader:
            check(reader.read(len(expected)) == expected, "each of many subscribers gets each event once, in order")
    client.config_set("notify-keyspace-events", "")


def many_writers():
    """Their replies leave in turns. Meanwhile, other writers reset their connections or close their half."""
    with contextlib.ExitStack() as stack:
        stack.callback(os.kill, int(agent), signal.SIGCONT)
        links = [stack.enter_context(greeted()) for _ in range(40)]
        readers = [stack.enter_context(each.makefile("rb")) for each in links]
        for count in range(1, 51):
            gone, half = greeted(), greeted()
            os.kill(int(agent), signal.SIGSTOP)  # so that it finds all requests at once
            for i, link in enumerate(links):
                link.settimeout(30)
                link.sendall(b"INCRBY w%d %d\r\n" % (i, i + 1))
                if i == 20:
                    gone.sendall(b"SET gone 1\r\n")
                    half.sendall(b"SET half 1\r\n")
            gone.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            gone.close()
            half.shutdown(socket.SHUT_WR)
            os.kill(int(agent), signal.SIGCONT)
            replies = [each.readline() for each in readers]
            check(replies == [b":%d\r\n" % (count * (i + 1)) for i in range(40)], "each writer gets its own reply, once")
            with half, half.makefile("rb") as rest:
                half.settimeout(30)
                check(rest.read() == b"+OK\r\n", "a writer that has closed its half gets its reply, and then the end")


def replies_to(requests, ends=True):
    """Sends requests, and returns all that arrives until the agent closes the connection."""
    with connect() as link:
        link.settimeout(30)
        link.sendall(requests)
        if ends:
            link.shutdown(socket.SHUT_WR)
        return link.makefile("rb").read()


def late_replies():
    """A connection lasts while its requests wait for the chain, also if the agent reads nothing from it meanwhile."""
    check(replies_to(b"SET a 1\r\n") == b"+OK\r\n", "a reply after the client has closed its half")
    check(replies_to(b"SET a 1\r\nQUIT\r\n", ends=False) == b"+OK\r\n" * 2, "replies before QUIT")
    largest = b"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1048576\r\n" + b"x" * 1048576 + b"\r\n"
    check(replies_to(largest * 3) == b"+OK\r\n" * 3, "values of the largest size")
    check(replies_to(b"SET a 1\r\n" * 3000) == b"+OK\r\n" * 3000, "more requests than the agent handles at once")


def unread_replies(client):
    """Requests are carried out although their client closes the connection without reading a reply."""
    with connect() as link:
        link.sendall(b"CLIENT SETNAME gone\r\n" + b"INCR unread\r\n" * 100)
    wait_until("all requests of a closed connection are carried out", lambda: client.get("unread") == b"100")
    wait_until("the connection ends", lambda: all(each["name"] != "gone" for each in client.client_list()))


def greeted():
    link = connect()
    link.sendall(b"PING\r\n")
    check(link.recv(100) == b"+PONG\r\n", "another client can connect")
    return link


user = redis.Redis(port=port, socket_timeout=30)
figures(user)
objects(user)
transactions(user)
scans(user)
notifications(user)
many_subscribers(user)
many_writers()
late_replies()
unread_replies(user)
user.set("k", "value")
check_memory(agent, RedisPort(("127.0.0.1", port)))
