"""A node of an artillery cluster in an asyncio program. docs/reference/other-languages.md is the guide.

    async with artillery.Node(cluster="orders", expect=3) as node:
        await node.put("limit", "100")
"""

from ._errors import (Compacted, Error, InvalidArgument, LibraryNotFound, NoSpace, NotRunning, OutcomeUnknown, Status,
                      TimedOut)
from ._library import library_version
from ._node import Node, Watch
from ._values import (EVENTUAL, STRONG, Change, ChangeKind, Consistency, Data, Event, EventKind, Member, MemberState,
                      Object, Page, Transaction, TransactionResult, Version)

__all__ = [
    "EVENTUAL", "STRONG", "Change", "ChangeKind", "Compacted", "Consistency", "Data", "Error", "Event", "EventKind",
    "InvalidArgument", "LibraryNotFound", "Member", "MemberState", "Node", "NoSpace", "NotRunning", "Object",
    "OutcomeUnknown", "Page", "Status", "TimedOut", "Transaction", "TransactionResult", "Version", "Watch",
    "library_version",
]
