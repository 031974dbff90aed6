"""One node as a process."""

import json
import os
import shutil
import subprocess
from collections.abc import Container, Sequence
from pathlib import Path
from typing import Any

from .checks import TIMEOUT, check
from .connection import Connection, Json
from .processes import Process, Processes, Word, run


class Agent(Process):
    """An `artillery agent` of any release, which keeps its directory and its socket across restarts.

    `program` is the command `artillery`. To run an embedded node instead, set `words` to its whole command line; it
    must serve `socket`. `how` has the keyword arguments of `Process`."""

    def __init__(self, processes: Processes, name: str, program: str | Path, options: Sequence[Word] = (), *,
                 has_directory: bool = True, **how: Any) -> None:
        super().__init__(processes, name, **how)
        self.program, self.options, self.has_directory = program, list(options), has_directory
        self.directory, self.socket = processes.folder / name, processes.folder / f"{name}.sock"
        self.id = ""  # set by `wait_for_start`
        self.host, self.port, self.replication_port = "", 0, 0
        self.seeds: list[str] = []
        # With the default name, it could join the agents of another script, or of the user, through a reused port.
        self.environment.setdefault("ARTILLERY_CLUSTER", f"test-{os.getpid()}")

    @property
    def address(self) -> str:
        """The membership address. Without a fixed `host`, the agent needs `-o jsonl` to report it."""
        return f"{self.host}:{self.port}" if self.host else str(self.event("ready")["membership"])

    def command_line(self) -> list[Word]:
        words: list[Word] = [self.program, "agent", "--name", self.name, "--socket", self.socket]
        if self.has_directory:
            words += ["--dir", self.directory]
        if self.host:
            words += ["--bind", self.address, "--replication-port", self.replication_port]
        return self.words or [*words, *(f"--seed={seed}" for seed in self.seeds), *self.options]

    def start(self, *options: Word) -> None:
        self.launch(*options)
        self.wait_for_start()

    def wait_for_start(self) -> None:
        """Returns when the node answers at its socket, which is before it is a replica."""
        def running_id() -> str | None:
            status = self.status()
            return status["id"] if status.get("running") else None

        self.id = self.wait_until(f"{self.name} answers", running_id)

    def wipe(self) -> None:
        """Deletes the data directory."""
        shutil.rmtree(self.directory)

    def connect(self, timeout: float = TIMEOUT + 5) -> Connection:
        return Connection(self.socket, timeout)

    def ask(self, op: str, body: bytes | None = None, **members: object) -> Json:
        """Sends one request on a new connection."""
        with self.connect() as connection:
            return connection.ask(op, body, **members)

    def status(self) -> Json:
        return self.ask("status")

    def metric(self, name: str) -> float:
        """Returns the sum over all labels."""
        values: list[float] = [each["value"] for each in self.ask("metrics")["metrics"] if each["name"] == name]
        check(values, f"{self.name} has no metric {name}")
        return sum(values)

    def command(self, *words: Word) -> list[Word]:
        """Returns the command line of `artillery WORDS` at this node."""
        own = words.index("--") if "--" in words else len(words)
        return [self.program, *words[:own], "--socket", self.socket, *words[own:]]

    def run(self, *words: Word, codes: Container[int] | None = (0,), **how: Any) -> subprocess.CompletedProcess[str]:
        """Runs `artillery WORDS` at this node, without `prefix`. The other arguments are those of `harness.run`."""
        return run(*self.command(*words), codes=codes, **how)

    def printed(self, *words: Word, **how: Any) -> str:
        """Like `run`. Returns standard output, followed by standard error."""
        done = self.run(*words, **how)
        return done.stdout + done.stderr

    def run_json(self, *words: Word, **how: Any) -> Any:
        """Like `run` with `-o json`. Returns the parsed output, or None if it is empty."""
        return json.loads(self.run(*words, "-o", "json", **how).stdout or "null")

    def events(self, *kinds: str) -> list[Json]:
        """Returns the events of these kinds since the latest launch. The agent needs `-o jsonl`."""
        return [json.loads(line) for line in self.output().split("\n")[:-1]
                if line.startswith("{") and any(f'"event":"{kind}"' in line for kind in kinds)]

    def event(self, kind: str, **member: object) -> Json:
        """Waits for the first event of this kind, optionally about a member with these fields."""
        def find() -> Json | None:
            return next((one for one in self.events(kind) if member.items() <= one.get("member", {}).items()), None)

        return self.wait_until(f"{self.name} reports {kind} {member or ''}", find)

    def endpoint(self, service: str) -> tuple[str, int]:
        """Returns where the agent serves "redis" or "http". The agent needs `-o jsonl`."""
        host, port = self.event("ready")[service].rsplit(":", 1)
        return host, int(port)
