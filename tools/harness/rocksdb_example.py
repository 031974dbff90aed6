"""Clients of the line protocol of examples/rocksdb."""

import contextlib
import socket
import time


class LineConnection:
    """A connection to one server. After an OSError, the outcome is unknown, and the next request reconnects."""

    def __init__(self, address: str) -> None:
        self.address = address
        self._link: socket.socket | None = None

    def ask(self, line: bytes, timeout: float = 7) -> bytes:
        try:
            if not self._link:
                host, port = self.address.rsplit(":", 1)
                self._link = socket.create_connection((host, int(port)), timeout)
            self._link.settimeout(timeout)
            self._link.sendall(line + b"\n")
            with self._link.makefile("rb") as stream:
                reply = stream.readline()
            if not reply.endswith(b"\n"):
                raise ConnectionError("the server closed the connection")
            return reply[:-1]
        except OSError:
            self.close()
            raise

    def status(self, timeout: float = 7) -> dict[str, str]:
        fields, _, problem = self.ask(b"status", timeout).decode().partition(" problem=")
        return dict(each.split("=") for each in fields.split()[1:]) | {"problem": problem}

    def close(self) -> None:
        if self._link:
            self._link.close()
        self._link = None


class LeaderClient:
    """Reads at its `home` node, and writes at the leader that this node names."""

    def __init__(self, address: str) -> None:
        self.home = LineConnection(address)
        self._leader: LineConnection | None = None

    def write(self, line: bytes, seconds: float = 5) -> bytes:
        """Retries only while it is certain that nothing was written."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            leader, self._leader = self._leader or self._find_leader(), None
            if leader:
                if not (reply := leader.ask(line)).startswith(b"leader "):
                    self._leader = leader
                    return reply
                leader.close()
            time.sleep(0.02)
        return b"failed no node leads: " + self.home.status()["problem"].encode()

    def close(self) -> None:
        self.home.close()
        if self._leader:
            self._leader.close()

    def _find_leader(self) -> LineConnection | None:
        """Probes the leader first, since a write to one that hangs has an unknown outcome."""
        if (address := self.home.status()["leader"]) != "none":
            with contextlib.suppress(OSError):
                leader = LineConnection(address)
                leader.status(timeout=0.5)
                return leader
        return None
