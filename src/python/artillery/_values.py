"""Values that a node takes and returns, and their conversion for the library."""

from __future__ import annotations

import ctypes
import enum
import math
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NamedTuple

from . import _library as c
from ._errors import InvalidArgument

if TYPE_CHECKING:
    from ._sessions import Session

Data = bytes | bytearray | memoryview | str
"""A key, value or payload. Text is encoded as UTF-8."""


class Version(NamedTuple):
    """Version of an object, or a position in the chain's log."""

    epoch: int
    seq: int


@dataclass(frozen=True)
class Object:
    key: bytes
    value: bytes
    version: Version


@dataclass(frozen=True)
class Page:
    objects: list[Object]
    as_of: Version
    """A watch that begins after this position reports every later change."""
    cursor: bytes | None
    """Pass it to the next scan. None if this is the last page."""


class ChangeKind(enum.Enum):
    WRITTEN = 1
    ERASED = 2
    EXPIRED = 3


@dataclass(frozen=True)
class Change:
    kind: ChangeKind
    key: bytes
    value: bytes | None
    version: Version


class MemberState(enum.Enum):
    ALIVE = 0
    SUSPECT = 1
    FAILED = 2
    LEFT = 3


@dataclass(frozen=True)
class Member:
    """Snapshot of a member. Equal snapshots agree in all fields: use `id` to follow a member through changes."""

    id: str
    name: str
    address: str
    state: MemberState
    tags: dict[str, str] = field(hash=False)
    is_self: bool


class EventKind(enum.Enum):
    """`artillery_event_kind` of artillery.h, which says what each kind sets."""

    UNKNOWN = 0
    JOINED = 1
    SUSPECTED = 2
    RECOVERED = 3
    FAILED = 4
    LEFT = 5
    UPDATED = 6
    BROADCAST = 7
    MESSAGE = 8
    CHAIN = 9
    CONFLICT = 10
    LOST = 11
    LOG = 12

    @classmethod
    def _missing_(cls, value: object) -> EventKind:
        return cls.UNKNOWN  # of a newer library


@dataclass(frozen=True)
class Event:
    kind: EventKind
    member: Member | None
    origin: str
    topic: str
    payload: bytes
    number: int


@dataclass(frozen=True)
class Consistency:
    """Level of a read: STRONG, EVENTUAL, or the result of one of these functions."""

    kind: int
    bound: int = 0

    @staticmethod
    def bounded_time(seconds: float) -> Consistency:
        """A committed value that was the newest one within this time."""
        return Consistency(1, 0 if seconds == 0 else milliseconds(seconds, "the staleness"))

    @staticmethod
    def bounded_records(writes: int) -> Consistency:
        """A committed value that lacks at most this many writes of the object."""
        return Consistency(2, in_range(writes, "the number of writes", 0, 2**64 - 1))


STRONG = Consistency(0)
EVENTUAL = Consistency(3)


@dataclass(frozen=True)
class TransactionResult:
    applied: bool
    """All conditions held."""
    version: Version
    numbers: list[int]
    """One number for each operation that was applied."""


class Transaction:
    """Changes several objects together. If all conditions hold, the operations before `otherwise()` are applied."""

    def __init__(self) -> None:
        self._steps: list[c.Step] = []
        self._sessions: list[Session] = []

    def _with(self, kind: int, key: Data, value: Data = b"", version: Version = Version(0, 0),
              number: int = 0) -> Transaction:
        self._steps.append(c.Step(kind, to_bytes(key), to_bytes(value), to_version(version), number))
        return self

    def if_version(self, key: Data, version: Version) -> Transaction:
        return self._with(1, key, version=version)

    def if_absent(self, key: Data) -> Transaction:
        return self._with(2, key)

    def if_present(self, key: Data) -> Transaction:
        return self._with(3, key)

    def put(self, key: Data, value: Data, *, ttl: float | None = None, session: Session | None = None) -> Transaction:
        """The object is erased after `ttl`, or when `session` ends."""
        if session is None:
            return self._with(4, key, value, number=milliseconds(ttl, "ttl"))
        if ttl is not None:
            raise InvalidArgument("the object has a time to live and a session: give one of them")
        self._with(9, key, value, number=session._number)._sessions.append(session)
        return self

    def erase(self, key: Data) -> Transaction:
        """Its number is 1 if the object existed."""
        return self._with(5, key)

    delete = erase

    def add(self, key: Data, amount: int) -> Transaction:
        """Adds to a counter in decimal digits. Its number is the sum."""
        return self._with(6, key, number=in_range(amount, "the amount", -2**63, 2**63 - 1))

    def append(self, key: Data, value: Data) -> Transaction:
        """Its number is the new size."""
        return self._with(7, key, value)

    def otherwise(self) -> Transaction:
        return self._with(8, b"")


# ---- arguments: ctypes would cut numbers and texts in silence ----

def in_range(number: int, what: str, least: int, most: int) -> int:
    if not isinstance(number, int):
        raise TypeError(f"{what} is {number!r}: expected an int")
    if not least <= number <= most:
        raise InvalidArgument(f"{what} is {number}: expected {least} to {most}")
    return number


def milliseconds(seconds: float | None, what: str) -> int:
    """Returns 0 only for None, since 0 means the default for the library."""
    if seconds is None:
        return 0
    if not seconds > 0:
        raise InvalidArgument(f"{what} is {seconds}: expected seconds above 0")
    return math.ceil(min(seconds, 2**50) * 1000)


def raw(data: Data) -> bytes:
    if isinstance(data, str):
        return data.encode()
    if not isinstance(data, (bytes, bytearray, memoryview)):
        raise TypeError(f"expected bytes or str, not {type(data).__name__}")
    return bytes(data)


def to_bytes(data: Data) -> c.Bytes:
    content = raw(data)
    return c.Bytes(content, len(content))


def to_text(text: str, what: str) -> bytes:
    if "\0" in text:
        raise InvalidArgument(f"{what} contains a zero byte: remove it")
    return text.encode(errors="surrogateescape")


def to_version(version: Version) -> c.Version:
    epoch, seq = version
    return c.Version(in_range(epoch, "the epoch", 0, 2**64 - 1), in_range(seq, "the sequence number", 0, 2**64 - 1))


def to_tags(tags: Mapping[str, str]) -> ctypes.Array[c.TagArgument]:
    listed = [c.TagArgument(to_bytes(key), to_bytes(value)) for key, value in tags.items()]
    return (c.TagArgument * len(listed))(*listed)


# ---- results ----

def version_of(given: c.Version) -> Version:
    return Version(given.epoch, given.seq)


def page_of(result: c.Result) -> Page:
    found = (result.objects[i].contents for i in range(result.count))
    objects = [Object(one.key.copy(), one.value.copy(), version_of(one.version)) for one in found]
    return Page(objects, version_of(result.as_of), result.cursor.copy() or None)


def change_of(given: c.Object) -> Change:
    kind = ChangeKind(given.change)
    value = given.value.copy() if kind is ChangeKind.WRITTEN else None
    return Change(kind, given.key.copy(), value, version_of(given.version))


def member_of(given: c.Member) -> Member:
    tags = {given.tags[i].key.text(): given.tags[i].value.text() for i in range(given.tag_count)}
    return Member(given.id.decode(), given.name.text(), given.address.decode(), MemberState(given.state), tags,
                  bool(given.is_self))


def members_of(result: c.Result) -> list[Member]:
    return [member_of(result.members[i].contents) for i in range(result.count)]


def event_of(result: c.Result) -> Event:
    given = result.event.contents
    member = member_of(given.member.contents) if given.member else None
    return Event(EventKind(given.kind), member, given.origin.decode(), given.topic.text(), given.payload.copy(),
                 given.number)
