"""The node and its watches."""

from __future__ import annotations

import asyncio
import collections
import contextlib
import functools
import os
from collections.abc import AsyncIterator, Iterable, Mapping
from typing import TYPE_CHECKING

from . import _library as c
from . import _values as values
from ._calls import Calls, Outcome, Stream
from ._closing import Closing
from ._errors import Error, InvalidArgument, NotRunning, Status
from ._exit import stop_with
from ._health import Health, health_of
from ._replicas import PrivateChainCheck, has_shared_chain
from ._sessions import Lock, Opening, Session, open_with
from ._state import SharedState
from ._values import (STRONG, Change, Consistency, Data, Event, Member, Object, Page, Transaction, TransactionResult,
                      Version, milliseconds, to_bytes, to_text, version_of)

Setting = str | int | bool | os.PathLike[str] | None

# Seconds for which the end of `async with` tries to leave the cluster.
_LEAVING_TIME_MAX = 2


def _setting(name: str, value: Setting) -> bytes:
    if isinstance(value, bool):
        value = "true" if value else "false"
    elif not isinstance(value, (str, int)):
        if not isinstance(value, os.PathLike):
            raise TypeError(f"the setting {name} is a {type(value).__name__}: expected str, int, bool or a path")
        value = os.fspath(value)
    return to_text(f"{name}={value}", f"the setting {name}")


def _condition(if_version: Version | None, if_absent: bool) -> dict[str, object]:
    if if_version is None:
        return {"condition": int(bool(if_absent))}
    if if_absent:
        raise InvalidArgument("if_version and if_absent exclude each other: give one of them")
    return {"condition": 2, "version": values.to_version(if_version)}


def _range(prefix: Data, start: Data, end: Data) -> c.Range:
    return c.Range(to_bytes(prefix), to_bytes(start), to_bytes(end))


def _terms(ttl: float, grace: float, ends_with_node: bool, timeout: float | None) -> dict[str, object]:
    grace_ms = 0 if grace == 0 else values.in_range(milliseconds(grace, "grace"), "the grace in ms", 0, 2**31 - 1)
    return {"ttl_ms": milliseconds(ttl, "ttl"), "grace_ms": grace_ms, "ends_with_node": bool(ends_with_node),
            "timeout_ms": milliseconds(timeout, "timeout")}


class Node:
    """A complete cluster node. It runs on threads of the library, so a busy event loop does not make it fail.

    Create and use it in coroutines of one event loop. Each keyword is a setting of `artillery_node_create` in
    artillery.h; None means the default. `seeds` and `tags` stand for the settings that can be repeated.

    Times are in seconds. Reads and writes time out after 5 s by default. Every coroutine can be cancelled; a cancelled
    write may still take effect. The node's log goes to the logger "artillery".

    In a forked child, calls raise NotRunning. So do those of daemon threads at exit, without a traceback.
    A block that still holds a lock at exit raises LockLost.
    """

    if TYPE_CHECKING:  # at run time, the library checks the settings
        def __init__(
            self, *,
            seeds: Iterable[str] = (),
            tags: Mapping[str, str] | None = None,
            cluster: str | None = None,
            name: str | None = None,
            id: str | None = None,
            tag: str | None = None,
            directory: str | os.PathLike[str] | None = None,
            store_objects: bool | None = None,
            bind: str | None = None,
            replication_port: int | None = None,
            advertise: str | None = None,
            advertise_interface: str | None = None,
            seed: str | None = None,
            discover: bool | None = None,
            discovery_port: int | None = None,
            timings: str | None = None,
            forget_after_ms: int | None = None,
            expect: int | None = None,
            needs_chain: bool | None = None,
            replicas_min: int | None = None,
            shards: int | None = None,
            chains: int | None = None,
            copies: int | None = None,
            replace_after_ms: int | None = None,
            replace_voters: bool | None = None,
            leases: str | None = None,
            heartbeat_min_ms: int | None = None,
            beat_min_ms: int | None = None,
            value_size_max: int | None = None,
            large_value_size_max: int | None = None,
            clients_max: int | None = None,
            store_bytes_max: int | None = None,
            watches_max: int | None = None,
            history_bytes_max: int | None = None,
            maps_bytes_max: int | None = None,
            events_bytes_max: int | None = None,
            events_max: int | None = None,
            start_patience_ms: int | None = None,
            key_file: str | os.PathLike[str] | None = None,
            keys: str | None = None,
            log_level: str | None = None,
            admin_socket: str | os.PathLike[str] | None = None,
            admin_http: str | None = None,
            admin_insecure: bool | None = None,
            admin_commands_max: int | None = None,
        ) -> None: ...
    else:
        def __init__(self, *, seeds: Iterable[str] = (), tags: Mapping[str, str] | None = None,
                     **settings: Setting) -> None:
            self._create(seeds, tags, settings)

    def _create(self, seeds: Iterable[str], tags: Mapping[str, str] | None, settings: Mapping[str, Setting]) -> None:
        if isinstance(seeds, str):
            raise TypeError("seeds is a str: expected a list of addresses")
        if any("=" in key for key in tags or {}):
            raise InvalidArgument("the key of a tag contains '=': remove it")
        listed = [_setting(name, value) for name, value in settings.items() if value is not None]
        listed += [_setting("seed", seed) for seed in seeds]
        listed += [_setting("tag", f"{key}={value}") for key, value in (tags or {}).items()]
        self._calls = Calls(listed)
        self._events = Stream(self._calls, "next_event")
        expect = 1 if settings.get("expect") is None else int(str(settings["expect"]))
        self._private_chain = PrivateChainCheck(self._calls) if expect == 1 else None
        self._expect = expect
        self._is_durable = expect > 0 and bool(settings.get("directory")) and b"store_objects=false" not in listed
        stop_with(self, self._calls)

    def _stays_in_view(self) -> bool:
        # Leaves can shrink the view to one replica, whose disk a restart then needs. No node knows which others are
        # about to end, so the rule does not depend on them.
        return self._is_durable and (self._expect > 1 or has_shared_chain(self._calls))

    async def __aenter__(self) -> Node:
        try:
            await self.started()
        except BaseException:
            self.close()
            raise
        return self

    async def __aexit__(self, *details: object) -> None:
        """Tries to leave for at most two seconds, and closes the node. A cancellation meanwhile closes it at once.

        A failed leave raises nothing. A node that stores a shared chain on disk closes without leaving. A chain is
        shared if `expect` is 2 or more, or after a resize.
        """
        try:
            if GeneratorExit not in details:  # a coroutine that is being destroyed cannot wait
                with contextlib.suppress(Error, RuntimeError), self._calls.deferring_results():
                    if not self._stays_in_view():
                        await asyncio.wait([self._calls.start("leave", to_bytes(b""))[1]], timeout=_LEAVING_TIME_MAX)
        finally:
            self.close()

    @functools.cached_property
    def id(self) -> str:
        """This node's id, as in `Member.id`: 32 hexadecimal digits."""
        return str(self._calls.run("node_id").decode())

    async def started(self) -> None:
        """Waits until the node's sockets are bound. Raises the reason if the node cannot start."""
        await self._calls.call("started")

    async def wait_synced(self, timeout: float = 10) -> None:
        """Waits until this node has joined, and has the member list and the shared state of the other members.

        After `timeout`, it raises NotJoined if no other member is present, or TimedOut if state is still missing.
        """
        await self._calls.call("wait_synced", timeout_ms=milliseconds(timeout, "timeout"))

    async def leave(self, reason: Data = b"", *, timeout: float | None = None) -> None:
        """Closes sessions and locks, and leaves. A node with the last copy of the data waits until another has one."""
        await self._calls.call("leave", to_bytes(reason), timeout_ms=milliseconds(timeout, "timeout"))

    def close(self) -> None:
        """Ends the node without leaving, and frees its locks, ports and directory. Waiting calls raise NotRunning."""
        self._calls.close()

    # ---- objects ----

    async def get(self, key: Data, *, consistency: Consistency = STRONG, timeout: float | None = None) -> Object | None:
        """Returns the object, or None if it is absent."""
        key = values.raw(key)
        outcome = await self._calls.call("get", to_bytes(key), consistency=consistency.kind, bound=consistency.bound,
                                         timeout_ms=milliseconds(timeout, "timeout"))
        read = outcome.result
        return Object(key, read.value.copy(), version_of(read.version)) if read.found else None

    async def put(self, key: Data, value: Data, *, if_version: Version | None = None, if_absent: bool = False,
                  ttl: float | None = None, session: Session | None = None,
                  timeout: float | None = None) -> Version | None:
        """Returns the new version, or None if the condition did not hold.

        The object is erased after `ttl`, or when `session` ends, which may be a lock.
        """
        outcome = await self._calls.call("put", to_bytes(key), to_bytes(value), ttl_ms=milliseconds(ttl, "ttl"),
                                         timeout_ms=milliseconds(timeout, "timeout"), session=self._number_of(session),
                                         **_condition(if_version, if_absent))
        return version_of(outcome.result.version) if outcome.result.applied else None

    async def erase(self, key: Data, *, if_version: Version | None = None, timeout: float | None = None) -> bool:
        """Returns whether the condition held. Erasing an absent object succeeds."""
        outcome = await self._calls.call("erase", to_bytes(key), timeout_ms=milliseconds(timeout, "timeout"),
                                         **_condition(if_version, False))
        return bool(outcome.result.applied)

    delete = erase

    async def transact(self, transaction: Transaction, *, timeout: float | None = None) -> TransactionResult:
        """Applies a transaction: all or nothing, exactly once."""
        for session in transaction._sessions:
            self._number_of(session)
        steps = (c.Step * len(transaction._steps))(*transaction._steps)
        outcome = await self._calls.call("transact", steps, len(steps), timeout_ms=milliseconds(timeout, "timeout"))
        done = outcome.result
        return TransactionResult(bool(done.applied), version_of(done.version),
                                 [done.numbers[i] for i in range(done.count)])

    async def scan(self, prefix: Data = b"", *, start: Data = b"", end: Data = b"", cursor: bytes | None = None,
                   limit: int = 1000, reverse: bool = False, keys_only: bool = False,
                   consistency: Consistency = STRONG, timeout: float | None = None) -> Page:
        """Returns a page of the objects whose keys begin with `prefix`, or lie from `start` up to before `end`."""
        outcome = await self._calls.call(
            "scan", _range(prefix, start, end), cursor=to_bytes(cursor or b""),
            limit=values.in_range(limit, "the limit", 1, 10_000), reverse=bool(reverse), keys_only=bool(keys_only),
            consistency=consistency.kind, bound=consistency.bound, timeout_ms=milliseconds(timeout, "timeout"))
        return values.page_of(outcome.result)

    async def watch(self, prefix: Data = b"", *, start: Data = b"", end: Data = b"",
                    after: Version | None = None) -> Watch:
        """Returns the changes of these keys after a position, such as `Page.as_of`. By default, they begin now."""
        keys = _range(prefix, start, end)
        if after is None:
            outcome = await self._calls.call("watch", keys, None)
            after = version_of(outcome.result.as_of)
        return Watch(self, keys, after)

    # ---- sessions and locks ----

    def session(self, key: Data = b"", *, ttl: float = 10, ends_with_node: bool = False,
                timeout: float | None = None) -> Opening[Session]:
        """Opens a session, which the node renews. Use it with `await` or `async with`.

        The chain ends it if it is not renewed for `ttl`, and with `ends_with_node` also when membership reports that
        this node has failed. With many chains, `key` has the tag of the objects that will end with the session.
        """
        async def opened() -> Session:
            outcome = await open_with(self._calls, "session_open", to_bytes(key),
                                      **_terms(ttl, 0, ends_with_node, timeout))
            return Session(self, self._calls, outcome.result.session)

        return Opening(opened())

    def lock(self, key: Data, value: Data = b"", *, ttl: float = 10, grace: float = 0, ends_with_node: bool = False,
             timeout: float | None = None) -> Opening[Lock]:
        """Waits until the object `key` is absent, and writes it. Use it with `await` or `async with`.

        It waits for ever, or raises TimedOut after `timeout`. It is not reentrant. `grace` is the time that the work
        needs to stop: if the lock cannot be renewed, it counts as lost that long before another can hold it.
        """
        async def acquired() -> Lock:
            if timeout == 0:
                raise InvalidArgument("timeout is 0: expected seconds above 0; try_lock takes a lock without waiting")
            lock = await self._lock("lock", key, value, grace, _terms(ttl, grace, ends_with_node, timeout))
            assert lock is not None
            return lock

        return Opening(acquired())

    async def try_lock(self, key: Data, value: Data = b"", *, ttl: float = 10, grace: float = 0,
                       ends_with_node: bool = False, timeout: float | None = None) -> Lock | None:
        """Like `lock`, but returns None if the object exists. `timeout` limits the wait for the chain."""
        return await self._lock("try_lock", key, value, grace, _terms(ttl, grace, ends_with_node, timeout))

    async def _lock(self, name: str, key: Data, value: Data, grace: float, terms: dict[str, object]) -> Lock | None:
        key = values.raw(key)
        if self._private_chain is not None:
            self._private_chain.before_lock()
        outcome = await open_with(self._calls, name, to_bytes(key), to_bytes(value), **terms)
        taken = outcome.result
        return Lock(self, self._calls, taken.session, key, version_of(taken.version), grace) if taken.applied else None

    def _number_of(self, session: Session | None) -> int:
        if session is None:
            return 0
        if not isinstance(session, Session):
            raise TypeError(f"the session is a {type(session).__name__}: expected a Session or Lock; await it first")
        if session._calls is not self._calls:
            raise InvalidArgument("the session belongs to another Node: write through that one")
        return session._number

    # ---- members and events ----

    def members(self) -> list[Member]:
        """Returns all known members, including this node once it has started."""
        outcome = self._calls.read("members")
        return values.members_of(outcome.result)

    async def health(self) -> Health:
        """Collects the problems of this node and of the other members."""
        outcome = await self._calls.call("health")
        return health_of(outcome.result)

    def add_seed(self, seed: str) -> None:
        """Adds "host:port" of another node, through which this node joins the cluster."""
        status = self._calls.run("add_seed", to_text(seed, "the seed"))
        if status == Status.INVALID_ARGUMENT:
            raise InvalidArgument(f"invalid seed {seed!r}: expected host:port")
        if status != Status.OK:
            raise c.error_of_status(status)

    async def set_tags(self, tags: Mapping[str, str]) -> None:
        """Replaces all tags of this node. `members()` shows them shortly afterwards, and others report UPDATED.

        Omit the reserved keys "replica" and "chain", which `Member.tags` can contain.
        """
        listed = values.to_tags(tags)
        await self._calls.call("set_tags", listed, len(listed))

    async def next_event(self) -> Event:
        """Waits for the next event. Cancellation loses no event."""
        outcome = await self._events.next()
        outcome.check()
        return values.event_of(outcome.result)

    async def events(self) -> AsyncIterator[Event]:
        """Yields events until the node is closed or has left. If the node fails, the reason is raised."""
        while True:
            try:
                event = await self.next_event()
            except NotRunning as why:
                if why.status == Status.FORKED:
                    raise
                return
            yield event

    async def broadcast(self, topic: Data, payload: Data = b"", *, tags: Mapping[str, str] | None = None) -> None:
        """Sends an event to all other members, or to those with all of `tags`. Each receives it at most once."""
        group = values.to_tags(tags or {})
        await self._calls.call("broadcast_to", group, len(group), to_bytes(topic), to_bytes(payload))

    async def send(self, member_id: str, topic: Data, payload: Data = b"", *, timeout: float | None = None,
                   wait_for_room: bool = False) -> None:
        """Sends a message to one member, and waits until it is in that member's queue of events.

        Raises an `Error` with `Status.BUSY` if that queue stays full, or, without `wait_for_room`, if too many messages
        are unconfirmed. After a timeout or a cancellation, the message may still arrive.
        """
        await self._calls.call("send", to_text(member_id, "the member's id"), to_bytes(topic), to_bytes(payload),
                               timeout_ms=milliseconds(timeout, "timeout"), wait_for_room=bool(wait_for_room))

    # ---- shared state and owners: these need no chain ----

    @property
    def state(self) -> SharedState:
        """The maps of all members."""
        return SharedState(self, self._calls)  # not stored, since a cycle would delay the node's end

    def owners(self, key: Data, count: int = 1, *, tags: Mapping[str, str] | None = None, weight_tag: str = "weight",
               zone_tag: str = "zone") -> list[Member]:
        """Returns up to `count` owners of a key among the present members with all of `tags`.

        Each side of a network partition has its own owners. An empty `weight_tag` or `zone_tag` ignores that tag.
        """
        group = values.to_tags(tags or {})
        options = c.OwnerOptions(group, len(group), to_text(weight_tag, "weight_tag"), to_text(zone_tag, "zone_tag"))
        outcome = self._calls.read("owners", to_bytes(key), values.in_range(count, "the count", 0, 2**32 - 1), options)
        return values.members_of(outcome.result)

    async def owners_changed(self, seen: int) -> int:
        """Waits until `owners` may have other results, and returns a revision. Pass 0 at first, then the last one."""
        outcome = await self._calls.call("owners_changed", values.in_range(seen, "the revision", 0, 2**64 - 1))
        return int(outcome.result.revision)


class Watch(Closing):
    """Yields each committed change once, in order, also through failovers. Cancellation loses no change.

    After TimedOut (no replica has answered for 80 s), the iteration can continue.
    """

    def __init__(self, node: Node, keys: c.Range, after: Version) -> None:
        self._node = node  # keeps it running
        self._keys = keys
        self._position = values.to_version(after)
        self._stream = Stream(node._calls, "watch")
        self._changes: collections.deque[Change] = collections.deque()
        self._turn = asyncio.Lock()
        self._is_closed = False

    def __aiter__(self) -> Watch:
        return self

    async def __anext__(self) -> Change:
        async with self._turn:
            if not self._changes and not self._is_closed:
                self._take(await self._stream.next(self._keys, self._position))
            if self._is_closed:
                raise StopAsyncIteration
            return self._changes.popleft()

    def _take(self, outcome: Outcome) -> None:
        batch = outcome.result
        if any(version_of(batch.as_of)):
            self._position = values.to_version(version_of(batch.as_of))
        if not self._is_closed:
            outcome.check()
        self._changes.extend(values.change_of(batch.objects[i].contents) for i in range(batch.count))

    def close(self) -> None:
        """Ends the iteration. Garbage collection ends a watch, too."""
        self._is_closed = True
        self._stream.cancel()
