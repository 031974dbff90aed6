"""Memory and disk of nodes with state machines: while a large snapshot is sent, and over many entries."""
import argparse
import contextlib
import os
import time
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from harness import wait_until

from .chain import Chain
from .machine_report import Row, row_of
from .machines import OURS, Load, Member, new_machines, rate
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


def snapshot_rows(given: argparse.Namespace) -> Iterator[Row]:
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
        for label, name in (("head", head), ("middle", middle), ("new node", NEW)):
            peak = take_peak_mib(machines.site, name)
            yield row_of("memory added by the join, MiB", label,
                         {"before": before[name], "peak": peak, OURS: peak - before[name]}, most=ADDED_MIB_MAX)
        for label, figure in {"seconds until it has caught up": (seen[-1]["ns"] - seen[0]["ns"]) / 1e9,
                              "snapshots that it has loaded": machines.state(NEW)["loaded"],
                              "entries a second before": usual,
                              "entries a second meanwhile": rate("writes", seen[0], seen[-1]),
                              "longest gap meanwhile, ms": max(one["gap_ns"] for one in seen[1:]) / 1e6}.items():
            yield row_of(f"a node joins by {given.snapshot_mib:,} MiB", label, {OURS: figure})


def growth_rows(given: argparse.Namespace) -> Iterator[Row]:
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
    for (kind, position), (first, second, last) in peaks.items():
        yield row_of(f"peak {kind} in the last third, MiB", position,
                     {"first third": first, "second third": second, OURS: last}, most=1.1 * first + 4)
    for label, figure in {"entries a second": rate("writes", seen[0], seen[-1]),
                          "longest gap, ms": max(one["gap_ns"] for one in seen) / 1e6}.items():
        yield row_of(f"{given.entries:,} entries", label, {OURS: figure})
