"""Throughput by the number of nodes, each with a fixed share of a processor."""
import argparse
import functools
import itertools
import statistics
import sys
import time
from collections.abc import Iterator

from harness import wait_until

from . import shares
from .batches import BATCHES, DEPTH, Load, Stream
from .chain import agent_builds
from .machine_report import Row, median_row, ratio_row, row_of
from .many_chains import ManyChains
from .redis_cluster import RedisCluster
from .rounds import interleave, medians, samples_of
from .site import new_site

PEER = "Redis Cluster"
WRITES_TO_PEER_MIN = 0.8
KINDS = ("writes", "reads")
SHARES, LOAD = "% of their shares that the nodes used", "% of a processor that the load used"
FULLEST = "% of the data at the fullest node"


def measure(kind: str, streams: list[Stream], pids: list[list[int]], given: argparse.Namespace) -> dict[str, float]:
    """The rate is the median of the seconds."""
    everyone = [pid for node in pids for pid in node]
    with Load(streams) as load:
        wait_until("all batches are done", lambda: load.has_answers(BATCHES), 60)  # each key is written now
        began, used, own = time.monotonic(), shares.processor_seconds(everyone), time.process_time()
        time.sleep(given.seconds)
        used, own = shares.processor_seconds(everyone) - used, time.process_time() - own
        length = time.monotonic() - began
    rate = statistics.median(load.operations(began + i, began + i + 1) for i in range(given.seconds))
    return {kind: rate, kind + SHARES: 100 * used / length / (len(pids) * given.share / 100),
            kind + LOAD: 100 * own / length}


def trial(product: str, nodes: int, given: argparse.Namespace) -> dict[str, float]:
    with new_site(given.dir) as site:
        cluster: ManyChains | RedisCluster = (RedisCluster(site, given.redis, nodes) if product == PEER
                                              else ManyChains(site, agent_builds(given)[product], nodes, nodes))
        with shares.limited(cluster.pids(), given.share):
            figures = measure("writes", cluster.writes(), cluster.pids(), given)
            figures |= measure("reads", cluster.reads(), cluster.pids(), given)
        print(f"{product}, {nodes} nodes: " + ", ".join(f"{figures[kind]:,.0f} {kind}/s" for kind in KINDS),
              file=sys.stderr)
        return figures | {FULLEST: 100 * max(cluster.objects()) / (nodes * BATCHES * DEPTH)}


def speed_rows(given: argparse.Namespace) -> Iterator[Row]:
    products, least = [*agent_builds(given), *([PEER] if given.peers else [])], given.nodes[0]
    trials = {nodes: interleave(products, given.rounds, functools.partial(trial, nodes=nodes, given=given))
              for nodes in given.nodes}
    for kind, nodes in itertools.product(KINDS, given.nodes):
        rates, case = samples_of(kind, trials[nodes]), f"{nodes} nodes"
        yield median_row(f"{kind} per second", case, rates)
        if given.peers:
            yield ratio_row(f"{kind} ÷ {PEER}", case, rates, PEER, WRITES_TO_PEER_MIN if kind == "writes" else None)
        if nodes > least:
            linear = {name: rate * nodes / least for name, rate in medians(samples_of(kind, trials[least])).items()}
            yield row_of(f"{kind}, % of linear from {least} nodes", case,
                         {name: 100 * rate / linear[name] for name, rate in medians(rates).items()}, 80)
    for nodes, results in trials.items():
        yield median_row(FULLEST, f"{nodes} nodes", samples_of(FULLEST, results), most=30 if nodes >= 12 else None)
    for title, kind, nodes in itertools.product((SHARES, LOAD), KINDS, given.nodes):
        yield median_row(title, f"{kind}, {nodes} nodes", samples_of(kind + title, trials[nodes]))
