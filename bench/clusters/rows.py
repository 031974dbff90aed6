"""The systems that these benchmarks compare, and their figures as the rows of docs/reference/results.md."""
import re
import shutil
from collections.abc import Mapping
from typing import Literal

import results
from harness import run

OURS, BASELINE = "artillery", "baseline"
RAFT, RAFT_BATCHED, ETCD_PEER, REDIS_PEER = "libraft", "libraft, batched", "etcd", "Redis Cluster"
# What a reader must know to compare each peer with artillery.
PEERS = {RAFT: "Takes all calls at its leader, and waits for the fsync of two of three members.",
         RAFT_BATCHED: "The same as libraft, but submits all waiting entries in one call.",
         ETCD_PEER: "Needs two of three members. Its leader stands for the head, and a follower for the others.",
         REDIS_PEER: "WAIT 2 does not promise that the replicas have synced. Reads are not linearizable."}

Target = dict[str, object]
BySystem = Mapping[str, float | list[float]]  # one figure, or that of each round


def at_least(limit: float, of: str = "") -> Target:
    return {"at_least": limit, "of": of}


def at_most(limit: float, of: str = "", in_every_round: bool = False) -> Target:
    return {"at_most": limit, "of": of, "in_every_round": in_every_round}


def file_system_of(directory: str) -> str:
    return run("df", "--output=fstype", directory).stdout.split()[-1]


class Run(results.Run):
    """A run that records the versions of its peers."""

    def __init__(self, benchmark: str, **settings: object) -> None:
        super().__init__(benchmark, **settings)
        self.versions: dict[str, str] = {}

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
                "settings": self._settings, "version": self._run.versions.get(system), "guarantees": PEERS.get(system),
                "targets": targets if system == OURS else (), "is_floor": system not in (OURS, *PEERS)}
            self._run.add(self._title, measure, system, rounds, unit, better,
                          **{name: value for name, value in about.items() if value}, **fields)

    def add_rate(self, measure: str, figures: BySystem, *targets: Target, **fields: object) -> None:
        self.add(measure, "ops/s", figures, *targets, better="higher", **fields)
