"""How a script fails, skips and waits."""

import sys
import time
from collections.abc import Callable
from typing import NoReturn, TypeVar

# Seconds after which a wait fails. An idle host needs a tenth of that.
TIMEOUT = 40

Result = TypeVar("Result")


class Failure(RuntimeError):
    """A check has failed, or a wait has timed out."""


def check(holds: object, what: str) -> None:
    if not holds:
        raise Failure(what)


def skip(reason: str) -> NoReturn:
    """Exits with the code that ctest reports as skipped."""
    print(f"skipped: {reason}")
    sys.exit(77)


def wait_until(what: str, condition: Callable[[], Result | None], seconds: float = TIMEOUT, *, interval: float = 0.05,
               ignoring: tuple[type[Exception], ...] = ()) -> Result:
    """Polls `condition`, and returns its first true result. The exceptions in `ignoring` count as false."""
    deadline = time.monotonic() + seconds
    while True:
        cause = ""
        try:
            if result := condition():
                return result
        except ignoring as error:
            cause = f": {error}"
        check(time.monotonic() < deadline, f"timed out after {seconds} s of waiting until {what}{cause}")
        time.sleep(interval)
