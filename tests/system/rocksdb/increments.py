"""Clients that increment and read one counter during the faults."""

import contextlib
import threading

from harness import check, wait_until
from harness.rocksdb_example import LeaderClient


class Increments:
    """A context with one client at each node. No sum may occur twice, and no answer may go back or ahead."""

    def __init__(self, nodes, key):
        self.sums, self.floor, self.ceiling, self.errors, self._violations = set(), 0, 0, [], []
        self._key, self._lock, self._ends = key.encode(), threading.Lock(), threading.Event()
        self._threads = [threading.Thread(target=self._run, args=(node.listen,), daemon=True) for node in nodes]

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        self.progresses()
        return self

    def __exit__(self, *_):
        self._ends.set()
        for thread in self._threads:
            thread.join()
        check(not self._violations, "; ".join(self._violations[:3]))

    def progresses(self):
        goal = len(self.sums) + 40
        wait_until("more increments succeed", lambda: len(self.sums) >= goal)

    def _run(self, address):
        with contextlib.closing(LeaderClient(address)) as client:
            while not self._ends.wait(0.002):
                try:
                    client.home.status()  # a node that is down must not raise the ceiling
                    self._increment(client)
                    self._read(client)
                except OSError as error:
                    self.errors.append(error)
                    self._ends.wait(0.1)

    def _increment(self, client):
        with self._lock:
            floor, self.ceiling = self.floor, self.ceiling + 1
        reply = client.write(b"add %s 1" % self._key, seconds=20)
        with self._lock:
            self.ceiling -= reply.startswith(b"failed ")
            if reply in self.sums:
                self._violations.append(f"two increments have returned {reply}")
            if self._judge(reply, floor + 1):
                self.sums.add(reply)

    def _read(self, client):
        floor = self.floor
        reply = client.home.ask(b"get " + self._key)
        with self._lock:
            self._judge(b"ok 0" if reply == b"absent" else reply, floor)

    def _judge(self, reply, floor):
        if not reply.startswith(b"ok "):
            self.errors.append(reply)
            return False
        if not floor <= (number := int(reply[3:])) <= self.ceiling:
            self._violations.append(f"the counter is {number}; expected {floor} to {self.ceiling}")
        self.floor = max(self.floor, number)
        return True
