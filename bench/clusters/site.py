"""Three machines as network namespaces on a bridge, and their processes."""
import argparse
import contextlib
import ctypes
import os
import platform
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

ADDRESSES = {"a": "10.77.0.1", "b": "10.77.0.2", "c": "10.77.0.3"}
HUB = "10.77.0.254"  # of the processes outside these machines
CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000


def run(*words: str, lines: str = "") -> str:
    """Runs a command, and returns its output."""
    ended = subprocess.run(words, input=lines, capture_output=True, text=True)
    if ended.returncode != 0:
        raise RuntimeError(f"'{' '.join(words)}' failed: {ended.stderr.strip()}")
    return ended.stdout


def wait_until(holds: Callable[[], object], awaited: str, seconds: float = 30) -> None:
    deadline = time.monotonic() + seconds
    while not holds():
        if time.monotonic() > deadline:
            raise RuntimeError(f"timed out after {seconds} s of waiting for {awaited}")
        time.sleep(0.02)


def executable(text: str) -> str:
    if not shutil.which(text):
        raise argparse.ArgumentTypeError(f"'{text}' is not a program")
    return text


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError(f"invalid number {text}: expected at least 1")
    return int(text)


def some_of(known: list[str], text: str) -> list[str]:
    if not set(text.split(",")) <= set(known):
        raise argparse.ArgumentTypeError(f"invalid list '{text}': expected some of {','.join(known)}")
    return [name for name in known if name in text.split(",")]


def run_facts() -> dict[str, object]:
    machine = {"architecture": platform.machine(), "kernel": platform.release(), "processors": os.cpu_count()}
    return {"commit": os.getenv("ARTILLERY_COMMIT"), "machine": machine}


def run_program(main: Callable[[], bool]) -> None:
    """Calls `main` with the right to create namespaces. Exits with 0 if it returns true."""
    try:
        if os.geteuid() != 0 and "--help" not in sys.argv:
            os.execvp("unshare", ["unshare", "--map-root-user", *sys.argv])
        sys.exit(0 if main() else 1)
    except (RuntimeError, OSError) as error:
        sys.exit(f"{sys.argv[0]}: {error}")
    except KeyboardInterrupt:
        sys.exit("interrupted")


class Site:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.processes: dict[str, subprocess.Popen[bytes]] = {}

    def start(self, name: str, *words: str, piped: bool = False) -> None:
        """Starts a process that ends with this one. If `name` is that of a machine, the process runs there."""
        enter = ["nsenter", f"--net=/run/netns/{name}"] if name in ADDRESSES else []
        with open(self.folder / f"{name}.log", "a") as log:
            self.processes[name] = subprocess.Popen([*enter, "setpriv", "--pdeathsig", "KILL", *words],
                                                    stdin=subprocess.PIPE if piped else subprocess.DEVNULL,
                                                    stdout=subprocess.PIPE if piped else log, stderr=log)

    def log(self, name: str) -> str:
        return (self.folder / f"{name}.log").read_text()

    def keep_logs(self, to: Path) -> None:
        to.mkdir(parents=True, exist_ok=True)
        for log in self.folder.glob("*.log"):
            shutil.copy(log, to)

    def cut(self, name: str) -> None:
        """Drops all packets of a machine. Its interface stays up."""
        run("ip", "link", "set", f"to-{name}", "nomaster")

    def delay_syncs(self, name: str, seconds: int) -> None:
        """Uses strace, since programs in Go ignore LD_PRELOAD."""
        self.start("strace", "strace", "-f", "-tt", "-p", str(self.processes[name].pid), "-e", "trace=fsync,fdatasync",
                   "-e", f"inject=fsync,fdatasync:delay_enter={seconds}s")
        wait_until(lambda: "attached" in self.log("strace"), "strace to attach", 5)

    def processor_seconds(self, name: str) -> float:
        return time.clock_gettime(~self.processes[name].pid << 3 | 2)  # as clock_getcpuclockid computes it


@contextlib.contextmanager
def new_site(directory: str) -> Iterator[Site]:
    """Moves this process into a new network with only these machines. The network disappears with the process."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
        raise RuntimeError(f"cannot create namespaces: {os.strerror(ctypes.get_errno())}")
    run("mount", "--make-rprivate", "/")
    run("mount", "-n", "-t", "tmpfs", "none", "/run")
    # Without an address of its own, a bridge takes that of a port, and changes it when that port is cut.
    run("ip", "-batch", "-", lines="link set lo up\nlink add hub address 02:00:00:00:00:01 up type bridge\n"
        f"addr add {HUB}/24 dev hub\n")
    for name, address in ADDRESSES.items():
        run("ip", "netns", "add", name)
        run("ip", "link", "add", f"to-{name}", "master", "hub", "up", "type", "veth", "peer", "eth0", "netns", name)
        run("ip", "-n", name, "-batch", "-",
            lines=f"link set lo up\naddr add {address}/24 broadcast + dev eth0\nlink set eth0 up\n")
    with tempfile.TemporaryDirectory(prefix="artillery-", dir=directory) as folder:
        site = Site(Path(folder))
        try:
            yield site
        except (RuntimeError, OSError) as error:
            ends = [f"\n  {name}: {line[:200]}" for name in site.processes for line in site.log(name).splitlines()[-2:]]
            raise RuntimeError(f"{error}{''.join(ends)}") from error
        finally:
            for process in site.processes.values():
                process.kill()
            for process in site.processes.values():
                process.wait()
