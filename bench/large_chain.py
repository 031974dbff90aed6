#!/usr/bin/env -S python3 -B
"""Three durable agents with millions of objects: a replica joins under writes, all restart, and everything is erased.
Six million objects need about 6 GB of memory and 8 GB of disk."""
import argparse
import contextlib
import itertools
import random
import shutil
import socket
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from clusters.chain import ARTILLERY, REDIS_PORT, Chain, command
from clusters.rows import OURS, Run, Table, at_most, file_system_of
from clusters.site import ADDRESSES, Site, executable, new_site, positive, positive_seconds, run_program
from clusters.values import VALUE_BYTES, value_of
from harness import Json, check, kill, wait_until

CLIENTS = 4
BATCH = 1000  # objects in flight for each client
KEYS = [b"k#######%03d" % number for number in range(BATCH)]
# One replacement of the marks makes a batch, so that this client needs little processor time.
INSERTS = command(b"MSET", *(word for key in KEYS for word in (key, value_of(key))))
UPDATES = b"".join(command(b"SET", key, value_of(key)) for key in KEYS)
STEP_SECONDS_MAX = 300
RATE_ROUNDS = 4
FIRST_READ_TO_LOG_MAX, LEFT_MB_MAX = 1.3, 200


class Writer:
    def __init__(self, name: str) -> None:
        self._link = socket.create_connection((ADDRESSES[name], REDIS_PORT), 60)
        self._replies = self._link.makefile("rb")
        self._began = time.monotonic()
        self.written, self.failed, self.longest, self.seconds = 0, 0, 0.0, 0.0

    def send(self, template: bytes, batch: int, commands: int) -> None:
        began = time.monotonic()
        self._link.sendall(template.replace(b"#######", b"%07d" % batch))
        done = list(itertools.islice(self._replies, commands)).count(b"+OK\r\n") * BATCH // commands
        self.written += done
        self.failed += BATCH - done
        self.longest = max(self.longest, time.monotonic() - began)
        self.seconds = time.monotonic() - self._began

    def update(self, batches: int, rate: float, over: threading.Event) -> None:
        for number in itertools.count(random.randrange(batches)):
            self.send(UPDATES, number * 7919 % batches, BATCH)
            if over.wait(max(0, self.written / rate - self.seconds)):
                return

    def insert(self, batches: range) -> None:
        for batch in batches:
            self.send(INSERTS, batch, 1)


def rate_of(writers: list[Writer]) -> float:
    return sum(writer.written for writer in writers) / max(writer.seconds for writer in writers)


class Trial:
    def __init__(self, site: Site, program: str, batches: int, table: Table) -> None:
        self._site, self._batches, self._table = site, batches, table
        self._chain = Chain(site, program, "info")
        self._empty = self._megabytes()

    def fill(self) -> None:
        writers = self._writers()
        writers[0].insert(range(1))
        views = len(self._chain.views())
        with ThreadPoolExecutor(CLIENTS) as threads:
            list(threads.map(Writer.insert, writers, (range(1 + i, self._batches, CLIENTS) for i in range(CLIENTS))))
        changes = len(self._chain.views()) - views
        self._add_writes("the fill", writers)
        self._table.add("View changes during the fill", "", {OURS: changes}, at_most(0))

    def highest_rate(self, seconds: float) -> float:
        """Returns the best of several rounds, since the replicas may still compact their logs after the fill."""
        rates = [self._unlimited_rate(seconds) for _ in range(RATE_ROUNDS)]
        self._table.add_rate("Updates per second after the fill", {OURS: rates})
        return max(rates)

    def _unlimited_rate(self, seconds: float) -> float:
        """The clients update single objects."""
        writers, over = self._writers(), threading.Event()
        threading.Timer(seconds, over.set).start()
        with ThreadPoolExecutor(len(writers)) as threads:
            for writing in [threads.submit(writer.update, self._batches, float("inf"), over) for writer in writers]:
                writing.result()
        return rate_of(writers)

    def join(self, rate: float) -> None:
        """The tail loses its objects, and keeps its vote."""
        self._wait_for_chain()
        tail = self._chain.members()[-1]
        self._site[tail].kill()
        shutil.rmtree(self._site.folder / tail / "chain")
        wait_until("the tail is dropped", lambda: tail not in self._chain.members())
        epoch, writers, over = max(self._chain.views()), self._writers(), threading.Event()

        def has_joined() -> bool:
            return any(number > epoch and tail in view for number, view in self._chain.views().items())

        with ThreadPoolExecutor(CLIENTS) as threads:
            writing = [threads.submit(writer.update, self._batches, rate / CLIENTS, over) for writer in writers]
            try:
                self._site[tail].launch()
                while not (joined := has_joined()) and writers[0].seconds < STEP_SECONDS_MAX and not writing[0].done():
                    time.sleep(0.1)
            finally:
                over.set()
            for each in writing:
                each.result()
        check(joined, f"the replica has not joined within {STEP_SECONDS_MAX} s, at {rate:,.0f} writes per second")
        self._table.add_rate("Writes per second offered during the join", {OURS: rate})
        self._add_writes("the join", writers)

    def restart(self) -> None:
        self._wait_for_chain()
        kill(*self._chain.agents.values())
        began = time.monotonic()
        for name in ADDRESSES:
            self._site[name].launch()

        def first_read() -> float:
            wait_until("a read succeeds",
                       lambda: bool(self._ask("a", op="get", key="k0000000000", timeout_ms=200).get("found")),
                       STEP_SECONDS_MAX, interval=0.02)
            return time.monotonic() - began

        with ThreadPoolExecutor() as threads:
            reading = threads.submit(first_read)
            for name in ADDRESSES:
                wait_until(f"{name} has read its log", lambda: self._has_read_log(name), STEP_SECONDS_MAX,
                           interval=0.02)
            slowest = time.monotonic() - began
            served = reading.result()
        self._wait_for_chain()
        self._table.add("Time from a restart until all logs are read", "s", {OURS: slowest})
        self._table.add("Time from a restart to the first read", "s", {OURS: served},
                        at_most(FIRST_READ_TO_LOG_MAX * slowest))
        self._table.add("Time from a restart until there are three copies", "s", {OURS: time.monotonic() - began})

    def erase(self) -> None:
        full = self._above_empty()
        began, views = time.monotonic(), len(self._chain.views())
        bounds = [f"k{self._batches * i // CLIENTS:07d}" for i in range(CLIENTS + 1)]
        with ThreadPoolExecutor(CLIENTS) as threads:
            erased = sum(threads.map(self._erase_range, bounds, bounds[1:]))
        ended = time.monotonic()
        check(erased == self._batches * BATCH, f"{erased:,} objects were erased: expected {self._batches * BATCH:,}")
        while max(left := self._above_empty()) > LEFT_MB_MAX and time.monotonic() < ended + 60:
            time.sleep(0.5)
        self._table.add("Time to erase all objects", "s", {OURS: ended - began})
        self._table.add("View changes during the erase", "", {OURS: len(self._chain.views()) - views})
        if max(full) <= LEFT_MB_MAX:
            print(f"the release of space is not measured below {LEFT_MB_MAX} MB: raise --objects", file=sys.stderr)
            return
        self._table.add("Time from the erase until the space is released", "s", {OURS: time.monotonic() - ended})
        for kind, before, after in zip(("Memory", "Disk space"), full, left):
            self._table.add(f"{kind} above an empty node's, before the erase", "MB", {OURS: before})
            self._table.add(f"{kind} above an empty node's, after the erase", "MB", {OURS: after}, at_most(LEFT_MB_MAX))

    def _add_writes(self, step: str, writers: list[Writer]) -> None:
        print(f"{step} has ended", file=sys.stderr)
        self._table.add_rate(f"Objects written per second during {step}", {OURS: rate_of(writers)})
        self._table.add(f"Duration of {step}", "s", {OURS: max(each.seconds for each in writers)})
        self._table.add(f"Slowest batch during {step}", "s", {OURS: max(each.longest for each in writers)})
        self._table.add(f"Failed writes during {step}", "", {OURS: sum(each.failed for each in writers)}, at_most(0))

    def _writers(self) -> list[Writer]:
        """Uses both agents that stay, since each has at most 256 writes in flight."""
        return [Writer(name) for name in itertools.islice(itertools.cycle(self._chain.members()[:2]), CLIENTS)]

    def _erase_range(self, first: str, end: str) -> int:
        head = self._chain.members()[0]
        return int(self._chain.ask(head, "del", "--from", first, "--to", end, "--timeout", "20m")["erased"])

    def _ask(self, name: str, op: str, **request: object) -> Json:
        """Returns an empty reply if the agent does not listen yet."""
        with contextlib.suppress(FileNotFoundError, ConnectionError):
            with self._chain.agents[name].connect(STEP_SECONDS_MAX) as connection:
                return connection.ask(op, None, **request)
        return {}

    def _has_read_log(self, name: str) -> bool:
        status = self._ask(name, op="status")
        return bool(status.get("running")) and "reading the data from disk" not in str(status)

    def _wait_for_chain(self) -> None:
        wait_until("there are three copies",
                   lambda: self._chain.is_whole() and self._ask("a", op="can_stop").get("can_stop"), STEP_SECONDS_MAX)

    def _megabytes(self) -> tuple[float, float]:
        """Returns the most memory and the most disk that any agent uses."""
        memory, disk = [], []
        for name in ADDRESSES:
            memory.append(self._site[name].memory_bytes("VmRSS"))
            disk.append(0)
            for file in (self._site.folder / name).rglob("*"):
                with contextlib.suppress(FileNotFoundError):
                    disk[-1] += 512 * file.stat().st_blocks
        return max(memory) / 1e6, max(disk) / 1e6

    def _above_empty(self) -> list[float]:
        return [now - empty for now, empty in zip(self._megabytes(), self._empty)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--objects", type=positive, default=6_000_000, help="of 100 bytes; rounded up to thousands")
    parser.add_argument("--seconds", type=positive_seconds, default=5, help="of each round at the highest rate")
    parser.add_argument("--artillery", type=executable, default=ARTILLERY, help="path of the agent")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the logs there")
    parser.add_argument("--dir", default="/var/tmp", help="where the agents keep their data")
    given = parser.parse_args()
    batches = (given.objects + BATCH - 1) // BATCH
    with Run("large_chain", file_system=file_system_of(given.dir)) as run, new_site(given.dir) as site:
        table = Table(run, f"A chain of {batches * BATCH:,} objects", value_bytes=VALUE_BYTES, clients=CLIENTS,
                      batch=BATCH)
        try:
            trial = Trial(site, given.artillery, batches, table)
            trial.fill()
            trial.join(trial.highest_rate(given.seconds) / 2)
            trial.restart()
            trial.erase()
        finally:
            if given.keep:
                site.keep_logs(given.keep)


if __name__ == "__main__":
    run_program(main)
