"""Connects a node to an event loop, through its descriptor. No thread of the library runs Python code."""

from __future__ import annotations

import asyncio
import contextlib
import ctypes
import logging
import os
import weakref
from collections.abc import Iterator
from typing import Any

from . import _library as c
from ._errors import NotRunning, Status, error_for
from ._values import event_of

_LOG_LEVELS = (logging.DEBUG, logging.INFO, logging.WARNING, logging.ERROR)
# Calls that only wait. Nothing is lost if the end of the node interrupts them.
_WAITS = frozenset({"lock", "next_event", "owners_changed", "state_next", "wait_synced", "watch"})
_interrupted_waits: weakref.WeakSet[BaseException] = weakref.WeakSet()


def _is_worth_logging(line: logging.LogRecord) -> bool:
    """Drops asyncio's report of an abandoned task that was only waiting when the program closed its node."""
    return not (line.exc_info and isinstance(line.exc_info[1], NotRunning) and line.exc_info[1] in _interrupted_waits)


class Outcome:
    """Owns a result of the library."""

    def __init__(self, pointer: Any) -> None:
        self._pointer = pointer
        self._free = c.library().artillery_result_free
        self.result: c.Result = pointer.contents
        self.is_wait_at_close = False

    def __del__(self) -> None:
        self._free(self._pointer)

    def check(self) -> None:
        if self.result.status != Status.OK:
            raise self._error()

    def _error(self) -> Exception:
        error = error_for(self.result.status, self.result.message.decode(errors="backslashreplace"))
        if self.is_wait_at_close:
            _interrupted_waits.add(error)
            logging.getLogger("asyncio").addFilter(_is_worth_logging)  # idempotent
        return error


def _destroy(node: ctypes.c_void_p) -> None:
    # Destructors of the same garbage cycle may still call the library. It refuses NULL.
    address, node.value = node.value, None
    c.library().artillery_node_destroy(address)


class Calls:
    """Owns a node of the library, and its open calls.

    The loop refers to this object until the node has stopped. The node is freed only with this object, so no code can
    use a freed node.
    """

    def __init__(self, settings: list[bytes]) -> None:
        self._library = c.library()
        try:
            self._loop = asyncio.get_running_loop()
        except RuntimeError:
            raise RuntimeError("a Node needs a running event loop: create it in a coroutine") from None
        self._node = ctypes.c_void_p()
        problem = ctypes.create_string_buffer(2048)
        listed = (ctypes.c_char_p * (len(settings) + 1))(*settings)
        status = self._library.artillery_node_create(listed, ctypes.byref(self._node), problem, len(problem))
        if status != Status.OK:
            raise error_for(status, problem.value.decode(errors="backslashreplace"))
        # At exit the node is only stopped, since a daemon thread may still use it.
        weakref.finalize(self, _destroy, self._node).atexit = False
        self._process = os.getpid()
        self._futures: dict[int, asyncio.Future[Outcome]] = {}
        self._urgent: weakref.WeakSet[asyncio.Future[Outcome]] = weakref.WeakSet()
        self._waits: weakref.WeakSet[asyncio.Future[Outcome]] = weakref.WeakSet()
        self._is_closed = False
        self._deferred: list[tuple[asyncio.Future[Outcome], Outcome]] | None = None
        self._descriptor: int = self._library.artillery_descriptor(self._node)
        self._loop.add_reader(self._descriptor, self._fetch)
        self._is_attached = True
        self._log_call = self._begin("next_log")

    def run(self, name: str, *arguments: object) -> Any:
        """Runs a function of the library that does not need the loop."""
        return getattr(self._library, "artillery_" + name)(self._node, *arguments)

    def read(self, name: str, *arguments: object) -> Outcome:
        """Like `call`, for a function that returns its result at once."""
        outcome = Outcome(self.run(name, *arguments))
        outcome.check()
        return outcome

    def _begin(self, name: str, *arguments: object, **options: object) -> int:
        return int(self.run(name, *arguments, c.Options(size=ctypes.sizeof(c.Options), poll=1, **options)))

    def abandon_session(self, number: int) -> None:
        """Closes a session, or ends the call that opens it, without waiting. Any thread may call this."""
        self._begin("session_close", number)

    def check_caller(self) -> None:
        if os.getpid() != self._process:
            raise c.error_of_status(Status.FORKED)
        if asyncio.get_running_loop() is not self._loop:
            raise RuntimeError("the Node belongs to another event loop: use asyncio.run_coroutine_threadsafe")

    def start(self, name: str, *arguments: object, **options: object) -> tuple[int, asyncio.Future[Outcome]]:
        self.check_caller()
        call = self._begin(name, *arguments, **options)
        if call < 0:
            raise c.error_of_status(call)
        future = self._futures[call] = self._loop.create_future()
        if name in ("leave", "session_lost"):
            self._urgent.add(future)
        if name in _WAITS:
            self._waits.add(future)
        return call, future

    async def call(self, name: str, *arguments: object, **options: object) -> Outcome:
        """Returns the outcome of a successful call. Keep it while its `result` is in use."""
        call, future = self.start(name, *arguments, **options)
        try:
            outcome = await future
        except BaseException:
            self.run("cancel", call)
            raise
        outcome.check()
        return outcome

    def _fetch(self, results_max: int = 256) -> bool:
        """Passes on some results, so that other tasks can run in between. Returns whether more may wait."""
        for _ in range(results_max):
            pointer = self.run("poll")
            if not pointer:
                break
            self._pass_on(Outcome(pointer))
        # Only a stopped node refuses the call for the log.
        if self._is_attached and self._log_call == Status.NOT_RUNNING and not self._futures:
            self._is_attached = False
            self._loop.remove_reader(self._descriptor)
        return bool(pointer)

    def _pass_on(self, outcome: Outcome) -> None:
        call = outcome.result.call
        if call == self._log_call or self._log_call == Status.BUSY:
            self._log_call = self._begin("next_log")
        future = self._futures.pop(call, None)
        if future is None and outcome.result.event:
            line = event_of(outcome.result)
            logging.getLogger("artillery." + line.topic).log(
                _LOG_LEVELS[line.number], "%s", line.payload.decode(errors="backslashreplace"))
        elif future is not None:
            self._deliver(future, outcome)

    def _deliver(self, future: asyncio.Future[Outcome], outcome: Outcome) -> None:
        if self._deferred is not None and future not in self._urgent:
            self._deferred.append((future, outcome))
        elif not future.done() and not self._loop.is_closed():
            outcome.is_wait_at_close = self._is_closed and future in self._waits
            future.set_result(outcome)

    @contextlib.contextmanager
    def deferring_results(self) -> Iterator[None]:
        """Lets other tasks receive their results only after the caller's next `await` behind this block.

        So the program, or `asyncio.run`, can cancel them before they fail. The loss of a lock is never deferred.
        """
        self.check_caller()
        self._deferred = self._deferred or []
        try:
            yield
        finally:
            if not self._loop.is_closed():
                self._loop.call_soon(self._deliver_deferred)

    def _deliver_deferred(self) -> None:
        deferred, self._deferred = self._deferred or [], None
        for future, outcome in deferred:
            self._deliver(future, outcome)

    def close(self) -> None:
        """Stops the node. Any thread may call this. A forked child must not touch the loop, whose epoll it shares."""
        if os.getpid() != self._process:
            return
        self._is_closed = True
        self.run("node_stop")
        try:
            is_at_loop = asyncio.get_running_loop() is self._loop
        except RuntimeError:
            is_at_loop = False
        while is_at_loop and self._fetch():
            pass


class Stream:
    """Repeats a call whose result must not be lost. If its caller is cancelled, the next caller takes the call over."""

    def __init__(self, calls: Calls, name: str) -> None:
        self._calls = calls
        self._name = name
        self._open: tuple[int, asyncio.Future[Outcome]] | None = None

    async def next(self, *arguments: object) -> Outcome:
        while True:
            if self._open is None:
                self._open = self._calls.start(self._name, *arguments)
            awaited = self._open
            await asyncio.wait([awaited[1]])  # unlike a plain await, this does not cancel the future
            if self._open is awaited:  # otherwise another task has taken the result
                self._open = None
                return awaited[1].result()

    def cancel(self) -> None:
        if self._open is not None:
            self._calls.run("cancel", self._open[0])

    __del__ = cancel
