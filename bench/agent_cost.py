#!/usr/bin/env -S python3 -B
"""Measures the CPU time of an agent in a durable chain of three: idle, and at 100 writes per second."""
import argparse
import functools
import multiprocessing
import time

from clusters.chain import ARTILLERY, Chain, agent_builds
from clusters.rows import Run, Table, file_system_of
from clusters.site import ADDRESSES, Site, executable, new_site, positive, run_program

SETTLE_SECONDS = 7  # a chain stays busy for five seconds after its writes


def cpu_percent(site: Site, seconds: int) -> float:
    time.sleep(SETTLE_SECONDS)
    before = sum(map(site.processor_seconds, ADDRESSES))
    time.sleep(seconds)
    return 100 * (sum(map(site.processor_seconds, ADDRESSES)) - before) / len(ADDRESSES) / seconds


def measure(directory: str, seconds: int, program: str) -> dict[str, float]:
    with new_site(directory) as site:
        chain = Chain(site, program)
        idle = cpu_percent(site, seconds)
        with chain.writes(chain.members()[0]) as writes:
            busy = cpu_percent(site, seconds)
        if writes.errors:
            raise RuntimeError(f"a write failed: {writes.errors[0]!r}")
        return {"idle": idle, "100 writes per second": busy, "idle after writes": cpu_percent(site, seconds)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--artillery", type=executable, default=ARTILLERY, help="path of the agent")
    parser.add_argument("--baseline", type=executable, help="path of another build; both chains run side by side")
    parser.add_argument("--seconds", type=positive, default=20, help="length of each measurement")
    parser.add_argument("--dir", default="/dev/shm", help="where the agents keep their data")
    given = parser.parse_args()
    builds = agent_builds(given)
    with Run("agent_cost", seconds=given.seconds, file_system=file_system_of(given.dir)) as run:
        with multiprocessing.Pool(len(builds)) as pool:
            costs = pool.map(functools.partial(measure, given.dir, given.seconds), builds.values())
        for case in costs[0]:
            Table(run, "CPU use of an agent").add(f"CPU use of an agent in a chain of three, {case}", "%",
                                                  {build: cost[case] for build, cost in zip(builds, costs)})


if __name__ == "__main__":
    run_program(main)
