"""Clients that read and write through the agents that run, and record a history (docs/internals/history-format.md)."""

import binascii
import collections
import contextlib
import itertools
import json
import random
import threading
import time

from harness import Failure, check, wait_until


CLIENTS = 3
# Pause after each round of a client, in seconds. The load leaves processor time for other tests.
PACE = 0.02
VALUE_SIZE = 1000
# Objects that make a copy of the data take a while, so that writes arrive during it.
BALLAST_COUNT, BALLAST_SIZE = 400, 60_000
DEADLINE_MS = 20_000


def now():
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)


def chain_of(key, chains):
    """For keys without a tag: see include/artillery/replication/slots.hpp."""
    return binascii.crc_hqx(key.encode(), 0) % 16384 * chains // 16384


def value_of(name):
    """The history has only the name of a value."""
    size = BALLAST_SIZE if name.startswith("ballast") else VALUE_SIZE
    return (f"{name} ".encode() * (size // (len(name) + 1) + 1))[:size]


class Client:
    """Sends each operation once. Only the agent retries, until the operation's deadline."""

    def __init__(self, number, history):
        self.number, self.history = number, history
        self.serials = itertools.count()
        self.agent = self.connection = None

    @contextlib.contextmanager
    def at(self, agent):
        with agent.connect() as self.connection:
            self.agent = agent
            yield self

    def _ask(self, entry, op, body=None, **members):
        entry.update(client=self.number, invoked_ns=now(), outcome="pending")
        self.history.append(entry)
        reply = self.connection.ask(op, body, key=entry["key"], timeout_ms=DEADLINE_MS, **members)
        check(reply["ok"], f"{op} of {entry['key']} at {self.agent.name} failed: {reply.get('error')}")
        entry.update(completed_ns=now(), outcome="done")
        if reply.get("version"):
            entry["version"] = [int(part) for part in reply["version"].split(".")]
        return reply

    def read(self, key):
        """Returns the name of the value and its version, or None for both."""
        entry = {"kind": "read", "key": key, "level": "strong"}
        reply = self._ask(entry, "get", consistency="strong")
        entry.update(found=reply["found"], local=reply["local"])
        if not reply["found"]:
            return None, None
        entry["value"] = name = reply["value"].partition(b" ")[0].decode(errors="replace")
        check(reply["value"] == value_of(name), f"the value of {key} at {self.agent.name} is damaged")
        return name, reply["version"]

    def put(self, key, prefix=""):
        """Returns the name of the value."""
        entry = {"kind": "put", "key": key, "value": f"{prefix}{self.number}-{next(self.serials)}", "applied": True}
        self._ask(entry, "put", value_of(entry["value"]))
        return entry["value"]

    def erase(self, key):
        entry = {"kind": "erase", "key": key}
        entry["applied"] = self._ask(entry, "del")["applied"]

    def count(self):
        """Adds 1 to the counter with a conditional write. Returns False if another client was faster."""
        name, version = self.read("counter")
        entry = {"kind": "put", "key": "counter", "value": f"{count_in(name) + 1}/{self.number}-{next(self.serials)}",
                 "condition": {"if_version": [int(part) for part in version.split(".")]} if version else "if_absent"}
        entry["applied"] = self._ask(entry, "cas", value_of(entry["value"]), expected=version)["applied"]
        return entry["applied"]


def count_in(name):
    return int(name.split("/")[0]) if name else 0


class Load:
    """Works like a load balancer: an agent gets no requests while it is restarted. So no operation may fail."""

    def __init__(self, agents):
        self.agents = agents
        self.history = []
        self.kept = {}  # objects that were written once
        self.counted = 0
        self.inspector = Client(CLIENTS, self.history)
        self.clients = [Client(number, self.history) for number in range(CLIENTS)]
        self.lock = threading.Lock()
        self.open = list(agents)
        self.busy, self.rounds = collections.Counter(), collections.Counter()
        self.failures = []

    def add_ballast(self):
        with self.inspector.at(self.agents[0]) as client:
            for number in range(BALLAST_COUNT):
                self.kept[f"ballast/{number}"] = client.put(f"ballast/{number}", "ballast")

    @contextlib.contextmanager
    def running(self):
        over = threading.Event()
        threads = [threading.Thread(target=self._run, args=(client, over), daemon=True) for client in self.clients]
        for thread in threads:
            thread.start()
        try:
            self.wait_for_rounds()
            yield
        finally:
            over.set()
        for thread in threads:
            thread.join()
        self._check_clients()

    def _run(self, client, over):
        try:
            while not over.wait(PACE):
                with self.lock:
                    agent = random.choice(self.open)
                    self.busy[agent] += 1
                with client.at(agent):
                    self._round(client)
                with self.lock:
                    self.busy[agent] -= 1
                    self.rounds[agent] += 1
        except Exception as error:  # the main thread reports it
            self.failures.append(str(error) if isinstance(error, Failure) else f"at {agent.name}: {error!r}")

    def _round(self, client):
        key = f"kept/{client.number}-{next(client.serials)}"
        self.kept[key] = client.put(key)
        random.choice([client.put, client.put, client.erase])(f"shared/{random.randrange(4)}")
        client.read(f"shared/{random.randrange(4)}")
        if client.count():
            with self.lock:
                self.counted += 1

    def _check_clients(self):
        check(not self.failures, "; ".join(self.failures))

    def _wait_until(self, what, condition):
        wait_until(what, lambda: self._check_clients() or condition())

    @contextlib.contextmanager
    def without(self, agent):
        with self.lock:
            self.open.remove(agent)
        self._wait_until(f"{agent.name} has answered all requests", lambda: self.busy[agent] == 0)
        yield
        with self.lock:
            self.open.append(agent)

    def wait_for_rounds(self):
        """Returns when each agent that gets requests has served some more of each kind."""
        goal = {agent: self.rounds[agent] + 5 for agent in self.open}
        self._wait_until("all agents serve", lambda: all(self.rounds[agent] >= goal[agent] for agent in goal))

    def check_data(self):
        """Reads all objects at each agent. The load must not run."""
        for agent in self.agents:
            with self.inspector.at(agent) as client:
                lost = [key for key, name in self.kept.items() if client.read(key)[0] != name]
                check(not lost, f"{agent.name} has lost {len(lost)} of {len(self.kept)} objects, such as {lost[:3]}")
                count = count_in(client.read("counter")[0])
                check(count == self.counted, f"the counter at {agent.name} is {count} after {self.counted} increments")
                for number in range(4):
                    client.read(f"shared/{number}")  # the history's judge knows what they may be

    def longest_seconds(self):
        return max(entry["completed_ns"] - entry["invoked_ns"] for entry in self.history) / 1e9

    def write_history(self, path, chain, chains):
        """Each chain has a history of its own, since versions of different chains cannot be compared."""
        entries = [entry for entry in self.history if chain_of(entry["key"], chains) == chain]
        header = {"format": "artillery-history", "version": 1, "recorder": "rolling_upgrade", "clock": "CLOCK_BOOTTIME",
                  "unit": "ns"}
        path.write_text("".join(json.dumps(line) + "\n" for line in [header, *entries]))
