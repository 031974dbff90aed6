"""How long calls wait while 16 chains grow from one node to twelve, and shrink to three."""
import argparse
import itertools
import sys
import time
from collections.abc import Callable

from harness import wait_until

from . import batches
from .batches import Load, Stream
from .many_chains import ManyChains
from .rows import OURS, Run, Table, at_most
from .scale_pauses import keep_logs
from .site import new_site

CHAINS = 16
WAIT_MS_MAX = 500
PAUSE_SECONDS = 0.05


def send_all(streams: list[Stream]) -> None:
    with Load(streams) as load:
        wait_until("all batches are answered", lambda: load.has_answers(batches.BATCHES))


def longest_wait_ms(streams: list[Stream], since: float, until: float) -> float:
    return 1000 * max(later - earlier - each.pause for each in streams
                      for earlier, later in itertools.pairwise(each.answered) if later > since and earlier < until)


def steps_of(cluster: ManyChains) -> dict[str, Callable[[], object]]:
    def replicate() -> None:
        cluster.add_nodes(2)
        cluster.ask("chain", "resize", "3", "--wait", "--timeout", "2m")
        cluster.await_rest(3)

    def grow() -> None:
        cluster.add_nodes(9)
        cluster.await_rest(12)

    def shrink() -> None:
        cluster.remove_nodes(cluster.names[1:10])  # includes the majority of the root
        cluster.await_rest(3)

    return {"one node at rest": lambda: time.sleep(2), "growing from 1 to 3 nodes and copies": replicate,
            "growing from 3 to 12 nodes": grow, "shrinking from 12 to 3 nodes": shrink}


def resize_rows(run: Run, given: argparse.Namespace) -> None:
    """A failed call or a wrong value ends the run with an error."""
    spans: dict[str, tuple[float, float]] = {}
    with new_site(given.dir) as site:
        cluster = ManyChains(site, given.artillery, 1, CHAINS)
        address, chains = cluster.address(cluster.names[0]), batches.keys_of(CHAINS)
        send_all([batches.writes(address, keys) for keys in chains])
        writes = [batches.single_writes(address, keys[0], PAUSE_SECONDS) for keys in chains]
        reads = [batches.single_reads(address, keys[0], PAUSE_SECONDS) for keys in chains]
        try:
            with Load(writes + reads) as load:
                for case, step in steps_of(cluster).items():
                    began = time.monotonic()
                    step()
                    spans[case] = began, time.monotonic()
                ended = time.monotonic()
                wait_until("the last calls are answered", lambda: load.has_answers(1, ended))
        finally:
            keep_logs(site, "resize", given)
        send_all([batches.reads(cluster.address(name), keys) for name in cluster.names for keys in chains])
    print(f"resize: all {sum(len(each.answered) for each in load.streams)} calls succeeded", file=sys.stderr)
    table = Table(run, "Resizing a cluster", chains=CHAINS)
    for case, (since, until) in spans.items():
        table.add(f"Longest write, {case}", "ms", {OURS: longest_wait_ms(writes, since, until)}, at_most(WAIT_MS_MAX))
        table.add(f"Longest strong read, {case}", "ms", {OURS: longest_wait_ms(reads, since, until)})
        table.add(f"Duration, {case}", "s", {OURS: until - since})
