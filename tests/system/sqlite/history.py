"""Judges the history of a table to which clients only add rows, each with a name of its own.

The final table shows the order of all writes, and each answer names a row. So no search for an order is needed.
"""

import collections
import dataclasses
import math

from harness import check


@dataclasses.dataclass
class Operation:
    node: str
    writes: str | None  # the name in its row; None for a read
    began: float
    ended: float = math.inf  # stays so unless it is acknowledged
    row: tuple[int, str] | None = None  # the answer: number and name of the written row, or of the newest one


def check_history(operations, rows):
    numbers = {name: number for number, name in rows}
    repeated = [name for name, count in collections.Counter(name for _, name in rows).items() if count > 1]
    check(not repeated, f"statements ran more than once: {repeated[:5]}")
    unknown = numbers.keys() - {each.writes for each in operations}
    check(not unknown, f"no client wrote these rows: {sorted(unknown)[:5]}")

    placed = []  # the reads of a row come after its write, in the order of their calls
    for each in operations:
        if each.writes in numbers:
            placed.append(((numbers[each.writes], -math.inf), each))
        elif each.writes:
            check(each.ended == math.inf, f"an acknowledged statement is lost: {each}")
        elif each.row:
            placed.append(((each.row[0], each.began), each))
        if each.row:
            number, name = each.row
            check(numbers.get(name) == number and each.writes in (None, name), f"a wrong answer: {each}")

    latest = None
    for _, each in sorted(placed, key=lambda pair: pair[0]):
        if latest is None or each.began > latest.began:
            latest = each
        check(each.ended >= latest.began, f"not linearizable: {latest} takes effect before {each}")
