"""Three durable servers of each system that bench/ycsb.py measures."""
from collections.abc import Sequence
from dataclasses import dataclass

from harness import Agent, Cluster, Etcd, Process, Processes, Redis, Word

from .rows import guarantees


@dataclass
class System:
    servers: Sequence[Process]
    options: list[Word]  # select it in `artillery bench`
    guarantees: str  # the command cannot ask the servers for all of this

    def cpu_seconds(self) -> float:
        return sum(server.cpu_seconds() for server in self.servers)


def start_artillery(processes: Processes, program: str) -> System:
    cluster = Cluster(Agent(processes, name, program, ["--expect", 3]) for name in "abc")
    cluster.start()
    first = cluster.nodes[0]
    first.run("can-stop", "--wait", "--timeout", "1m")
    return System(cluster.nodes, ["--socket", first.socket], guarantees(3))


def start_tail_only(processes: Processes, program: str) -> System:
    """Only one agent answers reads, as with the other systems."""
    system = start_artillery(processes, program)
    system.options += ["--read-at", "tail", "--label", "artillery, tail only"]
    return system


def start_valkey(processes: Processes, program: str) -> System:
    valkey = Redis(processes, program, 2, options=["--appendonly", "yes", "--appendfsync", "always"])
    valkey.start()
    return System(valkey.members, ["--target", valkey.primary.url, "--redis-wait", "replicas"],
                  guarantees(3, is_linearizable=False))


def start_etcd(processes: Processes, program: str) -> System:
    etcd = Etcd(processes, program, 3, options=[])
    etcd.start()
    leader = etcd.leader()
    return System(etcd.members, ["--target", f"etcd://{leader.host}:{leader.port}"], guarantees(2))


STARTERS = {"artillery": start_artillery, "tail": start_tail_only, "valkey": start_valkey, "etcd": start_etcd}
