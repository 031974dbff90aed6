"""The measures of the failover trials, and their targets."""
import itertools
import statistics

from .chain import Chain
from .failover_trial import FAULTS, SLOW_SECONDS, STATES, Figures, Trial
from .rounds import Samples
from .rows import BASELINE, ETCD_PEER, OURS, Run, Table, Target, at_most

EVENTS = {"kill": "SIGKILL of", "leave": "SIGTERM of", "stop": "SIGSTOP of", "cut": "a partition of",
          "hang": "a disk hangs at", "slow": "a disk slows down at"}
SHARES_OF_LEADER = {"kill": 0.1, "stop": 0.4, "cut": 0.4, "hang": 0.4}
ELECTION_TIMEOUT_MS = 1000  # of etcd; the base of the targets if its leader was not measured
UNNOTICED_MS, NORMAL_MS_MAX = 50, 3000

Results = dict[Trial, Figures]


def samples_at(results: Results, figure: str, state: str, fault: str, *positions: str) -> Samples:
    """The head is compared with etcd's leader, and the other replicas with a follower."""
    places = (*positions, "leader" if "head" in positions else "follower")
    return {system: [figures[figure] for trial, figures in sorted(results.items())
                     if (trial.state, trial.fault, trial.system) == (state, fault, system)
                     and trial.position in places and figure in figures]
            for system in (OURS, BASELINE, ETCD_PEER)}


def median_and_worst(limit: float) -> list[Target]:
    return [at_most(limit), at_most(1.5 * limit, in_every_round=True)]


def pause_targets(results: Results, fault: str) -> list[Target]:
    """The base is etcd's leader, for each position."""
    if fault not in SHARES_OF_LEADER:
        return [at_most(UNNOTICED_MS)] if fault == "leave" else []
    leader = samples_at(results, "gap", "busy", fault, "head")[ETCD_PEER] or [ELECTION_TIMEOUT_MS]
    return median_and_worst(SHARES_OF_LEADER[fault] * statistics.median(leader))


def failover_rows(run: Run, results: Results, positions: list[str], large_mib: int) -> None:
    pauses, recovery = (Table(run, title, writes_per_second=100, value_bytes=100)
                        for title in ("Failover", "Reads and recovery after a failure"))
    suffixes = {"busy": "", "idle": ", idle chain", "large": f", chain with {large_mib:,} MiB"}
    for state, fault, position in itertools.product(STATES, FAULTS, positions):
        case, event = (state, fault, position), f"after {EVENTS[fault]} the {position}{suffixes[state]}"
        pauses.add(f"Write pause {event}", "ms", samples_at(results, "gap", *case),
                   *(pause_targets(results, fault) if state == "busy" else []))
        recovery.add(f"Pause of strong reads {event}", "ms", samples_at(results, "read_gap", *case),
                     *([at_most(UNNOTICED_MS)] if fault == "kill" else []))
        recovery.add(f"Time with slow writes in the {SLOW_SECONDS} s {event}", "ms",
                     samples_at(results, "normal", *case), *median_and_worst(NORMAL_MS_MAX))
    for fault in FAULTS:
        for figure, measure in (("return", "Time to rejoin"), ("return_gap", "Write pause during the rejoin")):
            recovery.add(f"{measure} after {EVENTS[fault]} a replica", "ms",
                         samples_at(results, figure, "busy", fault, *Chain.POSITIONS))
    failed = sum(figures.get("failed_writes", 0) for trial, figures in results.items() if trial.system == OURS)
    recovery.add("Failed writes in all failover trials", "", {OURS: failed}, at_most(0))
