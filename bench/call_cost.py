#!/usr/bin/env -S python3 -B
"""Counts the instructions of a client's read and of a reliable message, at both ends together, with valgrind. The floor
is a wait for an Asio timer. Each figure is the difference between two runs of different lengths, without the kernel."""
import argparse
import re
from pathlib import Path

from clusters.chain import BUILD
from clusters.rows import BASELINE, OURS, Run, Table, at_most
from clusters.site import positive, run_program
from harness import run


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    add = parser.add_argument
    add("--calls", type=positive, default=16_000, help="of the shorter run")
    add("--program", type=Path, default=BUILD / "release/bench/bench_call_cost", help="that makes the calls")
    add("--baseline", type=Path, metavar="PROGRAM", help="that of another build, to compare with")
    return parser.parse_args()


def instructions(program: Path, what: str, calls: int) -> int:
    ended = run("valgrind", "--tool=cachegrind", "--cache-sim=no", "--cachegrind-out-file=/dev/null", str(program),
                what, str(calls), timeout=None)
    found = re.search(r"I\s+refs:\s+([\d,]+)", ended.stderr)
    if not found:
        raise RuntimeError(f"valgrind printed no count: {ended.stderr}")
    return int(found[1].replace(",", ""))


def main() -> None:
    given = arguments()

    def per_call(program: Path, what: str) -> float:
        calls: int = given.calls
        return (instructions(program, what, 2 * calls) - instructions(program, what, calls)) / calls

    programs = {OURS: given.program} | ({BASELINE: given.baseline} if given.baseline else {})
    targets = [at_most(1.05, BASELINE)] if given.baseline else []
    with Run("call_cost", calls=given.calls) as results:
        table = Table(results, "Instructions per call, from 16 coroutines")
        floor = {"Asio timer": per_call(given.program, "timer")}
        for measure, what in ("client read", "reads"), ("message", "messages"):
            figures = {system: per_call(program, what) for system, program in programs.items()}
            table.add(measure, "instructions", figures | floor, *targets)


if __name__ == "__main__":
    run_program(main)
