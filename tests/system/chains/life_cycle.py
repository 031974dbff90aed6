"""Six chains grow from 3 to 6 agents. One agent is drained, one is killed, and all lose power, under a checked load."""

import argparse
import os
import pathlib
import subprocess
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "tools"))
from checked_load import CheckedLoad, Connections  # noqa: E402
from harness import Agent, Cluster, Etcd, Failure, Processes, free_port, kill, own_host, skip, wait_until  # noqa: E402

CHAINS, COPIES = 6, 3
STEP_SECONDS = 120


class SwitchedAgent(Agent):
    """An agent whose power can be cut."""

    def __init__(self, processes, programs, number, options):
        self.redis = (own_host(), free_port())
        super().__init__(processes, "abcdef"[number], programs.artillery,
                         ["--redis", "%s:%d" % self.redis, "--log-level", "info", *options])
        self.directory = self.directory.resolve()
        self.switch = processes.start(f"disk-{self.name}", programs.power_switch, self.directory,
                                      f"{self.directory}.synced", number, stdin=subprocess.PIPE,
                                      stdout=subprocess.PIPE, text=True).popen
        self.environment = dict(each.split("=", 1) for each in self.switch.stdout.readline().strip().split("\t"))

    def lose_unsynced(self):
        print(file=self.switch.stdin, flush=True)
        assert self.switch.stdout.readline() == "cut\n"

    def stored_chains(self):
        return sorted(each.name for each in self.directory.glob("chains/*") if each.is_dir())


class LoadedCluster(Cluster):
    def __init__(self, processes, programs):
        super().__init__()
        self.processes, self.programs = processes, programs
        self.options = ["--expect", "3", "--chains", str(CHAINS), "--replace-after", "3s"]
        self.etcd = Etcd(processes, programs.etcd, 3) if programs.etcd else None
        if self.etcd:
            self.etcd.start()
            self.options += ["--authority", f"etcd:{self.etcd.urls}"]
        self.agents, self.addresses, self.last_table = {}, [], None
        self.extend(3)
        self.await_placement("abc")
        self.load = CheckedLoad(self.addresses, CHAINS)

    def extend(self, count):
        for _ in range(count):
            agent = self.add(SwitchedAgent(self.processes, self.programs, len(self.agents), self.options))
            agent.launch()
            self.agents[agent.name] = agent
            self.addresses.append(agent.redis)

    def await_that(self, what, condition):
        began = time.monotonic()
        wait_until(what, lambda: self.processes.check_running() or condition(), STEP_SECONDS, interval=0.2,
                   ignoring=(FileNotFoundError, ConnectionRefusedError))  # an agent does not listen yet
        print(f"{time.monotonic() - began:5.1f} s until {what}", flush=True)

    def await_load(self):
        self.await_that("all chains take writes and reads", self.load.goes_on())

    def await_placement(self, names, heads_too=False):
        """Waits until these agents have all replicas, in even shares."""
        def is_even():
            table = self.last_table = self.agents[names[0]].status().get("chains")
            if not table or any(chain["moving"] or chain["copies"] != COPIES for chain in table["chains"]):
                return False
            holders = [node for node in table["nodes"] if node["replicas"]]
            replicas, heads = ([node[figure] for node in holders] for figure in ("replicas", "heads"))
            return (sorted(node["name"] for node in holders) == list(names) and sum(replicas) == CHAINS * COPIES
                    and max(replicas) - min(replicas) <= 1 and (not heads_too or max(heads) - min(heads) <= 2))

        try:
            self.await_that(f"the agents {names} have even shares", is_even)
        except Failure as error:
            raise Failure(f"{error}: {self.last_table}") from None


def grow(cluster):
    cluster.await_load()
    cluster.extend(3)
    cluster.await_placement("abcdef")
    cluster.await_load()


def drain(cluster):
    """With etcd, its leader fails while the replicas move."""
    asked, drained = cluster.agents["d"], cluster.agents["b"]
    leader = cluster.etcd and cluster.etcd.leader()
    asked.run("drain", "b", "--no-wait", "--timeout", f"{STEP_SECONDS}s")
    if leader:
        leader.kill()
    asked.run("drain", "b", "--timeout", f"{STEP_SECONDS}s")
    cluster.await_placement("acdef")
    cluster.await_load()
    cluster.await_that("b has deleted its replicas", lambda: not drained.stored_chains())


def crash(cluster):
    cluster.await_placement("acdef")  # a busy host may have cost replicas, and left the only copy at c
    cluster.agents["c"].kill()
    cluster.await_load()
    cluster.await_placement("adef")


def cut_power(cluster):
    cluster.await_load()
    kill(*cluster)
    for agent in cluster.agents.values():
        agent.lose_unsynced()
    for agent in cluster.agents.values():
        agent.launch()
    cluster.await_load()
    cluster.await_placement("acdef", heads_too=True)
    cluster.await_that("b has deleted its replicas", lambda: not cluster.agents["b"].stored_chains())


def check_load(cluster):
    load = cluster.load
    load.stop()
    lost, stale = load.findings()
    print(f"rounds={sum(each.rounds for each in load.chains)} lost={len(lost)} stale={len(stale)}")
    assert not lost and not stale, (lost[:10], stale[:10])

    # The same check must find a record that is gone, and a counter that went back.
    links, victim = Connections(STEP_SECONDS), load.chains[-1]
    links.call(cluster.addresses[0], f"DEL {next(iter(victim.records))}")
    links.call(cluster.addresses[0], f"SET {victim.counter} 0")
    victim.records = dict(list(victim.records.items())[:2])
    load.chains = [victim]
    lost, stale = load.findings()
    assert (len(lost), len(stale)) == (1, len(cluster.agents)), (lost, stale)


def check_warning(cluster):
    """Debian's etcd may return a stale read after it was paused."""
    version = cluster.etcd.leader().status()["version"]
    warnings = cluster.agents["a"].status()["chains"]["warnings"]
    assert any("etcd" in each and version in each for each in warnings), (version, warnings)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("artillery")
    parser.add_argument("power_switch")
    parser.add_argument("--etcd", help="path of Debian's etcd, which then keeps the table of views")
    programs = parser.parse_args()
    if programs.etcd and not os.access(programs.etcd, os.X_OK):
        skip(f"there is no {programs.etcd}; `./dev test --tier system` unpacks it")
    with Processes() as processes:
        cluster = LoadedCluster(processes, programs)
        for step in (grow, drain, crash, cut_power, check_load, *([check_warning] if cluster.etcd else [])):
            print(step.__name__)
            step(cluster)


if __name__ == "__main__":
    main()
