"""A client of the control protocol (docs/reference/control-protocol.md), which is the same in all releases."""

import contextlib
import json
import socket
from pathlib import Path
from typing import Any

from .checks import TIMEOUT

Json = dict[str, Any]


class Connection:
    """A persistent connection, for one thread at a time.

    A refused request returns a reply whose `ok` is false. An agent that has exited, or does not reply within `timeout`
    seconds, raises an OSError. The outcome of that request is unknown, and the next one reconnects."""

    def __init__(self, path: Path, timeout: float = TIMEOUT + 5) -> None:
        self._path, self._timeout = path, timeout
        self._connect()

    def __enter__(self) -> "Connection":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def ask(self, op: str, body: bytes | None = None, **members: object) -> Json:
        """Returns the reply, with its body as `value`. The member `timeout_ms` sets the agent's own deadline."""
        if body is not None:
            members["body"] = len(body)
        if self.stream.closed:
            self._connect()
        try:
            self.stream.write(json.dumps({"op": op, **members}).encode() + b"\n" + (body or b""))
            self.stream.flush()
            return self.receive()
        except OSError:
            self.close()  # a late reply must not answer the next request
            raise

    def receive(self) -> Json:
        """Returns the next reply to a request that has several."""
        if (line := self.stream.readline()).endswith(b"\n"):
            reply: Json = json.loads(line)
            size = reply.get("body", 0)
            if len(value := self.stream.read(size)) == size:
                return {"value": value} | reply
        raise ConnectionError("the agent closed the connection")

    def put(self, key: str, value: bytes, **members: object) -> Json:
        return self.ask("put", value, key=key, **members)

    def get(self, key: str, **members: object) -> Json:
        return self.ask("get", None, key=key, **members)

    def erase(self, key: str, **members: object) -> Json:
        return self.ask("del", None, key=key, **members)

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self._link.setblocking(False)  # closing retries an unfinished write
            self.stream.close()

    def _connect(self) -> None:
        with socket.socket(socket.AF_UNIX) as link:
            link.settimeout(self._timeout)
            link.connect(str(self._path))
            self._link, self.stream = link, link.makefile("rwb")  # the stream keeps the socket open
