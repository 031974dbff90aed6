"""Disturbs an agent at its replica's port (docs/internals/wire-format.md). Arguments: the command, the agent's process id."""

import json
import socket
import struct
import subprocess
import sys

from disturbances import check, disturb

artillery, agent = sys.argv[1:]
status = json.loads(subprocess.check_output([artillery, "status", "-o", "json"]))
port, epoch = int(status["replication"].split(":")[1]), status["chain"]["epoch"]
READ, READ_REPLY = 7, 8


def framed(body):
    return struct.pack("<I", len(body)) + body


def next_frame(link):
    return link.recv(struct.unpack("<I", link.recv(4, socket.MSG_WAITALL))[0], socket.MSG_WAITALL)


def greet(cluster_tag):
    """Returns a new connection of a client, and the replica's answer."""
    link = socket.create_connection(("127.0.0.1", port))
    link.settimeout(None)
    link.sendall(framed(b"\xa7\x01\x61\x00\x00" + cluster_tag + struct.pack("<BBBQ32x", 1, 1, 0, 1)))
    return link, next_frame(link)


# A replica names its cluster's tag when it refuses another one.
tag = greet(bytes(4))[1][5:9]


def connect():
    link, welcome = greet(tag)
    check(welcome[11] == 0, "a client is welcome")
    return link


def request(key):
    return framed(struct.pack("<B3xQBB", READ, epoch, 1, 0) + key)


def read():
    user.sendall(request(b"k"))
    reply = next_frame(user)
    check(reply[0] == READ_REPLY and reply.endswith(b"value"), "a read returns the value")


for key, value in (("k", "value"), ("large", "x" * 100_000)):
    subprocess.run([artillery, "put", key, value], check=True, stdout=subprocess.DEVNULL)
user = connect()
disturb(agent, connect, read, request(b"large"), struct.pack("<I", 1_000_000) + b"x" * 500_000, idle_mebibytes=120)
