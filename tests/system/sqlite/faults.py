"""Runs three processes of examples/sqlite.cpp under faults, while a client at each writes and reads.

Usage: PYTHONPATH=tests/system/released python3 tests/system/sqlite/faults.py build/quick/examples/example_sqlite
"""

import concurrent.futures
import contextlib
import os
import pathlib
import random
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time

from agents import check, free_ports, wait_until
from history import Operation, check_history

# Seconds between two requests of a client. A node then misses far less than `kept_bytes` during a plain restart.
PACE = 0.01
NEWEST = "SELECT rowid, name FROM t ORDER BY rowid DESC LIMIT 1"


class Node:
    def __init__(self, program, directory, addresses):
        self.name, self.directory, self.log = directory.name, directory, directory.with_suffix(".log")
        self.command = [program, directory, *addresses]
        self.process, self.lock = None, threading.Lock()
        self.operations = []

    def start(self):
        with self.lock, open(self.log, "a") as log:
            print("==== started", file=log, flush=True)
            self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
                                            text=True)

    def ask(self, line):
        """Returns the answer, or "" if the process has ended."""
        with self.lock, contextlib.suppress(BrokenPipeError):
            if self.process:
                print(line, file=self.process.stdin, flush=True)
                return self.process.stdout.readline().strip()
        return ""

    def repeat(self, sql):
        wait_until(f"{self.name} answers {sql[:30]}", lambda: self.ask(sql).startswith("ok"))

    def status(self, name):
        words = self.ask("").split()
        return int(words[words.index(name) + 1])

    def operate(self, is_write):
        """Records a write or a read, and returns whether it was acknowledged."""
        name = f"{self.name}-{random.getrandbits(64):x}" if is_write else None
        operation = Operation(self.name, name, time.monotonic())
        answer = self.ask(f"INSERT INTO t VALUES ('{name}') RETURNING rowid, name" if is_write else NEWEST)
        word, _, row = answer.partition(" ")
        check(word in ("ok", "committed", "failed", ""), f"{self.name} answers: {answer}")
        if is_acknowledged := word in ("ok", "committed"):
            operation.ended = time.monotonic()
        if word == "ok":
            check(row, f"{self.name} finds no row")
            number, found = row.removesuffix(";").split("|")
            operation.row = (int(number), found)
        self.operations.append(operation)
        return is_acknowledged

    def database(self):
        return contextlib.closing(sqlite3.connect(self.directory / "data.sqlite"))


def kill(*nodes):
    """Ends the processes before any of them can notice the end of another."""
    for number in (signal.SIGSTOP, signal.SIGKILL):
        for node in nodes:
            node.process.send_signal(number)
    for node in nodes:
        with node.lock:
            process, node.process = node.process, None
            process.communicate()
        check(process.returncode == -signal.SIGKILL, f"{node.name} has ended by itself, with {process.returncode}")


@contextlib.contextmanager
def clients(nodes):
    def run(node):
        while not over.wait(PACE):
            # A read that follows a write at once is the one most likely to be stale.
            if node.operate(is_write=True):
                random.choice(nodes).operate(is_write=False)

    over = threading.Event()
    threads = concurrent.futures.ThreadPoolExecutor(len(nodes))
    running = [threads.submit(run, node) for node in nodes]
    try:
        yield
    finally:
        over.set()
        for client in running:
            client.result(timeout=60)


def wait_for_answers(nodes, count=10):
    """Waits until each node has answered so many more writes, and as many reads."""
    since = time.monotonic()

    def answers(node, is_write):
        return sum(1 for each in node.operations if each.began > since and each.row and bool(each.writes) == is_write)

    for node in nodes:
        wait_until(f"{node.name} writes and reads", lambda: min(answers(node, True), answers(node, False)) >= count)


def start_again(returning, nodes, loads):
    for node in returning:
        node.start()
    wait_for_answers(nodes)
    wait_until("all nodes count as copies", lambda: all(node.status("other_copies") == 2 for node in nodes))
    wait_for_answers(nodes)
    for node in returning:
        loaded = node.status("loads")
        check(loaded in loads, f"{node.name} has loaded {loaded} snapshots: expected {loads}")


def trim_what_is_written(nodes):
    """Writes until these nodes have deleted an entry that is newer than the call."""
    def has_trimmed():
        nodes[0].repeat(f"INSERT INTO ballast VALUES ('{random.randbytes(30_000).hex()}')")
        return all(node.status("first") > applied for node in nodes)

    wait_for_answers(nodes)
    with nodes[0].database() as database:
        (applied,) = database.execute("SELECT applied FROM _log").fetchone()
    wait_until("the log is trimmed", has_trimmed)


def cause_faults(nodes):
    """Yields the name of each fault when it is over."""
    a, b, c = nodes
    wait_for_answers(nodes)
    for node in nodes:
        kill(node)
        wait_for_answers([each for each in nodes if each is not node])
        start_again([node], nodes, loads={0})
        yield f"a kill of {node.name}"

    old = sqlite3.connect(":memory:")
    with b.database() as database:
        database.backup(old)
    kill(c)
    trim_what_is_written([a, b])
    start_again([c], nodes, loads={0, 1})  # the chain's own log may still bring the entries
    yield "a return after a trim"

    kill(b)
    with b.database() as database:
        old.backup(database)
    start_again([b], nodes, loads={1})
    yield "a start with a database from before the trim"

    kill(*nodes)
    start_again(nodes, nodes, loads={0})
    yield "a kill of all"

    kill(a)
    shutil.rmtree(a.directory)
    start_again([a], nodes, loads={1})
    yield "a lost directory, and a join after the trim"


def check_databases(nodes):
    """Returns the rows that the clients wrote."""
    dumps = []
    for node in nodes:
        with node.database() as database:
            check(database.execute("PRAGMA integrity_check").fetchall() == [("ok",)], f"{node.name} is damaged")
            rows = database.execute("SELECT rowid, name FROM t").fetchall()
            # Each node has its own history id.
            content = [line for line in database.iterdump() if not line.startswith('INSERT INTO "_log"')]
            dumps.append((rows, content, database.execute("SELECT applied FROM _log").fetchall()))
        check(dumps[-1] == dumps[0], f"the databases of {nodes[0].name} and {node.name} differ")
    return rows


def test(nodes, scenario):
    began = time.monotonic()
    for node in nodes:
        node.start()
    nodes[0].repeat("CREATE TABLE IF NOT EXISTS t(name); CREATE TABLE IF NOT EXISTS ballast(text)")
    with clients(nodes):
        for fault in scenario(nodes):
            print(f"{time.monotonic() - began:4.1f} s: all nodes serve after {fault}", flush=True)
    for node in nodes:
        node.repeat(NEWEST)
    kill(*nodes)
    rows = check_databases(nodes)
    operations = [each for node in nodes for each in node.operations]
    check_history(operations, rows)
    print(f"right: {len(rows)} rows, {sum(1 for each in operations if each.row)} answers")


def run(program, scenario):
    # An address for this process alone: tests that run at the same time cannot choose the same port.
    pid = os.getpid()
    host = f"127.{1 + (pid >> 16)}.{pid >> 8 & 255}.{pid & 255}"
    addresses = [f"{host}:{port}" for port in free_ports(host, 3)]
    with tempfile.TemporaryDirectory(prefix="artillery-sqlite.") as folder:
        nodes = [Node(program, pathlib.Path(folder, name), addresses[i:] + addresses[:i])
                 for i, name in enumerate("abc")]
        try:
            test(nodes, scenario)
        except Exception:
            for log in sorted(pathlib.Path(folder).glob("*.log")):
                print(f"---- {log.name}", *log.read_text(errors="replace").splitlines()[-40:], sep="\n")
            raise
        finally:
            kill(*[node for node in nodes if node.process])


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    run(sys.argv[1], cause_faults)
