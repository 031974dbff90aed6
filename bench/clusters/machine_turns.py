"""Clusters in a steady state, which take turns under the same load."""
import argparse
import contextlib
import os
import sys
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from harness import wait_until

from .chain import Chain
from .machines import TERMS, Load, Machines, Member, new_machines, rate

FILL_BYTES = 4096  # large writes fill the first segments sooner
WARM_UP_WRITES = 40_000  # more than `memory_bytes`, so that each append also erases
RATE, GAP, CPU_TIME = "per second", "gap in ms", "CPU time in us"

Sample = dict[str, float]


class Case(NamedTuple):
    load: Load
    position: str = "head"  # for libraft: the leader


def write(machines: Machines, count: int, load: Load) -> None:
    head = machines.settle()[0]
    goal = machines.state(head)["writes"] + count
    machines.set_loads({head: load})
    wait_until("the warm-up ends", lambda: machines.state(head)["writes"] >= goal, 600)
    machines.settle()


@contextlib.contextmanager
def warm_clusters(members: dict[str, Member], load: Load, given: argparse.Namespace) -> Iterator[dict[str, Machines]]:
    """Starts a cluster for each name. Its last writes are those of `load`."""
    with contextlib.ExitStack() as running:
        clusters = {name: running.enter_context(new_machines(name, member, given)) for name, member in members.items()}
        for name, machines in clusters.items():
            print(f"warm-up: {name}", file=sys.stderr)
            if members[name].variant == TERMS:
                machines.move_leader(machines.settle()[0])
            if members[name].has_segments():
                write(machines, (given.warm_up_mib << 20) // FILL_BYTES, Load(256, size=FILL_BYTES))
            write(machines, WARM_UP_WRITES, load._replace(writers=256))
        os.sync()
        yield clusters


def measure(machines: Machines, case: Case, seconds: float, totals: Callable[[], Sample] = dict) -> Sample:
    """Returns the rate and the longest gap. The CPU time and the growth of all `totals` are per operation."""
    def used() -> Sample:
        return {CPU_TIME: 1e6 * machines.processor_seconds()} | totals()

    for _ in range(5):
        members = machines.settle()
        head, name = members[0], members[Chain.POSITIONS.index(case.position)]
        paced, epoch = case.load.writes_a_second, machines.state(head)["epoch"]
        machines.set_loads({head: case.load} if name == head else
                           {head: Load(writes_a_second=paced), name: case.load._replace(writes_a_second=0)})
        time.sleep(max(0.1, seconds / 5))
        before, used_before = machines.states(), used()
        time.sleep(seconds)
        after, used_after = machines.states(), used()
        machines.settle()
        counter = "writes" if case.load.writers else "reads"
        count = after[name][counter] - before[name][counter]
        if after[head]["epoch"] != epoch:
            problem = "the chain or the leader has changed"
        elif rate("writes", before[head], after[head]) < 0.9 * paced:
            problem = f"there were fewer than {paced} writes a second"
        elif count == 0:
            problem = "no call has completed"
        else:
            return {RATE: rate(counter, before[name], after[name]), GAP: after[head]["gap_ns"] / 1e6} | {
                each: (used_after[each] - used_before[each]) / count for each in used_after}
        print(f"  a measurement of '{machines.name}' is repeated: {problem}", file=sys.stderr)
    raise RuntimeError(f"five measurements have failed: {problem}. Use a machine that does nothing else")
