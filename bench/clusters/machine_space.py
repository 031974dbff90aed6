"""Memory and disk of nodes with state machines: while a large snapshot is sent, and over many entries."""
import argparse
import contextlib
import os
import time
from collections import defaultdict
from pathlib import Path

from harness import wait_until

from .chain import Chain
from .machines import Load, Member, new_machines, rate
from .rows import OURS, Run, Table, at_most
from .site import Site

ADDED_MIB_MAX = 100
JOIN_SECONDS_MAX = 600
NEW = "new"


def memory_mib(site: Site, name: str, field: str) -> float:
    return site[name].memory_bytes(field) / 2**20


def take_peak_mib(site: Site, name: str) -> float:
    """Returns the peak of resident memory since the last call, as the kernel has recorded it."""
    peak = memory_mib(site, name, "VmHWM")
    Path(f"/proc/{site[name].pid}/clear_refs").write_text("5")
    return peak


def disk_mib(site: Site, name: str) -> float:
    """Counts a file with several hard links once."""
    blocks = {}
    for folder, _, files in os.walk(site.folder / name):
        for file in files:
            with contextlib.suppress(FileNotFoundError):
                found = Path(folder, file).stat()
                blocks[found.st_ino] = found.st_blocks
    return sum(blocks.values()) / 2048


def snapshot_rows(run: Run, given: argparse.Namespace) -> None:
    with new_machines(OURS, Member(given.programs, variant=f"log={given.snapshot_mib}"), given) as machines:
        head, middle, tail = machines.settle()
        machines.set_loads({head: Load(given.writers)})
        began = machines.state(head)
        wait_until("all logs are trimmed", lambda: all(one["first"] > 1 for one in machines.states().values()), 300)
        usual = rate("writes", began, machines.state(head))
        machines.kill(tail)
        wait_until("two replicas remain", lambda: not machines.state(head)["ready"])
        goal: int = machines.state(head)["writes"] + given.writers
        wait_until("two replicas write", lambda: machines.state(head)["writes"] > goal)

        before = {name: memory_mib(machines.site, name, "VmRSS") for name in (head, middle)} | {NEW: 0.0}
        for name in (head, middle):
            take_peak_mib(machines.site, name)
        seen = [machines.state(head)]
        machines.start(NEW)

        def has_joined() -> bool:
            seen.append(machines.state(head))
            time.sleep(0.1)
            new = machines.state(NEW)
            return bool(new["ready"] and new["loaded"] and new["count"] > seen[-1]["count"])

        wait_until("the new node has loaded a snapshot and caught up", has_joined, JOIN_SECONDS_MAX)
        seen.append(machines.state(head))
        table = Table(run, f"A node joins by a snapshot of {given.snapshot_mib:,} MiB", in_flight=given.writers)
        for label, name in (("head", head), ("middle", middle), ("new node", NEW)):
            table.add(f"Memory that the join adds at the {label}", "MiB",
                      {OURS: take_peak_mib(machines.site, name) - before[name]}, at_most(ADDED_MIB_MAX))
        table.add("Time until the new node has caught up", "s", {OURS: (seen[-1]["ns"] - seen[0]["ns"]) / 1e9})
        table.add("Snapshots that the new node loads", "", {OURS: machines.state(NEW)["loaded"]})
        table.add_rate("Entries per second before the join", {OURS: usual})
        table.add_rate("Entries per second during the join", {OURS: rate("writes", seen[0], seen[-1])})
        table.add("Longest write pause during the join", "ms", {OURS: max(one["gap_ns"] for one in seen[1:]) / 1e6})


def growth_rows(run: Run, given: argparse.Namespace) -> None:
    gauges = {"memory": take_peak_mib, "disk": disk_mib}
    peaks: dict[tuple[str, str], list[float]] = defaultdict(lambda: [0.0] * 3)
    with new_machines(OURS, Member(given.programs), given) as machines:
        members = machines.settle()
        machines.set_loads({members[0]: Load(given.writers)})
        seen = [machines.state(members[0])]
        while (third := 3 * seen[-1]["writes"] // given.entries) < 3:
            time.sleep(0.05)
            for kind, gauge in gauges.items():
                for position, name in zip(Chain.POSITIONS, members):
                    peaks[kind, position][third] = max(peaks[kind, position][third], gauge(machines.site, name))
            seen.append(machines.state(members[0]))
    table = Table(run, f"A log of {given.entries:,} entries", in_flight=given.writers)
    for (kind, position), (first, second, last) in peaks.items():
        table.add(f"Peak {kind} use of the {position} in the last third of the entries", "MiB",
                  {OURS: last, "first third": first, "second third": second}, at_most(1.1 * first + 4))
    table.add_rate("Sustained entries per second", {OURS: rate("writes", seen[0], seen[-1])})
    table.add("Longest write pause under sustained load", "ms", {OURS: max(one["gap_ns"] for one in seen) / 1e6})
