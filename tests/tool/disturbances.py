"""Clients that do nothing, never read, or send half a request, must take little memory, and must not delay others."""

import contextlib
import glob
import os
import resource
import socket
import sys
import time


def check(holds, what):
    if not holds:
        sys.exit(f"failed: {what}")


def memory(agent):
    """Returns the agent's memory in MiB."""
    with open(f"/proc/{agent}/status") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmRSS")) / 1024


class ProcessorWaits(contextlib.ExitStack):
    """The time for which this process and the agent's threads were ready, but had no processor."""

    def __init__(self, agent):
        super().__init__()
        self.seconds = {}
        for path in glob.glob("/proc/self/schedstat") + glob.glob(f"/proc/{agent}/task/*/schedstat"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
                self.seconds[self.enter_context(open(path, "rb")).fileno()] = 0

    def total(self):
        for file in self.seconds:
            with contextlib.suppress(ProcessLookupError):
                self.seconds[file] = int(os.pread(file, 100, 0).split()[1]) / 1e9
        return sum(self.seconds.values())


def slowest_of_hundred(agent, read):
    """Returns the 99th percentile of a read's time, without what other programs took. The best of several rounds counts."""
    best = float("inf")
    with ProcessorWaits(agent) as waits:
        for _ in range(8):
            times = []
            for _ in range(500):
                waited, begun = waits.total(), time.perf_counter()
                read()
                times.append(time.perf_counter() - begun - (waits.total() - waited))
            best = min(best, sorted(times)[495])
    return best


def disturb(agent, connect, read, large_read, half_write, idle_mebibytes):
    """`connect` returns a client that can send requests. `read` reads as another client. The others are requests."""
    alone, before = slowest_of_hundred(agent, read), memory(agent)
    # Each end of a connection is an open file, in this process and in the agent. The agent keeps some for its node.
    idle = [connect() for _ in range(min(10_000, resource.getrlimit(resource.RLIMIT_NOFILE)[0] * 2 // 3 - 600))]
    deaf, half = connect(), connect()
    idle_takes = memory(agent) - before
    deaf.settimeout(0.5)
    try:
        while True:
            deaf.sendall(large_read * 1000)
    except socket.timeout:
        pass
    half.sendall(half_write)
    together = slowest_of_hundred(agent, read)
    all_take = memory(agent) - before
    print(f"slowest of a hundred reads: {alone * 1e6:.0f} us alone, {together * 1e6:.0f} us beside {len(idle) + 2} others, "
          f"which take {all_take:.0f} MiB")
    check(idle_takes < idle_mebibytes, f"idle clients take little memory, not {idle_takes:.0f} MiB")
    check(all_take < idle_mebibytes + 20, f"all these clients take little memory, not {all_take:.0f} MiB")
    check(together < 3 * alone, "other clients are hardly slower")
