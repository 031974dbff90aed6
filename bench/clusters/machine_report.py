"""The figures of state machines as rows and tables."""
import itertools
from typing import Any

from .machines import OURS

Row = dict[str, Any]


def row_of(measure: str, case: str, figures: dict[str, float], least: float | None = None,
           most: float | None = None) -> Row:
    """The limits apply to the figure OURS."""
    target = {sign: limit for sign, limit in ((">=", least), ("<=", most)) if limit is not None}
    met = (least is None or figures[OURS] >= least) and (most is None or figures[OURS] <= most)
    return {"measure": measure, "case": case, "figures": figures, "target": target, "met": met}


def cell_of(figure: float | None) -> str:
    return "" if figure is None else f"{figure:,.{0 if figure >= 1000 or isinstance(figure, int) else 1}f}"


def print_table(rows: list[Row]) -> None:
    for measure, grouped in itertools.groupby(rows, lambda row: str(row["measure"])):
        group = list(grouped)
        columns = list(dict.fromkeys(name for row in group for name in row["figures"]))
        titles = columns + ["target"] * any(row["target"] for row in group)
        print(f"\n{measure:42}" + "".join(f"{name:>16}" for name in titles))
        for row in group:
            cells = [cell_of(row["figures"].get(name)) for name in columns]
            cells += [f"{sign} {cell_of(limit)}" for sign, limit in row["target"].items()]
            verdict = "" if not row["target"] else "  met" if row["met"] else "  MISSED"
            print(f"  {row['case']:40}{''.join(cell.rjust(16) for cell in cells)}{verdict}".rstrip())
