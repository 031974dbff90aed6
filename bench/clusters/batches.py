"""A cheap load for Redis ports: prepared batches of commands, whose replies are known."""
import binascii
import functools
import itertools
import selectors
import socket
import threading
import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from .chain import command
from .values import value_of

SLOTS, DEPTH, BATCHES = 16384, 64, 16
Address = tuple[str, int]


@functools.cache
def keys_of(chains: int) -> list[list[bytes]]:
    """Returns the same number of keys for each chain."""
    keys: list[list[bytes]] = [[] for _ in range(chains)]
    for number in itertools.count():
        key = b"key:%07d" % number
        keys[binascii.crc_hqx(key, 0) % SLOTS * chains // SLOTS].append(key)
        if number % 1000 == 0 and min(map(len, keys)) >= DEPTH * BATCHES:
            break
    return [each[:DEPTH * BATCHES] for each in keys]


@dataclass
class Stream:
    """One connection, which sends its next batch `pause` seconds after the reply to the last one."""
    address: Address
    batches: list[bytes]
    replies: list[bytes]  # to each batch
    pause: float = 0
    answered: list[float] = field(default_factory=list)  # times of time.monotonic
    received: bytes = b""

    def longest_gap(self, since: float, until: float) -> float:
        times = [max(at for at in self.answered if at <= since), *(at for at in self.answered if at > since)]
        return max(later - earlier for earlier, later in zip(times, [*times[1:], max(until, times[-1])]))


def _write(key: bytes) -> bytes:
    return command(b"SET", key, value_of(key))


def _reply_to_read(key: bytes) -> bytes:
    value = value_of(key)
    return b"$%d\r\n%s\r\n" % (len(value), value)


def writes(address: Address, keys: list[bytes], end: bytes = b"", reply_to_end: bytes = b"") -> Stream:
    batches = [b"".join(map(_write, keys[i::BATCHES])) + end for i in range(BATCHES)]
    return Stream(address, batches, [b"+OK\r\n" * DEPTH + reply_to_end] * BATCHES)


def reads(address: Address, keys: list[bytes]) -> Stream:
    batches = [b"".join(command(b"GET", key) for key in keys[i::BATCHES]) for i in range(BATCHES)]
    return Stream(address, batches, [b"".join(map(_reply_to_read, keys[i::BATCHES])) for i in range(BATCHES)])


def single_writes(address: Address, key: bytes, pause: float = 0.005) -> Stream:
    return Stream(address, [_write(key)], [b"+OK\r\n"], pause)


def single_reads(address: Address, key: bytes, pause: float) -> Stream:
    return Stream(address, [command(b"GET", key)], [_reply_to_read(key)], pause)


class Load:
    """Runs streams on one thread, within a `with` block. Any other reply than the expected one is an error."""

    def __init__(self, streams: Sequence[Stream]) -> None:
        self.streams = streams
        self._is_stopping = False
        self._failure: OSError | None = None
        self._thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self) -> "Load":
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._is_stopping = True
        self._thread.join()
        self._check()

    def has_answers(self, count: int, since: float = 0) -> bool:
        self._check()
        return all(len(each.answered) >= count and each.answered[-count] > since for each in self.streams)

    def operations(self, since: float, until: float) -> int:
        return DEPTH * sum(since < at <= until for each in self.streams for at in each.answered)

    def seconds_without_cpu(self) -> float:
        """Returns how long the load's thread has waited for a CPU, or 0 if the kernel does not count that."""
        counts = Path(f"/proc/self/task/{self._thread.native_id}/schedstat")
        return int(counts.read_text().split()[1]) / 1e9 if counts.exists() else 0

    def _check(self) -> None:
        if self._failure:
            raise RuntimeError(f"the load has failed: {self._failure}")

    def _run(self) -> None:
        links: list[socket.socket] = []
        try:
            with selectors.DefaultSelector() as selector:
                for each in self.streams:
                    links.append(socket.create_connection(each.address))
                    links[-1].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    selector.register(links[-1], selectors.EVENT_READ, (links[-1], each))
                self._exchange(selector, [(0.0, link, each) for link, each in zip(links, self.streams)])
        except OSError as error:
            self._failure = error
        for link in links:
            link.close()

    def _exchange(self, selector: selectors.BaseSelector, idle: list[tuple[float, socket.socket, Stream]]) -> None:
        """`idle` has the streams that await no reply, with the times of their next batches, in that order."""
        while not self._is_stopping:
            while idle and idle[0][0] <= time.monotonic():
                _, link, stream = idle.pop(0)
                link.sendall(stream.batches[len(stream.answered) % len(stream.batches)])
            for ready, _ in selector.select(idle[0][0] - time.monotonic() if idle else 0.1):
                link, stream = ready.data
                piece = link.recv(65536)
                stream.received += piece
                reply = stream.replies[len(stream.answered) % len(stream.replies)]
                if not piece or not reply.startswith(stream.received):
                    raise OSError(f"{stream.address} has replied {stream.received[-200:]!r}")
                if len(stream.received) == len(reply):
                    stream.received = b""
                    stream.answered.append(time.monotonic())
                    idle.append((stream.answered[-1] + stream.pause, link, stream))
