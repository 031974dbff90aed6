"""What many shards cost on few nodes, where they add no CPUs or disks."""
import argparse
import functools
import sys

from harness import Json, check

from .many_chains import ManyChains
from .rounds import interleave
from .rows import OURS, Run, Table, guarantees
from .site import new_site
from .values import VALUE_BYTES

NODES, SHARDS, CLIENTS, OBJECTS = 3, 12, 4, 10_000
IN_FLIGHT = (64, 1024)
ONE_SHARD = "one shard"


def trial(system: str, given: argparse.Namespace) -> dict[int, Json]:
    """Returns the row of `artillery bench` for each number of writes in flight."""
    rows = {}
    with new_site(given.dir) as site:
        cluster = ManyChains(site, given.artillery, NODES, SHARDS if system == OURS else 1)
        for writes in IN_FLIGHT:
            summary = cluster.bench(
                "--workload", "update=100", "--distribution", "uniform", "--objects", OBJECTS, "--value-size",
                VALUE_BYTES, "--clients", CLIENTS, "--depth", writes // CLIENTS, "--no-delete",
                "--warmup", f"{200 * given.seconds}ms", "--duration", f"{given.seconds}s")
            check(all(part["replicas"] == NODES and part["replicas_known"] for part in summary["parts"]),
                  "a chain changed during the measurement: repeat it on an idle host")
            (rows[writes],) = summary["benchmarks"]
            print(f"{system}, {writes} writes in flight: {rows[writes]['value']:,.0f} per second", file=sys.stderr)
    return rows


def shard_rows(run: Run, given: argparse.Namespace) -> None:
    run.guarantees[ONE_SHARD] = guarantees(NODES)
    trials = interleave([OURS, ONE_SHARD], given.rounds, functools.partial(trial, given=given))
    table = Table(run, "Shards on few nodes", clients=CLIENTS, objects=OBJECTS, value_bytes=VALUE_BYTES)
    for writes in IN_FLIGHT:
        for system, rounds in trials.items():
            for row in (rows[writes] for rows in rounds):
                table.add_rate(f"Durable writes per second, {SHARDS} shards on {NODES} nodes, {writes:,} in flight",
                               {system: row["value"]}, generator_cpu=row["generator_cpu"],
                               generator_limited=row.get("generator_limited"))
