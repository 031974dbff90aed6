"""The rates of writes and linearizable reads of state machines, and their targets."""
import argparse
import contextlib
import fnmatch
import itertools
import sys

from harness import check

from .machine_turns import CPU_TIME, RATE, Case, measure, warm_clusters
from .machines import Load, Machines, Member, builds
from .rounds import interleave, samples_of
from .rows import RAFT, RAFT_BATCHED, Run, Table, at_least

NO_DISKS, FLOOR, THREADS = "without disks", "bare chain", "bare chain with threads"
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
SLOW_LINK_SECONDS_MIN = 3  # such a link completes entries in bursts


def members_of(given: argparse.Namespace) -> dict[str, Member]:
    members = {name: Member(folder, variant="database") if given.on_disk else Member(folder)
               for name, folder in builds(given).items()}
    if given.peers:
        members |= {RAFT: Member(given.programs, "raft", "single"),
                    RAFT_BATCHED: Member(given.programs, "raft", "grouped")}
    if given.floors:
        members |= {FLOOR: Member(given.programs, "bare", "alone"), THREADS: Member(given.programs, "bare", "threads"),
                    NO_DISKS: Member(given.programs, has_disk=False)}
    return members


def takes_part(product: str, group: str, case: Case) -> bool:
    if product in (FLOOR, THREADS):
        return group == "writes" and case.position == "head"
    if product == NO_DISKS:
        return group in ("writes", "reads") and case.load.readers <= 1
    if product in (RAFT, RAFT_BATCHED):
        return TARGETS[group][case] is not None and (product == RAFT or case.load.writers > 1)
    return True


def label_of(group: str, case: Case) -> str:
    paced = case.load.writes_a_second
    details = {"writes": "", "reads": f", {paced:,} writes/s" if paced else "", "delay": f", {DELAY_MS} ms each way",
               "bandwidth": f", {case.load.size >> 10} KiB each, {MEGABITS} Mbit/s"}
    return f"{case.load.writers or case.load.readers} in flight at the {case.position}{details[group]}"


def case_rows(run: Run, group: str, case: Case, clusters: dict[str, Machines], given: argparse.Namespace) -> None:
    label, calls = label_of(group, case), "Durable entries" if case.load.writers else "Linearizable reads"
    print(f"{calls}: {label}", file=sys.stderr)
    products = [name for name in clusters if takes_part(name, group, case)]
    peers = [name for name in products if name in (RAFT, RAFT_BATCHED)]
    seconds = max(given.seconds, SLOW_LINK_SECONDS_MIN) if group == "bandwidth" else given.seconds
    with contextlib.ExitStack() as links:
        for site in (clusters[name].site for name in products):
            if group == "delay":
                links.enter_context(site.delayed_links(DELAY_MS))
            elif group == "bandwidth":
                links.enter_context(site.limited_links(MEGABITS))
        results = interleave(products, given.rounds, lambda name: measure(
            clusters[name], Case(case.load) if name in peers else case, seconds))
    table, least = Table(run, "State machine", entry_bytes=case.load.size, seconds=seconds), TARGETS[group][case]
    table.add_rate(f"{calls} per second, {label}", samples_of(RATE, results),
                   *(at_least(least, of=peer) for peer in peers if least))
    if group == "writes":
        table.add(f"CPU time per durable entry, {label}", "us", samples_of(CPU_TIME, results))


def speed_rows(run: Run, given: argparse.Namespace) -> None:
    cases = [(group, case) for group in TARGETS if group in given.only for case in TARGETS[group]
             if any(fnmatch.fnmatch(label_of(group, case), pattern) for pattern in given.cases)]
    check(cases, f"--cases: no case matches {','.join(given.cases)}: expected a pattern such as '*head*'")
    members = {name: member for name, member in members_of(given).items()
               if any(takes_part(name, *each) for each in cases)}
    with warm_clusters(members, Load(), given) as clusters:
        for group, case in cases:
            case_rows(run, group, case, clusters, given)
