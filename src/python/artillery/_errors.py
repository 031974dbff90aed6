"""The exceptions of the package."""

import enum


class Status(enum.IntEnum):
    """`artillery_status` of artillery.h, which describes each value."""

    OK = 0
    INVALID_ARGUMENT = -1
    INVALID_CONFIGURATION = -2
    TOO_LARGE = -3
    BUSY = -4
    TIMED_OUT = -5
    OUTCOME_UNKNOWN = -6
    CANCELLED = -7
    NOT_RUNNING = -8
    NOT_SERVING = -9
    UNKNOWN_MEMBER = -10
    LAST_COPY = -11
    COMPACTED = -12
    NOT_A_NUMBER = -13
    SYSTEM_ERROR = -14
    NO_MEMORY = -15
    FORKED = -16
    OTHER_ERROR = -17
    NO_SPACE = -18
    MAP_FULL = -19
    SESSION_ENDED = -20
    NOT_JOINED = -21


class Error(Exception):
    """Base of all errors of the package. The text names cause and remedy."""

    status: int = Status.OTHER_ERROR


class LibraryNotFound(Error):
    """The shared library cannot be loaded."""


class InvalidArgument(Error, ValueError):
    """An argument or a setting is invalid or too large. Nothing has changed."""

    status = Status.INVALID_ARGUMENT


class TimedOut(Error, TimeoutError):
    """The time limit has passed. A write has changed nothing. A message may still arrive."""


class NotJoined(TimedOut):
    """The node found no other member in time. It continues to search."""


class OutcomeUnknown(Error):
    """A write or a message may or may not have taken effect."""


class NotRunning(Error):
    """The node is closed, has left, or belongs to the parent process.

    With the status CANCELLED, the node ended during the call, and a write may have taken effect.
    """


class Compacted(Error):
    """The changes that a watch needs are no longer kept. Scan again, and watch from there."""


class NoSpace(Error):
    """The chain's disks are full, or `store_bytes_max` is reached. Nothing has changed. Erasing still works."""


class MapFull(Error):
    """This node's map would exceed 2 MiB or 32,768 keys. Nothing has changed."""


class SessionEnded(Error):
    """The session has ended, and its objects are erased. A write that should end with it has changed nothing."""

    status = Status.SESSION_ENDED


class LockLost(SessionEnded):
    """The lock was lost before its block had ended. Another may hold it."""


class PrivateChainWarning(RuntimeWarning):
    """This node has a chain of its own, so its locks do not exclude the other nodes of its cluster."""


_CLASSES: dict[int, type[Error]] = {
    Status.INVALID_ARGUMENT: InvalidArgument,
    Status.INVALID_CONFIGURATION: InvalidArgument,
    Status.TOO_LARGE: InvalidArgument,
    Status.TIMED_OUT: TimedOut,
    Status.NOT_JOINED: NotJoined,
    Status.OUTCOME_UNKNOWN: OutcomeUnknown,
    Status.CANCELLED: NotRunning,
    Status.NOT_RUNNING: NotRunning,
    Status.FORKED: NotRunning,
    Status.COMPACTED: Compacted,
    Status.NO_SPACE: NoSpace,
    Status.MAP_FULL: MapFull,
    Status.SESSION_ENDED: SessionEnded,
}


def error_for(status: int, message: str) -> Error:
    error = _CLASSES.get(status, Error)(message)
    error.status = Status(status) if status >= min(Status) else status
    return error
