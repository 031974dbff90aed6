"""Three durable servers of each system that bench/ycsb.py measures."""
from collections.abc import Sequence
from dataclasses import dataclass, field

from harness import Agent, Cluster, Etcd, Process, Processes, Redis, Word


@dataclass
class System:
    servers: Sequence[Process]
    options: list[Word]  # select it in `artillery bench`
    row_fields: dict[str, str] = field(default_factory=dict)  # what the command cannot ask the servers

    def cpu_seconds(self) -> float:
        return sum(server.cpu_seconds() for server in self.servers)


def start_artillery(processes: Processes, program: str) -> System:
    cluster = Cluster(Agent(processes, name, program, ["--expect", 3]) for name in "abc")
    cluster.start()
    first = cluster.nodes[0]
    first.run("can-stop", "--wait", "--timeout", "1m")
    return System(cluster.nodes, ["--socket", first.socket])


def start_valkey(processes: Processes, program: str) -> System:
    valkey = Redis(processes, program, 2, options=["--appendonly", "yes", "--appendfsync", "always"])
    valkey.start()
    return System(valkey.members, ["--target", valkey.primary.url, "--redis-wait", "replicas"],
                  {"guarantees": "Writes: fsynced by the primary and 2 replicas (appendfsync always on each, WAIT). "
                                 "Reads: at the primary; may return writes that no replica has yet."})


def start_etcd(processes: Processes, program: str) -> System:
    etcd = Etcd(processes, program, 3, options=[])
    etcd.start()
    leader = etcd.leader()
    return System(etcd.members, ["--target", f"etcd://{leader.host}:{leader.port}"],
                  {"guarantees": "Writes: fsynced by a quorum of 3 members. Reads: linearizable."})


STARTERS = {"artillery": start_artillery, "valkey": start_valkey, "etcd": start_etcd}
