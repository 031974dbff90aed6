"""The figures of failover trials beside their targets."""
import itertools
import statistics
from collections.abc import Iterator
from typing import Any

from .chain import Chain
from .etcd import Etcd
from .failover_trial import FAULTS, SLOW_SECONDS, Figures, Trial
from .machines import BASELINE, OURS

STATES = ["busy", "idle", "large"]
MEASURES = {
    "gap": "longest gap in acknowledged writes",
    "normal": f"time until the median write is normal ({SLOW_SECONDS}000: not within the trial)",
    "read_gap": "longest gap in strong reads at the others",
    "return": "time from the restart until the chain is complete",
    "return_gap": "longest gap in writes during the return",
}
SHARES_OF_LEADER = {"kill": 0.1, "stop": 0.4, "cut": 0.4, "hang": 0.4}
ELECTION_TIMEOUT = 1000  # of etcd; the base of the targets if its leader was not measured

Row = dict[str, Any]


def spread(values: list[float]) -> Figures:
    return {"median": statistics.median(values), "worst": max(values), "count": len(values)} if values else {}


def target_of(measure: str, fault: str, leader: Figures) -> Figures:
    if measure == "gap" and fault in SHARES_OF_LEADER:
        median = SHARES_OF_LEADER[fault] * leader.get("median", ELECTION_TIMEOUT)
        return {"median": median, "worst": 1.5 * median}
    if measure == "normal":
        return {"median": 3000, "worst": 4500}
    return {"median": 50} if (measure, fault) in (("gap", "leave"), ("read_gap", "kill")) else {}


def rows_of(results: dict[Trial, Figures]) -> Iterator[Row]:
    for measure, state, fault in itertools.product(MEASURES, STATES, FAULTS):
        at, baseline = ({position: spread([figures[measure] for trial, figures in results.items()
                                           if trial[:3] == (state, fault, position) and trial.build in (build, "etcd")
                                           and measure in figures])
                         for position in Chain.POSITIONS + Etcd.POSITIONS} for build in (OURS, BASELINE))
        target = target_of(measure, fault, at["leader"]) if state == "busy" else {}
        for position in filter(at.get, Chain.POSITIONS):
            yield {"measure": MEASURES[measure], "case": f"{state}: {fault} {position}", "unit": "ms",
                   OURS: at[position], BASELINE: baseline[position],
                   "etcd follower": at["follower"], "etcd leader": at["leader"], "target": target,
                   "met": all(at[position][which] <= limit for which, limit in target.items())}


def print_table(rows: list[Row]) -> None:
    columns = [OURS, *([BASELINE] if any(row[BASELINE] for row in rows) else []),
               "etcd follower", "etcd leader", "target"]
    for measure, group in itertools.groupby(rows, lambda row: str(row["measure"])):
        print(f"\n{measure}\n{'ms, median / worst':20}trials" + "".join(f"{name:>16}" for name in columns))
        for row in group:
            cells = [" / ".join(f"{row[name][which]:.0f}" for which in ("median", "worst") if which in row[name])
                     for name in columns]
            verdict = "" if not row["target"] else "  met" if row["met"] else "  MISSED"
            print(f"{row['case']:20}{row['ours']['count']:6}{''.join(c.rjust(16) for c in cells)}{verdict}".rstrip())


def columns_of(results: dict[Trial, Figures]) -> str:
    lines = [["#", *Trial._fields[:-1], *MEASURES]]
    for trial, figures in sorted(results.items()):
        if trial.build != BASELINE:
            lines.append([*map(str, trial[:-1]),
                          *(f"{figures[name]:.1f}" if name in figures else "-" for name in MEASURES)])
    return "".join(" ".join(line) + "\n" for line in lines)
