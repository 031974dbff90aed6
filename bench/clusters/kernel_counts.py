"""Counts of the kernel that a process cannot get from getrusage: traffic and system calls."""
import contextlib
import ctypes
import os
import platform
import struct
from collections.abc import Callable, Iterator
from pathlib import Path

from harness import run

from .site import unshare

TRACEFS = Path("/sys/kernel/tracing")
TRACEPOINT = TRACEFS / "events/raw_syscalls/sys_enter/id"
PERF_EVENT_OPEN = {"x86_64": 298, "aarch64": 241}
PERF_TYPE_TRACEPOINT, PERF_ATTR_SIZE, PERF_INHERIT = 2, 64, 2


def tcp_messages(pid: int) -> int:
    """Returns the segments with new data that the network namespace of this process has sent."""
    lines = Path(f"/proc/{pid}/net/netstat").read_text().splitlines()
    names, values = (line.split() for line in lines if line.startswith("TcpExt:"))
    return int(values[names.index("TCPOrigDataSent")])


def sent_bytes(pid: int) -> int:
    """Returns the bytes, with headers, that the machine of this process has sent to the bridge."""
    return int(Path(f"/proc/{pid}/net/dev").read_text().partition("eth0:")[2].split()[8])


def mount_tracefs() -> None:
    """Mounts it for this process and its children, unless the host has done so."""
    if not TRACEPOINT.exists():
        unshare()
        run("mount", "-n", "-t", "tracefs", "none", TRACEFS)


def _open_counter(thread: int) -> int:
    if platform.machine() not in PERF_EVENT_OPEN:
        raise OSError(f"the number of perf_event_open on {platform.machine()} is unknown")
    event = struct.pack("IIQ24xQ16x", PERF_TYPE_TRACEPOINT, PERF_ATTR_SIZE, int(TRACEPOINT.read_text()), PERF_INHERIT)
    counter: int = ctypes.CDLL(None, use_errno=True).syscall(PERF_EVENT_OPEN[platform.machine()], event, thread, -1, -1,
                                                             ctypes.c_ulong(0))
    if counter < 0:
        raise OSError(ctypes.get_errno(), f"perf_event_open: {os.strerror(ctypes.get_errno())}")
    return counter


@contextlib.contextmanager
def system_calls(pids: list[int]) -> Iterator[Callable[[], int]]:
    """Yields a function that returns the count so far. Unlike strace, a tracepoint hardly slows the processes."""
    counters: list[int] = []
    try:
        for thread in (int(each) for pid in pids for each in os.listdir(f"/proc/{pid}/task")):
            with contextlib.suppress(ProcessLookupError):
                counters.append(_open_counter(thread))
        yield lambda: sum(struct.unpack("Q", os.read(counter, 8))[0] for counter in counters)
    finally:
        for counter in counters:
            os.close(counter)
