"""How long the chains pause when a node crashes or is drained, and what an idle node costs."""
import argparse
import sys
import time
from collections.abc import Callable

from harness import wait_until

from . import batches, etcd, shares
from .batches import Load
from .chain import agent_builds
from .many_chains import ManyChains
from .rows import Run, Table, at_most
from .site import Site, new_site

TITLE = "Pauses and idle cost of many chains"
NODES = 6
ETCD_LEASE_MS = 3000
UNDISTURBED_MS = 100  # a shorter gap between two writes counts as no pause
BUSY_SECONDS = 5  # for which the root stays busy after the writes of the bootstrap


def gaps_during(cluster: ManyChains, victim: str, event: Callable[[], object]) -> list[float]:
    """Writes to each chain through another node. Returns the longest gap of each in ms, until all go on after it."""
    cluster.names.remove(victim)
    address = cluster.address(cluster.names[-1])
    with Load([batches.single_writes(address, keys[0]) for keys in batches.keys_of(NODES)]) as load:
        wait_until("writes succeed", lambda: load.has_answers(200))
        began = time.monotonic()
        event()
        ended = time.monotonic()
        wait_until("all chains write", lambda: load.has_answers(100, ended))
        until = time.monotonic()
    return [1000 * stream.longest_gap(began, until) for stream in load.streams]


def split(gaps: list[float], affected: list[bool]) -> tuple[float, float]:
    """Returns the longest gap of the affected chains, and of the others."""
    return (max(gap for gap, is_affected in zip(gaps, affected) if is_affected),
            max((gap for gap, is_affected in zip(gaps, affected) if not is_affected), default=0))


def keep_logs(site: Site, case: str, given: argparse.Namespace) -> None:
    if given.keep:
        site.keep_logs(given.keep / case.replace(" ", "-").replace("'", ""))


def crash(build: str, case: str, choose: Callable[[ManyChains], str], has_etcd: bool, number: int,
          given: argparse.Namespace) -> tuple[float, float]:
    with new_site(given.dir) as site:
        urls = etcd.Etcd(site, given.etcd).servers.urls if has_etcd else ""
        cluster = ManyChains(site, agent_builds(given)[build], NODES, NODES, urls)
        victim = choose(cluster)
        pauses = split(gaps_during(cluster, victim, site[victim].popen.kill),
                       [victim in nodes for nodes in cluster.chains()])
        print(f"{build}: crash of {victim}, {case}: {pauses[0]:.0f} ms, other chains {pauses[1]:.0f} ms",
              file=sys.stderr)
        keep_logs(site, f"{build} {case} {number}", given)
        return pauses


def crash_rows(run: Run, given: argparse.Namespace) -> None:
    cases: dict[str, Callable[[ManyChains], str]] = {
        "a node outside the root": lambda cluster: next(name for name in cluster.names if name not in cluster.root()),
        "the root's head": lambda cluster: cluster.root()[0],
        "the root's tail": lambda cluster: cluster.root()[-1]}
    builds = agent_builds(given)
    trials = {case: [{build: crash(build, case, choose, False, i, given) for build in builds}
                     for i in range(given.times)] for case, choose in cases.items()}
    if given.peers:
        case = "a node with the views in etcd"
        trials[case] = [{build: crash(build, case, lambda cluster: cluster.names[i % NODES], True, i, given)
                         for build in builds} for i in range(given.times)]
    table = Table(run, TITLE, nodes=NODES, chains=NODES)
    for case, pauses in trials.items():
        own, others = ({build: [each[build][part] for each in pauses] for build in builds} for part in (0, 1))
        table.add(f"Write pause of the affected chains after SIGKILL of {case}", "ms", own,
                  at_most(500 if case in cases else ETCD_LEASE_MS + 500, in_every_round=True))
        table.add(f"Write pause of the other chains after SIGKILL of {case}", "ms", others,
                  at_most(UNDISTURBED_MS, in_every_round=True))


def move(build: str, given: argparse.Namespace) -> tuple[float, float]:
    with new_site(given.dir) as site:
        cluster = ManyChains(site, agent_builds(given)[build], NODES, NODES)
        victim, epochs = cluster.names[-1], cluster.epochs()

        def drain() -> None:
            cluster.ask("drain", victim, "--timeout", "2m")
            cluster.await_rest(NODES - 1)

        gaps = gaps_during(cluster, victim, drain)
        keep_logs(site, f"{build} drain", given)
        return split(gaps, [before != after for before, after in zip(epochs, cluster.epochs())])


def move_rows(run: Run, given: argparse.Namespace) -> None:
    pauses = {build: move(build, given) for build in agent_builds(given)}
    moved, others = ({build: each[part] for build, each in pauses.items()} for part in (0, 1))
    table = Table(run, TITLE, nodes=NODES, chains=NODES)
    table.add("Write pause of the chains that move during a drain", "ms", moved, at_most(100))
    table.add("Write pause of the other chains during a drain", "ms", others, at_most(UNDISTURBED_MS))


def idle_percent(build: str, given: argparse.Namespace) -> float:
    with new_site(given.dir) as site:
        pids = ManyChains(site, agent_builds(given)[build], 3, 12).pids()
        time.sleep(BUSY_SECONDS)
        before = [shares.processor_seconds(node) for node in pids]
        time.sleep(given.seconds)
        most = max(shares.processor_seconds(node) - used for node, used in zip(pids, before))
    return float(100 * most / given.seconds)


def idle_rows(run: Run, given: argparse.Namespace) -> None:
    Table(run, TITLE).add("CPU use of an idle node with replicas of 12 chains and the root", "%",
                          {build: idle_percent(build, given) for build in agent_builds(given)}, at_most(1))
