#!/usr/bin/env -S python3 -B
"""Measures a replicated state machine in three processes. bench/peers/state_machine/README.md has the method."""
import argparse
import functools
import json
import sys
from pathlib import Path

from clusters.chain import BUILD
from clusters.machine_report import print_table
from clusters.machine_space import growth_rows, snapshot_rows
from clusters.machine_speed import speed_rows
from clusters.machines import FLOOR, OURS, RAFT, program_of
from clusters.site import positive, run_facts, run_program, some_of

GROUPS = {"writes": speed_rows, "reads": speed_rows, "snapshot": snapshot_rows, "growth": growth_rows}


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    add = parser.add_argument
    add("--peers", action="store_true", help="also measure libraft, which gives writes and reads their targets")
    add("--only", type=functools.partial(some_of, list(GROUPS)), default="writes,reads",
        help=f"some of {','.join(GROUPS)}")
    add("--rounds", type=positive, default=5, help="how often writes and reads are measured")
    add("--seconds", type=positive, default=1, help="of one measurement of writes; reads take a third")
    add("--snapshot-mib", type=positive, default=2048, help="size of the snapshot")
    add("--entries", type=positive, default=10_000_000, help="of growth")
    add("--writers", type=positive, default=64, help="entries in flight during snapshot and growth")
    add("--dir", default="/var/tmp", help="where the members keep their data")
    add("--programs", type=Path, default=BUILD / "release/bench/peers/state_machine", metavar="DIR",
        help="where the programs of the members are")
    add("--keep", type=Path, metavar="DIR", help="keep the logs of each product's last cluster there")
    add("-o", "--format", choices=["table", "json"], default="table", help="how to print")
    given = parser.parse_args()
    for product in (OURS, FLOOR, RAFT) if given.peers else (OURS, FLOOR):
        if not (program := program_of(product, given.programs)).exists():
            parser.error(f"there is no {program}: `./dev bench state_machine --peers` builds it")
    if given.entries < 3_000_000:
        parser.error(f"invalid --entries {given.entries}: expected at least 3000000, so that each third has trims")
    return given


def main() -> bool:
    given = arguments()
    rows = [row for rows_of in dict.fromkeys(GROUPS[name] for name in given.only) for row in rows_of(given)]
    if given.format == "json":
        print(json.dumps([row | run_facts() | {"dir": given.dir} for row in rows], indent=2))
    else:
        print(f"entries of 256 bytes, data in {given.dir}" + given.peers * "; libraft takes all calls at its leader")
        print_table(rows)
    missed = sum(not row["met"] for row in rows)
    sys.stdout.flush()
    print(f"\nmissed targets: {missed}", file=sys.stderr)
    return missed == 0


if __name__ == "__main__":
    run_program(main)
