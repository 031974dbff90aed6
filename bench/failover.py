#!/usr/bin/env -S python3 -B
"""Measures how long writes pause when one of three durable agents fails. bench/failover/README.md has the method."""
import argparse
import functools
import itertools
import json
import multiprocessing
import shutil
import signal
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from clusters.chain import ARTILLERY, Chain, agent_builds
from clusters.etcd import ETCD, Etcd
from clusters.failover_report import SHARES_OF_LEADER, STATES, columns_of, print_table, rows_of
from clusters.failover_trial import FAULTS, Figures, Trial, run_trial
from clusters.machines import OURS
from clusters.site import executable, positive, run_facts, run_program, some_of


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    add = parser.add_argument
    add("--peers", action="store_true", help="also measure etcd's leader and follower")
    add("--times", type=positive, default=20, help="trials of each case that has a target; others have fewer")
    for option, known in (("--faults", FAULTS), ("--positions", Chain.POSITIONS), ("--chains", STATES)):
        add(option, type=functools.partial(some_of, known), default=",".join(known), help="only these")
    add("--jobs", type=positive, default=4, help="clusters that run side by side")
    add("--dir", default="/dev/shm", help="where the members keep their data; on a disk, use --jobs 1")
    add("--warm-up", type=float, default=2.2, metavar="SECONDS", help="least time of writes before a fault")
    add("--large-mib", type=positive, default=256, help="size of a large chain")
    add("--artillery", type=executable, default=ARTILLERY, help="path of the agent")
    add("--baseline", type=executable, help="path of another build of the agent, to compare with")
    add("--etcd", default=ETCD, help="path of etcd")
    add("--keep", type=Path, metavar="DIR", help="keep the logs of slow and failed trials there")
    add("--keep-above", type=float, default=500, metavar="MS", help="a trial with a longer pause is slow")
    add("--log-level", choices=["debug", "info", "warning"], default="info", help="of the agents")
    add("-o", "--format", choices=["table", "json"], default="table", help="how to print")
    add("--columns", type=argparse.FileType("w"), metavar="FILE", help="write each trial's figures, for plot.gp")
    given = parser.parse_args()
    if given.peers and not shutil.which(given.etcd):
        parser.error(f"'{given.etcd}' is not a program: `./dev bench failover --peers` unpacks etcd")
    if not trials_of(given):
        parser.error("idle and large chains have only the faults kill and stop")
    return given


def trials_of(given: argparse.Namespace) -> list[Trial]:
    """The cases take turns, so that a disturbance of the machine affects all alike."""
    trials = []
    for number, state, fault in itertools.product(range(given.times), given.chains, given.faults):
        if state == "busy" or (fault in ("kill", "stop") and number < given.times / 10):
            peers = Etcd.POSITIONS if given.peers and state == "busy" and fault != "leave" else []
            if number >= given.times / 4:  # only the cases that are the base of a target need all trials
                peers = peers[:1] if fault in SHARES_OF_LEADER else []
            trials += [Trial(state, fault, position, number, build)
                       for position in given.positions for build in agent_builds(given)]
            trials += [Trial(state, fault, position, number, "etcd") for position in peers]
    return trials


def staggered(trials: list[Trial], jobs: int) -> Iterator[Trial]:
    """Keeps the first clusters from starting, and failing, at the same moment."""
    for number, trial in enumerate(trials):
        time.sleep(1 if 0 < number < jobs else 0)
        yield trial


def attempt(given: argparse.Namespace, trial: Trial) -> tuple[Trial, Figures]:
    """Returns no figures if the trial fails."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # removes the trial's files when the pool is terminated
    try:
        figures = run_trial(trial, given)
        result = ", ".join(f"{name} {value:.0f}" for name, value in figures.items() if value)
    except RuntimeError as error:
        figures, result = {}, f"FAILED: {error}"
    sys.stderr.write(f"{' '.join(map(str, trial))}: {result}\n")
    return trial, figures


def main() -> bool:
    given = arguments()
    columns = vars(given).pop("columns")  # a file cannot be passed to the pool
    results: dict[Trial, Figures] = {}
    for is_large in (False, True):  # large chains run alone, since filling them disturbs others
        trials = [trial for trial in trials_of(given) if (trial.state == "large") == is_large]
        with multiprocessing.Pool(1 if is_large else given.jobs, signal.signal, (signal.SIGINT, signal.SIG_IGN),
                                  maxtasksperchild=1) as pool:
            results.update(pool.imap_unordered(functools.partial(attempt, given), staggered(trials, given.jobs)))
    rows = list(rows_of(results))
    if columns:
        print(columns_of(results), end="", file=columns, flush=True)
    if given.format == "json":
        facts = run_facts() | {"jobs": given.jobs, "dir": given.dir}
        print(json.dumps([row | facts for row in rows], indent=2))
    else:
        print(f"clusters side by side: {given.jobs}, data in {given.dir}")
        print_table(rows)
    failed = sum(not figures for figures in results.values())
    writes = sum(one.get("failed_writes", 0) for trial, one in results.items() if trial.build == OURS)
    missed = sum(not row["met"] for row in rows)
    sys.stdout.flush()
    print(f"\nmissed targets: {missed}, failed trials: {failed}, failed writes of ours: {writes}", file=sys.stderr)
    return missed + failed + writes == 0


if __name__ == "__main__":
    run_program(main)
