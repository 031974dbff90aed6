#!/usr/bin/env -S python3 -B
"""Measures the processor time of an agent in a durable chain of three: idle, and at 100 writes a second."""
import argparse
import functools
import multiprocessing
import time

from clusters.chain import ARTILLERY, Chain
from clusters.site import ADDRESSES, Site, executable, new_site, positive, run_program

SETTLE_SECONDS = 7  # a chain stays busy for five seconds after its writes


def cost(site: Site, seconds: int) -> float:
    time.sleep(SETTLE_SECONDS)
    before = sum(map(site.processor_seconds, ADDRESSES))
    time.sleep(seconds)
    return 1000 * (sum(map(site.processor_seconds, ADDRESSES)) - before) / len(ADDRESSES) / seconds


def measure(directory: str, seconds: int, program: str) -> str:
    with new_site(directory) as site:
        chain = Chain(site, program)
        idle = cost(site, seconds)
        with chain.writes(chain.members()[0]) as writes:
            busy = cost(site, seconds)
        if writes.errors:
            raise RuntimeError(f"a write failed: {writes.errors[0]!r}")
        return f"{idle:8.2f}{busy:14.2f}{cost(site, seconds):12.2f}  {program}"


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--artillery", type=executable, nargs="+", default=[ARTILLERY],
                        help="paths of agents; their chains run side by side")
    parser.add_argument("--seconds", type=positive, default=20, help="length of each measurement")
    parser.add_argument("--dir", default="/dev/shm", help="where the agents keep their data")
    given = parser.parse_args()
    with multiprocessing.Pool(len(given.artillery)) as pool:
        lines = pool.map(functools.partial(measure, given.dir, given.seconds), given.artillery)
    print("ms of processor time a second, mean of three agents", "    idle  100 writes/s  idle again", *lines, sep="\n")
    return True


if __name__ == "__main__":
    run_program(main)
