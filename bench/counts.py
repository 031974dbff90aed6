#!/usr/bin/env -S python3 -B
"""Counts the wake-ups, messages and system calls of a write. bench/peers/state_machine/README.md has the method."""
import argparse
import functools
import os

from clusters.kernel_counts import mount_tracefs, system_calls
from clusters.machine_counts import chain_rows, entry_rows, memory_rows, put_rows
from clusters.machine_options import add_member_options, new_run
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
        if given.system_calls:
            mount_tracefs()
        with system_calls([os.getpid()] if given.system_calls else []):
            return given
    except (OSError, RuntimeError) as error:
        parser.error(f"cannot count system calls: {error}. Run this as root, or add --no-system-calls")


def main() -> None:
    given = arguments()
    with new_run("counts", given) as run:
        for name in given.only:
            GROUPS[name](run, given)


if __name__ == "__main__":
    run_program(main)
