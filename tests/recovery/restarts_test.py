"""Agents restart with intact directories."""

from cluster import MARK, keep_checking
from harness import check


def test_spares_that_start_first_wait_for_their_chain(cluster):
    cluster.fix_votes()
    voters, spares = cluster.found(), cluster.nodes[3:]
    replicas = cluster.move_replicas_to(*spares)
    spares[0].put("key")
    cluster.cut_power()
    cluster.start(*spares)

    def spares_wait():
        reply = spares[0].ask("get", key="key", timeout_ms=200)
        check(not reply["ok"], f"the spares answer without a voter: {reply}")
        for spare in spares:
            check(spare.status()["chain"]["state"] != "formed", f"{spare.name} has a chain without its voters")

    keep_checking(7, spares_wait)  # longer than agents wait for an earlier chain before they found one
    for spare in spares:
        check(spare not in replicas or spare.keeps(), f"{spare.name} has erased its copy")
    cluster.start(*voters)
    for node in cluster.nodes:
        node.check_objects(1)


def test_the_chain_returns_with_replicas_that_do_not_vote(cluster):
    cluster.fix_votes()
    voters, spares = cluster.found(), cluster.nodes[3:5]
    replicas = cluster.move_replicas_to(*spares)
    spares[0].put("key")
    cluster.cut_power()
    cluster.start(*[voter for voter in voters if voter not in replicas], *spares)
    spares[0].check_objects(1)
    spares[0].put("key")


def test_two_disks_keep_all_writes_if_an_agent_in_memory_stops_last(cluster):
    a, b, c = cluster.nodes[:3]

    def start_all():
        c.launch("--in-memory")
        cluster.start(a, b)
        c.wait_for_start()

    start_all()
    cluster.wait_for_chain(a)
    c.put("first")
    a.stop()
    c.put("second")
    b.popen.terminate()
    acknowledged = {"first", "second"}
    for number in range(3):  # while b leaves, and afterwards
        if c.ask("put", MARK, key=f"late/{number}", timeout_ms=500)["ok"]:
            acknowledged.add(f"late/{number}")
    c.stop()
    check(b.wait() == 0, "b did not stop in order")
    start_all()
    a.put("after")
    for key in acknowledged:
        check(a.ask("get", key=key).get("found"), f"the acknowledged object '{key}' is lost")
