"""A new chain takes the place of a lost one: forced, restored, or founded anew."""

import itertools
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import keep_checking
from harness import check, wait_until

# Versions rise from one chain to the next if their starts are this many seconds apart (docs/internals/register.md).
RESOLUTION = 1.1
STOPPED = r"\ncritical .*serves nothing"
# A restore begins at least this many steps of the clock after its backup.
STEPS_AFTER_BACKUP = 3
COMPACTED = 9


def numbers(version):
    return [int(part) for part in version.split(".")]


def end_chain(cluster, founded_by):
    wait_until("the next chain gets a later time", lambda: time.monotonic() > founded_by + RESOLUTION)
    cluster.cut_power()


def test_the_only_copy_that_is_left_can_be_forced_though_it_is_older(cluster):
    a, b, c = cluster.found_with(1)
    for node in (a, b, c):
        node.stop()
    cluster.start(a)
    wait_until("status advises to force", lambda: a.advice("artillery recover"))
    a.run("chain", "repair", "--force", "--yes")
    a.check_objects(1)
    a.put("key")


def test_a_force_is_refused_where_another_agent_has_a_more_complete_copy(cluster):
    a, _, c = cluster.found()
    d = cluster.nodes[3]
    cluster.start(d)
    a.fill(10)
    c.kill()  # it never learns that it is dropped
    wait_until("the spare has the replica", lambda: d in cluster.replicas(a))
    a.fill(30)
    cluster.cut_power()
    cluster.start(c, d)
    wait_until("c knows d", lambda: c.status()["members"] == 2)
    c.run("chain", "repair", "--force", "--yes", codes=(1,))
    d.run("chain", "repair", "--force", "--yes")
    d.check_objects(30)


def test_the_replicas_of_the_lost_chain_join_the_forced_one(cluster):
    cluster.fix_votes()
    voters = cluster.found()
    d, e = cluster.nodes[3:5]
    cluster.move_replicas_to(d, e)
    d.fill(5)
    last = next(node for node in cluster.wait_for_chain(d) if node in voters)
    cluster.cut_power(*[node for node in voters if node is not last])
    last.run("chain", "repair", "--force", "--yes")
    wait_until("they have joined", lambda: set(cluster.replicas(last)) == {last, d, e})
    e.check_objects(5)


def test_agents_of_a_lost_chain_read_and_write_one_chain(cluster):
    a, b, c = cluster.found()
    a.put("key", b"old")
    cluster.cut_power(b, c)
    a.run("chain", "repair", "--force", "--yes")
    a.put("key", b"forced")
    a.pause()  # b and c are a majority of the old voters, and restart the old chain
    cluster.start(b, c)
    b.put("key", b"apart")
    a.resume()
    values = (f"new {number}".encode() for number in itertools.count())

    def reads_its_write():
        """b may use either chain, or refuse."""
        value = next(values)
        if b.ask("put", value, key="key", timeout_ms=500)["ok"]:
            reply = b.ask("get", key="key", timeout_ms=500)
            check(not reply["ok"] or reply["value"] == value, f"b acknowledged {value}, and then read {reply}")

    keep_checking(1, reads_its_write)
    wait_until("b has stopped", lambda: b.advice(STOPPED))
    wait_until("a names the choice", lambda: a.advice("at the side whose data you keep"))
    check(not b.ask("get", key="key", timeout_ms=500)["ok"], "b still serves the old chain")
    check(a.ask("get", key="key")["value"] == b"forced", "the forced chain has changed")


def test_the_operator_chooses_between_a_recovery_and_a_majority_that_went_on(cluster):
    for keeps_recovery in (True, False):
        a, b, c = cluster.found()
        a.put("key", b"old")
        cluster.cut_power(b, c)
        a.run("recover", codes=(8,))
        a.run("recover", "--yes")
        a.put("key", b"recovered")
        a.pause()
        cluster.start(b, c)
        b.put("key", b"apart")
        a.resume()
        wait_until("both have stopped", lambda: all(each.advice(STOPPED) for each in (b, c)))
        wait_until("a names the choice", lambda: a.advice("at the side whose data you keep"))
        kept = [a] if keeps_recovery else [b, c]
        check(any(each.run("recover", "--yes", codes=(0, 1)).returncode == 0 for each in kept), "all refuse the choice")
        cluster.wait_for_chain(a)
        for node in (a, b, c):
            value = b"recovered" if keeps_recovery else b"apart"
            wait_until(f"{node.name} reads the kept data", lambda: node.ask("get", key="key").get("value") == value)
        check(any(each.metric("replication.alarms") for each in (a, b, c) if each not in kept), "nothing was set aside")
        cluster.cut_power()
        for node in (a, b, c):
            node.wipe()


def test_one_of_two_simultaneous_recoveries_is_refused(cluster):
    nodes = cluster.nodes[:5]
    cluster.start(*nodes, expect=5)
    nodes[0].fill(5)
    wait_until("all are replicas", lambda: len(cluster.replicas(nodes[0])) == 5)
    cluster.cut_power(*nodes[2:])
    with ThreadPoolExecutor() as pool:
        codes = pool.map(lambda node: node.run("recover", "--yes", codes=(0, 1)).returncode, nodes[:2])
    check(sorted(codes) == [0, 1], "both recoveries succeed, or none")
    for node in nodes[:2]:
        node.check_objects(5)


def test_a_recovery_is_refused_beside_a_majority_and_at_a_lesser_copy(cluster):
    a, b, c, *others = nodes = cluster.nodes[:5]
    cluster.start(*nodes, expect=5)
    a.fill(5)
    wait_until("all are replicas", lambda: len(cluster.replicas(a)) == 5)
    check("a majority of the voters answers" in a.printed("recover", "--yes", codes=(1,)), "the refusal has no cause")
    cluster.cut_power(a)
    c.fill(9)
    wait_until("b has these writes", lambda: b in cluster.replicas(c))
    b.check_objects(9)
    cluster.cut_power(c, *others)
    cluster.start(a, expect=5)
    check("has a more complete copy" in a.printed("recover", "--yes", codes=(1,)), "the refusal names no other node")
    b.run("recover", "--yes")
    for node in (a, b):
        node.check_objects(9)


def test_a_restored_backup_changes_nothing_in_the_running_cluster(cluster):
    a, b, c = cluster.found_with(5)
    restored, backup = cluster.nodes[3], cluster.folder / "backup"
    a.run("backup", backup)
    a.fill(9)
    cluster.run("restore", backup, "--dir", restored.directory)
    cluster.start(restored)
    wait_until("it names the cause", lambda: restored.advice("was restored from a backup"))
    restored.run("recover", "--yes", codes=(1,))
    check(not restored.ask("count", timeout_ms=500)["ok"], "the restored node serves")
    a.put("later")
    for node in (a, b, c):
        node.check_objects(10)
    check(restored.keeps(), "the restored data is gone")


def test_fencing_tokens_rise_each_time_a_backup_is_restored(cluster):
    a, b, c = cluster.found()
    backup = str(cluster.folder / "backup")
    a.run("backup", backup)
    tokens = []
    for is_last in (False, False, False, True):
        founded_by = time.monotonic()
        holder = cluster.spawn("lock", "job", "--socket", a.socket, "--", "sh", "-c",
                               'echo "$ARTILLERY_LOCK_TOKEN" >"$0"', cluster.folder / "token")
        check(holder.wait() == 0, "the lock was not taken")
        tokens.append(numbers((cluster.folder / "token").read_text()))
        check(tokens == sorted(tokens), f"a later holder got a lower token: {tokens}")
        if is_last:
            break
        end_chain(cluster, founded_by + (STEPS_AFTER_BACKUP * RESOLUTION if len(tokens) == 1 else 0))
        for node in (a, b, c):
            node.wipe()
        cluster.run("restore", backup, "--dir", a.directory)
        cluster.found()


def test_versions_rise_each_time_a_backup_is_restored_at_a_single_agent(cluster):
    a = cluster.nodes[0]
    backup = str(cluster.folder / "backup")
    versions = []
    for is_restored in (False, True, True, False):
        if is_restored:
            cluster.run("restore", backup, "--dir", a.directory)
        cluster.start(a, expect=1)
        versions.append(numbers(a.put("key")))
        is_first = len(versions) == 1
        if is_first:
            a.run("backup", backup)
        end_chain(cluster, time.monotonic() + (STEPS_AFTER_BACKUP * RESOLUTION if is_first else 0))
        a.wipe()
    check(all(one < later for one, later in zip(versions, versions[1:])), f"the versions do not rise: {versions}")


def test_a_position_of_a_former_chain_is_refused_as_compacted(cluster):
    positions = []
    for is_last in (False, False, True):
        a, _, _ = cluster.found(has_directory=False)
        founded_by = time.monotonic()
        a.fill(5)
        position = a.run_json("scan")["as_of"]
        a.fill(30)
        for former in positions:
            a.run("changes", "--prefix", "key/", "--after", former, "--count", "1", codes=(COMPACTED,))
            check(numbers(former) < numbers(position), f"the versions went from {former} back to {position}")
        positions.append(position)
        if not is_last:
            end_chain(cluster, founded_by)
