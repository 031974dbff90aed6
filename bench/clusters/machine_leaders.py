"""A single writer with a term: the pauses of a failover and of a hand-over, and the cost of an append."""
import argparse
import random
import sys
import time

from harness import check, wait_until

from .chain import Chain
from .machine_turns import CPU_TIME, RATE, Case, measure, warm_clusters
from .machines import TERMS, Load, Machines, Member, new_machines
from .rounds import interleave, samples_of
from .rows import OURS, RAFT, Run, Table, at_least, at_most

FAILOVER_RATIO_MAX, HAND_OVER_MS_MAX, TERM_RATIO_MIN = 0.5, 100, 0.95
PLAIN = "without a term"


def candidates_of(product: str, given: argparse.Namespace) -> Member:
    return Member(given.programs, "raft" if product == RAFT else "log", TERMS)


def lead_under_load(machines: Machines, position: str, given: argparse.Namespace) -> None:
    members = machines.settle()
    machines.move_leader(members[Chain.POSITIONS.index(position)])
    machines.set_loads(dict.fromkeys(members, Load(given.writers)))
    time.sleep(random.uniform(2.2, 2.6))  # in no fixed phase of any timer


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


def failover_rows(run: Run, given: argparse.Namespace) -> None:
    pauses = interleave(Chain.POSITIONS + [RAFT] * given.peers, given.rounds, lambda name: (
        failover_ms(RAFT, "head", given) if name == RAFT else failover_ms(OURS, name, given)))
    peer = {RAFT: pauses[RAFT]} if given.peers else {}
    table = Table(run, "Leadership", entry_bytes=Load().size, in_flight=given.writers)
    for position in Chain.POSITIONS:
        table.add(f"Time from SIGKILL of a leader at the {position} to the next commit", "ms",
                  {OURS: pauses[position]} | peer, at_most(FAILOVER_RATIO_MAX, of=RAFT))


def hand_over_ms(machines: Machines, seconds: float) -> float:
    leader = machines.leader()
    machines.state(leader, resigns=True)
    time.sleep(seconds)
    check(machines.leader() != leader, f"the leader has resigned, but leads again ({machines.name})")
    return (first_commit_ns(machines) - machines.state(leader)["last_write_ns"]) / 1e6


def hand_over_rows(run: Run, given: argparse.Namespace) -> None:
    pauses = {}
    for product in [OURS] + [RAFT] * given.peers:
        with new_machines(product, candidates_of(product, given), given) as machines:
            lead_under_load(machines, "head", given)
            pauses[product] = [hand_over_ms(machines, given.seconds / 3) for _ in range(3 * given.rounds)]
    table = Table(run, "Leadership", entry_bytes=Load().size, in_flight=given.writers)
    table.add("Write pause of a leadership transfer", "ms", pauses, at_most(HAND_OVER_MS_MAX, in_every_round=True))


def term_rows(run: Run, given: argparse.Namespace) -> None:
    with warm_clusters({OURS: candidates_of(OURS, given), PLAIN: Member(given.programs)}, Load(), given) as clusters:
        for writers in (64, 1):
            # The target is within the noise of one round, so there are more and shorter rounds.
            results = interleave(clusters, 4 * given.rounds,
                                 lambda name: measure(clusters[name], Case(Load(writers)), given.seconds / 2))
            table = Table(run, "Cost of a term", entry_bytes=Load().size)
            table.add_rate(f"Entries per second in a leader's term, {writers} in flight", samples_of(RATE, results),
                           at_least(TERM_RATIO_MIN, of=PLAIN))
            table.add(f"CPU time per entry in a leader's term, {writers} in flight", "us",
                      samples_of(CPU_TIME, results))
