#!/usr/bin/env -S python3 -B
"""Measures the latency of reads beside 10,000 idle and some faulty clients, at the replica's port and the Redis port.
They should make the 99th percentile at most three times as long."""
import argparse
import contextlib
import itertools
import os
import sys
import time
from collections.abc import Callable
from pathlib import Path

from clusters.chain import ARTILLERY
from clusters.rows import OURS, Run, Table, at_most
from clusters.site import executable, positive

sys.path.append(str(Path(__file__).resolve().parents[1] / "tests/tool"))
from disturbances import RedisPort, ReplicaPort, faulty_clients, idle_clients, serving  # noqa: E402

SLOWDOWN_MAX = 3
PORTS = {"replication port": ReplicaPort, "Redis port": RedisPort}
ALONE = "without other clients"


class ProcessorWaits(contextlib.ExitStack):
    """The time for which this process and the agent's threads were ready, but had no processor."""

    def __init__(self, pid: int) -> None:
        super().__init__()
        self.seconds: dict[int, float] = {}
        for path in (Path("/proc/self/schedstat"), *Path(f"/proc/{pid}").glob("task/*/schedstat")):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
                self.seconds[self.enter_context(open(path, "rb")).fileno()] = 0

    def total(self) -> float:
        for file in self.seconds:
            with contextlib.suppress(ProcessLookupError):
                self.seconds[file] = int(os.pread(file, 100, 0).split()[1]) / 1e9
        return sum(self.seconds.values())


def slowest_of_hundred(pid: int, read: Callable[[], object]) -> float:
    """Returns the 99th percentile of a read's time, without what other programs took. The best round counts."""
    best = float("inf")
    with ProcessorWaits(pid) as waits:
        for _ in range(8):
            times = []
            for _ in range(500):
                waited, begun = waits.total(), time.perf_counter()
                read()
                times.append(time.perf_counter() - begun - (waits.total() - waited))
            best = min(best, sorted(times)[495])
    return best


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--artillery", type=executable, default=ARTILLERY, help="path of the agent")
    parser.add_argument("--threads", type=positive, nargs="+", default=[1, 3], help="of the agent")
    given = parser.parse_args()
    with Run("crowded_ports") as run:
        for name, threads in itertools.product(PORTS, given.threads):
            with serving(given.artillery, threads, PORTS[name]) as (agent, port), port.connect() as user:
                alone = slowest_of_hundred(agent.pid, lambda: port.read(user))
                others = idle_clients(port) + faulty_clients(port)
                crowded = slowest_of_hundred(agent.pid, lambda: port.read(user))
                Table(run, "Crowded ports", other_clients=len(others)).add(
                    f"99th percentile of a read at a crowded {name}, --threads {threads}", "us",
                    {OURS: 1e6 * crowded, ALONE: 1e6 * alone}, at_most(SLOWDOWN_MAX, of=ALONE))
                others.clear()


if __name__ == "__main__":
    main()
