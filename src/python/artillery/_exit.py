"""Stops a node that the program has not closed."""

import functools
import logging
import threading
import weakref

from ._calls import Calls
from ._errors import NotRunning, SessionEnded


def stop_with(owner: object, calls: Calls) -> None:
    """Stops the node when `owner` is collected, or at exit."""
    reference = weakref.ref(owner)

    def stop() -> None:
        if reference() is not None:  # only at exit
            _hide_errors_of_stop()
        calls.run("node_stop")

    weakref.finalize(owner, stop)


def _is_error_of_stop(error: BaseException | None) -> bool:
    if isinstance(error, BaseExceptionGroup):
        return all(_is_error_of_stop(each) for each in error.exceptions)
    return isinstance(error, (NotRunning, SessionEnded, StopAsyncIteration))


@functools.cache
def _hide_errors_of_stop() -> None:
    """Daemon threads still run at exit. Their calls must fail so that their work stops, but need no traceback."""
    report = threading.excepthook
    threading.excepthook = lambda failure: None if _is_error_of_stop(failure.exc_value) else report(failure)
    logging.getLogger("asyncio").addFilter(lambda line: not (line.exc_info and _is_error_of_stop(line.exc_info[1])))
