#!/usr/bin/env -S python3 -B
"""Measures the latency of reads beside 10,000 idle and some faulty clients, at the replica's port and the Redis port.
Fails if they make the 99th percentile three times as long."""
import argparse
import contextlib
import itertools
import os
import sys
import time
from collections.abc import Callable
from pathlib import Path

from clusters.chain import ARTILLERY
from clusters.site import executable, positive

sys.path.append(str(Path(__file__).resolve().parents[1] / "tests/tool"))
from disturbances import PORTS, faulty_clients, idle_clients, serving  # noqa: E402

SLOWDOWN_MAX = 3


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


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--artillery", type=executable, default=ARTILLERY, help="path of the agent")
    parser.add_argument("--threads", type=positive, nargs="+", default=[1, 3], help="of the agent")
    given = parser.parse_args()
    met = []
    for kind, threads in itertools.product(PORTS, given.threads):
        with serving(given.artillery, threads, kind) as (agent, port), port.connect() as user:
            alone = slowest_of_hundred(agent.pid, lambda: port.read(user))
            others = idle_clients(port) + faulty_clients(port)
            beside = slowest_of_hundred(agent.pid, lambda: port.read(user))
            met.append(beside < SLOWDOWN_MAX * alone)
            print(f"{kind.__name__}, --threads {threads}: {alone * 1e6:.0f} us alone, {beside * 1e6:.0f} us beside "
                  f"{len(others)} clients: {'met' if met[-1] else 'MISSED'}")
            others.clear()
    return all(met)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
