#!/usr/bin/env -S python3 -B
"""Gives an instrumented command the work that its profile should show. `./dev tune` runs it.

Arguments: the command, and an empty folder. Three agents on loopback serve the library's client and clients of Redis,
first in memory and then on disks. An agent writes its counts when it ends.
"""
import contextlib
import random
import socket
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))
from harness import Agent, Cluster, Processes  # noqa: E402

SECONDS_FOR_A_LOAD = 1.0
PATIENCE_SECONDS = 120
VALUE = b"v" * 100
END = b"*2\r\n$4\r\nECHO\r\n$3\r\nend\r\n"

Request = list[bytes]
Mix = Callable[[bytes], list[Request]]

NATIVE_LOADS = [
    f"--workload {workload} --clients {clients} --depth {depth}"
    for workload in ("update=100", "c", "read-mostly") for clients, depth in ((1, 1), (16, 1), (1, 64))
] + ["--workload a --clients 1 --depth 4 --value-size 1048576 --objects 16"]

REDIS_MIXES: list[Mix] = [
    lambda key: [[b"SET", key, VALUE]],
    lambda key: [[b"SET", key, VALUE], [b"WAIT", b"2", b"0"]],
    lambda key: [[b"GET", key]],
    lambda key: [[b"SET", key, VALUE, b"PX", b"500"], [b"INCR", b"n" + key], [b"MGET", key, b"n" + key],
                 [b"MULTI"], [b"APPEND", key, b"x"], [b"EXEC"], [b"DEL", key]],
]


def ask(agent: Agent, *words: str) -> None:
    agent.run(*words, "--timeout", f"{PATIENCE_SECONDS}s", timeout=2 * PATIENCE_SECONDS)


def connect(agent: Agent) -> socket.socket:
    link = socket.create_connection(agent.endpoint("redis"), PATIENCE_SECONDS)
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return link


@contextlib.contextmanager
def chain(program: str, folder: Path, length: int, on_disk: bool) -> Iterator[list[Agent]]:
    options = ["--expect", str(length), "--preset", "lan", "--redis", "127.0.0.1:0", "-o", "jsonl",
               *([] if on_disk else ["--in-memory"])]
    with Processes(folder) as processes:
        cluster = Cluster(Agent(processes, name, program, options, has_directory=on_disk) for name in "abc"[:length])
        cluster.start()
        for each in cluster:
            ask(each, "status", "--wait")
        yield cluster.nodes
        for each in cluster:
            ask(each, "leave", "--force")
            each.wait(PATIENCE_SECONDS)


def encode(requests: list[Request]) -> bytes:
    return b"".join(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)
                    for words in requests)


def read_replies(link: socket.socket, until: Callable[[bytes], bool]) -> None:
    replies = b""
    while not until(replies):
        more = link.recv(1 << 16)
        replies += more
        if not more or b"\r\n-" in b"\r\n" + replies:
            raise RuntimeError(f"an agent has refused a request: {replies[:300]!r}")


def exchange(links: list[socket.socket], requests: Callable[[], list[Request]]) -> None:
    """Sends requests on each connection, and waits for all replies. An ECHO marks the end of a long pipeline."""
    batches = [requests() for _ in links]
    for link, batch in zip(links, batches):
        link.sendall(encode(batch) + (END if len(batch) > 2 else b""))
    for link, batch in zip(links, batches):
        if len(batch) > 2:
            read_replies(link, lambda replies: replies.endswith(b"end\r\n"))
        else:
            read_replies(link, lambda replies: replies.count(b"\n") >= len(batch))


def use_redis_port(agents: list[Agent], mix: Mix, clients: int, depth: int) -> None:
    def requests() -> list[Request]:
        return [each for _ in range(depth) for each in mix(b"key%07d" % random.randrange(10_000))]

    for agent in agents:
        links = [connect(agent) for _ in range(clients)]
        until = time.monotonic() + SECONDS_FOR_A_LOAD / len(agents)
        while time.monotonic() < until:
            exchange(links, requests)
        for link in links:
            link.close()


def serve_clients(agents: list[Agent]) -> None:
    for load in NATIVE_LOADS:
        ask(agents[0], "bench", *load.split(), "--duration", f"{SECONDS_FOR_A_LOAD:.0f}s")
    for mix in REDIS_MIXES:
        for clients, depth in ((1, 1), (16, 1), (1, 64)):
            use_redis_port(agents, mix, clients, depth)


def main(program: str, folder: Path) -> None:
    for name, on_disk in (("memory", False), ("disk", True)):
        with chain(program, folder / name, 3, on_disk) as agents:
            serve_clients(agents)
    # A checkpoint, and a restart that loads it.
    with chain(program, folder / "alone", 1, True) as (agent,), connect(agent) as link:
        for _ in range(2500):
            exchange([link], lambda: [[b"SET", b"key%09d" % random.randrange(10**9), VALUE] for _ in range(256)])
    with chain(program, folder / "alone", 1, True):
        pass


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]))
