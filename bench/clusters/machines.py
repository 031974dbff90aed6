"""Three members with a state machine, of artillery or of libraft. Each makes its own load (member_load.hpp)."""
import argparse
import contextlib
import select
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from harness import wait_until

from .site import ADDRESSES, HUB, Site, entering, new_site

OURS, NO_DISKS, FLOOR, RAFT, RAFT_GROUPED = "ours", "without disks", "bare chain", "libraft", "libraft grouped"
THREADS = "bare, threads"
PORT = 7946

State = dict[str, int]


class Load(NamedTuple):
    writers: int = 0
    readers: int = 0
    writes_a_second: int = 0


def rate(counter: str, before: State, after: State) -> float:
    return (after[counter] - before[counter]) * 1e9 / (after["ns"] - before["ns"])


def program_of(product: str, folder: Path) -> Path:
    kind = {RAFT: "raft", RAFT_GROUPED: "raft", FLOOR: "bare", THREADS: "bare"}.get(product, "log")
    return folder / f"bench_{kind}_member"


class Machines:
    def __init__(self, site: Site, product: str, programs: Path, snapshot_mib: int) -> None:
        self.site, self._product = site, product
        variants = {RAFT: "single", RAFT_GROUPED: "grouped", FLOOR: "alone", THREADS: "threads"}
        self._words = [str(program_of(product, programs)), variants.get(product, str(snapshot_mib))]
        self._loads: dict[str, Load] = {}
        for name in ADDRESSES:
            self.start(name)

    def start(self, name: str) -> None:
        folder = self.site.folder / name
        folder.mkdir()
        addresses = [f"{each}:{PORT}" for each in (ADDRESSES.get(name, HUB), *ADDRESSES.values())]
        self.site.start(name, *self._words, "" if self._product == NO_DISKS else folder, *addresses,
                        prefix=entering(name), environment={"TMPDIR": folder}, stdin=subprocess.PIPE,
                        stdout=subprocess.PIPE)
        self._loads[name] = Load()

    def kill(self, name: str) -> None:
        self.site[name].kill()
        del self._loads[name]

    def state(self, name: str) -> State:
        process = self.site[name].popen
        assert process.stdin and process.stdout
        with contextlib.suppress(BrokenPipeError):
            process.stdin.write(b"%d %d %d\n" % self._loads[name])
            process.stdin.flush()
        if not select.select([process.stdout], [], [], 30)[0] or not (line := process.stdout.readline()):
            raise RuntimeError(f"member {name} ({self._product}) has ended, or does not answer")
        return {key: int(number) for key, number in (word.split("=") for word in line.decode().split())}

    def states(self) -> dict[str, State]:
        return {name: self.state(name) for name in self._loads}

    def set_loads(self, loads: dict[str, Load]) -> None:
        """The other members become idle."""
        self._loads = {name: loads.get(name, Load()) for name in self._loads}
        self.states()

    def settle(self) -> list[str]:
        """Ends the load, and waits until each machine has each write once. Returns the head or leader first."""
        def is_settled() -> bool:
            states = self.states().values()
            return all(one["ready"] and one["count"] == sum(each["writes"] for each in states) for one in states)

        self.set_loads({})
        wait_until(f"three machines have all acknowledged entries ({self._product})", is_settled)
        return sorted(self._loads, key=lambda name: self.state(name)["place"])

    def processor_seconds(self) -> float:
        return sum(map(self.site.processor_seconds, self._loads))


@contextlib.contextmanager
def new_machines(product: str, given: argparse.Namespace, snapshot_mib: int = 0) -> Iterator[Machines]:
    with new_site(given.dir) as site:
        try:
            machines = Machines(site, product, given.programs, snapshot_mib)
            yield machines
            machines.settle()
        finally:
            if given.keep:
                site.keep_logs(given.keep / product)
