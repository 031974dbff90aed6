"""Disks and processes are slow, or hang."""

import contextlib
import math
import threading
import time

from cluster import keep_checking
from harness import check, wait_until
from traffic import Traffic

HANGS = 3_600_000  # milliseconds for a sync


def wait_until_named(slow, asked, cause=r"disk (hangs or )?is slow"):
    pattern = rf"(?m)^(warning|writes) .*\b{slow.name} \({slow.id[:8]}\)[^;\n]*{cause}"
    wait_until(f"the status at {asked.name} names {slow.name}", lambda: asked.advice(pattern) or time.sleep(0.3))


@contextlib.contextmanager
def by_turns(begin, bad_seconds, end, good_seconds):
    """Begins and ends a fault again and again."""
    over = threading.Event()

    def alternate():
        while not over.wait(good_seconds):
            begin()
            over.wait(bad_seconds)
            end()

    thread = threading.Thread(target=alternate)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()


@contextlib.contextmanager
def stable_chain(asked, copies_min):
    """Checks all views of this time: each has enough copies, and the chain does not flap."""
    wait_until("the chain has enough copies", lambda: len(asked.views()[-1]) >= copies_min)
    first, began = len(asked.views()) - 1, time.monotonic()
    yield
    views, seconds = asked.views()[first:], time.monotonic() - began
    copies = [len(view) for view in views]
    check(min(copies) >= copies_min, f"the views had {copies} copies: expected at least {copies_min}")
    # A node that fails again and again is kept out for 0, 2, 4, 8, … seconds.
    for node in views[0]:
        drops = sum(node in before - after for before, after in zip(views, views[1:]))
        check(drops <= 1 + math.log2(seconds + 2), f"{node} was dropped {drops} times in {seconds:.0f} s")


def test_an_agent_whose_disk_hangs_answers_and_names_the_disk(cluster):
    head, middle, _ = cluster.found_as_in_lan()
    middle.delay_syncs(HANGS)
    head.put("during")
    wait_until("the status names the disk", lambda: middle.advice("disk hangs"))
    middle.put("through the others")
    middle.check_objects(3)
    middle.delay_syncs(0)
    cluster.wait_for_chain(head)


def test_a_voter_with_a_slow_disk_suffices_for_a_failover(cluster):
    head, middle, tail = cluster.found_as_in_lan()
    middle.delay_syncs(1000)
    tail.kill()
    wait_until("a write is acknowledged", lambda: head.ask("put", b"value", key="after", timeout_ms=10_000)["ok"])
    head.check_objects(2)


def test_a_disk_that_is_slow_by_turns_causes_no_flapping(cluster):
    head, middle, _ = cluster.found_as_in_lan()
    with Traffic(head, [middle]) as traffic:
        traffic.wait_until_busy()
        with stable_chain(head, 2), by_turns(lambda: middle.delay_syncs(1000), 1, lambda: middle.delay_syncs(0), 0.5):
            keep_checking(8, lambda: traffic.wait_for_writes(1))
            wait_until_named(middle, head)


def test_a_process_that_is_mostly_stopped_causes_no_flapping(cluster):
    head, _, tail = cluster.found_as_in_lan()
    with Traffic(head, [tail]) as traffic:
        traffic.wait_until_busy()
        with stable_chain(head, 2), by_turns(tail.pause, 0.9, tail.resume, 0.1):
            keep_checking(8, lambda: traffic.wait_for_writes(1))
            wait_until_named(tail, head, cause="is slow")


def test_disks_that_are_all_slow_cost_no_replica(cluster):
    for node in cluster.nodes:
        node.delay_file = cluster.folder / "all.delay"
    head, _, tail = replicas = cluster.found_as_in_lan()
    with Traffic(head, [tail]) as traffic:
        traffic.wait_until_busy()
        with stable_chain(head, 3):
            head.delay_syncs(600)
            traffic.wait_for_writes(8)
            for node in replicas:
                wait_until_named(node, head)


def test_a_chain_of_two_keeps_its_slow_replica(cluster):
    head, tail = cluster.found_as_in_lan(2)
    with Traffic(head, [tail]) as traffic:
        traffic.wait_until_busy()
        with stable_chain(head, 2):
            tail.delay_syncs(1000)
            traffic.wait_for_writes(5)
            wait_until_named(tail, head)


def test_a_chain_of_two_names_a_process_that_is_mostly_stopped(cluster):
    head, tail = cluster.found_as_in_lan(2)
    with Traffic(head, [tail]) as traffic:
        traffic.wait_until_busy()
        with stable_chain(head, 2), by_turns(tail.pause, 0.9, tail.resume, 0.1):
            wait_until_named(tail, head, cause="is slow")
