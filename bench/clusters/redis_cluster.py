"""Valkey or Redis Cluster on loopback. Each node has a primary, and replicas of those of the two nodes before it."""
import shutil
import socket

from harness import run, wait_until

from . import batches
from .batches import SLOTS, Stream
from .chain import BUILD, command
from .site import Site

VALKEY = (shutil.which("valkey-server") or shutil.which(f"{BUILD}/valkey/bin/valkey-server")
          or f"{BUILD}/storage-peers/usr/bin/redis-server")
COPIES = 3


def cluster_name(program: str) -> str:
    """Returns "Valkey Cluster" or "Redis Cluster"."""
    return f"{run(program, '--version').stdout.split()[0]} Cluster"


def ask(port: int, *words: object) -> str:
    """Returns an empty text if the server does not run yet."""
    try:
        with socket.create_connection(("127.0.0.1", port), 30) as link, link.makefile("rb") as replies:
            link.sendall(command(*(str(word).encode() for word in words)))
            line = replies.readline()
            return (replies.read(int(line[1:])) if line.startswith(b"$") else line[1:]).decode().strip()
    except ConnectionRefusedError:
        return ""


class RedisCluster:
    def __init__(self, site: Site, program: str, nodes: int) -> None:
        self._site = site
        self._ports = [[7000 + node * COPIES + copy for copy in range(COPIES)] for node in range(nodes)]
        everyone = [port for ports in self._ports for port in ports]
        for port in everyone:
            (folder := site.folder / str(port)).mkdir()
            site.start(str(port), program, "--port", str(port), "--bind", "127.0.0.1", "--dir", str(folder),
                       "--cluster-enabled", "yes", "--appendonly", "yes", "--appendfsync", "always", "--save", "",
                       "--repl-diskless-sync-delay", "0", "--cluster-allow-replica-migration", "no",
                       "--cluster-replica-no-failover", "yes", "--cluster-node-timeout", "2000")
        wait_until("Redis answers", lambda: all(ask(port, "PING") == "PONG" for port in everyone))
        for node, ports in enumerate(self._ports):
            first, end = (-(-index * SLOTS // nodes) for index in (node, node + 1))
            ask(ports[0], "CLUSTER", "ADDSLOTSRANGE", first, end - 1)
            ask(ports[0], "CLUSTER", "SET-CONFIG-EPOCH", node + 1)
        for port in everyone:  # gossip would take much longer
            for other in range(everyone[0], port):
                ask(port, "CLUSTER", "MEET", "127.0.0.1", other)
        for node, ports in enumerate(self._ports):
            for copy in range(1, COPIES):
                primary = ask(self._ports[node - copy][0], "CLUSTER", "MYID")
                wait_until("Redis replicates", lambda: ask(ports[copy], "CLUSTER", "REPLICATE", primary) == "OK")
        wait_until("Redis Cluster is up",
                   lambda: all("cluster_state:ok" in ask(ports[0], "CLUSTER", "INFO")
                               and ask(ports[0], "INFO", "replication").count("state=online") == COPIES - 1
                               for ports in self._ports), 60)
        for port in everyone:  # the default; the shorter time has only sped up the start
            ask(port, "CONFIG", "SET", "cluster-node-timeout", 15000)

    def pids(self) -> list[list[int]]:
        return [[self._site[str(port)].pid for port in ports] for ports in self._ports]

    def writes(self) -> list[Stream]:
        """A batch counts when both replicas have it."""
        return [batches.writes(("127.0.0.1", ports[0]), keys, command(b"WAIT", b"2", b"0"), b":2\r\n")
                for ports, keys in zip(self._ports, batches.keys_of(len(self._ports)))]

    def reads(self) -> list[Stream]:
        """At the primaries, since replicas may be stale."""
        return [batches.reads(("127.0.0.1", ports[0]), keys)
                for ports, keys in zip(self._ports, batches.keys_of(len(self._ports)))]

    def objects(self) -> list[int]:
        return [sum(int(ask(port, "DBSIZE")) for port in ports) for ports in self._ports]
