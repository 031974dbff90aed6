"""Clients that keep calling during the faults."""

import itertools
import random
import threading


class Load:
    """A context with a writer and a reader at each of these nodes. `pause` is the time between their calls."""

    WRITES_PER_KEY = 10

    def __init__(self, ledger, nodes, size=20, pause=0.02):
        self._ledger, self._size, self._pause = ledger, size, pause
        self._ends = threading.Event()
        self._threads = [threading.Thread(target=self._run, args=(work, node.client()), daemon=True)
                         for node in nodes for work in (self._write, self._read)]

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self._ends.set()
        for thread in self._threads:
            thread.join()

    def _run(self, work, client):
        try:
            with client:
                for is_answered in work(client):
                    if self._ends.wait(self._pause if is_answered else 0.2):
                        return
        except Exception as error:
            self._ledger.violations.append(f"a client has failed: {error!r}")

    def _write(self, client):
        while True:
            key = self._ledger.new_key(self._size)
            for _ in range(self.WRITES_PER_KEY):
                is_written = self._ledger.write(client, key)
                yield is_written
                if not is_written:
                    break

    def _read(self, client):
        """Mostly reads the newest keys, which are being written."""
        draw = random.Random(1)
        for recent in itertools.cycle((4, 4, 4, 400)):
            yield self._ledger.read(client, draw.choice(self._ledger.keys[-recent:]))
