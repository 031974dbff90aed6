"""Writes and strong reads, and what each read may return."""

import hashlib
import itertools
import threading
import time

TIMEOUT_MS = 5000


def value_of(key, number, size):
    """The filler cannot be compressed, and shows whether a value is intact."""
    return b"%d " % number + hashlib.shake_128(f"{key} {number}".encode()).digest(size)


class Ledger:
    """Each key has one writer, which counts upwards. A write that failed may still be applied at any later time, so it
    is the last one to its key. A read must therefore return at least the number that was acknowledged or read before it
    began, and at most the number that was sent before it ended. An absent key has the number 0."""

    def __init__(self):
        self.floors, self.sent, self.sizes, self.keys, self.erased = {}, {}, {}, [], set()
        self.violations, self.last_error = [], ""
        self.writes = self.reads = self.failures = 0
        self.longest_write = 0  # in seconds, of those that failed, too
        self._numbers, self._lock = itertools.count(), threading.Lock()

    def new_key(self, size=20, tag=""):
        key = f"{tag}k{next(self._numbers)}"
        self.floors[key], self.sent[key], self.sizes[key] = 0, 0, size
        self.keys.append(key)
        return key

    def write(self, client, key):
        number = self.sent[key] = self.sent[key] + 1
        began = time.monotonic()
        is_written = self._call(client.put, key, value_of(key, number, self.sizes[key]))
        self.longest_write = max(self.longest_write, time.monotonic() - began)
        if not is_written:
            return False
        self._raise_floor(key, number)
        self.writes += 1
        return True

    def erase(self, client, key):
        """No other call may use the key meanwhile."""
        self.floors[key] = 0
        if self._call(client.erase, key):
            self.erased.add(key)
        return key in self.erased

    def read(self, client, key):
        """Returns whether the read was answered, and notes a wrong answer."""
        floor = self.floors[key]
        if not (reply := self._call(client.get, key)):
            return False
        digits = reply["value"].partition(b" ")[0]
        number = int(digits) if digits.isdigit() else 0
        if reply["value"] != (value_of(key, number, self.sizes[key]) if number else b"") or number > self.sent[key]:
            self.violations.append(f"{key} has a value that was never written")
        elif number < floor:
            self.violations.append(f"a lost write or a stale read: {key} is {number} after {floor}")
        elif number and key in self.erased:
            self.violations.append(f"{key} has returned after it was erased")
        self._raise_floor(key, number)
        self.reads += 1
        return True

    def mark(self):
        """Returns what every complete copy has from now on."""
        return self.floors.copy()

    def go_back_to(self, mark):
        """After a restore or a force, later writes may be missing."""
        self.floors = {key: mark.get(key, 0) for key in self.keys}

    def _raise_floor(self, key, number):
        with self._lock:
            self.floors[key] = max(self.floors[key], number)

    def _call(self, operation, *arguments):
        try:
            reply = operation(*arguments, timeout_ms=TIMEOUT_MS)
        except OSError as error:
            reply = {"ok": False, "error": {"message": str(error)}}
        if reply["ok"]:
            return reply
        self.failures += 1
        self.last_error = reply["error"]["message"]
        return None
