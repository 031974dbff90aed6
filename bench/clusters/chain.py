"""Three durable agents with the default settings for a LAN."""
import argparse
import socket
from pathlib import Path
from typing import Any

from harness import Agent, wait_until

from .pulse import Pulse
from .rows import BASELINE, OURS
from .site import ADDRESSES, Site, entering
from .values import value_of

BUILD = Path(__file__).resolve().parents[2] / "build"
ARTILLERY = str(BUILD / "release/tools/artillery/artillery")
REDIS_PORT = 6379


def agent_builds(given: argparse.Namespace) -> dict[str, str]:
    """Returns the agent's program for each build."""
    return {OURS: given.artillery} | ({BASELINE: given.baseline} if given.baseline else {})


def command(*words: bytes) -> bytes:
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


class Chain:
    POSITIONS = ["head", "middle", "tail"]

    def __init__(self, site: Site, program: str, log_level: str = "warning") -> None:
        self.agents = {name: Agent(site, name, program, [
            "--expect", "3", "--bind", f"{address}:7946", "--replication-port", "7947", "--redis", address,
            "--insecure", "--log-level", log_level, "-o", "jsonl"], prefix=entering(name))
            for name, address in ADDRESSES.items()}
        for agent in self.agents.values():
            agent.launch()
        wait_until("the chain has three replicas", self.is_whole)

    def ask(self, name: str, *words: str) -> Any:
        return self.agents[name].run_json(*words, timeout=None)

    def views(self) -> dict[int, list[str]]:
        """Returns the replicas, head first, of each epoch that an agent has reported. The oldest comes first."""
        return dict(sorted(view for name in ADDRESSES for view in self._views_at(name)))

    def members(self) -> list[str]:
        """Returns the replicas in the order of POSITIONS."""
        return list(self.views().values())[-1]

    def is_whole(self) -> bool:
        newest = [max(self._views_at(name), default=None) for name in ADDRESSES]
        return all(view and view == newest[0] and len(view[1]) == 3 for view in newest)

    def remove_tail(self) -> None:
        """Leaves two replicas. The third agent keeps its vote."""
        head, _, tail = self.members()
        self.agents[head].run("chain", "remove", tail)
        wait_until("the chain has two replicas", lambda: tail not in self.members())

    def writes(self, name: str) -> Pulse:
        return Pulse((ADDRESSES[name], REDIS_PORT), command(b"SET", b"key", value_of(b"key")), b"+OK", b"\n")

    def reads(self, name: str) -> Pulse:
        """Strong reads of a key that nobody writes."""
        return Pulse((ADDRESSES[name], REDIS_PORT), command(b"GET", b"still"), b"$-1", b"\n")

    def fill(self, mebibytes: int) -> None:
        """Writes objects of 1 KiB."""
        with socket.create_connection((ADDRESSES[self.members()[0]], REDIS_PORT), 30) as connection:
            answers = connection.makefile()
            for batch in range(mebibytes * 4):
                keys = (b"%d/%d" % (batch, i) for i in range(256))
                pairs = (word for key in keys for word in (key, value_of(key, 1024)))
                connection.sendall(command(b"MSET", *pairs))
                if (answer := answers.readline().strip()) != "+OK":
                    raise RuntimeError(f"cannot fill the chain: {answer}")

    def _views_at(self, name: str) -> list[tuple[int, list[str]]]:
        names = {f"{address}:7947": each for each, address in ADDRESSES.items()}
        events = self.agents[name].events("chain_formed", "chain_changed")
        return [(event["epoch"], [names[one["address"]] for one in event["replicas"]]) for event in events]
