"""Durable agents with many chains and the default settings for a LAN, on loopback."""
import json
import time
from typing import Any

from harness import Agent, Json, Word, wait_until

from . import batches
from .batches import Address, Stream
from .site import Site


class ManyChains:
    def __init__(self, site: Site, program: str, nodes: int, chains: int, etcd: str = "") -> None:
        """`etcd` has the URLs of its members. Without it, the views are in a root of up to three nodes."""
        self._site, self._program, self._count = site, program, chains
        self._options = ["--chains", str(chains), "--replication-port", "7947", "--seed", "127.0.0.1:7946",
                         "--no-discovery", "--preset", "lan", "--log-level", "info",
                         *(["--authority", f"etcd:{etcd}"] if etcd else [])]
        self._hosts: dict[str, str] = {}
        self._agents: dict[str, Agent] = {}
        self.names: list[str] = []
        self.status: dict[str, Any] = {}
        self.add_nodes(nodes, expect=min(nodes, 3))
        if chains == 1 and not etcd:  # it has no table
            self.ask("can-stop", "--wait", "--timeout", "1m")
        else:
            self.await_rest(nodes)

    def add_nodes(self, count: int, expect: int = 3) -> None:
        """Returns when the first agent lists them as members."""
        for _ in range(count):
            number = len(self._hosts) + 1
            name, host = f"n{number}", f"127.0.0.{number}"
            self.names.append(name)
            self._hosts[name] = host
            self._agents[name] = Agent(self._site, name, self._program, self._options)
            self._agents[name].launch("--expect", expect, "--bind", f"{host}:7946", "--redis", host)
        first = self._agents[self.names[0]]
        first.wait_until("all nodes are members", lambda: first.status().get("members") == len(self.names))

    def remove_nodes(self, names: list[str]) -> None:
        """Drains these nodes together, and then stops them."""
        for name in names:
            self.ask("drain", name, "--no-wait")
        self.ask("chain", "wait", "--timeout", "3m")
        for name in names:
            self._agents[name].stop()
            self.names.remove(name)

    def ask(self, *words: str) -> str:
        return self._agents[self.names[0]].run(*words, timeout=None).stdout

    def bench(self, *words: Word) -> Json:
        """Returns the summary of `artillery bench`."""
        summary: Json = json.loads(self.ask("bench", *map(str, words), "-o", "json"))
        return summary

    def survey(self) -> None:
        """Sets `status`, which is empty until the first agent runs."""
        self.status = self._agents[self.names[0]].run_json("status", codes=None) or {}

    def await_rest(self, holders: int) -> None:
        """Waits until that many nodes have replicas, and nothing has moved for longer than the planner's interval."""
        moved = time.monotonic()

        def rests() -> bool:
            nonlocal moved
            time.sleep(0.2)
            self.survey()
            table = self.status.get("chains", {})
            if sum(node["replicas"] > 0 for node in table.get("nodes", [])) != holders or any(
                    chain["copies"] != table["copies"] or chain["moving"] or chain["replicas"][0] != chain["wanted"][0]
                    for chain in table["chains"]):
                moved = time.monotonic()
            return time.monotonic() > moved + 1.5

        wait_until("the chains are placed", rests, 120)

    def chains(self) -> list[list[str]]:
        """Returns the nodes of each chain, head first, as of the last survey."""
        names = {node["id"]: node["name"] for node in self.status["chains"]["nodes"]}
        return [[names[each] for each in chain["replicas"]] for chain in self.status["chains"]["chains"]]

    def epochs(self) -> list[int]:
        return [chain["epoch"] for chain in self.status["chains"]["chains"]]

    def root(self) -> list[str]:
        """Returns the nodes of the root, head first."""
        names = {node["id"]: node["name"] for node in self.status["chains"]["nodes"]}
        return [names[each["id"]] for each in (self.status.get("chain") or {}).get("replicas", [])]

    def address(self, name: str) -> Address:
        return self._hosts[name], 6379

    def pids(self) -> list[list[int]]:
        return [[self._agents[name].pid] for name in self.names]

    def writes(self) -> list[Stream]:
        """At the head of each chain."""
        return [batches.writes(self.address(nodes[0]), keys)
                for nodes, keys in zip(self.chains(), batches.keys_of(self._count))]

    def reads(self) -> list[Stream]:
        """At each node, for the chains that it holds in turn."""
        streams = []
        for name in self.names:
            own = [batches.reads(self.address(name), keys)
                   for nodes, keys in zip(self.chains(), batches.keys_of(self._count)) if name in nodes]
            streams.append(Stream(own[0].address, [one for each in own for one in each.batches],
                                  [one for each in own for one in each.replies]))
        return streams

    def objects(self) -> list[int]:
        """Returns the number of objects at each node."""
        self.survey()
        return [node["objects"] for node in self.status["chains"]["nodes"]]
