#!/usr/bin/env -S python3 -B
"""Measures how many chains scale with the nodes, and how long they pause. bench/scale/README.md has the method."""
import argparse
import functools
import shutil
import signal
import sys
from pathlib import Path

from clusters import shares
from clusters.chain import ARTILLERY
from clusters.etcd import ETCD
from clusters.redis_cluster import VALKEY
from clusters.rows import OURS, Run, file_system_of, guarantees
from clusters.scale_lone import lone_rows
from clusters.scale_pauses import crash_rows, idle_rows, move_rows
from clusters.scale_resize import resize_rows
from clusters.scale_shards import shard_rows
from clusters.scale_speed import speed_rows
from clusters.site import executable, positive, run_program, some_of

GROUPS = {"speed": speed_rows, "shards": shard_rows, "crash": crash_rows, "move": move_rows, "idle": idle_rows,
          "resize": resize_rows, "lone": lone_rows}


def sizes(text: str) -> list[int]:
    numbers = sorted({int(each) for each in text.split(",")})
    if numbers[0] < 3 or numbers[-1] > 100:
        raise argparse.ArgumentTypeError(f"invalid list '{text}': expected numbers from 3 to 100")
    return numbers


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    add = parser.add_argument
    add("--peers", action=argparse.BooleanOptionalAction, default=True,
        help="also measure Valkey Cluster, and a crash with the views in etcd")
    add("--only", type=functools.partial(some_of, list(GROUPS)), default=",".join(GROUPS), help="only these")
    add("--nodes", type=sizes, default="3,6,12", help="sizes of the clusters whose speed is measured")
    add("--share", type=positive, default=10, metavar="PERCENT", help="of a processor, for each node")
    add("--seconds", type=positive, default=5, help="of one measurement")
    add("--rounds", type=positive, default=3, help="measurements of each speed")
    add("--times", type=positive, default=3, help="trials of each kind of crash")
    add("--dir", default="/var/tmp", help="where the nodes keep their data")
    add("--artillery", type=executable, default=ARTILLERY, help="path of the agent")
    add("--baseline", type=executable, help="another build of the agent, to compare with; not in shards and resize")
    add("--redis", default=VALKEY, help="path of Valkey or Redis")
    add("--etcd", default=ETCD, help="path of etcd")
    add("--keep", type=Path, metavar="DIR", help="keep the logs of crashes and moves there")
    given = parser.parse_args()
    for group, program in (("speed", given.redis), ("crash", given.etcd)):
        if given.peers and group in given.only and not shutil.which(program):
            parser.error(f"'{program}' is not a program: `./dev bench scale` unpacks it, and --no-peers does without")
    if given.share > 100:
        parser.error(f"invalid --share {given.share}: expected at most 100")
    return given


def main() -> None:
    given = arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # removes the control groups and the files
    if "speed" in given.only:
        shares.parent_group()
    with Run("scale", seconds=given.seconds, file_system=file_system_of(given.dir)) as run:
        run.guarantees[OURS] = guarantees(3)
        for name in given.only:
            GROUPS[name](run, given)


if __name__ == "__main__":
    run_program(main)
