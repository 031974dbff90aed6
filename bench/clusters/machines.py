"""Three members with a state machine or objects, of artillery or of libraft. Each makes its own load."""
import argparse
import contextlib
import select
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from harness import wait_until

from .rows import BASELINE, OURS
from .site import ADDRESSES, HUB, Site, entering, new_site

TERMS = "terms"  # the variant in which all members are candidates, and only the leader writes
PORT = 7946

State = dict[str, int]


class Load(NamedTuple):
    """A command of member_load.hpp."""
    writers: int = 0
    readers: int = 0
    writes_a_second: int = 0
    size: int = 256


def rate(counter: str, before: State, after: State) -> float:
    return (after[counter] - before[counter]) * 1e9 / (after["ns"] - before["ns"])


class Member(NamedTuple):
    """The program that the three members run, and its first argument."""
    folder: Path
    kind: str = "log"
    variant: str = "log=0"
    has_disk: bool = True

    def program(self) -> Path:
        if not (path := self.folder.absolute() / f"bench_{self.kind}_member").exists():
            raise RuntimeError(f"there is no {path}: `./dev bench state_machine --peers` builds it")
        return path

    def has_segments(self) -> bool:
        """Whether it reuses its log files after a warm-up. libraft does not, and can lose its leader in that burst."""
        return self.has_disk and self.kind == "log"


def builds(given: argparse.Namespace) -> dict[str, Path]:
    """Returns the folder of the members' programs for each build."""
    return {OURS: given.programs} | ({BASELINE: given.baseline} if given.baseline else {})


class Machines:
    def __init__(self, site: Site, name: str, member: Member) -> None:
        self.site, self.name, self._member = site, name, member
        self._loads: dict[str, Load] = {}
        for each in ADDRESSES:
            self.start(each)

    def start(self, name: str) -> None:
        folder = self.site.folder / name
        folder.mkdir()
        addresses = [f"{each}:{PORT}" for each in (ADDRESSES.get(name, HUB), *ADDRESSES.values())]
        self.site.start(name, self._member.program(), self._member.variant, folder if self._member.has_disk else "",
                        *addresses, prefix=entering(name), environment={"TMPDIR": folder}, stdin=subprocess.PIPE,
                        stdout=subprocess.PIPE)
        self._loads[name] = Load()

    def kill(self, name: str) -> None:
        self.site[name].kill()
        del self._loads[name]

    def state(self, name: str, resigns: bool = False) -> State:
        process = self.site[name].popen
        assert process.stdin and process.stdout
        with contextlib.suppress(BrokenPipeError):
            process.stdin.write(b"%d %d %d %d%s\n" % (*self._loads[name], b" resign" * resigns))
            process.stdin.flush()
        if not select.select([process.stdout], [], [], 30)[0] or not (line := process.stdout.readline()):
            raise RuntimeError(f"member {name} ({self.name}) has ended, or does not answer")
        return {key: int(number) for key, number in (word.split("=") for word in line.decode().split())}

    def states(self) -> dict[str, State]:
        return {name: self.state(name) for name in self._loads}

    def set_loads(self, loads: dict[str, Load]) -> None:
        """The other members become idle. All get the size, since it determines when libraft takes snapshots."""
        idle = Load(size=next(iter((loads or self._loads).values())).size)
        self._loads = {name: loads.get(name, idle) for name in self._loads}
        self.states()

    def settle(self) -> list[str]:
        """Ends the load, and waits until each machine has each write once. Returns the head or leader first."""
        def is_settled() -> bool:
            states = self.states().values()
            writes = sum(one["writes"] for one in states)
            return all(one["ready"] and not one["open"] and one.get("count", writes) == writes for one in states)

        self.set_loads({})
        wait_until(f"three machines have all acknowledged entries ({self.name})", is_settled, interval=0.01)
        return sorted(self._loads, key=lambda name: self.state(name)["place"])

    def leader(self) -> str:
        """Waits until a member of the variant TERMS leads."""
        return wait_until(f"a member leads ({self.name})", interval=0.02,
                          condition=lambda: next((name for name in self._loads if self.state(name)["leads"]), None))

    def move_leader(self, name: str) -> None:
        def has_arrived() -> bool:
            leader = self.leader()
            self.state(leader, resigns=leader != name)
            return leader == name

        wait_until(f"{name} leads ({self.name})", has_arrived)

    def pids(self) -> list[int]:
        return [self.site[name].pid for name in self._loads]

    def processor_seconds(self) -> float:
        return sum(map(self.site.processor_seconds, self._loads))


@contextlib.contextmanager
def new_machines(name: str, member: Member, given: argparse.Namespace) -> Iterator[Machines]:
    with new_site(given.dir) as site:
        try:
            machines = Machines(site, name, member)
            yield machines
            if len(machines.pids()) == len(ADDRESSES):
                machines.settle()
        finally:
            if given.keep:
                site.keep_logs(given.keep / name)
