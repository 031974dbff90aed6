"""The rates of writes and linearizable reads of state machines, beside their targets."""
import argparse
import itertools
import os
import statistics
import sys
import time
from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from harness import wait_until

from .chain import Chain
from .machine_report import Row, row_of
from .machines import FLOOR, NO_DISKS, OURS, RAFT, RAFT_GROUPED, THREADS, Load, Machines, new_machines, rate

WARM_UP_ENTRIES = 40_000  # more than `memory_bytes`, so that each append also erases


class Case(NamedTuple):
    load: Load
    position: str = "head"  # for libraft: the leader


class Sample(NamedTuple):
    rate: float
    processor_us: float


# The least ratio of our rate to that of libraft; 0: none.
FACTORS = {Case(Load(64)): 1.5, Case(Load(1)): 0.8, Case(Load(64), "tail"): 0, Case(Load(1), "tail"): 0} | {
    Case(Load(0, readers, writes), position): 3 if writes else 20
    for writes, readers, position in itertools.product((0, 1000), (1, 64), ("middle", "tail"))}


def cases_of(product: str, only: list[str]) -> list[Case]:
    cases = [case for case in FACTORS if ("writes" if case.load.writers else "reads") in only]
    if product in (OURS, NO_DISKS):
        return [case for case in cases if product == OURS or case.load.readers <= 1]
    if product in (FLOOR, THREADS):
        return [case for case in cases if case.load.writers and case.position == "head"]
    return list(dict.fromkeys(Case(case.load) for case in cases if product == RAFT or case.load.writers > 1))


def measure(machines: Machines, case: Case, seconds: float) -> Sample:
    for _ in range(5):
        members = machines.settle()
        head, name = members[0], members[Chain.POSITIONS.index(case.position)]
        paced, epoch = case.load.writes_a_second, machines.state(head)["epoch"]
        machines.set_loads({head: case.load} if name == head else
                           {head: Load(writes_a_second=paced), name: case.load._replace(writes_a_second=0)})
        time.sleep(0.1)
        before, used = machines.states(), machines.processor_seconds()
        time.sleep(seconds if case.load.writers else seconds / 3)
        after, used = machines.states(), machines.processor_seconds() - used
        counter = "writes" if case.load.writers else "reads"
        if after[head]["epoch"] != epoch:
            problem = "the chain or the leader has changed"
        elif rate("writes", before[head], after[head]) < 0.9 * paced:
            problem = f"there were fewer than {paced} writes a second"
        else:
            count = after[name][counter] - before[name][counter]
            return Sample(rate(counter, before[name], after[name]), used * 1e6 / max(count, 1))
        print(f"  a measurement is repeated: {problem}", file=sys.stderr)
    raise RuntimeError(f"five measurements have failed: {problem}. Use a machine that does nothing else")


def run_round(product: str, given: argparse.Namespace) -> dict[Case, Sample]:
    os.sync()  # of the files that the previous cluster has left
    with new_machines(product, given) as machines:
        head = machines.settle()[0]
        machines.set_loads({head: Load(64)})
        wait_until("writes succeed", lambda: machines.state(head)["writes"] >= WARM_UP_ENTRIES, 120)
        return {case: measure(machines, case, given.seconds) for case in cases_of(product, given.only)}


def speed_rows(given: argparse.Namespace) -> Iterator[Row]:
    peers = [RAFT, RAFT_GROUPED] if given.peers else []
    products = [each for each in (OURS, *peers, FLOOR, THREADS, NO_DISKS) if cases_of(each, given.only)]
    samples: dict[tuple[str, Case], list[Sample]] = defaultdict(list)
    for number, turn in itertools.product(range(given.rounds), range(len(products))):
        product = products[(number + turn) % len(products)]
        print(f"round {number + 1} of {given.rounds}: {product}", file=sys.stderr)
        for case, sample in run_round(product, given).items():
            samples[product, case].append(sample)

    for field, case in itertools.product(Sample._fields, cases_of(OURS, given.only)):
        values = {each: [getattr(one, field) for one in found] for each in products
                  if (found := samples[each, Case(case.load) if each in peers else case])}
        medians = {each: statistics.median(values[each]) for each in values}
        writers, readers, paced = case.load
        label = f"{writers or readers} in flight at the {case.position}"
        if field == "rate":
            title = "entries a second" if writers else f"reads a second, at {paced:,} writes a second"
            least = FACTORS[case] * max((medians.get(each, 0) for each in peers), default=0)
            if medians.get(FLOOR, least) < least:
                least = 0.9 * medians[FLOOR]
            yield row_of(title, label, medians, least=least or None) | {"samples": values}
        elif writers:
            yield row_of("processor time of an entry, µs", label, medians) | {"samples": values}
