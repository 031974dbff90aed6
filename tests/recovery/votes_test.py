"""Votes follow the replicas without an operator."""

from harness import check, wait_until


def wait_for_voters(asked, *nodes):
    wanted = {node.id for node in nodes}
    wait_until(f"{asked.name} knows the voters {[node.name for node in nodes]}",
               lambda: {each["id"] for each in asked.status()["chain"].get("voters", [])} == wanted)


def test_a_voter_returns_after_all_voters_that_it_knew_are_gone(cluster):
    for node in cluster.nodes:
        node.options += ["--replace-after", "1s"]
    voters = cluster.found_with(5)
    for successor in cluster.nodes[3:]:
        cluster.start(successor)
        cluster.cut_power(voters.pop(0))
        voters.append(successor)
        wait_for_voters(successor, *voters)
        cluster.wait_for_chain(successor)
    returned = cluster.nodes[0]
    cluster.start(returned)
    returned.check_objects(5)
    cluster.cut_power(voters.pop(0))
    wait_for_voters(returned, returned, *voters)


def test_agents_without_directories_survive_a_rolling_restart(cluster):
    voters = cluster.found(has_directory=False)
    voters[0].fill(5)
    for node in voters:
        node.stop()
        cluster.start(node, has_directory=False)
        cluster.wait_for_chain(node, storage="memory")
    voters[0].check_objects(5)


def test_a_spare_replaces_a_running_voter_and_then_a_lost_one(cluster):
    a, b, c = cluster.found_with(5)
    d, e, f = cluster.nodes[3:]
    cluster.start(d, e, f)
    for spare in (d, e, f):
        spare.check_objects(5)
    f.run("chain", "replace", "a", "d")
    check(set(cluster.replicas(f)) == {b, c, d}, "the replica has not moved")
    cluster.cut_power(a, b)
    stand_in = wait_until("a spare has a replica", lambda: {e, f} & set(cluster.replicas(c)))
    spare = f if e in stand_in else e
    c.run("chain", "replace", "b", spare.name)
    wait_for_voters(c, c, d, spare)
    wait_until("the surplus replica withdraws", lambda: set(cluster.replicas(c)) == {c, d, spare})


def test_a_drained_node_hands_over_its_replica_and_its_vote(cluster):
    a, b, c = cluster.found_with(5)
    d = cluster.nodes[3]
    check("too few nodes" in a.printed("drain", codes=(1,)), "a drain without a successor is not refused")
    cluster.start(d)
    d.check_objects(5)
    a.run("drain")
    cluster.cut_power(a, b)
    d.put("with two of three")
    cluster.start(a)
    wait_until("status names the drain", lambda: c.advice("drain [0-9a-f]+ --undo"))
    wait_until("a can undo it", lambda: a.run("drain", "--undo", codes=(0, 1)).returncode == 0)
    wait_for_voters(c, a, c, d)


def test_a_voter_that_cannot_write_gives_its_vote_to_a_spare(cluster):
    for node in cluster.nodes:
        node.options += ["--replace-after", "2s"]
    head, middle, tail = cluster.wait_for_chain(cluster.found_with(5)[0])
    spare, visitor = cluster.nodes[3:5]
    cluster.start(spare, visitor)
    obstacle = middle.directory / "register/voter.new"  # as a folder, it blocks the next write of the vote
    wait_until("no vote is being written", lambda: obstacle.mkdir() is None, ignoring=(FileExistsError,))
    wait_until("the tail adds a node", lambda: tail.ask("chain", change="add", node=visitor.id)["ok"])
    visitor.stop()
    wait_for_voters(head, head, tail, spare)
    cluster.cut_power(head)
    tail.put("after the crash")
