"""Agents start with directories that are damaged, incomplete, or of others."""

import os
import re
import shutil

from harness import check, wait_until


OBJECTS = 200
NEXT_STEP = r"(?i)\b(start|give|stop|remove|run|keep)\b"


def cut_short(node):
    os.truncate(node.logs()[-1], 8192)


def test_two_intact_logs_win_over_the_short_log_of_the_head(cluster):
    a, b, c = cluster.found()
    a.fill(OBJECTS)
    head = cluster.wait_for_chain(a)[0]
    cluster.cut_power()
    cut_short(head)
    cluster.start(a, b, c)
    head.check_objects(OBJECTS)


def test_two_intact_logs_win_if_the_head_lacks_its_newest_file(cluster):
    a, b, c = cluster.found()
    a.fill(OBJECTS)
    head = cluster.wait_for_chain(a)[0]
    cluster.cut_power()
    head.logs()[-1].unlink()
    cluster.start(a, b, c)
    head.check_objects(OBJECTS)


def test_two_intact_logs_win_over_an_older_copy_of_the_log_of_the_head(cluster):
    # Such a log ends without any sign of damage, like a long one that has lost the last of its files.
    a, b, c = cluster.found()
    a.fill(10)
    head = cluster.wait_for_chain(a)[0]
    file = head.logs()[-1]
    older = file.read_bytes()
    a.fill(OBJECTS)
    cluster.cut_power()
    file.write_bytes(older)
    cluster.start(a, b, c)
    head.check_objects(OBJECTS)


def test_intact_replicas_that_come_too_late_set_their_files_aside(cluster):
    # With spares as replicas, the head finds a majority of the voters without the other replicas.
    cluster.fix_votes()
    cluster.found()
    asked = cluster.nodes[3]
    cluster.move_replicas_to(*cluster.nodes[3:5])
    asked.fill(OBJECTS)
    head, *intact = cluster.wait_for_chain(asked)
    cluster.cut_power()
    cut_short(head)
    cluster.start(*[node for node in cluster.nodes[:5] if node not in intact])
    head.put("after")
    # One of the intact replicas may be a voter. No agent can be stopped then.
    wait_until("the chain has three replicas", lambda: len(cluster.replicas(head)) == 3)
    cluster.start(*intact)  # as spares
    for node in intact:
        own_alarm = r"alarm +this replica .*?artillery backup FILE --dir ([^\s`]+)"
        alarm = wait_until(f"{node.name} has an alarm", lambda: node.advice(own_alarm))
        wait_until("another node shows the alarm", lambda: head.advice(f"alarm +at {node.name}: "))
        check(node.metric("replication.alarms") == 1, f"the metrics of {node.name} lack the alarm")
        cluster.run("backup", cluster.folder / f"{node.name}.backup", "--dir", alarm[1], "--yes")
        shutil.rmtree(alarm[1])
        wait_until("the alarm has ended",
                   lambda: node.metric("replication.alarms") == 0 and not node.advice(own_alarm))
    cluster.cut_power()
    reader = cluster.nodes[5]
    for node in intact:
        cluster.run("restore", cluster.folder / f"{node.name}.backup", "--dir", reader.directory)
        cluster.start(reader, expect=1)
        reader.check_objects(OBJECTS)
        reader.kill()
        reader.wipe()


def test_the_advice_works_if_all_agents_have_lost_their_votes(cluster):
    a, b, c = cluster.found_with(10)
    cluster.cut_power()
    for node in (a, b, c):
        shutil.rmtree(node.directory / "register")
    cluster.start(a, b, c)
    advice = wait_until("status names a command", lambda: a.advice(r"artillery (recover)"))
    a.run(*advice[1].split(), "--yes")
    for node in (a, b, c):
        node.check_objects(10)
    c.put("after")


def test_an_agent_with_a_damaged_vote_refuses_each_start(cluster):
    a, _, _ = cluster.found()
    for number in range(5):  # the replica still reads these on another thread when the node stops
        a.put(f"large/{number}", bytes(1_000_000))
    cluster.cut_power()
    with open(a.directory / "register/voter", "r+b") as vote:
        vote.seek(200)
        vote.write(b"damage")
    for _ in range(20):
        a.launch()
        code = a.wait()
        check(code == 1, f"the agent ended with {code}, and not with 1")


def complaint(node, cause):
    """Waits until the status of an agent names `cause`, or the agent has ended with it. Returns that line."""
    def line():
        text = node.printed_status() if node.is_running() else node.log.read_text()
        return re.search(f".*({cause}).*", text)
    return wait_until(f"{node.name} names the cause", line)[0]


def start_with_foreign_directory(cluster, former_cluster, cause):
    """Starts d in a running cluster, with the directory of a replica of an earlier chain."""
    a, b, c = cluster.found(cluster=former_cluster)
    d = cluster.nodes[3]
    a.put("key", b"of the former chain")
    cluster.wait_for_chain(a)
    wait_until("c has stored the name of its cluster", (c.directory / "register/joined").exists)
    cluster.cut_power()
    c.directory.rename(d.directory)
    a.wipe()
    b.wipe()
    cluster.found()
    a.fill(3)
    d.launch()
    said = complaint(d, cause)
    check(re.search(NEXT_STEP, said), f"this names no next step: {said}")
    a.check_objects(3)
    d.kill()
    check(d.keeps(b"of the former chain"), "the data of the former chain was erased")


def test_the_directory_of_another_chain_is_explained_and_kept(cluster):
    start_with_foreign_directory(cluster, "recovery", "(another|other|second) chain|two chains")


def test_the_directory_of_another_cluster_is_explained_and_kept(cluster):
    start_with_foreign_directory(cluster, "former", "another cluster, 'former'")


def test_two_different_backups_found_no_chain(cluster):
    a, b, c = cluster.found()
    for node in (a, b):
        a.put(node.name)
        a.run("backup", str(cluster.folder / f"{node.name}.backup"))
    cluster.cut_power()
    for node in (a, b, c):
        node.wipe()
    for node in (a, b):
        cluster.run("restore", cluster.folder / f"{node.name}.backup", "--dir", node.directory)
    cluster.start(a, b, c)
    for node in (a, b):
        said = complaint(node, "different backups")
        check(re.search(NEXT_STEP, said), f"this names no next step: {said}")
    cluster.cut_power()
    check(a.keeps() and b.keeps(), "a restored backup was erased")
    a.wipe()
    cluster.start(a, b, c)
    a.check_objects(2)


def test_objects_that_other_options_leave_unused_are_named(cluster):
    a = cluster.nodes[0]
    cluster.start(a, expect=1)
    a.put("key")
    a.stop()
    # Earlier releases founded a chain beside that folder.
    alone = (a.directory / "chain").rename(cluster.folder / "alone")
    (a.directory / "alone").unlink()
    cluster.found_with(2)
    a.stop()
    alone.rename(a.directory / "alone")
    cluster.start(a)
    a.check_objects(2)
    check(a.advice(r"does not use the data in \S+/alone"), "status does not name the unused objects")
    a.stop()
    cluster.start(a, expect=1)
    a.check_objects(2)  # the first start has chosen for good
    a.stop()
    a.launch("--in-memory")
    a.wait_for_start()
    wait_until("status names the log", lambda: a.advice(r"does not use the data in \S+/chain"))


def test_status_names_a_damaged_log_while_the_chain_lacks_its_data(cluster):
    a, b, c = cluster.found_with(20)
    cluster.cut_power()
    for node in (a, b, c):
        log = node.logs()[-1]
        log.write_bytes(log.read_bytes().replace(b"key/5", b"key/X"))
    cluster.start(a, b, c)
    wait_until("status names the folder", lambda: a.advice("subdirectory `damaged-"))


def test_agents_that_have_only_damaged_logs_found_no_chain(cluster):
    a, b, c = cluster.found_with(20)
    cluster.cut_power()
    for node in (a, b, c):
        shutil.rmtree(node.directory / "register")
        log = node.logs()[-1]
        log.write_bytes(log.read_bytes().replace(b"key/5", b"key/X"))
    for _ in range(2):  # the first start moves the logs aside
        cluster.start(a, b, c)
        wait_until("status names the folder", lambda: a.advice("subdirectory `damaged-"))
        wait_until("a waits for its chain", lambda: a.advice("an empty directory"))
        cluster.cut_power()


def test_no_agent_can_be_stopped_while_a_voter_lacks_its_vote(cluster):
    a, _, c = cluster.found_with(5)
    c.kill()
    shutil.rmtree(c.directory / "register")
    cluster.start(c)
    wait_until("c has a replica", lambda: c.status()["chain"].get("role") == "tail")
    advice = wait_until("status names the vote", lambda: a.advice(r"lost its vote.*artillery (chain replace \w+ \w+)"))
    check(not a.ask("can_stop")["can_stop"], "can-stop counts the lost vote")
    a.run(*advice[1].split())
    cluster.wait_for_chain(a)


def test_an_agent_that_has_kept_only_its_log_finds_its_id_there(cluster):
    a = cluster.nodes[0]
    cluster.start(a, expect=1)
    a.fill(5)
    a.kill()
    (a.directory / "node").unlink()
    cluster.start(a, expect=1)
    a.check_objects(5)


def test_a_single_agent_that_has_lost_its_log_says_so(cluster):
    a = cluster.nodes[0]
    for _ in range(2):
        cluster.start(a, expect=1)
        a.put("key")
        check(not a.advice("has no log"), "an intact directory is reported")
        a.stop()
    shutil.rmtree(a.directory / "chain")
    cluster.start(a, expect=1)
    wait_until("status names the missing log", lambda: a.advice("has no log.*restore a backup"))


def test_a_replica_whose_log_is_replaced_while_it_runs_leaves_the_chain(cluster):
    a, b, _ = cluster.found_with(5)
    os.replace(shutil.copy(a.logs()[-1], cluster.folder), a.logs()[-1])
    b.put("after")
    wait_until("the chain drops a", lambda: a not in cluster.replicas(b))
    wait_until("status names the cause", lambda: a.advice("removed or replaced"))


def test_a_forced_chain_is_on_disk_from_its_first_view_on(cluster):
    a, b, c = cluster.found_with(5)
    cluster.cut_power(a, b)
    wait_until("status advises a force", lambda: c.advice("artillery recover"))
    c.run("chain", "repair", "--force", "--yes")
    cluster.cut_power()
    cluster.start(c)
    c.check_objects(5)
