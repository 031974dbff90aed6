"""Six chains grow from 3 to 6 agents. One agent is drained, one is killed, and all lose power, under a checked load."""

import argparse
import os
import pathlib
import sys
import tempfile

from checked_load import CheckedLoad, Connections
from machines import PATIENCE, Agent, Etcd, Processes

CHAINS, COPIES = 6, 3


class Cluster:
    def __init__(self, processes, programs):
        self.processes, self.programs = processes, programs
        self.options = ["--expect", "3", "--chains", str(CHAINS), "--replace-after", "3s"]
        self.etcd = Etcd(processes, programs.etcd) if programs.etcd else None
        if self.etcd:
            self.options += ["--authority", f"etcd:{self.etcd.urls}"]
        self.agents, self.addresses, self.last_table = {}, [], None
        self.add(3)
        self.await_placement("abc")
        self.load = CheckedLoad(self.addresses, CHAINS)

    def add(self, count):
        for _ in range(count):
            agent = Agent(self.processes, self.programs, len(self.agents), self.options)
            self.agents[agent.name] = agent
            self.addresses.append(agent.redis)

    def await_load(self):
        self.processes.wait_until(self.load.goes_on(), "all chains take writes and reads")

    def await_placement(self, names, heads_too=False):
        """Waits until these agents have all replicas, in even shares."""
        def is_even():
            table = self.last_table = self.agents[names[0]].table()
            if not table or any(chain["moving"] or chain["copies"] != COPIES for chain in table["chains"]):
                return False
            holders = [node for node in table["nodes"] if node["replicas"]]
            replicas, heads = ([node[figure] for node in holders] for figure in ("replicas", "heads"))
            return (sorted(node["name"] for node in holders) == list(names) and sum(replicas) == CHAINS * COPIES
                    and max(replicas) - min(replicas) <= 1 and (not heads_too or max(heads) - min(heads) <= 2))

        try:
            self.processes.wait_until(is_even, f"the agents {names} have even shares")
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.last_table}") from None


def grow(cluster):
    cluster.await_load()
    cluster.add(3)
    cluster.await_placement("abcdef")
    cluster.await_load()


def drain(cluster):
    """With etcd, its leader fails while the replicas move."""
    asked, drained = cluster.agents["d"], cluster.agents["b"]
    leader = cluster.etcd and cluster.etcd.leader()
    done = asked.run("drain", "b", "--no-wait", "--timeout", f"{PATIENCE}s")
    assert done.returncode == 0, done.stderr
    if leader:
        cluster.processes.kill(leader)
    done = asked.run("drain", "b", "--timeout", f"{PATIENCE}s")
    assert done.returncode == 0, done.stderr
    cluster.await_placement("acdef")
    cluster.await_load()
    cluster.processes.wait_until(lambda: not drained.stored_chains(), "b has deleted its replicas")


def kill(cluster):
    cluster.processes.kill("c")
    cluster.await_load()
    cluster.await_placement("adef")


def cut_power(cluster):
    cluster.await_load()
    cluster.processes.kill(*"abdef")
    for agent in cluster.agents.values():
        agent.lose_unsynced()
    for agent in cluster.agents.values():
        agent.start()
    cluster.await_load()
    cluster.await_placement("acdef", heads_too=True)
    cluster.processes.wait_until(lambda: not cluster.agents["b"].stored_chains(), "b has deleted its replicas")


def check_load(cluster):
    load = cluster.load
    load.stop()
    lost, stale = load.findings()
    print(f"rounds={sum(each.rounds for each in load.chains)} lost={len(lost)} stale={len(stale)}")
    assert not lost and not stale, (lost[:10], stale[:10])

    # The same check must find a record that is gone, and a counter that went back.
    links, victim = Connections(PATIENCE), load.chains[-1]
    links.call(cluster.addresses[0], f"DEL {next(iter(victim.records))}")
    links.call(cluster.addresses[0], f"SET {victim.counter} 0")
    victim.records = dict(list(victim.records.items())[:2])
    load.chains = [victim]
    lost, stale = load.findings()
    assert (len(lost), len(stale)) == (1, len(cluster.agents)), (lost, stale)


def check_warning(cluster):
    """Debian's etcd may return a stale read after it was paused."""
    version = cluster.etcd.status(cluster.etcd.leader())["version"]
    warnings = cluster.agents["a"].table()["warnings"]
    assert any("etcd" in each and version in each for each in warnings), (version, warnings)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("artillery")
    parser.add_argument("power_switch")
    parser.add_argument("--etcd", help="path of Debian's etcd, which then keeps the table of views")
    programs = parser.parse_args()
    if programs.etcd and not os.access(programs.etcd, os.X_OK):
        print(f"skipped: there is no {programs.etcd}; `./dev test --tier system` unpacks it")
        sys.exit(77)
    with tempfile.TemporaryDirectory(prefix="artillery-") as folder:
        with Processes(pathlib.Path(folder).resolve()) as processes:
            cluster = Cluster(processes, programs)
            for step in (grow, drain, kill, cut_power, check_load, *([check_warning] if cluster.etcd else [])):
                print(step.__name__)
                step(cluster)


if __name__ == "__main__":
    main()
