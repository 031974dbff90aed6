"""Agents that form one cluster."""

from collections.abc import Iterable, Iterator
from typing import Generic, TypeVar

from .addresses import free_port, own_host
from .agent import Agent

Node = TypeVar("Node", bound=Agent)


class Cluster(Generic[Node]):
    """Gives agents fixed addresses, and each other as seeds in place of discovery. It does not start them yet.

    An agent listens on loopback, unless its `host` is already set."""

    def __init__(self, nodes: Iterable[Node] = ()) -> None:
        self.nodes: list[Node] = []
        for node in nodes:
            self.add(node)

    def __iter__(self) -> Iterator[Node]:
        return iter(self.nodes)

    def add(self, node: Node) -> Node:
        node.host, node.port, node.replication_port = node.host or own_host(), free_port(), free_port()
        node.options.append("--no-discovery")
        for other in self.nodes:
            node.seeds.append(other.address)
            other.seeds.append(node.address)
        self.nodes.append(node)
        return node

    def start(self, *nodes: Node) -> None:
        """Launches these nodes, or all, and waits until each answers."""
        for node in nodes or self.nodes:
            node.launch()
        for node in nodes or self.nodes:
            node.wait_for_start()

    def running(self) -> list[Node]:
        return [node for node in self.nodes if node.is_running()]

    def replicas(self, asked: Node) -> list[Node | None]:
        """Returns the only chain or the root as `asked` knows it, head first. None stands for a former identity."""
        by_id = {node.id: node for node in self.nodes}
        return [by_id.get(each["id"]) for each in (asked.status().get("chain") or {}).get("replicas", [])]
