#!/usr/bin/env -S python3 -B
"""Peak memory of backup and restore with RocksDB. An agent is backed up while it is written, and again from its
directory after a crash. The second backup is restored at one agent, and the first one at three. Fails if an object
is wrong. Needs five times the data in the temporary folder (TMPDIR)."""
import argparse
import os
import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from clusters.chain import ARTILLERY
from clusters.rows import OURS, Run, Table, at_most
from clusters.site import executable, positive
from harness import Agent, Cluster, Processes, Word, check, kill, wait_until

VALUE_SIZE = 256 << 10
NOISE = random.Random(1).randbytes(2 * VALUE_SIZE)  # RocksDB compresses each value alone, and gains nothing
WRITERS = 4
SAMPLES = 200
STEP_SECONDS_MAX = 1800


def key_of(number: int) -> str:
    return f"key{number:09}"


def value_of(number: int) -> bytes:
    start = number % VALUE_SIZE
    return NOISE[start:start + VALUE_SIZE]


def write(agent: Agent, numbers: range) -> None:
    with agent.connect(STEP_SECONDS_MAX) as link:
        for number in numbers:
            reply = link.put(key_of(number), value_of(number), timeout_ms=60_000)
            check(reply["ok"], f"a write failed: {reply}")


def files_of(agent: Agent) -> dict[Path, tuple[int, int]]:
    return {path: (path.stat().st_size, path.stat().st_mtime_ns) for path in agent.directory.rglob("*")}


class Trial:
    def __init__(self, processes: Processes, program: str, table: Table, limit_mib: int) -> None:
        self.processes, self.program, self._table, self._limit_mib = processes, program, table, limit_mib
        self._began = time.monotonic()

    def add_peak(self, process: str, *peaks: int) -> None:
        seconds, self._began = time.monotonic() - self._began, time.monotonic()
        print(f"{process}: {', '.join(str(each >> 20) for each in peaks)} MiB, after {seconds:.0f} s", file=sys.stderr)
        self._table.add(f"Peak memory of {process}", "MiB", {OURS: max(peaks) / 2**20}, at_most(self._limit_mib))

    def run(self, step: str, *words: Word) -> None:
        command = self.processes.start("command", self.program, *words)
        command.should_run = False
        _, status, usage = os.wait4(command.pid, 0)
        check(status == 0, f"{step} failed: {command.output()}")
        self.add_peak(step, usage.ru_maxrss << 10)

    def cluster(self, *names: str) -> Cluster[Agent]:
        options: list[Word] = ["--engine", "rocksdb", "--expect", len(names)]
        return Cluster(Agent(self.processes, name, self.program, options) for name in names)

    def back_up(self, count: int, online: Path, offline: Path) -> int:
        """Returns the number of objects at the crash."""
        agent, = self.cluster("source")
        agent.start()
        with ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(lambda first: write(agent, range(first, count, WRITERS)), range(WRITERS)))
            self.add_peak("the agent before the backup", agent.memory_bytes("VmHWM"))
            more = range(count, count + count // 10)
            writes = pool.submit(write, agent, more)
            self.run("the online backup", "backup", online, "--socket", agent.socket)
            writes.result()
        self.add_peak("the agent after the backup", agent.memory_bytes("VmHWM"))
        agent.kill()
        before = files_of(agent)
        self.run("the offline backup", "backup", offline, "--dir", agent.directory, "--yes")
        check(files_of(agent) == before, "the backup has changed the directory")
        agent.wipe()
        return more.stop

    def restore(self, backup: Path, count: int, *names: str) -> None:
        agents = list(self.cluster(*names))
        self.run(f"the restore of the {backup.stem} backup", "restore", backup, "--dir", agents[0].directory)
        backup.unlink()
        for agent in agents:
            agent.launch()

        def all_serve() -> bool:
            self.processes.check_running()
            roles = {agent.status().get("chain", {}).get("role") for agent in agents}
            return roles <= {"single", "head", "middle", "tail"}

        wait_until("all agents are replicas", all_serve, STEP_SECONDS_MAX, interval=0.5, ignoring=(OSError,))
        for agent in agents:
            with agent.connect() as link:
                for number in range(count - 1, -1, -1 - count // SAMPLES):
                    check(link.get(key_of(number)).get("value") == value_of(number), f"{key_of(number)} is wrong")
        self.add_peak(f"an agent in a restored chain of {len(agents)}",
                      *(agent.memory_bytes("VmHWM") for agent in agents))
        kill(*agents)
        for agent in agents:
            agent.wipe()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--mib", type=positive, default=5120, help="size of the data (default: 5120)")
    parser.add_argument("--limit-mib", type=positive, default=500, help="target for each process (default: 500)")
    parser.add_argument("--artillery", type=executable, default=ARTILLERY, help="default: the release build")
    options = parser.parse_args()
    count = (options.mib << 20) // VALUE_SIZE
    with Run("backup_memory") as run, Processes() as processes:
        table = Table(run, f"Backup and restore of {options.mib:,} MiB in RocksDB", value_bytes=VALUE_SIZE)
        trial = Trial(processes, options.artillery, table, options.limit_mib)
        online, offline = processes.folder / "online.backup", processes.folder / "offline.backup"
        trial.restore(offline, trial.back_up(count, online, offline), "alone")
        trial.restore(online, count, "a", "b", "c")


if __name__ == "__main__":
    main()
