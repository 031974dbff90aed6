"""The rows on ordinary operation with default settings."""

import time

from harness import check, kill, run
from scenarios import SMALL_DISK_MIB, recover_by_advice, resize, scenario


def retire(cell, node):
    """Stops a node gracefully, waits for its exit, and destroys its disk. The other nodes are under load."""
    with cell.load([each for each in cell.cluster.running() if each is not node]):
        cell.progresses(20)
        if cell.configuration.state_machine:  # these programs do not handle signals
            node.run("leave", "--timeout", "60s", timeout=70)
            node.wait()
        else:
            node.stop()
        node.wipe()
        cell.progresses(20)


def note_longest_write(cell):
    cell.notes.append(f"longest write {cell.ledger.longest_write:.1f} s")


def grow_from_one(cell, size, mib):
    nodes = [cell.add_host() for _ in range(size)]
    nodes[0].expect = 1
    nodes[0].start()
    cell.write_blocks(nodes[0], mib)
    resize(cell, *nodes)
    return nodes


@scenario
def scale_in(cell):
    """3, 9 and 3 nodes. The holders of the first chain leave first, and nobody runs a command before the end."""
    first, *_ = cell.start()
    cell.cluster.start(*(cell.add_host() for _ in range(6)))
    cell.serves()
    first.run("chain", "wait", "--timeout", "90s", timeout=100)
    holders = cell.chains(first)[0]
    cell.ledger.longest_write = 0
    for node in [*holders, *(each for each in cell.cluster if each not in holders)][:6]:
        retire(cell, node)
    note_longest_write(cell)
    cell.operator.sees_health(follows_advice=True)


@scenario
def all_replaced_twice(cell):
    """Each host leaves as soon as its successor serves."""
    cell.start()
    cell.ledger.longest_write = 0
    for index in range(6):
        successor = cell.add_host()
        successor.start()
        longest = cell.ledger.longest_write
        cell.serves(successor)
        cell.ledger.longest_write = longest  # the first call of a new node waits for its start
        retire(cell, cell.cluster.nodes[index])
    note_longest_write(cell)
    cell.operator.sees_health(follows_advice=True)


@scenario
def first_node_reimaged(cell):
    """It starts with `expect` 1 and an empty disk. The ledger notices any wrong answer."""
    first, *others = grow_from_one(cell, 3, mib=4)
    first.kill()
    first.wipe()
    cell.continues_without(first, *others)
    first.start()
    time.sleep(5)  # a superseded chain may serve for this long after contact
    with cell.load():
        cell.progresses(200)
    first.kill()
    first.wipe()
    first.expect = 3
    first.start()
    cell.operator.sees_health(follows_advice=True)


@scenario
def resize_then_loss(cell):
    first, *others = grow_from_one(cell, 3, mib=60)
    first.kill()
    first.wipe()
    cell.continues_without(first, *others)
    cell.add_host().start()
    cell.operator.sees_health(follows_advice=True)


@scenario
def majority_returns(cell):
    """Two of five nodes recover, and then the other three return."""
    nodes = grow_from_one(cell, 5, mib=4)
    lost, survivors = nodes[:3], nodes[3:]
    nodes[0].expect = 3
    kill(*lost)
    cell.operator.sees("no_majority", at=survivors[0])
    recover_by_advice(cell)
    with cell.load(survivors):
        cell.cluster.start(*lost)
        time.sleep(5)  # a superseded chain may serve for this long after contact
    with cell.load():
        cell.operator.sees_health(follows_advice=True)


@scenario
def lossy_host(cell):
    head, middle, tail = cell.start()
    with cell.load():
        for lossy, percent in ((head, 10), (tail, 20), (middle, 30)):
            lossy.lose_packets(percent)
            until = time.monotonic() + 8
            while time.monotonic() < until:
                check([lossy] not in cell.chains(lossy, survey=False), f"{lossy.name} has become the only replica")
                time.sleep(0.1)
            lossy.lose_packets(0)
            cell.operator.sees_health()


@scenario
def unstable_node_needed(cell):
    """A node that has crashed five times is admitted soon when another one fails."""
    head, middle, tail = cell.start()
    for crash in range(5):
        tail.kill()
        cell.continues_without(tail, head, middle)
        tail.start()
        if crash < 4:
            cell.wait_until("it has rejoined", lambda: cell.runs_on(head, middle, tail), 90)
    middle.kill()
    cell.wait_until("it is a replica", lambda: all(set(each) == {head, tail} for each in cell.chains(head)), 15)
    middle.start()


@scenario
def slow_retirement(cell):
    """All hosts leave. The last two wait for a copy that takes over a minute, and the network fails during it."""
    first, *old = cell.start()
    cell.write_blocks(first, mib=8)
    new = [cell.add_host() for _ in range(3)]
    for node in new:
        node.limit_link("150kbit")
    cell.cluster.start(*new)
    cell.wait_until("all nodes are members", lambda: all(node.status()["members"] == 6 for node in cell.cluster))
    first.run("leave")
    first.wait()
    first.wipe()
    for node in old:
        node.run("leave", "--timeout", "1s", codes=[4])
    cell.wait_until("the status warns that all replicas leave",
                    lambda: any(each["code"] == "leaving" for each in cell.operator.problems(old[0])))
    for state, seconds in (("down", 10), ("up", 55)):
        for node in new:
            run("ip", "link", "set", node.link, state)
        time.sleep(seconds)
        cell.check_answers()  # no node has exited
    for node in new:
        node.limit_link(None)
    for node in old:
        node.wait()
        node.wipe()
    cell.operator.sees_health(follows_advice=True)


@scenario
def drain_without_room(cell):
    """The only successor has a disk that is 70 % full, and too small for the data. No write may fail for that."""
    first, *others = cell.start()
    cell.write_blocks(first, mib=50)
    successor = cell.add_host(SMALL_DISK_MIB)
    successor.write_foreign_file(SMALL_DISK_MIB * 7 // 10)
    successor.start()
    cell.wait_until("the successor is a member", lambda: first.status()["members"] == 4)
    with cell.load(others):
        first.run("drain", "--timeout", "10s", codes=[1, 4])
        cell.progresses()
    check("disk" not in cell.ledger.last_error, f"a write has failed: {cell.ledger.last_error}")
    successor.resize_disk(2048)
    cell.wait_until("the drain succeeds",
                    lambda: first.run("drain", "--timeout", "20s", codes=[0, 1, 4], timeout=30).returncode == 0, 120)
    retire(cell, first)
    cell.operator.sees_health(follows_advice=True)
