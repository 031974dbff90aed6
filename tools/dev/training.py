#!/usr/bin/env -S python3 -B
"""Gives an instrumented command the work that its profile should show. `./dev tune` runs it.

Arguments: the command, and an empty folder. Three agents on loopback serve the library's client and clients of Redis,
first in memory and then on disks. An agent writes its counts when it ends.
"""
import contextlib
import json
import random
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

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


class Agent:
    def __init__(self, program: str, folder: Path, options: list[str]) -> None:
        folder.mkdir(exist_ok=True)
        self.program = program
        self.selection = ["--cluster", "training", "--name", folder.name, "--socket", str(folder / "socket")]
        self.events = folder / "events"
        with self.events.open("w") as events:
            self.process = subprocess.Popen(
                [program, "agent", *self.selection, "--no-discovery", "--bind", "127.0.0.1:0", "--redis", "127.0.0.1:0",
                 "-o", "jsonl", *options], stdout=events)

    def ask(self, *words: str) -> None:
        subprocess.run([self.program, *words, *self.selection, "--timeout", f"{PATIENCE_SECONDS}s"],
                       stdout=subprocess.DEVNULL, check=True)

    def address(self, name: str) -> str:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while "\n" not in (printed := self.events.read_text()):
            if self.process.poll() is not None or time.monotonic() > deadline:
                raise RuntimeError("an agent has not started; its log is above")
            time.sleep(0.01)
        return str(json.loads(printed.splitlines()[0])[name])

    def connect(self) -> socket.socket:
        host, port = self.address("redis").split(":")
        link = socket.create_connection((host, int(port)), PATIENCE_SECONDS)
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return link


@contextlib.contextmanager
def chain(program: str, folder: Path, length: int, on_disk: bool) -> Iterator[list[Agent]]:
    folder.mkdir(exist_ok=True)
    agents: list[Agent] = []
    try:
        for name in "abc"[:length]:
            storage = ["--dir", str(folder / name / "data")] if on_disk else ["--in-memory"]
            seeds = ["--seed", agents[0].address("membership")] if agents else []
            agents.append(Agent(program, folder / name, ["--expect", str(length), "--preset", "lan", *storage, *seeds]))
        for each in agents:
            each.ask("status", "--wait")
        yield agents
        for each in agents:
            each.ask("leave", "--force")
            each.process.wait(PATIENCE_SECONDS)
    finally:
        for each in agents:
            each.process.kill()
            each.process.wait()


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
        links = [agent.connect() for _ in range(clients)]
        until = time.monotonic() + SECONDS_FOR_A_LOAD / len(agents)
        while time.monotonic() < until:
            exchange(links, requests)
        for link in links:
            link.close()


def serve_clients(agents: list[Agent]) -> None:
    for load in NATIVE_LOADS:
        agents[0].ask("bench", *load.split(), "--duration", f"{SECONDS_FOR_A_LOAD:.0f}s")
    for mix in REDIS_MIXES:
        for clients, depth in ((1, 1), (16, 1), (1, 64)):
            use_redis_port(agents, mix, clients, depth)


def main(program: str, folder: Path) -> None:
    for name, on_disk in (("memory", False), ("disk", True)):
        with chain(program, folder / name, 3, on_disk) as agents:
            serve_clients(agents)
    # A checkpoint, and a restart that loads it.
    with chain(program, folder / "alone", 1, True) as (agent,), agent.connect() as link:
        for _ in range(2500):
            exchange([link], lambda: [[b"SET", b"key%09d" % random.randrange(10**9), VALUE] for _ in range(256)])
    with chain(program, folder / "alone", 1, True):
        pass


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]))
