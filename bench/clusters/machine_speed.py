"""The rates of writes and linearizable reads of state machines, compared with their targets."""
import argparse
import contextlib
import itertools
import sys
from collections.abc import Iterator

from .machine_report import Row, median_row, ratio_row
from .machine_turns import CPU_TIME, RATE, Case, measure, warm_clusters
from .machines import FLOOR, NO_DISKS, RAFT, RAFT_GROUPED, THREADS, Load, Machines, Member, builds
from .rounds import interleave, medians, samples_of

MEGABITS, DELAY_MS = 100, 5

# For each group and case, the least ratio of our rate to that of libraft.
TARGETS: dict[str, dict[Case, float | None]] = {
    "writes": {Case(Load(64)): 1.0, Case(Load(1)): 0.7, Case(Load(1), "middle"): None,
               Case(Load(64), "tail"): None, Case(Load(1), "tail"): None},
    "reads": {Case(Load(0, readers, writes), position): 3 if writes else 20
              for writes, readers, position in itertools.product((0, 1000), (1, 64), ("middle", "tail"))},
    "delay": {Case(Load(1)): 0.63},
    "bandwidth": {Case(Load(64, size=16384)): 1.7},
}
# A slow link completes entries in bursts, so it needs longer turns.
TURN_LENGTHS = {"writes": 1, "reads": 1 / 3, "delay": 1, "bandwidth": 3}


def members_of(given: argparse.Namespace) -> dict[str, Member]:
    members = {name: Member(folder) for name, folder in builds(given).items()}
    if given.peers:
        members |= {RAFT: Member(given.programs, "raft", "single"),
                    RAFT_GROUPED: Member(given.programs, "raft", "grouped")}
    if given.floors:
        members |= {FLOOR: Member(given.programs, "bare", "alone"), THREADS: Member(given.programs, "bare", "threads"),
                    NO_DISKS: Member(given.programs, has_disk=False)}
    return members


def takes_part(product: str, group: str, case: Case) -> bool:
    if product in (FLOOR, THREADS):
        return group == "writes" and case.position == "head"
    if product == NO_DISKS:
        return group in ("writes", "reads") and case.load.readers <= 1
    if product in (RAFT, RAFT_GROUPED):
        return TARGETS[group][case] is not None and (product == RAFT or case.load.writers > 1)
    return True


def label_of(group: str, case: Case) -> str:
    details = {"writes": "", "reads": f", {case.load.writes_a_second:,} writes/s", "delay": f", {DELAY_MS} ms each way",
               "bandwidth": f", {case.load.size >> 10} KiB, {MEGABITS} Mbit/s"}
    return f"{case.load.writers or case.load.readers} in flight, {case.position}{details[group]}"


def case_rows(group: str, case: Case, clusters: dict[str, Machines], given: argparse.Namespace) -> Iterator[Row]:
    label, unit = label_of(group, case), "entries" if case.load.writers else "reads"
    print(f"{unit}: {label}", file=sys.stderr)
    products = [name for name in clusters if takes_part(name, group, case)]
    peers = [name for name in products if name in (RAFT, RAFT_GROUPED)]
    with contextlib.ExitStack() as links:
        for site in (clusters[name].site for name in products):
            if group == "delay":
                links.enter_context(site.delayed_links(DELAY_MS))
            elif group == "bandwidth":
                links.enter_context(site.limited_links(MEGABITS))
        results = interleave(products, given.rounds, lambda name: measure(
            clusters[name], Case(case.load) if name in peers else case, given.seconds * TURN_LENGTHS[group]))
    rates = samples_of(RATE, results)
    yield median_row(f"{unit} per second", label, rates)
    if peers:
        faster = max(peers, key=lambda name: medians(rates)[name])
        yield ratio_row(f"{unit} ÷ the faster libraft", label, rates, faster, TARGETS[group][case])
    if group == "writes":
        yield median_row("CPU time of an entry, µs", label, samples_of(CPU_TIME, results))


def speed_rows(given: argparse.Namespace) -> Iterator[Row]:
    cases = [(group, case) for group in TARGETS if group in given.only for case in TARGETS[group]]
    members = {name: member for name, member in members_of(given).items()
               if any(takes_part(name, *each) for each in cases)}
    with warm_clusters(members, Load(), given) as clusters:
        for group, case in cases:
            yield from case_rows(group, case, clusters, given)
