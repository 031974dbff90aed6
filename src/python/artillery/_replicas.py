"""Finds the other members that host replicas, and warns if they do not share this node's locks."""

import asyncio
import contextlib
import warnings

from ._calls import Calls, Outcome
from ._errors import Error, PrivateChainWarning
from ._values import Member, MemberState, members_of


def _other_replicas(calls: Calls) -> list[Member]:
    """Returns the other present members whose `expect` is above 0. Reserved tags identify them."""
    outcome = calls.read("members")
    return [one for one in members_of(outcome.result)
            if not one.is_self and one.state in (MemberState.ALIVE, MemberState.SUSPECT)
            and ("replica" in one.tags or {"chains", "root"} <= one.tags.keys())]


def has_shared_chain(calls: Calls) -> bool:
    """Whether this node offers a replica to a shared chain. A node with `expect` 1 does so after a resize."""
    outcome = calls.read("members")
    for one in members_of(outcome.result):
        if one.is_self:
            # The third word of the reserved tag is 1 only for a private chain.
            words = one.tags.get("replica", one.tags.get("root", "")).split()
            return len(words) > 2 and words[2] not in ("1", "01")
    return False


class PrivateChainCheck:
    """For a node with `expect` 1. Warns once if it uses locks while another member hosts a replica."""

    def __init__(self, calls: Calls) -> None:
        self._calls = calls
        self._has_warned = False
        self._is_following = False

    def before_lock(self) -> None:
        self._check()
        if not self._is_following:  # the first lock often comes before the first other member
            self._is_following = True
            self._follow(0)

    def _check(self) -> None:
        if not self._has_warned and (others := _other_replicas(self._calls)) and not has_shared_chain(self._calls):
            warnings.warn(f"this node and {others[0].name} can both get the same lock: with expect=1, the default, a "
                          "node has a private chain. Give all nodes the same expect of 2 or more, or all but one "
                          "expect=0", PrivateChainWarning)
            self._has_warned = True

    def _follow(self, revision: int) -> None:
        if not self._has_warned:
            self._calls.start("owners_changed", revision)[1].add_done_callback(self._members_changed)

    def _members_changed(self, done: asyncio.Future[Outcome]) -> None:
        with contextlib.suppress(Error):  # the node has ended
            done.result().check()
            self._check()
            self._follow(done.result().result.revision)
