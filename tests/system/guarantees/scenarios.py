"""The rows of the table. `Cell.finish` follows each of them."""

import re
import time

from cell import BLOCK
from harness import check, kill, run
from hosts import Host

SCENARIOS = {}
NODE_IS_MISSING = ("copies_missing", "nodes_absent", "too_few_nodes")
SMALL_DISK_MIB = 200
# These need an operator, or lose a majority. In all others, no node may log an error.
DISASTERS = {"all-crash", "memory-runs-out", "disk-damaged",
             "majority-lost", "majority-returns", "table-lost", "first-node-reimaged", "slow-retirement"}


def scenario(function):
    SCENARIOS[function.__name__.replace("_", "-")] = function
    return function


def reason_to_omit(name, configuration):
    if name == "table-lost" and not configuration.chains:
        return "one chain has no table of views; majority-lost covers its voters"
    if name == "majority-returns" and configuration.etcd:
        return "the nodes do not vote; table-lost covers etcd"
    return None


# ---- processes ----

def fail_busy_head(cell, fail, repair):
    head, *others = cell.start()
    with cell.load():
        cell.progresses()
        fail(head)
        cell.continues_without(head, *others)
        cell.operator.sees(*NODE_IS_MISSING, at=others[0])
        cell.progresses()
        repair(head)
        cell.operator.sees_health()


def fail_idle_head(cell, fail, repair):
    head, *others = cell.start()
    time.sleep(6)  # a chain counts as idle after five seconds
    fail(head)
    waits = []
    with others[1].client() as client:
        for tag in cell.tags:
            began = time.monotonic()
            check(cell.ledger.write(client, cell.ledger.new_key(tag=tag)), "the first write to a chain has failed")
            waits.append(time.monotonic() - began)
    cell.notes.append(f"first write after {max(waits):.1f} s")
    cell.continues_without(head, *others)
    cell.operator.sees(*NODE_IS_MISSING, at=others[0])
    repair(head)
    cell.read(head, cell.ledger.keys[-10:])  # before it has caught up


@scenario
def crash_busy(cell):
    fail_busy_head(cell, Host.kill, Host.start)


@scenario
def crash_idle(cell):
    fail_idle_head(cell, Host.kill, Host.start)


@scenario
def hang_busy(cell):
    fail_busy_head(cell, Host.pause, Host.resume)


@scenario
def hang_idle(cell):
    fail_idle_head(cell, Host.pause, Host.resume)


@scenario
def all_crash(cell):
    """The node that has missed the last writes restarts first."""
    head, middle, tail = cell.start()
    with cell.load():
        cell.progresses()
        tail.kill()
        cell.continues_without(tail, head, middle)
        kill(head, middle)
        tail.start()
        cell.operator.sees("no_chain", "no_majority", "chain_unavailable", at=tail)
        cell.cluster.start(middle, head)
        cell.operator.sees_health()
        kill(head, middle, tail)
        cell.cluster.start()
        cell.progresses()


@scenario
def memory_runs_out(cell):
    """Clients write more than a process may use. Only the default store has to refuse that."""
    head, _, tail = cell.start(lambda node: node.limit_memory(400))
    machine = cell.configuration.state_machine
    # The application must limit a state in memory, so this one stays small. The log must not grow with its entries.
    keys, is_refused = cell.write_until_refused(head, "memory", 450, writes_per_key=50 if machine == "memory" else 1)
    check(is_refused != bool(machine or cell.configuration.rocksdb), f"{len(keys)} keys were accepted")
    if is_refused:
        cell.operator.sees("memory_full", at=tail)
    kill(*cell.cluster)
    cell.cluster.start()
    cell.erase(tail, keys[::2])
    cell.serves(size=BLOCK)


@scenario
def slow_link(cell):
    """A node returns behind a link that is much slower than the writers."""
    head, middle, tail = cell.start()
    tail.kill()
    cell.continues_without(tail, head, middle)
    with cell.load(size=BLOCK // 2):
        before = cell.progresses(200)
        tail.limit_link("2mbit")
        tail.start()
        cell.operator.sees("copies_missing", "writes_slowed", "replica_slow", "log_incomplete", at=head)
        slowest = min(cell.progresses(400) for _ in range(4))
        cell.notes.append(f"writers keep {slowest / before:.0%}")
        tail.limit_link(None)


# ---- disks ----

@scenario
def disk_slow(cell):
    head, middle, tail = cell.start(Host.use_delay_file)
    with cell.load():
        cell.progresses()
        middle.delay_file.write_text("700")
        cell.continues_without(middle, head, tail)
        cell.progresses()
        for node in cell.cluster:
            cell.operator.sees("replica_slow", at=node, about=middle)
        cell.wait_until("the log names the disk", lambda: "slow: a sync takes" in middle.output())
        middle.delay_file.unlink()


@scenario
def disk_full(cell):
    """Another program takes all space."""
    head, middle, tail = cell.start()
    with cell.load():
        middle.resize_disk(SMALL_DISK_MIB)
        for _ in range(10):
            middle.write_foreign_file()
            cell.write_blocks(head, mib=4)
        cell.operator.sees("disk_blocked", at=head, about=middle)
        cell.continues_without(middle, head, tail)
        middle.delete_foreign_file()
        middle.resize_disk(2048)


@scenario
def disk_damaged(cell):
    head, middle, tail = cell.start()
    cell.write_blocks(head, mib=40)  # enough for checkpoints, snapshots and the tables of an engine
    with cell.load():
        tail.kill()
        tail.damage_disk()
        cell.continues_without(tail, head, middle)
        tail.start()
        cell.operator.sees("data_damaged", at=tail)
        cell.operator.sees_health()


@scenario
def disk_lost(cell):
    head, *others = cell.start()
    with cell.load():
        cell.progresses()
        head.kill()
        head.wipe()
        cell.continues_without(head, *others)
        head.start()
        if cell.configuration.chains:  # with one chain, the new node takes replica and vote at once
            cell.operator.sees("nodes_absent", at=others[0])
        cell.operator.sees_health(follows_advice=True)
        others[0].kill()  # the new node must be a full member
        cell.continues_without(others[0], others[1], head)
        others[0].start()


def fill_all_disks(cell, **how):
    head, _, tail = cell.start(disk_mib=SMALL_DISK_MIB, **how)
    keys, is_refused = cell.write_until_refused(head, "disk", mib_max=2 * SMALL_DISK_MIB)
    check(is_refused, "the disks have taken more than their size")
    cell.operator.sees("disk_blocked", at=tail)
    cell.read(tail, keys[-10:])
    return keys


@scenario
def all_full_then_deleted(cell):
    """A log cannot know which entries would free space. With a state machine, the operator deletes other files."""
    if cell.configuration.state_machine:
        fill_all_disks(cell, prepare=lambda node: node.write_foreign_file(SMALL_DISK_MIB // 2))
        for node in cell.cluster:
            node.delete_foreign_file()
    else:
        keys = fill_all_disks(cell)
        first = cell.cluster.nodes[0]
        cell.wait_until("the status shows it", lambda: re.match("writes +limited", first.run("status").stdout))
        head = cell.chains(first)[0][0]  # on a busy host, `first` may have fallen behind and lost its place
        head.run("backup", cell.processes.folder / "backup")
        kill(*cell.cluster)
        cell.cluster.start()
        cell.read(first, keys[-10:])
        cell.erase(first, keys[::3])
    cell.write_blocks(cell.cluster.nodes[1], mib=2)


@scenario
def all_full_then_enlarged(cell):
    """A node crashes before that. Its failover needs no free space."""
    keys = fill_all_disks(cell)
    crashed, *others = cell.cluster.nodes
    crashed.kill()
    cell.wait_until("no chain waits for it",
                    lambda: all(each and crashed not in each for each in cell.chains(others[0])))
    cell.read(others[0], keys[-10:])
    crashed.start()
    for node in cell.cluster:
        node.resize_disk(2048)
    cell.write_blocks(cell.cluster.nodes[1], mib=20)


# ---- growth ----

def resize(cell, *nodes):
    """Makes these nodes the whole cluster. No call may fail meanwhile. The other nodes are then switched off."""
    asked, surplus = nodes[0], [node for node in cell.cluster.running() if node not in nodes]
    failures = cell.ledger.failures
    with cell.load():
        for node in nodes:
            if not node.is_running():
                node.start()
        cell.wait_until("all nodes are members", lambda: asked.status()["members"] >= len(nodes))
        keep = [f"--keep={node.name}" for node in nodes if surplus]
        asked.run("chain", "resize", len(nodes), *keep, "--wait", "--timeout", "90s", timeout=100)
        if cell.configuration.chains:
            for node in surplus:
                asked.run("drain", node.name, "--no-wait")
            asked.run("chain", "wait", "--timeout", "90s", timeout=100)
        check(cell.runs_on(*nodes), f"the resize to {len(nodes)} has ended too early: {asked.printed('status')}")
    with cell.load(nodes):
        kill(*surplus)
        cell.progresses()
    check(cell.ledger.failures == failures, f"a call has failed during the resize to {len(nodes)}")


def survives_crash_of(cell, *victims):
    others = [node for node in cell.cluster.running() if node not in victims]
    with cell.load():
        kill(*victims)
        for victim in victims:
            cell.continues_without(victim, *others)
        cell.cluster.start(*victims)
        cell.wait_until("the nodes have rejoined", lambda: cell.runs_on(*others, *victims), 90)


@scenario
def grow_and_shrink(cell):
    """1, 3, 5, 3 and 1 nodes. Each size tolerates the crashes that it should, and nobody changes a node's settings."""
    a, b, c, d, e = (cell.add_host() for _ in range(5))
    a.expect = 1
    a.start()
    cell.write_blocks(a, mib=8)
    resize(cell, a, b, c)
    survives_crash_of(cell, a)
    resize(cell, b, a, c, d, e)
    survives_crash_of(cell, a, b)
    resize(cell, c, d, e)
    survives_crash_of(cell, c)
    resize(cell, e)
    e.kill()
    e.start()


@scenario
def all_replaced(cell):
    """The original nodes are lost one after another. New nodes start, and nobody runs a command."""
    def replace_soon(node):
        node.replace_after = 5
        return node

    originals = cell.start(replace_soon)
    for lost in originals:
        with cell.load():
            cell.progresses()
            lost.kill()
            replace_soon(cell.add_host()).start()
            cell.wait_until(f"{lost.name} is replaced", lambda: cell.runs_on(*cell.cluster.running()), 90)
            cell.serves()
    cell.operator.sees_health()
    with cell.load():
        cell.cluster.start(*originals[:2])  # a majority of the former voters
        cell.serves()


# ---- disasters ----

def recover_by_advice(cell):
    def is_back():
        cell.operator.follow_advice()
        return all(cell.is_serving(node) for node in cell.cluster.running())

    cell.wait_until("the commands of `status` restore the service", is_back, 90)


@scenario
def majority_lost(cell):
    """All hosts fail, and only one returns. Two new ones join when it serves."""
    _, survivor, _ = cell.start()
    with cell.load():
        cell.progresses()
        copied = cell.mark_copy_of(survivor)
        kill(*cell.cluster)
    cell.ledger.go_back_to(copied)
    survivor.start()
    cell.operator.sees("no_majority", "too_few_nodes", at=survivor)
    recover_by_advice(cell)
    cell.cluster.start(cell.add_host(), cell.add_host())
    cell.operator.sees_health(follows_advice=True)


@scenario
def table_lost(cell):
    """etcd, or the root at all nodes, loses its data. The directories of the chains are intact."""
    head, *_ = cell.start()
    with cell.load():
        cell.progresses()
        kill(*cell.cluster)
    if cell.etcd:
        cell.etcd.wipe()
        cell.etcd.start()
    else:
        run("rm", "-r", *(node.directory / "root" for node in cell.cluster))
    cell.cluster.start()
    cell.operator.sees("table_mismatch", "data_lost", at=head)
    recover_by_advice(cell)


def restore_elsewhere(cell, backup, saved):
    cell.ledger.go_back_to(saved)
    if cell.etcd:
        cell.etcd.wipe()
        cell.etcd.start()
    first, *others = (cell.add_host() for _ in range(3))
    restore = (cell.programs.artillery, "restore", backup)
    run(*restore, "--check")
    run(*restore, "--dir", cell.cluster.nodes[0].directory, codes=[1])  # it holds data
    run(*restore, "--dir", first.directory)
    first.start()
    cell.cluster.start(*others)


@scenario
def backup_online(cell):
    """With many chains, a node without replicas takes the backup, and so has to fetch them all."""
    _, asked, _ = cell.start()
    if cell.configuration.chains:
        asked = cell.add_host()
        asked.expect = 0
        asked.start()
    backup = cell.processes.folder / "backup"
    with cell.load():
        cell.write_blocks(asked, mib=40)
        saved = cell.ledger.mark()
        asked.run("backup", backup, *(["--all"] if cell.configuration.chains else []))
        cell.progresses()
        kill(*cell.cluster)
    restore_elsewhere(cell, backup, saved)


@scenario
def backup_offline(cell):
    """The source has crashed, and had joined with a copy. So its log does not begin with the first write."""
    head, middle, source = cell.start()
    backup = cell.processes.folder / "backup"
    with cell.load():
        source.kill()
        cell.continues_without(source, head, middle)
        cell.write_blocks(head, mib=100)
        source.start()
        cell.operator.sees_health()
        saved = cell.mark_copy_of(source)
        kill(*cell.cluster)
    source.back_up_directory(backup)
    restore_elsewhere(cell, backup, saved)
