"""The server of examples/rocksdb, on a machine of a site."""
import os
import shutil
from pathlib import Path

from harness import Connection, Word, check, wait_until
from harness.rocksdb_example import LineConnection

from .machines import PORT
from .pulse import Pulse
from .site import ADDRESSES, Site, entering
from .values import value_of

CLIENT_PORT = 7000
WAIT_SECONDS_MAX = 900


class RocksdbServer:
    def __init__(self, site: Site, name: str, *command: Word, adopts: Path | None = None) -> None:
        """The database `adopts` stays unchanged: the server gets hard links to its tables."""
        self.name, self._folder, self._address = name, site.folder / name, (ADDRESSES[name], CLIENT_PORT)
        if adopts:
            shutil.copytree(adopts, self._folder / "rocksdb", copy_function=lambda old, new: (
                os.link(old, new) if old.endswith(".sst") else shutil.copy(old, new)))
        seeds = [f"--seed={address}:{PORT}" for other, address in ADDRESSES.items() if other != name]
        self.process = site.start(name, *command, "--name", name, "--dir", self._folder, *seeds,
                                  "--listen", f"{ADDRESSES[name]}:{CLIENT_PORT}", "--bind", f"{ADDRESSES[name]}:{PORT}",
                                  "--replication-port", PORT + 1, "--adopt" if adopts else "--expect=2",
                                  prefix=entering(name))
        self._client = LineConnection(f"{ADDRESSES[name]}:{CLIENT_PORT}")

    def wait_for_reply(self, request: str, expected: str) -> None:
        self.process.wait_until(f"{self.name} answers '{request}' with '{expected}'",
                                lambda: self._client.ask(request.encode()).decode().startswith(expected),
                                WAIT_SECONDS_MAX)

    def count(self, field: str) -> int:
        """Returns a number of the server's status."""
        return int(self.process.wait_until(f"{self.name} answers", self._client.status)[field])

    def wait_for_bytes(self, least: float) -> None:
        wait_until(f"{self.name} has received {least:,.0f} bytes of a snapshot",
                   lambda: self.count("snapshot_bytes_received") >= least, WAIT_SECONDS_MAX, interval=0.02)

    def resize(self, size: int) -> None:
        """Retries until the new nodes have joined the cluster."""
        def is_accepted() -> bool:
            with Connection(self._folder / "admin.sock") as admin:
                reply = admin.ask("resize", size=size, wait=False, keep=[])
            check("error" not in reply, str(reply))
            return True

        wait_until(f"the chain has the size {size}", is_accepted, ignoring=(RuntimeError,))

    def writes(self) -> Pulse:
        value = b"".join(value_of(b"load", 512).split())[:256]  # the line protocol splits at white space
        return Pulse(self._address, b"put load " + value + b"\n", b"ok", b"\n")
