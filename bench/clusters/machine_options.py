"""The options of the benchmarks that run the members of bench/peers/state_machine."""
import argparse
from pathlib import Path

from .chain import BUILD
from .rows import RAFT, RAFT_BATCHED, Run, file_system_of
from .site import positive, positive_seconds


def add_member_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--peers", action="store_true", help="also measure libraft")
    add("--rounds", type=positive, default=5, help="turns of each cluster under each load")
    add("--seconds", type=positive_seconds, default=1, help="of a turn")
    add("--warm-up-mib", type=positive, default=192, help="that a cluster writes first, so that it recycles segments")
    add("--dir", default="/var/tmp", help="where the members keep their data")
    add("--programs", type=Path, default=BUILD / "release/bench/peers/state_machine", metavar="DIR",
        help="where the programs of the members are")
    add("--baseline", type=Path, metavar="DIR", help="has the bench_log_member of another build, to compare with")
    add("--keep", type=Path, metavar="DIR", help="keep the logs of each product's last cluster there")


def new_run(benchmark: str, given: argparse.Namespace) -> Run:
    """Records these options."""
    run = Run(benchmark, rounds=given.rounds, seconds=given.seconds, warm_up_mib=given.warm_up_mib,
              file_system=file_system_of(given.dir))
    for system in (RAFT, RAFT_BATCHED) if given.peers else ():
        run.find_version(system, "dpkg-query", "--show", "libraft-dev")
    return run
