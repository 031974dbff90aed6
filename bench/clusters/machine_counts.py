"""The steps that one embedded write takes, summed over three members, and their targets."""
import argparse
import statistics
import sys
from collections.abc import Iterator

from .kernel_counts import system_calls, tcp_messages
from .machine_report import Row, median_row, row_of
from .machine_turns import CPU_TIME, GAP, RATE, Case, Sample, measure, warm_clusters
from .machines import RAFT, Load, Machines, Member, builds
from .rounds import interleave, ratios, samples_of

WAKE_UPS, MESSAGES, CALLS, DISK = "wake-ups", "TCP messages", "system calls", "bytes to disk"
CHAINS, VALUE_BYTES = 12, 100

# Upper limits for one operation. The durable ones allow ten wake-ups for the threads that write to the disks.
TARGETS: dict[str, dict[str, float]] = {
    "durable entry": {WAKE_UPS: 22, MESSAGES: 6},
    "durable put": {WAKE_UPS: 19, MESSAGES: 6},
    "entry in memory": {WAKE_UPS: 5.5, MESSAGES: 3.5, CALLS: 25},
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


def rows_of(operation: str, results: Results, given: argparse.Namespace) -> Iterator[Row]:
    for figure in (WAKE_UPS, MESSAGES, *([CALLS] if given.system_calls else []), CPU_TIME):
        yield median_row(operation, figure, samples_of(figure, results), most=TARGETS.get(operation, {}).get(figure))
    # Files are prepared in bursts, which a median would leave out.
    rates = samples_of(RATE, results)
    yield row_of(operation, DISK, {name: statistics.fmean(values, rates[name])
                                   for name, values in samples_of(DISK, results).items()})
    yield median_row(operation, RATE, rates)
    yield median_row(operation, GAP, samples_of(GAP, results))


def entry_rows(given: argparse.Namespace) -> Iterator[Row]:
    members = {name: Member(folder) for name, folder in builds(given).items()}
    if given.peers:
        members[RAFT] = Member(given.programs, "raft", "grouped")
    with warm_clusters(members, Load(), given) as clusters:
        yield from rows_of("durable entry", count_all(clusters, Load(1), given), given)
        yield from rows_of("durable entry, 64 in flight", count_all(clusters, Load(64), given), given)


def memory_rows(given: argparse.Namespace) -> Iterator[Row]:
    members = {name: Member(folder, has_disk=False) for name, folder in builds(given).items()}
    with warm_clusters(members, Load(), given) as clusters:
        yield from rows_of("entry in memory", count_all(clusters, Load(1), given), given)


def put_rows(given: argparse.Namespace) -> Iterator[Row]:
    members = {name: Member(folder, variant="puts=1") for name, folder in builds(given).items()}
    load = Load(1, size=VALUE_BYTES)
    with warm_clusters(members, load, given) as clusters:
        yield from rows_of("durable put", count_all(clusters, load, given), given)


def chain_rows(given: argparse.Namespace) -> Iterator[Row]:
    suffixes = {1: ", one chain", CHAINS: f", {CHAINS} chains"}
    members = {name + suffix: Member(folder, variant=f"puts={chains}")
               for name, folder in builds(given).items() for chains, suffix in suffixes.items()}
    load = Load(64, size=VALUE_BYTES)
    with warm_clusters(members, load, given) as clusters:
        results = count_all(clusters, load, given)
    for suffix in suffixes.values():
        yield from rows_of(f"durable put, 64 in flight{suffix}",
                           {name: results[name + suffix] for name in builds(given)}, given)
    rates = samples_of(RATE, results)
    shares = {name: ratios(rates[name + suffixes[CHAINS]], rates[name + suffixes[1]]) for name in builds(given)}
    yield median_row("durable puts per second", f"{CHAINS} chains ÷ one", shares, least=MANY_CHAINS_TO_ONE_MIN)
