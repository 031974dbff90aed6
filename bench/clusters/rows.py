"""The systems that these benchmarks compare, and their figures as the rows of docs/internals/result-format.md."""
import re
import shutil
from collections.abc import Mapping
from typing import Literal

import results
from harness import run

OURS, BASELINE = "artillery", "baseline"
RAFT, RAFT_BATCHED, ETCD_PEER = "libraft", "libraft, batched", "etcd"


def guarantees(awaited: int, is_linearizable: bool = True, servers: int = 3) -> str:
    """Has the same words as `guarantees_text` in bench/peers/storage/servers.hpp."""
    return (f"Writes wait for {awaited} of {servers} servers, after fsync. "
            f"Reads are {'' if is_linearizable else 'not '}linearizable.")


PEERS = (dict.fromkeys([RAFT, RAFT_BATCHED, ETCD_PEER], guarantees(2))
         | dict.fromkeys(["Valkey Cluster", "Redis Cluster", "Valkey", "Redis"],
                         guarantees(3, is_linearizable=False)))

Target = dict[str, object]
BySystem = Mapping[str, float | list[float]]  # one figure, or that of each round


def at_least(limit: float, of: str = "") -> Target:
    return {"at_least": limit, "of": of}


def at_most(limit: float, of: str = "", in_every_round: bool = False) -> Target:
    return {"at_most": limit, "of": of, "in_every_round": in_every_round}


def file_system_of(directory: str) -> str:
    return run("df", "--output=fstype", directory).stdout.split()[-1]


class Run(results.Run):
    """A run that records the versions and guarantees of its systems."""

    def __init__(self, benchmark: str, **settings: object) -> None:
        super().__init__(benchmark, **settings)
        self.versions: dict[str, str] = {}
        self.guarantees = dict(PEERS)

    def __enter__(self) -> "Run":
        return self

    def find_version(self, system: str, *command: str) -> None:
        found = re.search(r"\d+\.\d+\.\d+", run(*command, codes=None).stdout if shutil.which(command[0]) else "")
        self.versions[system] = found[0] if found else "unknown"


class Table:
    """Adds rows with the same group and settings. Any system that is neither OURS nor in PEERS is a floor."""

    def __init__(self, into: Run, title: str, **settings: object) -> None:
        self._run, self._title, self._settings = into, title, settings

    def add(self, measure: str, unit: str, figures: BySystem, *targets: Target,
            better: Literal["higher", "lower"] = "lower", **fields: object) -> None:
        """The targets apply to OURS."""
        for system, rounds in figures.items():
            about: dict[str, object] = {
                "settings": self._settings, "version": self._run.versions.get(system),
                "guarantees": self._run.guarantees.get(system),
                "targets": targets if system == OURS else (), "is_floor": system not in (OURS, *PEERS)}
            self._run.add(self._title, measure, system, rounds, unit, better,
                          **{name: value for name, value in about.items() if value}, **fields)

    def add_rate(self, measure: str, figures: BySystem, *targets: Target, **fields: object) -> None:
        self.add(measure, "ops/s", figures, *targets, better="higher", **fields)
