"""Throughput by the number of nodes, each with a fixed share of a processor."""
import argparse
import functools
import itertools
import statistics
import sys
import time
from typing import NamedTuple

from harness import wait_until

from . import shares
from .batches import BATCHES, DEPTH, Load, Stream
from .chain import agent_builds
from .many_chains import ManyChains
from .redis_cluster import RedisCluster, cluster_name
from .rounds import interleave
from .rows import PEERS, Run, Table, at_least, at_most
from .site import new_site
from .values import VALUE_BYTES

WRITES, READS = "Durable writes", "Reads"
WRITES_TO_PEER_MIN, LINEAR_PERCENT_MIN, FULLEST_PERCENT_MAX = 0.8, 80, 30
GENERATOR_CPU_MAX = 0.9  # above this share of a CPU, the load generator is the limit
GENERATOR_WAIT_MAX = 0.25  # of the time


class Speed(NamedTuple):
    rate: float
    generator_cpu: float
    generator_limited: bool | None  # unknown if it had to wait for a CPU


class Turn(NamedTuple):
    speeds: dict[str, Speed]  # of WRITES and READS
    fullest_percent: float


def measure(kind: str, streams: list[Stream], pids: list[list[int]], given: argparse.Namespace) -> Speed:
    everyone = [pid for node in pids for pid in node]
    with Load(streams) as load:
        wait_until("all batches are done", lambda: load.has_answers(BATCHES), 60)  # each key is written now
        began, used, own = time.monotonic(), shares.processor_seconds(everyone), time.process_time()
        waited = load.seconds_without_cpu()
        time.sleep(given.seconds)
        waited = load.seconds_without_cpu() - waited
        used, own = shares.processor_seconds(everyone) - used, time.process_time() - own
        length = time.monotonic() - began
    rate = load.operations(began, began + length) / length
    quota = length * len(pids) * given.share / 100
    print(f"  {kind}: {rate:,.0f} per second; the nodes used {used / quota:.0%} of their CPU quota", file=sys.stderr)
    is_limit = own / length > GENERATOR_CPU_MAX
    return Speed(rate, own / length, is_limit if is_limit or waited / length <= GENERATOR_WAIT_MAX else None)


def trial(product: str, nodes: int, given: argparse.Namespace) -> Turn:
    print(f"{product}, {nodes} nodes", file=sys.stderr)
    with new_site(given.dir) as site:
        cluster: ManyChains | RedisCluster = (RedisCluster(site, given.redis, nodes) if product in PEERS
                                              else ManyChains(site, agent_builds(given)[product], nodes, nodes))
        with shares.limited(cluster.pids(), given.share):
            speeds = {WRITES: measure(WRITES, cluster.writes(), cluster.pids(), given),
                      READS: measure(READS, cluster.reads(), cluster.pids(), given)}
        return Turn(speeds, 100 * max(cluster.objects()) / (nodes * BATCHES * DEPTH))


def speed_rows(run: Run, given: argparse.Namespace) -> None:
    products, least = list(agent_builds(given)), given.nodes[0]
    peers = [cluster_name(given.redis)] if given.peers else []
    for peer in peers:
        products.append(peer)
        run.find_version(peer, given.redis, "--version")
    trials = {nodes: interleave(products, given.rounds, functools.partial(trial, nodes=nodes, given=given))
              for nodes in given.nodes}

    def rate_per_node(kind: str, nodes: int, product: str) -> float:
        return statistics.median(turn.speeds[kind].rate for turn in trials[nodes][product]) / nodes

    table = Table(run, "Many chains", cpu_percent_per_node=given.share, pipeline_depth=DEPTH, value_bytes=VALUE_BYTES,
                  objects_per_shard=BATCHES * DEPTH)
    for kind, nodes, product in itertools.product((WRITES, READS), given.nodes, products):
        for rate, cpu, is_limit in (turn.speeds[kind] for turn in trials[nodes][product]):
            table.add_rate(f"{kind} per second, {nodes} nodes", {product: rate},
                           *(at_least(WRITES_TO_PEER_MIN, of=peer) for peer in peers if kind == WRITES),
                           generator_cpu=cpu, generator_limited=is_limit)
    for kind, nodes in itertools.product((WRITES, READS), given.nodes[1:]):
        table.add(f"{kind} per node with {nodes} nodes, relative to {least} nodes", "%",
                  {name: 100 * rate_per_node(kind, nodes, name) / rate_per_node(kind, least, name)
                   for name in products}, at_least(LINEAR_PERCENT_MIN), better="higher")
    for nodes, turns in trials.items():
        table.add(f"Share of the objects at the fullest of {nodes} nodes", "%",
                  {name: [turn.fullest_percent for turn in turns[name]] for name in products},
                  *([at_most(FULLEST_PERCENT_MAX)] if nodes >= 12 else []))
