"""Clients that do nothing, never read, or send half a request must take little memory, and must not block others.

Arguments: the command, and its number of threads. This script tests the replica's port, and redis_clients.py the other.
bench/crowded_ports.py measures how much they delay others.
"""

import contextlib
import pathlib
import resource
import socket
import struct
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tools"))
from harness import TIMEOUT, Agent, Processes, check  # noqa: E402

READ, READ_REPLY = 7, 8


def framed(body):
    return struct.pack("<I", len(body)) + body


def next_frame(link):
    return link.recv(struct.unpack("<I", link.recv(4, socket.MSG_WAITALL))[0], socket.MSG_WAITALL)


class ReplicaPort:
    """See docs/internals/wire-format.md."""

    IDLE_MIB_MAX, LARGE_SIZE = 120, 100_000
    HALF_WRITE = struct.pack("<I", 1_000_000) + b"x" * 500_000

    def __init__(self, agent):
        self.address, self.epoch = agent.endpoint("replication"), agent.status()["chain"]["epoch"]
        self.tag = self._greet(bytes(4))[1][5:9]  # a replica names its cluster's tag when it refuses another one

    def _greet(self, cluster_tag):
        link = socket.create_connection(self.address)
        link.sendall(framed(b"\xa7\x01\x61\x00\x00" + cluster_tag + struct.pack("<BBBQ32x", 1, 1, 0, 1)))
        return link, next_frame(link)

    def connect(self):
        link, welcome = self._greet(self.tag)
        check(welcome[11] == 0, "a client is refused")
        return link

    def request(self, key):
        return framed(struct.pack("<B3xQBB", READ, self.epoch, 1, 0) + key)

    def read(self, link):
        link.sendall(self.request(b"k"))
        reply = next_frame(link)
        check(reply[0] == READ_REPLY and reply.endswith(b"value"), "a read does not return the value")


class RedisPort:
    IDLE_MIB_MAX, LARGE_SIZE = 60, 1_000_000
    HALF_WRITE = b"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1000000\r\n" + b"x" * 500_000

    def __init__(self, address):
        self.address = address

    def connect(self):
        link = socket.create_connection(self.address)
        link.sendall(b"PING\r\n")
        check(link.recv(100) == b"+PONG\r\n", "a client is refused")
        return link

    def request(self, key):
        return b"GET %s\r\n" % key

    def read(self, link):
        link.sendall(self.request(b"k"))
        check(link.recv(11, socket.MSG_WAITALL) == b"$5\r\nvalue\r\n", "a read does not return the value")


@contextlib.contextmanager
def serving(program, threads, kind):
    """Yields an agent with the objects `k` and `large`, and its port of this kind."""
    with Processes() as processes:
        agent = Agent(processes, "a", program, ["--no-discovery", "--threads", threads, "-o", "jsonl"],
                      has_directory=False, prefix=["prlimit", "--nofile=1024:"])  # the usual limit, which it raises
        agent.start(*(["--redis", "127.0.0.1:0"] if kind is RedisPort else []))
        for key, value in (("k", b"value"), ("large", b"x" * kind.LARGE_SIZE)):
            check(agent.ask("put", value, key=key, timeout_ms=1000 * TIMEOUT)["ok"], "a write fails")
        yield agent, RedisPort(agent.endpoint("redis")) if kind is RedisPort else ReplicaPort(agent)


def idle_clients(port):
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    # Each end of a connection is an open file, in this process and in the agent. The agent keeps some for its node.
    return [port.connect() for _ in range(min(10_000, files * 2 // 3 - 600))]


def faulty_clients(port):
    deaf, half = port.connect(), port.connect()
    deaf.settimeout(0.5)
    with contextlib.suppress(TimeoutError):
        while True:
            deaf.sendall(port.request(b"large") * 1000)
    half.sendall(port.HALF_WRITE)
    return [deaf, half]


def check_memory(pid, port):
    def mebibytes_after_reads():
        for _ in range(1000):
            port.read(user)
        return int(pathlib.Path(f"/proc/{pid}/statm").read_text().split()[1]) * resource.getpagesize() / 2**20

    user, clients = port.connect(), []
    before = mebibytes_after_reads()
    for connect, most in (idle_clients, port.IDLE_MIB_MAX), (faulty_clients, port.IDLE_MIB_MAX + 20):
        clients += connect(port)
        taken = mebibytes_after_reads() - before
        print(f"{type(port).__name__}: {len(clients)} clients take {taken:.0f} MiB")
        check(taken < most, f"the clients take {taken:.0f} MiB: expected less than {most}")


if __name__ == "__main__":
    with serving(*sys.argv[1:3], ReplicaPort) as (replica, its_port):
        check_memory(replica.pid, its_port)
