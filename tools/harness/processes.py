"""Processes that have logs, can be restarted, and do not outlive the script."""

import contextlib
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Container, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from .checks import TIMEOUT, Failure, Result, check, wait_until

Word = str | bytes | int | Path

_EXIT_WITH_PARENT = ["setpriv", "--pdeathsig", "KILL"]


def _inherited_environment() -> dict[str, str]:
    """Leaves out the variables that would configure an agent or etcd, or send their requests to a proxy."""
    return {name: value for name, value in os.environ.items() if not re.match("(?i)artillery_|etcd_|.*_proxy$", name)}


def _text(word: Word) -> str:
    return os.fsdecode(word) if isinstance(word, bytes) else str(word)


def run(*words: Word, codes: Container[int] | None = (0,), input: str = "",
        timeout: float | None = 3 * TIMEOUT) -> subprocess.CompletedProcess[str]:
    """Runs a command, which must exit with one of `codes`. None accepts every code."""
    line = [_text(word) for word in words]
    try:
        done = subprocess.run(line, input=input, capture_output=True, errors="replace", timeout=timeout,
                              env=_inherited_environment())
    except subprocess.TimeoutExpired:
        raise Failure(f"`{shlex.join(line)}` did not exit within {timeout} s") from None
    check(codes is None or done.returncode in codes,
          f"`{shlex.join(line)}` exited with code {done.returncode}: {done.stdout[-1000:]}{done.stderr[-1000:]}")
    return done


class Processes:
    """A context that owns processes and their folder. It kills them at its end, and prints their logs on a failure."""

    def __init__(self, folder: Path | None = None, *, log_lines: int = 25, keeps_on_failure: bool = False) -> None:
        """The default folder is temporary. A failure prints the last `log_lines` of each log."""
        self.folder = (folder or Path(tempfile.mkdtemp(prefix="artillery-"))).absolute()
        self.folder.mkdir(parents=True, exist_ok=True)
        self.all: list[Process] = []
        self._is_temporary, self._log_lines, self._keeps_on_failure = folder is None, log_lines, keeps_on_failure
        self._parent_thread = ThreadPoolExecutor(1)

    def __enter__(self) -> "Processes":
        return self

    def __exit__(self, _kind: object, error: BaseException | None, _trace: object) -> None:
        kill(*self.all)
        for process in self.all:
            process.close_pipes()
        self._parent_thread.shutdown()
        if isinstance(error, Exception) and self._log_lines:
            print(self.log_tails(self._log_lines), file=sys.stderr)
        if isinstance(error, Exception) and self._keeps_on_failure:
            print(f"the files are kept in {self.folder}", file=sys.stderr)
        elif self._is_temporary:
            shutil.rmtree(self.folder)

    def __getitem__(self, name: str) -> "Process":
        """Returns the newest process with this name."""
        return {process.name: process for process in self.all}[name]

    def start(self, name: str, *words: Word, **how: Any) -> "Process":
        """Launches a new process. `how` has the keyword arguments of `Process`."""
        process = Process(self, name, words, **how)
        process.launch()
        return process

    def check_running(self) -> None:
        """Fails if a process has exited that was not killed, stopped or waited for."""
        for process in self.all:
            if process.should_run:
                process.check_running()

    def log_tails(self, lines: int = 25) -> str:
        return "\n".join(line[:1000] for log in sorted(self.folder.glob("*.log"))
                         for line in [f"---- {log.name}", *log.read_text(errors="replace").splitlines()[-lines:]])

    def keep_logs(self, folder: Path) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        for log in self.folder.glob("*.log"):
            shutil.copy(log, folder)

    def _spawn(self, words: list[str], **how: Any) -> subprocess.Popen[Any]:
        if threading.current_thread() is threading.main_thread():
            return subprocess.Popen(words, **how)
        # The kernel kills a child when the thread that created it exits.
        return self._parent_thread.submit(lambda: subprocess.Popen(words, **how)).result()


class Process:
    """A program that can be launched repeatedly. Changes to its attributes apply from the next launch.

    `prefix` is a command that executes the program, such as nsenter or prlimit. `environment` adds variables for the
    program only. `how` has further arguments of `subprocess.Popen`; by default, all output is appended to `log`."""

    def __init__(self, processes: Processes, name: str, words: Sequence[Word] = (), *, prefix: Sequence[Word] = (),
                 environment: Mapping[str, Word] | None = None, **how: Any) -> None:
        self.processes, self.name, self.log = processes, name, processes.folder / f"{name}.log"
        self.words, self.prefix, self.environment, self.how = list(words), list(prefix), dict(environment or {}), how
        self.should_run = False
        self._popen: subprocess.Popen[Any] | None = None
        self._output_offset = 0
        processes.all.append(self)

    @property
    def popen(self) -> subprocess.Popen[Any]:
        """The latest launch."""
        if not self._popen:
            raise Failure(f"{self.name} was never launched")
        return self._popen

    @property
    def pid(self) -> int:
        return self.popen.pid

    def command_line(self) -> list[Word]:
        return self.words

    def launch(self, *options: Word) -> None:
        """Returns at once. `options` extend the command line of this launch only."""
        check(not self.is_running(), f"{self.name} is already running")
        self.close_pipes()
        # A killed program cannot remove its temporary files.
        variables: dict[str, Word] = {"TMPDIR": self.processes.folder, **self.environment}
        # A prefix that forks or changes the user clears the signal, so it is set again.
        wrapper = [*_EXIT_WITH_PARENT, *self.prefix, *(_EXIT_WITH_PARENT if self.prefix else []),
                   "env", *(f"{name}={_text(value)}" for name, value in variables.items())]
        with self.log.open("a") as log:
            print("==== started", *options, file=log, flush=True)
            self._output_offset = log.tell()
            how = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log, "env": _inherited_environment()}
            self._popen = self.processes._spawn([_text(word) for word in (*wrapper, *self.command_line(), *options)],
                                                **how | self.how)
        self.should_run = True

    def is_running(self) -> bool:
        """A paused process counts as running."""
        return self._popen is not None and self._popen.poll() is None

    def check_running(self) -> None:
        if not self.is_running():
            raise Failure(f"{self.name} exited with code {self.popen.returncode}: {self.output()[-500:]}")

    def wait_until(self, what: str, condition: Callable[[], Result | None], seconds: float = TIMEOUT) -> Result:
        """Waits for a condition that needs this process. Retries after an OSError, and fails if the process exits."""
        def poll() -> Result | None:
            with contextlib.suppress(OSError):
                if result := condition():
                    return result
            self.check_running()
            return None

        return wait_until(what, poll, seconds, interval=0.02)

    def pause(self) -> None:
        self.popen.send_signal(signal.SIGSTOP)

    def resume(self) -> None:
        self.popen.send_signal(signal.SIGCONT)

    def kill(self) -> None:
        kill(self)

    def stop(self) -> None:
        """Sends SIGTERM, and expects exit code 0."""
        self.should_run = False
        self.popen.terminate()
        check(self.wait() == 0, f"{self.name} exited with code {self.popen.returncode} after SIGTERM")

    def wait(self, seconds: float = TIMEOUT) -> int:
        """Returns the exit code."""
        self.should_run = False
        wait_until(f"{self.name} exits", lambda: not self.is_running(), seconds, interval=0.005)
        return self.popen.wait()

    def close_pipes(self) -> None:
        for pipe in (self._popen.stdin, self._popen.stdout, self._popen.stderr) if self._popen else ():
            if pipe:
                with contextlib.suppress(BrokenPipeError):
                    pipe.close()

    def output(self) -> str:
        """Returns the log of the latest launch."""
        with self.log.open("rb") as log:
            log.seek(self._output_offset)
            return log.read().decode(errors="replace")

    def cpu_seconds(self) -> float:
        return time.clock_gettime(~self.pid << 3 | 2)  # as clock_getcpuclockid computes it

    def memory_bytes(self, field: str = "RssAnon") -> int:
        """Returns a field of /proc/PID/status, such as VmHWM for the peak."""
        self.check_running()
        return int(re.findall(rf"{field}:\s*(\d+)", Path(f"/proc/{self.pid}/status").read_text())[0]) << 10


def kill(*processes: Process) -> None:
    """Kills those that run, and waits for them. As in a power failure, none can react to the exit of another."""
    running = [process for process in processes if process.is_running()]
    for process in processes:
        process.should_run = False
    for process in running:
        process.pause()
    for process in running:
        process.popen.kill()
    for process in running:
        process.popen.wait()
