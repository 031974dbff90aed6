"""A primary of Valkey or Redis with its replicas."""

import socket
from collections.abc import Sequence
from pathlib import Path
from typing import Any, BinaryIO

from .addresses import free_port, own_host
from .checks import TIMEOUT
from .processes import Process, Processes, Word


def _read_reply(stream: BinaryIO) -> Any:
    line = stream.readline().decode()
    kind, text = line[:1], line[1:-2]
    if kind in ("", "-"):
        raise ConnectionError(text or "the server closed the connection")
    if kind == "*":
        return [_read_reply(stream) for _ in range(int(text))]
    if kind == "$":
        return None if text == "-1" else stream.read(int(text) + 2)[:-2].decode(errors="replace")
    return int(text) if kind == ":" else text


class RedisServer(Process):
    def __init__(self, processes: Processes, name: str) -> None:
        super().__init__(processes, name)
        self.host, self.port, self.directory = own_host(), free_port(), processes.folder / name
        self.url = f"redis://{self.host}:{self.port}"

    def ask(self, *commands: str) -> Any:
        """Sends inline commands on a new connection, and returns the last reply. An error reply raises an OSError."""
        with socket.create_connection((self.host, self.port), TIMEOUT) as link, link.makefile("rb") as stream:
            link.sendall("".join(f"{command}\r\n" for command in commands).encode())
            return [_read_reply(stream) for _ in commands][-1]


class Redis:
    """Servers that keep their addresses and directories across restarts. They are not started yet."""

    def __init__(self, processes: Processes, program: str | Path, replicas: int = 0, *,
                 options: Sequence[Word] = ()) -> None:
        self.members = [RedisServer(processes, f"redis{i}") for i in range(1 + replicas)]
        self.primary, *self.replicas = self.members
        for member in self.members:
            member.words = [program, "--bind", member.host, "--port", member.port, "--dir", member.directory,
                            "--protected-mode", "no", "--save", "", "--repl-diskless-sync-delay", 0, *options]
        for replica in self.replicas:
            replica.words += ["--replicaof", self.primary.host, self.primary.port]

    def start(self) -> None:
        """Launches the servers, and waits until all replicas acknowledge writes and have their append-only files."""
        for member in self.members:
            member.directory.mkdir(exist_ok=True)
            member.launch()
            member.wait_until(f"{member.name} answers", lambda: bool(member.ask("PING")))
        count = len(self.replicas)
        self.primary.wait_until("the replicas acknowledge writes",
                                lambda: int(self.primary.ask("SET probe 1", "DEL probe", f"WAIT {count} 100")) == count)
        idle = {"aof_rewrite_in_progress:0", "aof_rewrite_scheduled:0"}
        for replica in self.replicas:
            replica.wait_until(f"{replica.name} is idle", lambda: idle <= set(replica.ask("INFO persistence").split()))
