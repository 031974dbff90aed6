"""Keeps a chain busy, and finds stale reads and lost writes."""

import collections
import concurrent.futures
import contextlib
import threading

from harness import check, wait_until


# Seconds between two requests of a client. Ten writes a second make a chain busy.
PACE = 0.025


class Traffic:
    """Writes a new key each time. A strong read of the last acknowledged key may fail, but must not miss the key."""

    def __init__(self, writes_at, reads_at):
        self.writes_at, self.reads_at = writes_at, reads_at
        self.acknowledged, self.reads = 0, collections.Counter()
        self.over = threading.Event()
        self.threads = concurrent.futures.ThreadPoolExecutor(1 + len(reads_at))
        self.clients = []

    def __enter__(self):
        self.clients = [self.threads.submit(self._repeat, self._write)]
        self.clients += [self.threads.submit(self._repeat, self._read, node) for node in self.reads_at]
        return self

    def __exit__(self, error, *_):
        try:
            if not error:
                self._check_all_keys()
        finally:
            self.over.set()
            self.threads.shutdown(wait=not error)
        self._raise_failures()

    def wait_for_writes(self, count):
        goal = self.acknowledged + count
        wait_until(f"{count} more writes are acknowledged", lambda: self._raise_failures() or self.acknowledged >= goal)

    def wait_until_busy(self):
        """Returns after more than a second of writes, and a read at each agent."""
        before = self.reads.copy()
        self.wait_for_writes(45)
        wait_until("all agents read", lambda: all(self.reads[node] > before[node] for node in self.reads_at))

    def _repeat(self, request, *arguments):
        while not self.over.wait(PACE):
            with contextlib.suppress(OSError):  # the test has killed the agent
                request(*arguments)

    def _write(self):
        if self.writes_at.ask("put", b"value", key=f"traffic/{self.acknowledged + 1:06}", timeout_ms=10_000)["ok"]:
            self.acknowledged += 1

    def _read(self, node):
        number = self.acknowledged
        reply = node.ask("get", key=f"traffic/{number:06}", timeout_ms=100)
        if number and reply["ok"]:
            check(reply["found"], f"a strong read at {node.name} misses the acknowledged write {number}")
            self.reads[node] += 1

    def _raise_failures(self):
        for client in self.clients:
            if client.done():
                client.result()

    def _check_all_keys(self):
        count = self.acknowledged
        keys = {"from": "traffic/", "to": f"traffic/{count + 1:06}"}
        for node in self.reads_at:
            found = wait_until(f"{node.name} finds objects", lambda: node.ask("count", **keys).get("count"))
            check(found == count, f"{node.name} finds {found} of {count} acknowledged objects")
