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

from harness import Word, check, run

from .kernel_counts import sent_bytes
from .machine_report import Row, row_of
from .machine_space import ADDED_MIB_MAX, disk_mib, memory_mib, take_peak_mib
from .machines import OURS
from .rocksdb_servers import WAIT_SECONDS_MAX, RocksdbServer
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
        sender = run(*entering(DONOR), *program, "send", database, ADDRESSES[RECEIVER], timeout=WAIT_SECONDS_MAX)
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


def join_rows(transfer: Transfer, floor_seconds: float) -> Iterator[Row]:
    site, donor, began = transfer.site, transfer.donor, time.monotonic()
    figures = {}

    def note(label: str) -> float:
        figures[label] = seconds = time.monotonic() - began
        print(f"{label}: {seconds:.1f}", file=sys.stderr)
        return seconds

    with disk_samples(site, DONOR) as disk:
        donor.wait_for_reply("put first 1", "ok")
        note("adoption until the first write, s")
        before = {DONOR: memory_mib(site, DONOR, "VmRSS"), RECEIVER: 0.0}
        drop_from_cache(transfer.database)
        with donor.writes() as writes:
            began = time.monotonic()
            receiver = transfer.add_receiver()
            receiver.wait_for_bytes(1)
            note("join until the first byte, s")
            receiver.wait_for_bytes(transfer.mib << 20)
            note("join until the last byte, s")
            transfer.wait_until_current(receiver)
            seconds = note("join until a linearizable read, s")
            figures |= {"longest gap of writes meanwhile, ms": 1000 * writes.longest_gap(began),
                        "failed writes": len(writes.errors), "snapshots loaded": receiver.count("snapshots_loaded")}
    for label, figure in figures.items():
        yield row_of(f"a RocksDB of {transfer.mib:,} MiB", label, {OURS: figure})
    floor = transfer.mib / floor_seconds
    yield row_of("speed of the join, MiB per second", "until a linearizable read",
                 {OURS: transfer.mib / seconds, COPY: floor}, least=SPEED_RATIO_MIN * floor)
    for label, start, peak, limit in (
            ("memory of the donor", before[DONOR], take_peak_mib(site, DONOR), ADDED_MIB_MAX),
            ("memory of the new node", before[RECEIVER], take_peak_mib(site, RECEIVER), ADDED_MIB_MAX),
            ("disk of the donor", disk[0], max(disk), ADDED_DISK_MIB_MAX)):
        yield row_of("added by adoption and join, MiB", label, {"before": start, "peak": peak, OURS: peak - start},
                     most=limit)


def resume_row(transfer: Transfer) -> Row:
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
    return row_of("sent after an interruption, %", f"kill -9 of the new node at {INTERRUPTED_PERCENT} %",
                  {"before": before, OURS: sent_percent() - before}, most=RESENT_PERCENT_MAX)


def database_rows(given: argparse.Namespace) -> Iterator[Row]:
    fill, needed = given.programs.absolute() / "bench_rocksdb_fill", 2 * given.database_mib + 1024
    for program in (fill, given.server):
        check(program.exists(), f"there is no {program}: `./dev bench state_machine --only database` builds it")
    check(shutil.disk_usage(given.dir).free >> 20 >= needed,
          f"{given.dir} has less than {needed:,} MiB free: choose another --dir, or lower --database-mib")
    with tempfile.TemporaryDirectory(prefix="artillery-", dir=given.dir) as folder:
        database = Path(folder)
        print(f"creating a RocksDB of {given.database_mib:,} MiB", file=sys.stderr)
        run(fill, database, given.database_mib, timeout=None)
        if "database" in given.only:
            floor_seconds = min(copy_seconds(database, given) for _ in range(2))
            with new_transfer(database, given) as transfer:
                yield from join_rows(transfer, floor_seconds)
        if "resume" in given.only:
            with new_transfer(database, given) as transfer:
                yield resume_row(transfer)
