"""A node of an artillery cluster in an asyncio program. docs/embedding/c-and-python.md is the guide.

    async with artillery.Node(cluster="orders", expect=3) as node:
        await node.put("limit", "100")

The wheel contains the shared library. To load another one, set ARTILLERY_LIBRARY to its path. A package without the
library searches the system's library path, the Python environment's `lib`, and /usr/local/lib.
"""

from ._errors import (Compacted, Error, InvalidArgument, LibraryNotFound, LockLost, MapFull, NoSpace, NotJoined,
                      NotRunning, OutcomeUnknown, PrivateChainWarning, SessionEnded, Status, TimedOut)
from ._library import library_version
from ._health import Finding, Health, Severity
from ._node import Node, Watch
from ._sessions import Lock, Loss, Opening, Session
from ._state import MapStatus, MapSubscription, MapUpdate, MemberMap, SharedState
from ._values import (EVENTUAL, STRONG, Change, ChangeKind, Consistency, Data, Event, EventKind, Member, MemberState,
                      Object, Page, Transaction, TransactionResult, Version)

__all__ = [
    "EVENTUAL", "STRONG", "Change", "ChangeKind", "Compacted", "Consistency", "Data", "Error", "Event", "EventKind",
    "Finding", "Health", "InvalidArgument", "LibraryNotFound", "Lock", "LockLost", "Loss", "MapFull", "MapStatus",
    "MapSubscription", "MapUpdate", "Member", "MemberMap", "MemberState", "Node", "NoSpace", "NotJoined", "NotRunning",
    "Object", "Opening", "OutcomeUnknown", "Page", "PrivateChainWarning", "Session", "SessionEnded", "Severity",
    "SharedState", "Status", "TimedOut", "Transaction", "TransactionResult", "Version", "Watch", "library_version",
]
