"""Uses an agent as clients of Redis do. Arguments: its port for them, its process id."""

import socket
import sys

import redis
from disturbances import check, disturb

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


def greeted():
    link = connect()
    link.sendall(b"PING\r\n")
    check(link.recv(100) == b"+PONG\r\n", "another client can connect")
    return link


user = redis.Redis(port=port, socket_timeout=30)
objects(user)
late_replies()
disturb(agent, greeted, lambda: user.get("k"), b"GET large\r\n",
        b"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1000000\r\n" + b"x" * 500_000, idle_mebibytes=60)
