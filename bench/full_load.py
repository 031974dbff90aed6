#!/usr/bin/env -S python3 -B
"""Runs three durable agents under full load, beside threads that only compute. Fails if a replica is dropped."""
import argparse
from collections import Counter
from pathlib import Path

from clusters.chain import ARTILLERY, Chain
from clusters.site import ADDRESSES, executable, new_site, run_program

LEASE_WAITS = "replication.lease_waits"


def measure(chain: Chain, given: argparse.Namespace) -> bool:
    first = len(chain.views()) - 1
    try:
        load = chain.ask("a", "bench", "--duration", given.duration, "--workload", given.workload, "--depth", "4")
    finally:
        views = list(chain.views().values())[first:]
        drops = sum(len(set(before) - set(after)) for before, after in zip(views, views[1:]))
        print(f"view_changes={len(views) - 1} drops={drops}")
    counts: Counter[str] = Counter()
    operations = [one for part in load["parts"] for one in part["operations"]]
    for one in operations:
        counts[one["operation"]] += one["count"]
    reads = counts["read"] + counts["scan"]
    print(f"writes={counts['all'] - reads} reads={reads}",
          f"longest_operation_ms={max(one.get('max_us') or 0 for one in operations) / 1000:.0f}")
    waits = [chain.ask(name, "status", "--counters")["counters"].get(LEASE_WAITS) for name in ADDRESSES]
    if None in waits:
        print(f"this agent has no metric {LEASE_WAITS}")
    else:
        print(f"reads that waited for a lease: {sum(waits)}, or {1000 * sum(waits) / max(reads, 1):.3f} in 1,000")
    return drops == 0


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--duration", default="1m", help="such as 20s or 30m")
    parser.add_argument("--threads", type=int, default=4, help="threads that only compute")
    parser.add_argument("--workload", default="a", help="of `artillery bench`")
    parser.add_argument("--artillery", type=executable, default=ARTILLERY, help="path of the agent")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the logs there")
    parser.add_argument("--dir", default="/var/tmp", help="where the agents keep their data")
    given = parser.parse_args()
    with new_site(given.dir) as site:
        try:
            chain = Chain(site, given.artillery, "info")
            for number in range(given.threads):
                site.start(f"compute-{number}", "sh", "-c", "while :; do :; done")
            return measure(chain, given)
        finally:
            if given.keep:
                site.keep_logs(given.keep)


if __name__ == "__main__":
    run_program(main)
