"""The figures of state machines as rows and tables."""
import argparse
import json
import sys
from typing import Any

from .machines import BASELINE, OURS
from .rounds import Samples, medians, ratios
from .site import run_facts

Row = dict[str, Any]


def row_of(measure: str, case: str, figures: dict[str, float], least: float | None = None,
           most: float | None = None) -> Row:
    """The limits apply to the figure OURS."""
    target = {sign: limit for sign, limit in ((">=", least), ("<=", most)) if limit is not None}
    met = (least is None or figures[OURS] >= least) and (most is None or figures[OURS] <= most)
    return {"measure": measure, "case": case, "figures": figures, "target": target, "met": met}


def median_row(measure: str, case: str, samples: Samples, least: float | None = None, most: float | None = None) -> Row:
    return row_of(measure, case, medians(samples), least, most) | {"samples": samples}


def ratio_row(measure: str, case: str, samples: Samples, peer: str, least: float | None) -> Row:
    """Divides our builds by the peer within each round."""
    return median_row(measure, case, {name: ratios(samples[name], samples[peer])
                                      for name in (OURS, BASELINE) if name in samples}, least)


def cell_of(figure: float | None) -> str:
    if figure is None:
        return ""
    return f"{figure:,.{0 if figure >= 1000 or isinstance(figure, int) else 1 if figure >= 10 else 2}f}"


def print_table(rows: list[Row]) -> None:
    for measure in dict.fromkeys(row["measure"] for row in rows):
        group = [row for row in rows if row["measure"] == measure]
        columns = list(dict.fromkeys(name for row in group for name in row["figures"]))
        titles = columns + ["target"] * any(row["target"] for row in group)
        print(f"\n{measure:42}" + "".join(f"{name:>16}" for name in titles))
        for row in group:
            cells = [cell_of(row["figures"].get(name)) for name in columns]
            cells += [f"{sign} {cell_of(limit)}" for sign, limit in row["target"].items()]
            verdict = "" if not row["target"] else "  met" if row["met"] else "  MISSED"
            if verdict and (rounds := row.get("samples", {}).get(OURS)):
                verdict += f" (rounds: {cell_of(min(rounds))} to {cell_of(max(rounds))})"
            print(f"  {row['case']:40}{''.join(cell.rjust(16) for cell in cells)}{verdict}".rstrip())


def report(rows: list[Row], heading: str, given: argparse.Namespace, **facts: object) -> bool:
    """Prints the rows in the chosen format. Returns whether all targets are met."""
    if given.format == "json":
        print(json.dumps([row | run_facts() | {"dir": given.dir} | facts for row in rows], indent=2))
    else:
        print(heading)
        print_table(rows)
    missed = sum(not row["met"] for row in rows)
    sys.stdout.flush()
    print(f"\nmissed targets: {missed}", file=sys.stderr)
    return missed == 0
