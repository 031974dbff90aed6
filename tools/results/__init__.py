"""Writes the results of a benchmark in Python. docs/internals/result-format.md describes the fields.

    with Run("failover", trials=5) as run:
        run.add("Failover", "Pause in writes", "artillery", [51.0, 48.5], "ms", "lower", targets=[{"at_most": 100}])

`./dev bench` adds the machine, the commit, the build, and the fields that Google Benchmark's tools need.
"""
import json
import math
from collections.abc import Iterable
from typing import Any, Literal


class Run:
    """Prints its rows at the end of the `with` block. After an exception, it marks the run as incomplete."""

    def __init__(self, benchmark: str, **settings: object) -> None:
        self.context: dict[str, Any] = {"benchmark": benchmark, "settings": settings}
        self.rows: list[dict[str, Any]] = []

    def add(self, group: str, measure: str, system: str, rounds: float | Iterable[float], unit: str,
            better: Literal["higher", "lower"], **optional_fields: object) -> None:
        """Adds a row for the value of each round."""
        for value in rounds if isinstance(rounds, Iterable) else [rounds]:
            row = {"group": group, "measure": measure, "system": system, "value": value, "unit": unit, "better": better}
            if not math.isfinite(value):
                row |= {"value": 0, "error_message": "the value is not a finite number"}
            self.rows.append(row | optional_fields)

    def __enter__(self) -> "Run":
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        if error is not None:
            self.context["error_message"] = str(error) or type(error).__name__
        print(json.dumps({"context": self.context, "benchmarks": self.rows}), flush=True)
