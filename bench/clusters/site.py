"""Three machines as network namespaces on a bridge, and their processes."""
import argparse
import contextlib
import ctypes
import os
import shutil
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

from harness import Processes, Word, run

ADDRESSES = {"a": "10.77.0.1", "b": "10.77.0.2", "c": "10.77.0.3"}
HUB = "10.77.0.254"  # of the processes outside these machines
CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000


def executable(text: str) -> str:
    if not shutil.which(text):
        raise argparse.ArgumentTypeError(f"'{text}' is not a program")
    return text


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError(f"invalid number {text}: expected at least 1")
    return int(text)


def positive_seconds(text: str) -> float:
    if not 0 < float(text) <= 3600:
        raise argparse.ArgumentTypeError(f"invalid time {text}: expected more than 0 and at most 3600 seconds")
    return float(text)


def some_of(known: list[str], text: str) -> list[str]:
    if not set(text.split(",")) <= set(known):
        raise argparse.ArgumentTypeError(f"invalid list '{text}': expected some of {','.join(known)}")
    return [name for name in known if name in text.split(",")]


def run_program(main: Callable[[], None]) -> None:
    """Calls `main` with the right to create namespaces. Exits with code 1 if it fails."""
    try:
        if os.geteuid() != 0 and "--help" not in sys.argv:
            os.execvp("unshare", ["unshare", "--map-root-user", *sys.argv])
        main()
    except (RuntimeError, OSError) as error:
        sys.exit(f"{sys.argv[0]}: {error}")
    except KeyboardInterrupt:
        sys.exit("interrupted")


def unshare(namespaces: int = 0) -> None:
    """Moves this process into new namespaces. These always include one for mounts, which others do not see."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | namespaces) != 0:
        raise RuntimeError(f"cannot create namespaces: {os.strerror(ctypes.get_errno())}")
    run("mount", "--make-rprivate", "/")


def entering(name: str) -> list[Word]:
    """Returns the prefix that runs a process on the machine of this name, if there is one."""
    return ["nsenter", f"--net=/run/netns/{name}"] if name in ADDRESSES else []


class Site(Processes):
    def __init__(self, folder: Path, at_hub: list[Word]) -> None:
        """`at_hub` is the prefix that runs a command in the namespaces of the bridge."""
        super().__init__(folder, log_lines=2)
        self._at_hub = at_hub

    def cut(self, name: str) -> None:
        """Drops all packets of a machine. Its interface stays up."""
        run(*self._at_hub, "ip", "link", "set", f"to-{name}", "nomaster")

    @contextlib.contextmanager
    def limited_links(self, megabits: int) -> Iterator[None]:
        """Limits what each machine sends per second."""
        for name in ADDRESSES:
            run(*self._at_hub, *entering(name), "tc", "qdisc", "add", "dev", "eth0", "root", "tbf",
                "rate", f"{megabits}mbit", "burst", "32k", "latency", "50ms")
        yield
        for name in ADDRESSES:
            run(*self._at_hub, *entering(name), "tc", "qdisc", "del", "dev", "eth0", "root")

    @contextlib.contextmanager
    def delayed_links(self, milliseconds: int) -> Iterator[None]:
        """Delays the packets between the machines in each direction. Meanwhile, they cannot reach HUB."""
        line = self.start("delay", sys.executable, Path(__file__).resolve().with_name("delay_line.py"), milliseconds,
                          *(f"to-{name}" for name in ADDRESSES), prefix=self._at_hub)
        line.wait_until("the delay line forwards", lambda: "forwarding" in line.output())
        for name in ADDRESSES:
            self.cut(name)
        yield
        for name in ADDRESSES:
            run(*self._at_hub, "ip", "link", "set", f"to-{name}", "master", "hub")
        line.kill()

    def delay_syncs(self, name: str, seconds: int) -> None:
        """Uses strace, since programs in Go ignore LD_PRELOAD."""
        strace = self.start("strace", "strace", "-f", "-tt", "-p", self[name].pid, "-e", "trace=fsync,fdatasync",
                            "-e", f"inject=fsync,fdatasync:delay_enter={seconds}s")
        strace.wait_until("strace is attached", lambda: "attached" in strace.output(), 5)

    def processor_seconds(self, name: str) -> float:
        return self[name].cpu_seconds()


@contextlib.contextmanager
def new_site(directory: str) -> Iterator[Site]:
    """Moves this process into a new network with only these machines. Other open sites keep running."""
    unshare(CLONE_NEWNET)
    run("mount", "-n", "-t", "tmpfs", "none", "/run")
    # Without an address of its own, a bridge takes that of a port, and changes it when that port is cut.
    run("ip", "-batch", "-", input="link set lo up\nlink add hub address 02:00:00:00:00:01 up type bridge\n"
        f"addr add {HUB}/24 dev hub\n")
    for name, address in ADDRESSES.items():
        run("ip", "netns", "add", name)
        run("ip", "link", "add", f"to-{name}", "master", "hub", "up", "type", "veth", "peer", "eth0", "netns", name)
        run("ip", "-n", name, "-batch", "-",
            input=f"link set lo up\naddr add {address}/24 broadcast + dev eth0\nlink set eth0 up\n")
    with (tempfile.TemporaryDirectory(prefix="artillery-", dir=directory) as folder,
          open("/proc/self/ns/mnt") as mounts, open("/proc/self/ns/net") as network):
        files = f"/proc/{os.getpid()}/fd"
        site = Site(Path(folder),
                    ["nsenter", f"--mount={files}/{mounts.fileno()}", f"--net={files}/{network.fileno()}"])
        with site:
            yield site
