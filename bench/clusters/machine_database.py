"""A large RocksDB is adopted, and reaches a new node under writes. The floor is a plain copy of its files."""
import argparse
import contextlib
import os
import shutil
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import harness
from harness import Word, check

from .kernel_counts import sent_bytes
from .machine_space import ADDED_MIB_MAX, disk_mib, memory_mib, take_peak_mib
from .rocksdb_servers import WAIT_SECONDS_MAX, RocksdbServer
from .rows import OURS, Run, Table, at_least, at_most
from .site import ADDRESSES, Site, entering, new_site

DONOR, RECEIVER, COPY = "a", "b", "plain copy"
SPEED_RATIO_MIN, INTERRUPTED_PERCENT, RESENT_PERCENT_MAX = 0.5, 90, 15
ADDED_DISK_MIB_MAX = 100  # room for the new entries


def drop_from_cache(database: Path) -> None:
    os.sync()
    for path in database.iterdir():
        with path.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def copy_seconds(database: Path, given: argparse.Namespace) -> float:
    program: list[Word] = [sys.executable, Path(__file__).resolve().with_name("plain_copy.py")]
    with new_site(given.dir) as site:
        receiver = site.start(RECEIVER, *program, "receive", site.folder / RECEIVER, ADDRESSES[RECEIVER],
                              prefix=entering(RECEIVER))
        receiver.wait_until("the receiver listens", lambda: "listening" in receiver.output())
        drop_from_cache(database)
        sender = harness.run(*entering(DONOR), *program, "send", database, ADDRESSES[RECEIVER],
                             timeout=WAIT_SECONDS_MAX)
    print(f"{COPY}: {float(sender.stdout):.1f} s", file=sys.stderr)
    return float(sender.stdout)


@contextlib.contextmanager
def disk_samples(site: Site, name: str) -> Iterator[list[float]]:
    samples, ended = [disk_mib(site, name)], threading.Event()

    def sample() -> None:
        while not ended.wait(0.25):
            samples.append(disk_mib(site, name))

    thread = threading.Thread(target=sample)
    thread.start()
    try:
        yield samples
    finally:
        ended.set()
        thread.join()


class Transfer:
    """A single server that adopts the database, and a second one that joins it."""

    def __init__(self, site: Site, database: Path, given: argparse.Namespace) -> None:
        self.site, self.database, self.mib = site, database, int(given.database_mib)
        self._command = [given.server.absolute()] + ["--no-digests"] * (not given.digests)
        drop_from_cache(database)
        self.donor = RocksdbServer(site, DONOR, *self._command, adopts=database)

    def add_receiver(self) -> RocksdbServer:
        receiver = RocksdbServer(self.site, RECEIVER, *self._command)
        self.donor.resize(2)
        return receiver

    def wait_until_current(self, receiver: RocksdbServer) -> None:
        receiver.wait_for_reply("status", "ok state=complete")
        self.donor.wait_for_reply("put newest 1", "ok")
        receiver.wait_for_reply("get newest", "ok 1")
        check(disk_mib(self.site, f"{RECEIVER}/rocksdb") >= self.mib, "the new node lacks a part of the database")


@contextlib.contextmanager
def new_transfer(database: Path, given: argparse.Namespace) -> Iterator[Transfer]:
    with new_site(given.dir) as site:
        try:
            yield Transfer(site, database, given)
        finally:
            if given.keep:
                site.keep_logs(given.keep / "rocksdb")


def join_rows(table: Table, transfer: Transfer, floor_seconds: float) -> None:
    site, donor, began = transfer.site, transfer.donor, time.monotonic()

    def note(label: str) -> float:
        seconds = time.monotonic() - began
        table.add(f"Time from the {label}", "s", {OURS: seconds})
        print(f"{label}: {seconds:.1f} s", file=sys.stderr)
        return seconds

    with disk_samples(site, DONOR) as disk:
        donor.wait_for_reply("put first 1", "ok")
        note("adoption until the first write")
        before = {DONOR: memory_mib(site, DONOR, "VmRSS"), RECEIVER: 0.0}
        drop_from_cache(transfer.database)
        with donor.writes() as writes:
            began = time.monotonic()
            receiver = transfer.add_receiver()
            receiver.wait_for_bytes(1)
            note("join until the first byte")
            receiver.wait_for_bytes(transfer.mib << 20)
            note("join until the last byte")
            transfer.wait_until_current(receiver)
            seconds = note("join until a linearizable read")
            table.add("Longest write pause during the join", "ms", {OURS: 1000 * writes.longest_gap(began)})
            table.add("Failed writes during the join", "", {OURS: len(writes.errors)})
            table.add("Snapshots that the new node loads", "", {OURS: receiver.count("snapshots_loaded")})
    table.add("Speed of the join", "MiB/s", {OURS: transfer.mib / seconds, COPY: transfer.mib / floor_seconds},
              at_least(SPEED_RATIO_MIN, of=COPY), better="higher")
    for label, name in (("donor", DONOR), ("new node", RECEIVER)):
        table.add(f"Memory that the join adds at the {label}", "MiB", {OURS: take_peak_mib(site, name) - before[name]},
                  at_most(ADDED_MIB_MAX))
    table.add("Disk space that adoption and join add at the donor", "MiB", {OURS: max(disk) - disk[0]},
              at_most(ADDED_DISK_MIB_MAX))


def resume_row(table: Table, transfer: Transfer) -> None:
    def sent_percent() -> float:
        return 100 * sent_bytes(transfer.donor.process.pid) / (transfer.mib << 20)

    transfer.donor.wait_for_reply("put first 1", "ok")
    with transfer.donor.writes():
        receiver = transfer.add_receiver()
        receiver.wait_for_bytes((transfer.mib << 20) * INTERRUPTED_PERCENT / 100)
        receiver.process.kill()
        before = sent_percent()
        receiver.process.launch()
        transfer.wait_until_current(receiver)
    table.add(f"Share of the database sent after SIGKILL of the new node at {INTERRUPTED_PERCENT} %", "%",
              {OURS: sent_percent() - before}, at_most(RESENT_PERCENT_MAX))


def database_rows(run: Run, given: argparse.Namespace) -> None:
    fill, needed = given.programs.absolute() / "bench_rocksdb_fill", 2 * given.database_mib + 1024
    for program in (fill, given.server):
        check(program.exists(), f"there is no {program}: `./dev bench state_machine --only database` builds it")
    check(shutil.disk_usage(given.dir).free >> 20 >= needed,
          f"{given.dir} has less than {needed:,} MiB free: choose another --dir, or lower --database-mib")
    table = Table(run, f"A node joins a RocksDB of {given.database_mib:,} MiB", digests=given.digests)
    with tempfile.TemporaryDirectory(prefix="artillery-", dir=given.dir) as folder:
        database = Path(folder)
        print(f"creating a RocksDB of {given.database_mib:,} MiB", file=sys.stderr)
        harness.run(fill, database, given.database_mib, timeout=None)
        if "database" in given.only:
            floor_seconds = min(copy_seconds(database, given) for _ in range(2))
            with new_transfer(database, given) as transfer:
                join_rows(table, transfer, floor_seconds)
        if "resume" in given.only:
            with new_transfer(database, given) as transfer:
                resume_row(table, transfer)
