"""Throughput by the number of nodes, each with a fixed share of a processor."""
import argparse
import statistics
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass

from harness import wait_until

from . import shares
from .batches import BATCHES, DEPTH, Load, Stream
from .machine_report import Row, row_of
from .machines import OURS
from .many_chains import ManyChains
from .redis_cluster import RedisCluster
from .site import new_site

PEER = "Redis Cluster"


@dataclass
class Speed:
    per_second: float
    share_used: float  # percent, on average over the nodes
    load_processor: float  # percent of one processor


def measure(streams: list[Stream], pids: list[list[int]], given: argparse.Namespace) -> Speed:
    """Returns the median of the seconds."""
    everyone = [pid for node in pids for pid in node]
    with Load(streams) as load:
        wait_until("all batches are done", lambda: load.has_answers(BATCHES), 60)  # each key is written now
        began, used, own = time.monotonic(), shares.processor_seconds(everyone), time.process_time()
        time.sleep(given.seconds)
        used, own = shares.processor_seconds(everyone) - used, time.process_time() - own
        length = time.monotonic() - began
    rate = statistics.median(load.operations(began + i, began + i + 1) for i in range(given.seconds))
    return Speed(rate, 100 * used / length / (len(pids) * given.share / 100), 100 * own / length)


def trial(product: str, nodes: int, given: argparse.Namespace) -> tuple[dict[str, Speed], float]:
    """Returns the speeds, and the percentage of the objects that the fullest node holds."""
    with new_site(given.dir) as site:
        cluster: ManyChains | RedisCluster = (ManyChains(site, given.artillery, nodes, nodes) if product == OURS
                                              else RedisCluster(site, given.redis, nodes))
        with shares.limited(cluster.pids(), given.share):
            speeds = {"writes": measure(cluster.writes(), cluster.pids(), given),
                      "reads": measure(cluster.reads(), cluster.pids(), given)}
        print(f"{product}, {nodes} nodes: " + ", ".join(f"{one.per_second:,.0f} {kind}/s"
                                                        for kind, one in speeds.items()), file=sys.stderr)
        return speeds, 100 * max(cluster.objects()) / (nodes * BATCHES * DEPTH)


def speed_rows(given: argparse.Namespace) -> Iterator[Row]:
    products, least = [OURS, PEER] if given.peers else [OURS], given.nodes[0]
    trials = {nodes: {product: trial(product, nodes, given) for product in products} for nodes in given.nodes}

    def speeds(kind: str, nodes: int) -> dict[str, Speed]:
        return {product: result[0][kind] for product, result in trials[nodes].items()}

    for kind in ("writes", "reads"):
        for nodes in given.nodes:
            yield row_of(f"{kind} a second", f"{nodes} nodes",
                         {name: one.per_second for name, one in speeds(kind, nodes).items()})
        for nodes in given.nodes[1:]:
            linear = {name: one.per_second * nodes / least for name, one in speeds(kind, least).items()}
            yield row_of(f"{kind}, % of linear from {least} nodes", f"{nodes} nodes",
                         {name: 100 * one.per_second / linear[name] for name, one in speeds(kind, nodes).items()}, 80)
    for nodes in given.nodes:
        yield row_of("% of the data at the fullest node", f"{nodes} nodes",
                     {name: result[1] for name, result in trials[nodes].items()}, most=30 if nodes >= 12 else None)
    for title, figure in (("% of their shares that the nodes used", "share_used"),
                          ("% of a processor that the load used", "load_processor")):
        for kind in ("writes", "reads"):
            for nodes in given.nodes:
                yield row_of(title, f"{kind}, {nodes} nodes",
                             {name: getattr(one, figure) for name, one in speeds(kind, nodes).items()})
