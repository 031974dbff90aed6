#!/usr/bin/env -S python3 -B
"""Measures a replicated state machine in three processes. bench/peers/state_machine/README.md has the method."""
import argparse
import functools
from pathlib import Path

from clusters.chain import BUILD
from clusters.machine_database import database_rows
from clusters.machine_leaders import failover_rows, hand_over_rows, term_rows
from clusters.machine_options import add_member_options, new_run
from clusters.machine_space import growth_rows, snapshot_rows
from clusters.machine_speed import TARGETS, speed_rows
from clusters.rows import OURS, guarantees
from clusters.site import positive, run_program, some_of

GROUPS = {name: speed_rows for name in TARGETS} | {
    "failover": failover_rows, "hand-over": hand_over_rows, "term": term_rows,
    "snapshot": snapshot_rows, "growth": growth_rows, "database": database_rows, "resume": database_rows}


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    add = parser.add_argument
    add("--only", type=functools.partial(some_of, list(GROUPS)), default=",".join(TARGETS),
        help=f"some of {','.join(GROUPS)}")
    add("--cases", type=lambda text: text.split(","), default="*", metavar="PATTERN,...",
        help="of the first four groups, only the cases that match, such as '1 in flight at the head*'")
    add("--floors", action=argparse.BooleanOptionalAction, default=True,
        help="also measure the bare chains, and nodes without disks")
    add("--on-disk", action="store_true",
        help="in the first four groups, use a disk_state_machine that commits each group of entries")
    add("--snapshot-mib", type=positive, default=2048, help="size of the snapshot")
    add("--entries", type=positive, default=10_000_000, help="of growth")
    add("--writers", type=positive, default=64, help="entries in flight in failover, hand-over, snapshot and growth")
    add("--database-mib", type=positive, default=10240, help="size of the RocksDB in database and resume")
    add("--server", type=Path, default=BUILD / "release/examples/example_rocksdb", help="that replicates the RocksDB")
    add("--digests", action=argparse.BooleanOptionalAction, default=True,
        help="the servers hash and compare their databases before they serve")
    add_member_options(parser)
    given = parser.parse_args()
    if given.entries < 3_000_000:
        parser.error(f"invalid --entries {given.entries}: expected at least 3000000, so that each third has trims")
    return given


def main() -> None:
    given = arguments()
    with new_run("state_machine", given) as run:
        run.guarantees[OURS] = guarantees(3)
        for add_rows in dict.fromkeys(GROUPS[name] for name in given.only):
            add_rows(run, given)


if __name__ == "__main__":
    run_program(main)
