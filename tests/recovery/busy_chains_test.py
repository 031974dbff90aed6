"""A busy chain has short leases, and drops a replica early. Strong reads must stay correct."""

import contextlib
import ctypes
import shutil
import subprocess

from cluster import Skipped, built_file
from traffic import Traffic

CLONE_NEWNET = 0x40000000


def enter_own_network():
    if not shutil.which("nft") or not shutil.which("ip") or ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        raise Skipped("this test needs root, nft and ip")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


@contextlib.contextmanager
def firewall_before(node, both_ways):
    """Resets the connections to a replica. With `both_ways`, it cannot learn of a new view, either."""
    port = node.replication_port
    rules = ["tcp flags rst accept", f"tcp dport {port} reject with tcp reset"]
    if both_ways:
        rules += [f"udp dport {port} drop", f"meta skgid {node.how['group']} drop"]
    table = "table ip wall { chain out { type filter hook output priority 0; %s; }; }" % "; ".join(rules)
    subprocess.run(["nft", table], check=True)
    try:
        yield
    finally:
        subprocess.run(["nft", "delete table ip wall"], check=True)


def reject_connections(cluster, rounds, *options):
    enter_own_network()
    for number, node in enumerate(cluster.nodes):
        node.how["group"] = 1000 + number
        node.options += options
    replicas = cluster.found_as_in_lan()
    with Traffic(replicas[0], replicas) as traffic:
        for position, both_ways in rounds:
            traffic.wait_until_busy()
            replicas = cluster.wait_for_chain(traffic.writes_at)
            traffic.writes_at = replicas[0]
            with firewall_before(replicas[position], both_ways):
                cluster.wait_for_drop(replicas[position], replicas[0])
                traffic.wait_for_writes(20)
            cluster.wait_for_chain(replicas[0])


def test_a_firewall_that_rejects_connections_causes_no_stale_read(cluster):
    reject_connections(cluster, [(2, True), (1, True), (2, False)])


def test_writes_wait_for_the_lease_of_a_replica_behind_a_firewall(cluster):
    """With the default beat, the lease ends about when the view changes. With this one, it outlasts many reads."""
    reject_connections(cluster, [(2, True), (1, True)], "--beat-min", "400ms")


def fail_each_release(cluster, released_count, fail, recover):
    """Lets the agent of each release fail that is nearest to the head."""
    released = built_file("ARTILLERY_054CA21F")
    for node in cluster.nodes[:released_count]:
        node.program = released
    replicas = cluster.found_as_in_lan()
    with Traffic(replicas[0], replicas) as traffic:
        for program in released, cluster.program:
            victim = next(node for node in replicas if node.program == program)
            traffic.writes_at = next(node for node in replicas if node is not victim)
            traffic.wait_until_busy()
            fail(victim)
            cluster.wait_for_drop(victim, traffic.writes_at)
            traffic.wait_for_writes(2)
            recover(victim)
            replicas = cluster.wait_for_chain(traffic.writes_at)


def stop_each_release(cluster, released_count):
    fail_each_release(cluster, released_count, lambda node: node.pause(), lambda node: node.resume())


def test_a_chain_with_one_agent_of_054ca21f_stays_correct_through_kills(cluster):
    fail_each_release(cluster, 1, cluster.cut_power, cluster.start)


def test_a_chain_with_two_agents_of_054ca21f_stays_correct_through_kills(cluster):
    fail_each_release(cluster, 2, cluster.cut_power, cluster.start)


def test_a_chain_with_one_agent_of_054ca21f_stays_correct_through_stops(cluster):
    stop_each_release(cluster, 1)


def test_a_chain_with_two_agents_of_054ca21f_stays_correct_through_stops(cluster):
    stop_each_release(cluster, 2)
