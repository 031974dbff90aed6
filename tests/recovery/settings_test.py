"""Agents start with other settings than their data has, or require several copies."""

from harness import check, wait_until


def check_refusal(node, text, *options, **how):
    node.launch(*options, **how)
    check(node.wait() == 1, f"{node.name} does not exit with code 1")
    check(text in node.output(), f"{node.name} does not say: {text}")


def start_with(nodes, *options, **how):
    for node in nodes:
        node.launch(*options, **how)
        node.wait_for_start()


def shows(node, pattern):
    return wait_until(f"the status of {node.name} says: {pattern}", lambda: node.advice(pattern))


def grow_by_backup(cluster, *options):
    a, b, c, d = cluster.nodes[:4]
    backup = str(cluster.folder / "backup")
    cluster.start(a, expect=1)
    a.fill(5)
    start_with([b, c, d], *options)
    for node in (b, c, d):
        shows(node, r"would lack the data of a ")
    a.run("backup", backup)
    for node in (b, c, d, a):
        node.stop()
    if options:
        check_refusal(a, "restore", *options)
        check(a.keeps(), "a refused start has erased data")
    for node in (a, b, c):
        node.wipe()
    cluster.run("restore", backup, "--dir", a.directory, *options)
    start_with([a, b, c], *options)
    c.check_objects(5)


def test_settings_of_one_agent_change_to_three_by_a_backup(cluster):
    grow_by_backup(cluster)


def test_settings_of_one_agent_change_to_many_chains_by_a_backup(cluster):
    grow_by_backup(cluster, "--chains", "2")


def test_settings_of_a_grown_agent_begin_no_empty_chain_after_it_lost_its_directory(cluster):
    a, b, c = cluster.nodes[:3]
    cluster.start(a, expect=1)
    a.fill(5)
    cluster.start(b, c)
    shows(a, r"which \w .* and \w .* cannot join yet")
    a.run("chain", "resize", 3, "--wait")
    check("would not rejoin" in a.output(), "the log does not advise another `expect`")
    a.kill()
    a.wipe()
    cluster.start(a, expect=1)
    shows(a, "Restart it with `expect` 3")
    for operation, value in (("get", None), ("put", b"value")):
        check(not a.ask(operation, value, key="key/1")["ok"], "an empty chain serves")
    a.stop()
    cluster.start(a)
    a.check_objects(5)


def test_settings_of_three_agents_change_to_one_by_a_backup(cluster):
    a, _, _ = cluster.found_with(5)
    backup = str(cluster.folder / "backup")
    a.stop()
    cluster.start(a, expect=1)  # it returns to its chain
    cluster.wait_for_chain(a)
    a.run("backup", backup)
    cluster.cut_power()
    a.wipe()
    cluster.run("restore", backup, "--dir", a.directory)
    cluster.start(a, expect=1)
    a.check_objects(5)
    a.stop()
    check_refusal(a, "leave out --in-memory", "--in-memory", expect=1)


def test_settings_of_three_agents_change_to_five_by_restarts(cluster):
    voters = cluster.found_with(5)
    added = cluster.nodes[3:5]
    cluster.start(*added, expect=5)
    added[0].check_objects(5)
    for node in voters:
        node.run("can-stop", "--wait")
        node.stop()
        cluster.start(node, expect=5)
    wait_until("all agents are replicas", lambda: len(cluster.replicas(voters[0])) == 5)
    wait_until("all agents vote", lambda: all(len(each.status()["chain"]["voters"]) == 5 for each in added))
    cluster.cut_power(*voters[:2])
    added[1].put("later")
    added[0].check_objects(6)


def test_settings_are_free_while_no_agent_has_data(cluster):
    a, _, _, d = cluster.nodes[:4]
    cluster.start(a, d, expect=1)
    a.check_objects(0)
    a.stop()
    cluster.found_with(1)


def test_settings_with_other_chains_found_nothing_beside_many_chains(cluster):
    a, b, c, d, e, f = cluster.nodes
    start_with([a, b], "--chains", "2", expect=2)
    a.put("key")
    start_with([c, d], "--chains", "3", expect=2)
    start_with([e, f], expect=2)
    for node in (c, d, e, f):
        shows(node, r"would lack the data of .* with `chains` 2")


def test_settings_of_a_client_do_not_hide_the_data_in_its_directory(cluster):
    a, b, c = cluster.nodes[:3]
    cluster.start(a, expect=1)
    a.put("key")
    a.stop()
    cluster.start(a, expect=0)
    cluster.start(b, c, expect=2)
    shows(b, r"would lack the data of a ")


def require_copies(cluster, *options):
    a, b, c = cluster.nodes[:3]
    options += ("--replicas-min", "3")
    start_with([a, b, c], *options)
    a.put("key")
    wait_until("no agent can stop", lambda: "writes would stop" in a.printed("can-stop", codes=[1]))
    c.stop()
    shows(a, r"are refused, since .*replicas_min")
    a.run("put", "key", "2", "--timeout", "500ms", codes=[4, 5])
    b.check_objects(1)
    start_with([c], *options)
    a.put("key")


def test_settings_require_copies_of_one_chain(cluster):
    require_copies(cluster)


def test_settings_require_copies_of_many_chains(cluster):
    check_refusal(cluster.nodes[0], "replicas_min is 4, but copies is 3", "--chains", "2", "--replicas-min", "4")
    require_copies(cluster, "--chains", "2")


def test_settings_that_allow_one_copy_cause_a_warning(cluster):
    a, b, c = cluster.found_with(1)
    check(not a.advice("only one copy"), "a whole chain warns")
    b.stop()
    c.stop()
    shows(a, r"the chain has only one copy, at a ")


def test_settings_that_allow_one_copy_of_many_chains_cause_a_warning(cluster):
    a, b = cluster.nodes[:2]
    start_with([a, b], "--chains", "2", expect=2)
    a.put("key")
    b.stop()
    shows(a, r"only one copy of shards 0, 1")
