"""A cluster of etcd."""

import contextlib
import http.client
import json
import shutil
from collections.abc import Mapping, Sequence
from pathlib import Path

from .addresses import free_port, own_host
from .checks import wait_until
from .connection import Json
from .processes import Process, Processes, Word, kill


class EtcdMember(Process):
    def __init__(self, processes: Processes, name: str, host: str, port: int, scheme: str) -> None:
        super().__init__(processes, name)
        self.host, self.port, self.directory = host, port, processes.folder / name
        self.url, self.peer_url = f"{scheme}://{host}:{port}", f"http://{host}:{free_port()}"

    def status(self) -> Json:
        """Returns an empty status if the member does not answer plain HTTP."""
        with contextlib.closing(http.client.HTTPConnection(self.host, self.port, timeout=5)) as link:
            try:
                link.request("POST", "/v3/maintenance/status", "{}")
                return dict(json.load(link.getresponse()))
            except OSError:
                return {}

    def is_leader(self) -> bool:
        status = self.status()
        return "leader" in status and status["leader"] == status["header"]["member_id"]


class Etcd:
    """Members that keep their addresses and directories across restarts. They are not started yet.

    `members` is their number on loopback, or the host of each by name. `port` is for clients; the default is a free
    one. The default `options` turn off fsync, so that a disk that other tests use causes no elections."""

    def __init__(self, processes: Processes, program: str | Path, members: int | Mapping[str, str] = 1, *,
                 options: Sequence[Word] = ("--unsafe-no-fsync",), port: int = 0, scheme: str = "http") -> None:
        hosts = {f"etcd{i}": own_host() for i in range(members)} if isinstance(members, int) else members
        self.members = [EtcdMember(processes, name, host, port or free_port(), scheme) for name, host in hosts.items()]
        self.urls = ",".join(member.url for member in self.members)
        peers = ",".join(f"{member.name}={member.peer_url}" for member in self.members)
        for member in self.members:
            member.words = [program, "--name", member.name, "--data-dir", member.directory, "--initial-cluster", peers,
                            "--listen-client-urls", member.url, "--advertise-client-urls", member.url,
                            "--listen-peer-urls", member.peer_url, "--initial-advertise-peer-urls", member.peer_url,
                            *options]

    def start(self) -> None:
        """Launches the members that do not run, and waits until they serve clients."""
        stopped = [member for member in self.members if not member.is_running()]
        for member in stopped:
            member.launch()
        for member in stopped:
            member.wait_until(f"{member.name} serves", lambda: "ready to serve client requests" in member.output())

    def leader(self) -> EtcdMember:
        return wait_until("etcd has a leader", lambda: [member for member in self.members if member.is_leader()])[0]

    def kill(self) -> None:
        kill(*self.members)

    def wipe(self) -> None:
        """Kills all members, and deletes their data."""
        self.kill()
        for member in self.members:
            shutil.rmtree(member.directory)
