"""Sessions and locks."""

from __future__ import annotations

import asyncio
import contextlib
import enum
import logging
import weakref
from collections.abc import Coroutine, Generator
from typing import Any, Generic, Self, TypeVar

from ._calls import Calls, Outcome
from ._errors import Error, LockLost, SessionEnded, Status
from ._values import Version

# Seconds for which a block that ends with an exception waits for the release. The release then continues without it.
_CLOSING_TIME_MAX = 1


class Loss(enum.Enum):
    """`artillery_loss` of artillery.h: why the work that depends on a session or lock must stop."""

    NOT_RENEWED = 1
    SESSION_ENDED = 2
    OBJECT_CHANGED = 3


_CAUSES = {
    Loss.NOT_RENEWED: "it could not be renewed in time; check the chain, or choose a longer ttl",
    Loss.SESSION_ENDED: "it has expired, or its node was closed or has left",
    Loss.OBJECT_CHANGED: "its object was erased or written",
}


def _close_forgotten(calls: Calls, number: int, name: str) -> None:
    if calls.run("session_left_ms", number) > 0:
        logging.getLogger("artillery").warning(
            "%s ends since nothing refers to it: keep it in a variable and close it, or use `async with`", name)
    calls.abandon_session(number)


class Session:
    """Keeps objects alive while this process runs and reaches the chain. `Node.session` opens one.

    `async with` closes it. If it is lost earlier, the block is cancelled, and raises SessionEnded.
    Keep a reference to it: garbage collection closes a session or lock, with a warning.
    """

    _error: type[SessionEnded] = SessionEnded

    def __init__(self, node: object, calls: Calls, number: int, name: str = "the session", grace: float = 0) -> None:
        self._node = node  # keeps it running
        self._calls = calls
        self._number = number
        self._name = name
        self._grace = grace
        self._lost = calls.start("session_lost", number)[1]
        self._unclosed = weakref.finalize(self, _close_forgotten, calls, number, name)
        self._unclosed.atexit = False  # the node closes its sessions
        self._block: asyncio.Task[Any] | None = None
        self._earlier_cancellations = 0
        self._has_cancelled = False

    @property
    def is_open(self) -> bool:
        """False once it is closed or lost. Any thread may ask."""
        return self._unclosed.alive and self._loss() is None

    @property
    def time_left(self) -> float:
        """Seconds for which the chain does not let it expire; 0 once it has ended. Any thread may ask."""
        return self._lease_left() if self._unclosed.alive and self._loss() in (None, Loss.NOT_RENEWED) else 0

    async def lost(self) -> Loss:
        """Waits until it is lost or closed."""
        self._calls.check_caller()
        await asyncio.wait([self._lost])  # unlike a plain await, this does not cancel the future
        return self._loss() or Loss.SESSION_ENDED

    async def close(self) -> bool:
        """Ends the session, and so erases its objects. Returns False if it was lost or closed before.

        The closing continues if the caller is cancelled. After OutcomeUnknown, the node keeps trying.
        """
        was_open = self.is_open
        try:
            closing = self._calls.start("session_close", self._number)[1]
            self._unclosed.detach()
            outcome = await closing
            outcome.check()
        except Error as why:
            if why.status not in (Status.NOT_RUNNING, Status.CANCELLED):  # the node's end closes it, too
                raise
            return was_open
        return was_open and bool(outcome.result.applied)

    async def __aenter__(self) -> Self:
        self._calls.check_caller()
        if self._block is not None or not self._unclosed.alive:
            raise RuntimeError(f"{self._name} is used twice: ask the node for a new one in each `async with`")
        if loss := self._loss():
            self._abandon()
            raise self._explain(loss)
        self._block = asyncio.current_task()
        self._earlier_cancellations = self._block.cancelling() if self._block else 0
        self._lost.add_done_callback(self._cancel_block)
        return self

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        block, self._block = self._block, None
        self._lost.remove_done_callback(self._cancel_block)
        # As in asyncio.timeout, a cancellation by anyone else passes on.
        if block and self._has_cancelled and block.uncancel() <= self._earlier_cancellations:
            error = None if isinstance(error, asyncio.CancelledError) else error
        if not self._unclosed.alive and not self._has_cancelled:  # the block has closed it
            return
        loss = self._loss()
        if isinstance(error, (GeneratorExit, KeyboardInterrupt, SystemExit)):  # the loop may not run any more
            self._abandon()
        elif error is not None or loss is not None:
            with contextlib.suppress(Error, TimeoutError):  # these must not hide the cause
                async with asyncio.timeout(_CLOSING_TIME_MAX):
                    await self.close()
        elif not await self.close():
            loss = Loss.OBJECT_CHANGED if isinstance(self, Lock) else Loss.SESSION_ENDED
        if error is None and loss is not None:
            raise self._explain(loss)

    def _cancel_block(self, _: object) -> None:
        if self._block is not None and self._unclosed.alive:
            self._has_cancelled = self._block.cancel()

    def _abandon(self) -> None:
        self._unclosed.detach()
        self._calls.abandon_session(self._number)

    def _lease_left(self) -> float:
        return max(int(self._calls.run("session_left_ms", self._number)), 0) / 1000

    def _loss(self) -> Loss | None:
        if self._lost.done():
            number = self._lost.result().result.loss  # 0 if the node has ended
            return next((one for one in Loss if one.value == number), Loss.SESSION_ENDED)
        left = self._lease_left()  # a busy loop may not have fetched the loss yet
        return None if left > self._grace else Loss.NOT_RENEWED if left else Loss.SESSION_ENDED

    def _explain(self, loss: Loss) -> SessionEnded:
        return self._error(f"{self._name} is lost: {_CAUSES[loss]}")


class Lock(Session):
    """A lock that was acquired by `Node.lock` or `Node.try_lock`. It is a session of its own, and is used only once.

    `async with` releases it. If it is lost earlier, the block is cancelled, and raises LockLost.
    If the chain does not confirm the release, the end of the block raises OutcomeUnknown.
    """

    _error = LockLost

    def __init__(self, node: object, calls: Calls, number: int, key: bytes, token: Version, grace: float) -> None:
        super().__init__(node, calls, number, f"the lock '{key.decode(errors='backslashreplace')}'", grace)
        self.key = key
        self.token = token
        """The version of the lock's object, and a fencing token: each later holder gets a higher one."""

    @property
    def is_held(self) -> bool:
        """False once it is released or lost. Any thread may ask."""
        return self.is_open

    async def release(self) -> bool:
        """Like `close`. It never releases the lock of a later holder."""
        return await self.close()


Opened = TypeVar("Opened", bound=Session, covariant=True)


class Opening(Coroutine[Any, Any, Opened], Generic[Opened]):
    """A coroutine that returns a session or lock. `async with` awaits it, and enters its result."""

    def __init__(self, work: Coroutine[Any, Any, Opened]) -> None:
        self._work = work
        self._is_entered = False

    def __await__(self) -> Generator[Any, None, Opened]:
        return self._work.__await__()

    def send(self, value: Any) -> Any:
        return self._work.send(value)

    def throw(self, *details: Any) -> Any:
        return self._work.throw(*details)

    def close(self) -> None:
        self._work.close()

    async def __aenter__(self) -> Opened:
        if self._is_entered:
            raise RuntimeError("the result of lock() or session() is used twice: call it in each `async with`")
        self._is_entered = True
        self._opened = await self._work
        return await self._opened.__aenter__()

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        await self._opened.__aexit__(kind, error, traceback)


async def open_with(calls: Calls, name: str, *arguments: object, **options: object) -> Outcome:
    """Like `Calls.call`, for a function that opens a session. After a cancellation, the session is not open."""
    call, future = calls.start(name, *arguments, **options)
    try:
        outcome = await future
    except BaseException:
        calls.abandon_session(call)  # the call may already have succeeded
        raise
    outcome.check()
    return outcome
