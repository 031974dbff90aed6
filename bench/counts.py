#!/usr/bin/env -S python3 -B
"""Counts the wake-ups, messages and system calls of a write. bench/peers/state_machine/README.md has the method."""
import argparse
import functools
import os

from clusters.kernel_counts import system_calls
from clusters.machine_counts import chain_rows, entry_rows, memory_rows, put_rows
from clusters.machine_options import add_member_options
from clusters.machine_report import report
from clusters.site import run_program, some_of

GROUPS = {"entries": entry_rows, "memory": memory_rows, "puts": put_rows, "chains": chain_rows}


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    add = parser.add_argument
    add("--only", type=functools.partial(some_of, list(GROUPS)), default=",".join(GROUPS), help="only these")
    add("--system-calls", action=argparse.BooleanOptionalAction, default=True, help="count them, which needs root")
    add_member_options(parser)
    given = parser.parse_args()
    try:
        with system_calls([os.getpid()] if given.system_calls else []):
            return given
    except OSError as error:
        parser.error(f"cannot count system calls: {error}. Run this as root, after "
                     "`mount -t tracefs none /sys/kernel/tracing`, or add --no-system-calls")


def main() -> bool:
    given = arguments()
    rows = [row for name in given.only for row in GROUPS[name](given)]
    return report(rows, f"for one operation, summed over three processes; data in {given.dir}", given)


if __name__ == "__main__":
    run_program(main)
