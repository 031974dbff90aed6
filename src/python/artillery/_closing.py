"""The context managers of subscriptions and watches."""

import abc
from typing import Self


class Closing(abc.ABC):
    """Calls `close` at the end of `with` or `async with`."""

    @abc.abstractmethod
    def close(self) -> None:
        """Ends the iteration."""

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *details: object) -> None:
        self.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *details: object) -> None:
        self.close()
