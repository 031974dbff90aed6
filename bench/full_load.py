#!/usr/bin/env -S python3 -B
"""Runs three durable agents under full load, beside threads that only compute. No replica should be dropped."""
import argparse
import sys
from collections import Counter
from pathlib import Path

from clusters.chain import ARTILLERY, Chain
from clusters.rows import OURS, Run, Table, at_most, file_system_of
from clusters.site import ADDRESSES, executable, new_site, run_program

LEASE_WAITS = "replication.lease_waits"


def measure(table: Table, chain: Chain, given: argparse.Namespace) -> None:
    first = len(chain.views()) - 1
    try:
        load = chain.ask("a", "bench", "--duration", given.duration, "--workload", given.workload, "--depth", "4")
    finally:
        views = list(chain.views().values())[first:]
        drops = sum(len(set(before) - set(after)) for before, after in zip(views, views[1:]))
        table.add("View changes under full load", "", {OURS: len(views) - 1})
        table.add("Replicas dropped under full load", "", {OURS: drops}, at_most(0))
    counts: Counter[str] = Counter()
    operations = [one for part in load["parts"] for one in part["operations"]]
    for one in operations:
        counts[one["operation"]] += one["count"]
    reads = counts["read"] + counts["scan"]
    table.add("Writes completed under full load", "", {OURS: counts["all"] - reads}, better="higher")
    table.add("Reads completed under full load", "", {OURS: reads}, better="higher")
    table.add("Longest operation under full load", "us", {OURS: max(one.get("max_us") or 0 for one in operations)})
    waits = [chain.ask(name, "status", "--counters")["counters"].get(LEASE_WAITS) for name in ADDRESSES]
    if None in waits:
        print(f"this agent has no metric {LEASE_WAITS}", file=sys.stderr)
    else:
        table.add("Reads that waited for a lease under full load", "", {OURS: sum(waits)})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--duration", default="1m", help="such as 20s or 30m")
    parser.add_argument("--threads", type=int, default=4, help="threads that only compute")
    parser.add_argument("--workload", default="a", help="of `artillery bench`")
    parser.add_argument("--artillery", type=executable, default=ARTILLERY, help="path of the agent")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the logs there")
    parser.add_argument("--dir", default="/var/tmp", help="where the agents keep their data")
    given = parser.parse_args()
    with Run("full_load", file_system=file_system_of(given.dir)) as run, new_site(given.dir) as site:
        table = Table(run, "Full load", duration=given.duration, workload=given.workload, busy_threads=given.threads)
        try:
            chain = Chain(site, given.artillery, "info")
            for number in range(given.threads):
                site.start(f"compute-{number}", "sh", "-c", "while :; do :; done")
            measure(table, chain, given)
        finally:
            if given.keep:
                site.keep_logs(given.keep)


if __name__ == "__main__":
    run_program(main)
