"""Shared state: the maps of all members, and subscriptions to them."""

from __future__ import annotations

import enum
import weakref
from collections.abc import Mapping
from dataclasses import dataclass

from . import _library as c
from ._calls import Calls, Stream
from ._closing import Closing
from ._errors import InvalidArgument, NotRunning, Status
from ._values import Data, MemberState, Transaction, change_of, milliseconds, to_bytes, to_text


class MapStatus(enum.Enum):
    """`artillery_map_status` of artillery.h, which describes each value."""

    COMPLETE = 0
    INCOMPLETE = 1
    FORGOTTEN = 2


@dataclass(frozen=True)
class _MapHead:
    """`artillery_map` of artillery.h describes each field."""

    owner: str
    name: str
    state: MemberState
    status: MapStatus
    generation: int
    version: int
    is_self: bool


@dataclass(frozen=True)
class MemberMap(_MapHead):
    """One member's map, as it was after one of that member's writes."""

    entries: dict[bytes, bytes]


@dataclass(frozen=True)
class MapUpdate(_MapHead):
    changes: dict[bytes, bytes | None]
    """Differences to the last update of this owner, if any. None means that the key is erased."""


def _head_of(given: c.Map) -> tuple[str, str, MemberState, MapStatus, int, int, bool]:
    return (given.owner.decode(), given.name.text(), MemberState(given.state), MapStatus(given.status),
            given.generation, given.version, bool(given.is_self))


def _map_of(given: c.Map) -> MemberMap:
    entries = (given.entries[i].contents for i in range(given.entry_count))
    return MemberMap(*_head_of(given), {one.key.copy(): one.value.copy() for one in entries})


def _update_of(given: c.Map) -> MapUpdate:
    changes = (change_of(given.entries[i].contents) for i in range(given.entry_count))
    return MapUpdate(*_head_of(given), {one.key: one.value for one in changes})


def _to_owner(owner: str | None) -> bytes | None:
    return None if owner is None else to_text(owner, "the owner's id")


class SharedState:
    """Each member writes its own map, and has copies of all others. No call needs a chain or another member.

    A write completes when reads at this node return it. With a directory, it is then on disk. Any thread may read.
    An `owner` is the id of a member, or None for this node.
    """

    def __init__(self, node: object, calls: Calls) -> None:
        self._node = node  # keeps it running
        self._calls = calls

    async def put(self, key: Data, value: Data, *, ttl: float | None = None) -> None:
        """Sets a key of 1 to 256 bytes to a value of at most 256 KiB.

        Each member removes the key after `ttl`, also if this node has failed. A later write replaces the expiry.
        """
        await self._calls.call("state_put", to_bytes(key), to_bytes(value), ttl_ms=milliseconds(ttl, "ttl"))

    async def erase(self, key: Data) -> None:
        """Erasing an absent key succeeds."""
        await self._calls.call("state_erase", to_bytes(key))

    delete = erase

    async def write(self, changes: Mapping[str, Data | None] | Mapping[bytes, Data | None], *,
                    ttl: float | None = None) -> None:
        """Changes several keys as one. The value None erases a key. The keys that it sets expire after `ttl`."""
        listed = Transaction()
        for key, value in changes.items():
            listed = listed.erase(key) if value is None else listed.put(key, value)
        steps = (c.Step * len(listed._steps))(*listed._steps)
        await self._calls.call("state_write", steps, len(steps), ttl_ms=milliseconds(ttl, "ttl"))

    def get(self, owner: str | None, key: Data) -> bytes | None:
        """Returns the value, or None if the key or the map is absent."""
        outcome = self._calls.read("state_get", _to_owner(owner), to_bytes(key))
        return outcome.result.value.copy() if outcome.result.found else None

    def map_of(self, owner: str | None, prefix: Data = b"") -> MemberMap | None:
        """Returns one map with the keys that begin with `prefix`, or None if this node has no map of that owner."""
        outcome = self._calls.read("state_map_of", _to_owner(owner), to_bytes(prefix))
        return _map_of(outcome.result.maps[0].contents) if outcome.result.count else None

    def maps(self, prefix: Data = b"") -> list[MemberMap]:
        """Returns all maps, sorted by owner, each with the keys that begin with `prefix`."""
        outcome = self._calls.read("state_maps", to_bytes(prefix))
        return [_map_of(outcome.result.maps[i].contents) for i in range(outcome.result.count)]

    def subscribe(self, prefix: Data = b"") -> MapSubscription:
        """Follows the keys that begin with `prefix` in all maps. `with` or `async with` closes the subscription."""
        wanted = to_bytes(prefix)
        number = self._calls.run("state_subscribe", wanted)
        if number == Status.TOO_LARGE:
            raise InvalidArgument(f"the prefix has {wanted.size} bytes: expected at most 256")
        if number < 0:
            raise c.error_of_status(number)
        return MapSubscription(self._node, self._calls, number)


class MapSubscription(Closing):
    """Yields what exists, and then each difference, until the node is closed or has left.

    A slow reader receives several writes of an owner as one update. Cancellation loses no update.
    """

    def __init__(self, node: object, calls: Calls, number: int) -> None:
        self._node = node  # keeps it running
        self._number = number
        self._stream = Stream(calls, "state_next")
        self._unsubscribe = weakref.finalize(self, calls.run, "state_unsubscribe", number)
        self._unsubscribe.atexit = False  # the node ends its subscriptions

    def __aiter__(self) -> MapSubscription:
        return self

    async def __anext__(self) -> MapUpdate:
        try:
            outcome = await self._stream.next(self._number)
            outcome.check()
        except NotRunning as why:
            if why.status == Status.FORKED:
                raise
            raise StopAsyncIteration from None
        if not self._unsubscribe.alive:
            raise StopAsyncIteration
        return _update_of(outcome.result.maps[0].contents)

    def close(self) -> None:
        """Ends the iteration. Garbage collection ends a subscription, too."""
        self._unsubscribe()
