"""Interleaved rounds, so that changes in the speed of the host affect all contenders alike."""
from collections.abc import Callable, Iterable
from typing import TypeVar

Result = TypeVar("Result")
Samples = dict[str, list[float]]  # for each contender, a figure of each round


def interleave(contenders: Iterable[str], rounds: int, measure: Callable[[str], Result]) -> dict[str, list[Result]]:
    """Each round begins with another contender."""
    names = list(contenders)
    results: dict[str, list[Result]] = {name: [] for name in names}
    for number in range(rounds):
        for turn in range(len(names)):
            name = names[(number + turn) % len(names)]
            results[name].append(measure(name))
    return results


def samples_of(figure: str, results: dict[str, list[dict[str, float]]]) -> Samples:
    return {name: [one[figure] for one in rounds] for name, rounds in results.items()}
