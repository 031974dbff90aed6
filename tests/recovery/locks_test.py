"""`artillery lock` while agents end. cut-off-holder.sh has a further case."""

from harness import check, wait_until

TIMED_OUT = 4
LOCK_LOST = 10


def hold_lock_at_client(cluster, *program):
    """Starts a chain, and d without a replica. Returns the command that holds the lock `job` at d."""
    replicas = cluster.found()
    d = cluster.nodes[3]
    cluster.start(d, expect=0)
    d.put("other")
    holder = cluster.spawn("lock", "job", "--ttl", "5m", "--socket", d.socket, "--", *program)
    wait_until("the holder watches its lock", lambda: any(node.metric("replication.watches") for node in replicas))
    return holder


def test_a_holder_notices_the_loss_of_its_lock_after_all_replicas_have_restarted(cluster):
    holder = hold_lock_at_client(cluster, "tail", "-f", "/dev/null")
    a, b, c, d = cluster.nodes[:4]
    a.put("other")
    cluster.cut_power(a, b, c)
    cluster.start(a, b, c)
    d.put("other")
    wait_until("the holder's watch has failed",
               lambda: any(node.metric("replication.watches_compacted") for node in (a, b, c)))
    check(holder.is_running(), "the lock did not outlast the restart")
    a.run("del", "job")
    check(holder.wait() == LOCK_LOST, "the command did not report the loss")


def test_an_agent_that_stops_keeps_the_lock_of_a_program_that_still_runs(cluster):
    holder = hold_lock_at_client(cluster, "tail", "-f", "/dev/null")
    a, _, _, d = cluster.nodes[:4]
    d.stop()
    check(a.ask("get", key="job").get("found"), "the lock was released before its program had ended")
    check(holder.wait() == LOCK_LOST, "the command did not report the loss")


def test_a_lock_command_that_begins_during_an_outage_waits_for_the_chain(cluster):
    a, b, c = cluster.found()
    a.put("other")
    cluster.cut_power(b, c)
    candidates = [cluster.spawn("lock", key, *limits, "--socket", a.socket, "--", "true")
                  for key, *limits in (["job"], ["report", "--wait", "0s", "--timeout", "1m"])]
    wait_until("the first attempts have run out of time",
               lambda: a.metric("replication.client.timed_out") + a.metric("replication.client.outcomes_unknown") >= 2)
    hasty = cluster.spawn("lock", "job", "--wait", "0s", "--timeout", "100ms", "--socket", a.socket, "--", "true")
    check(hasty.wait() == TIMED_OUT, "a command with short limits did not time out")
    cluster.start(b, c)
    for each in candidates:
        check(each.wait() == 0, f"{each.words} gave up")
