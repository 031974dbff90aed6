"""A single writer with a term: the pauses of a failover and of a hand-over, and the cost of an append."""
import argparse
import random
import statistics
import sys
import time
from collections.abc import Iterator

from harness import check, wait_until

from .chain import Chain
from .machine_report import Row, median_row, ratio_row, row_of
from .machine_turns import CPU_TIME, RATE, Case, measure, warm_clusters
from .machines import OURS, RAFT, TERMS, Load, Machines, Member, new_machines
from .rounds import interleave, samples_of

FAILOVER_RATIO_MAX, HAND_OVER_MS_MAX, TERM_RATIO_MIN = 0.5, 100, 0.95
PLAIN = "without a term"


def candidates_of(product: str, given: argparse.Namespace) -> Member:
    return Member(given.programs, "raft" if product == RAFT else "log", TERMS)


def lead_under_load(machines: Machines, position: str, given: argparse.Namespace) -> None:
    members = machines.settle()
    machines.move_leader(members[Chain.POSITIONS.index(position)])
    machines.set_loads(dict.fromkeys(members, Load(given.writers)))
    time.sleep(random.uniform(2.2, 2.6) * given.seconds)  # in no fixed phase of any timer


def first_commit_ns(machines: Machines) -> int:
    """Waits for a leader, and returns when its first entry completed. All processes have the same clock."""
    leader = machines.leader()
    return wait_until("the new leader commits", lambda: machines.state(leader)["first_write_ns"])


def failover_ms(product: str, position: str, given: argparse.Namespace) -> float:
    with new_machines(product, candidates_of(product, given), given) as machines:
        lead_under_load(machines, position, given)
        leader = machines.leader()
        acknowledged = machines.state(leader)["writes"]
        check(acknowledged, f"the first leader has committed nothing ({product})")
        killed_ns = time.monotonic_ns()
        machines.kill(leader)
        pause = (first_commit_ns(machines) - killed_ns) / 1e6
        successor = machines.state(machines.leader())
        check(successor["count"] >= acknowledged + successor["writes"], f"acknowledged entries are lost ({product})")
    print(f"failover: {product}, {position}: {pause:.0f} ms", file=sys.stderr)
    return pause


def failover_rows(given: argparse.Namespace) -> Iterator[Row]:
    pauses = interleave(Chain.POSITIONS + [RAFT] * given.peers, given.rounds, lambda name: (
        failover_ms(RAFT, "head", given) if name == RAFT else failover_ms(OURS, name, given)))
    peer = {RAFT: pauses[RAFT]} if given.peers else {}
    limit = FAILOVER_RATIO_MAX * statistics.median(peer[RAFT]) if peer else None
    for position in Chain.POSITIONS:
        yield median_row("kill -9 until a new leader commits, ms", f"leader at the {position}",
                         {OURS: pauses[position]} | peer, most=limit)


def hand_over_ms(machines: Machines, seconds: float) -> float:
    leader = machines.leader()
    machines.state(leader, resigns=True)
    time.sleep(seconds)
    check(machines.leader() != leader, f"the leader has resigned, but leads again ({machines.name})")
    return (first_commit_ns(machines) - machines.state(leader)["last_write_ns"]) / 1e6


def hand_over_rows(given: argparse.Namespace) -> Iterator[Row]:
    pauses = {}
    for product in [OURS] + [RAFT] * given.peers:
        with new_machines(product, candidates_of(product, given), given) as machines:
            lead_under_load(machines, "head", given)
            pauses[product] = [hand_over_ms(machines, given.seconds / 3) for _ in range(3 * given.rounds)]
    title = "pause of a hand-over, ms"
    for start, label in enumerate(("head to middle", "middle to tail", "tail to head")):
        yield median_row(title, label, {name: each[start::3] for name, each in pauses.items()}, most=HAND_OVER_MS_MAX)
    yield row_of(title, f"longest of {3 * given.rounds}", {name: max(each) for name, each in pauses.items()},
                 most=HAND_OVER_MS_MAX)


def term_rows(given: argparse.Namespace) -> Iterator[Row]:
    with warm_clusters({OURS: candidates_of(OURS, given), PLAIN: Member(given.programs)}, Load(), given) as clusters:
        for writers in (64, 1):
            # The target is within the noise of one round, so there are more and shorter rounds.
            results = interleave(clusters, 4 * given.rounds,
                                 lambda name: measure(clusters[name], Case(Load(writers)), given.seconds / 2))
            label, rates = f"{writers} in flight, head", samples_of(RATE, results)
            yield median_row("entries per second in a term", label, rates)
            yield ratio_row("entries in a term ÷ without one", label, rates, PLAIN, TERM_RATIO_MIN)
            yield median_row("CPU time of an entry in a term, µs", label, samples_of(CPU_TIME, results))
