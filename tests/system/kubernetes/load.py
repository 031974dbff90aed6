"""Writes and reads through the ready pods, and checks each answer."""

import collections
import contextlib
import json
import random
import socket
import threading
import time

from pods import require, wait_until

TIMEOUT_MS = 60_000
# Objects that make a copy of the data take a while, so that writes arrive during it.
BALLAST_COUNT, BALLAST_SIZE = 120, 30_000


@contextlib.contextmanager
def connected(pod):
    """Yields a function that sends a request of the control protocol (docs/reference/control-protocol.md)."""
    with socket.socket(socket.AF_UNIX) as link, link.makefile("rwb") as stream:
        link.settimeout(TIMEOUT_MS / 1000 + 10)
        link.connect(str(pod.volumes["run"] / "agent.sock"))

        def ask(op, key, body=None, **members):
            size = {} if body is None else {"body": len(body)}
            request = json.dumps({"op": op, "key": key, "timeout_ms": TIMEOUT_MS, **size, **members})
            link.sendall(request.encode() + b"\n" + (body or b""))
            reply = json.loads(stream.readline() or '{"ok": false, "error": "the agent closed the connection"}')
            if not reply["ok"]:
                raise OSError(f"{op} of {key} at {pod.name} failed: {reply.get('error')}")
            return stream.read(reply.get("body", 0))

        yield ask


class Load:
    """A request may fail only at a pod that stops. One client makes all writes, so it knows what a read may return."""

    def __init__(self, kubelet):
        self.kubelet = kubelet
        self.written = collections.defaultdict(bytes)  # the last acknowledged value of each key
        self.unanswered = collections.defaultdict(set)  # writes that may still take effect
        self.rounds = self.interrupted = 0
        self.longest = 0.0
        self.problem = ""

    def add_ballast(self):
        for number in range(BALLAST_COUNT):
            self._write(f"ballast/{number}", random.randbytes(BALLAST_SIZE))

    @contextlib.contextmanager
    def running(self):
        over = threading.Event()
        thread = threading.Thread(target=self._run, args=(over,), daemon=True)
        thread.start()
        try:
            yield
            goal = self.rounds + 10
            wait_until("the pods serve", lambda: self.problem or self.rounds >= goal)
        finally:
            over.set()
        thread.join()
        require(not self.problem, self.problem)

    def check_all(self):
        """The load must not run."""
        with connected(self._any_pod()) as ask:
            for key in self.written:
                self._check(key, ask("get", key, consistency="strong"))

    def _run(self, over):
        try:
            while not over.wait(0.05):
                shared = f"shared/{random.randrange(24)}"
                self._write(f"kept/{self.rounds}", b"%d" % self.rounds)
                self._write(shared, b"%d" % self.rounds)
                if (value := self._ask("get", shared, consistency="strong")) is not None:
                    self._check(shared, value)
                self.rounds += 1
        except Exception as error:  # the main thread reports it
            self.problem = str(error) or repr(error)

    def _any_pod(self):
        def serving():
            return [pod for pod in self.kubelet.running().values() if pod.is_ready and not pod.stopping.is_set()]

        return random.choice(wait_until("a pod is ready", serving))

    def _ask(self, *words, **members):
        """Returns None if the outcome is unknown."""
        pod, began = self._any_pod(), time.monotonic()
        try:
            with connected(pod) as ask:
                value = ask(*words, **members)
        except OSError:
            if not pod.stopping.is_set():
                raise
            self.interrupted += 1
            return None
        self.longest = max(self.longest, time.monotonic() - began)
        return value

    def _write(self, key, value):
        if self._ask("put", key, value) is None:
            self.unanswered[key].add(value)
        else:
            self.written[key] = value

    def _check(self, key, value):
        require(value == self.written[key] or value in self.unanswered[key],
                f"{key} is lost or stale: it is {value[:20]}, not {self.written[key][:20]}")
