"""The steps that one embedded write takes, summed over three members, and their targets."""
import argparse
import statistics
import sys

from .kernel_counts import system_calls, tcp_messages
from .machine_turns import CPU_TIME, GAP, RATE, Case, Sample, measure, warm_clusters
from .machines import Load, Machines, Member, builds
from .rounds import interleave, samples_of
from .rows import OURS, RAFT_BATCHED, Run, Table, Target, at_least, at_most

WAKE_UPS, MESSAGES, CALLS, DISK = "Wake-ups", "TCP messages", "System calls", "Bytes written to disk"
TITLE, ONE_CHAIN = "Steps of a write", "one chain"
CHAINS, VALUE_BYTES = 12, 100

# Upper limits for one operation. The durable ones allow ten wake-ups for the threads that write to the disks.
TARGETS: dict[str, dict[str, float]] = {
    "durable entry, 1 in flight": {WAKE_UPS: 22, MESSAGES: 6},
    "durable put, 1 in flight": {WAKE_UPS: 19, MESSAGES: 6},
    "in-memory entry, 1 in flight": {WAKE_UPS: 5.5, MESSAGES: 3.5, CALLS: 25},
}
MANY_CHAINS_TO_ONE_MIN = 0.5

Results = dict[str, list[Sample]]


def count(machines: Machines, load: Load, given: argparse.Namespace) -> Sample:
    with system_calls(machines.pids() if given.system_calls else []) as calls:
        def totals() -> Sample:
            states = machines.states().values()
            return {WAKE_UPS: sum(one["wake_ups"] for one in states), DISK: sum(one["disk_bytes"] for one in states),
                    MESSAGES: sum(map(tcp_messages, machines.pids())), CALLS: calls()}

        return measure(machines, Case(load), given.seconds, totals)


def count_all(clusters: dict[str, Machines], load: Load, given: argparse.Namespace) -> Results:
    print(f"{load.writers} in flight: {'; '.join(clusters)}", file=sys.stderr)
    return interleave(clusters, given.rounds, lambda name: count(clusters[name], load, given))


def add_steps(table: Table, operation: str, results: Results, given: argparse.Namespace) -> None:
    for figure in (WAKE_UPS, MESSAGES, *([CALLS] if given.system_calls else [])):
        limit = TARGETS.get(operation, {}).get(figure)
        table.add(f"{figure} per {operation}", "", samples_of(figure, results), *([at_most(limit)] if limit else []))
    # Files are prepared in bursts, which a median would leave out.
    rates = samples_of(RATE, results)
    table.add(f"{DISK} per {operation}", "bytes",
              {name: statistics.fmean(values, rates[name]) for name, values in samples_of(DISK, results).items()})


def add_steps_and_speed(run: Run, kind: str, members: dict[str, Member], load: Load, given: argparse.Namespace,
                        *rate_targets: Target) -> None:
    with warm_clusters(members, load, given) as clusters:
        results = count_all(clusters, load, given)
    table, operation = Table(run, TITLE, value_bytes=load.size), f"{kind}, {load.writers} in flight"
    add_steps(table, operation, results, given)
    table.add(f"CPU time per {operation}", "us", samples_of(CPU_TIME, results))
    table.add_rate(f"Writes per second: {operation}", samples_of(RATE, results), *rate_targets)
    table.add(f"Longest write pause: {operation}", "ms", samples_of(GAP, results))


def entry_rows(run: Run, given: argparse.Namespace) -> None:
    """Leaves their speed to state_machine.py."""
    members = {name: Member(folder) for name, folder in builds(given).items()}
    if given.peers:
        members[RAFT_BATCHED] = Member(given.programs, "raft", "grouped")
    with warm_clusters(members, Load(), given) as clusters:
        for load in (Load(1), Load(64)):
            add_steps(Table(run, TITLE, value_bytes=load.size), f"durable entry, {load.writers} in flight",
                      count_all(clusters, load, given), given)


def memory_rows(run: Run, given: argparse.Namespace) -> None:
    members = {name: Member(folder, has_disk=False) for name, folder in builds(given).items()}
    add_steps_and_speed(run, "in-memory entry", members, Load(1), given)


def put_rows(run: Run, given: argparse.Namespace) -> None:
    members = {name: Member(folder, variant="puts=1") for name, folder in builds(given).items()}
    add_steps_and_speed(run, "durable put", members, Load(1, size=VALUE_BYTES), given)


def chain_rows(run: Run, given: argparse.Namespace) -> None:
    members = {name: Member(folder, variant=f"puts={CHAINS}") for name, folder in builds(given).items()}
    members |= {ONE_CHAIN if name == OURS else f"{name}, {ONE_CHAIN}": Member(folder, variant="puts=1")
                for name, folder in builds(given).items()}
    add_steps_and_speed(run, f"durable put with {CHAINS} chains", members, Load(64, size=VALUE_BYTES), given,
                        at_least(MANY_CHAINS_TO_ONE_MIN, of=ONE_CHAIN))
