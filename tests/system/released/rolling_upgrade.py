"""Replaces three agents of a released commit by today's, one after the other and under load, and back again."""

import argparse
import os
import pathlib
import shutil
import subprocess
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "tools"))
from agents import three_agents  # noqa: E402
from harness import TIMEOUT, Processes, check, kill, run, wait_until  # noqa: E402
from load import Load  # noqa: E402

WAIT = ("--timeout", f"{TIMEOUT}s")


def check_text(text, *parts):
    check(all(part in text for part in parts), f"expected {parts} in: {text}")


class Cluster:
    def __init__(self, arguments, processes):
        self.old, self.new, self.judge = arguments.released, arguments.today, arguments.judge
        self.head_first, self.hasty = arguments.first == "head", arguments.hasty
        self.removes_logs = False
        self.folder, self.begun = processes.folder, time.monotonic()
        self.agents = three_agents(processes, self.old, arguments.spares)
        self.chains = arguments.chains
        if self.chains > 1:
            for agent in self.agents:
                agent.options += ["--chains", str(self.chains)]
        self.load = Load(self.agents)

    def say(self, text):
        print(f"{time.monotonic() - self.begun:5.1f} s  {text}", flush=True)

    def start(self, program):
        for agent in self.agents:
            agent.start_as(program)
        self.wait_until_complete()

    def is_complete(self):
        chains = [agent.status()["chain"] for agent in self.agents]
        replicas = sum(chain.get("role") in ("head", "middle", "tail") for chain in chains)
        return replicas == 3 and all(len(chain.get("replicas", [])) == 3 for chain in chains)

    def wait_until_complete(self):
        wait_until("three agents are the replicas", self.is_complete)
        if self.chains > 1:
            for agent in self.agents:
                agent.run("can-stop", "--wait", *WAIT)

    def wait_as_operator(self, restarted):
        """Waits as the documentation says. The released commit has no `can-stop`."""
        asked = next((agent for agent in [restarted, *self.agents] if agent.program == self.new), None)
        if asked is None:
            return self.wait_until_complete()
        asked.run("can-stop", "--wait", *WAIT)
        check(len(asked.status()["chain"]["replicas"]) == 3, f"can-stop at {asked.name} agrees too early")

    def storage(self):
        return {agent.status()["chain"].get("storage") for agent in self.agents if agent.program == self.new}

    def wait_for_storage(self, storage):
        wait_until(f"the chain's storage is {storage}", lambda: self.storage() == {storage})

    def release_of(self, program):
        return "today's" if program == self.new else "released"

    def newest_chain(self):
        """Returns the only chain or the root, from an agent that has its newest view."""
        return max((agent.status()["chain"] for agent in self.agents), key=lambda chain: chain.get("epoch", 0))

    def in_order(self):
        """Returns the agents from the head to the tail, then those that are no replicas."""
        ids = [replica["id"] for replica in self.newest_chain().get("replicas", [])]
        return sorted(self.agents, key=lambda agent: ids.index(agent.id) if agent.id in ids else len(ids))

    def restart(self, agent, program, *options):
        before = agent.status()
        release = self.release_of(program)
        self.say(f"{agent.name} ({before['chain'].get('role')}) restarts: {release} agent {' '.join(options)}")
        with self.load.without(agent):
            agent.stop()
            if self.removes_logs:
                shutil.rmtree(agent.directory / "chain")
            if not self.hasty:
                self.load.wait_for_rounds()  # so the agent misses writes
            agent.start_as(program, *options)
        check(agent.id == before["id"], f"{agent.name} has another id after its restart")

    def roll(self, program, *options, agents=None):
        """Restarts the agents one after the other."""
        remaining = list(agents or self.agents)
        while remaining:
            agent = [each for each in self.in_order() if each in remaining][0 if self.head_first else -1]
            remaining.remove(agent)
            self.restart(agent, program, *options)
            if not self.hasty:
                self.wait_as_operator(agent)
                self.load.wait_for_rounds()

    def check_history(self):
        self.say(f"{len(self.load.history)} operations; the longest took {self.load.longest_seconds():.2f} s")
        for chain in range(self.chains):
            history = self.folder / f"history-{chain}.jsonl"
            self.load.write_history(history, chain, self.chains)
            check(subprocess.run([self.judge, history]).returncode == 0, f"the judge does not accept {history}")


def onto_disks(cluster):
    """The plain upgrade. Afterwards the data outlives all processes."""
    with cluster.load.running():
        cluster.roll(cluster.new)
        cluster.wait_for_storage("disk")
        cluster.load.wait_for_rounds()
    cluster.say("all agents are killed")
    kill(*cluster.agents)
    cluster.start(cluster.new)


def and_back(cluster):
    """With --in-memory, the way back stays open."""
    with cluster.load.running():
        cluster.roll(cluster.new, "--in-memory")
        cluster.wait_for_storage("memory")
        cluster.roll(cluster.old)


def on_disks_and_back(cluster):
    """The way back in docs/releases: a release that has disks gets a new copy, and keeps its vote."""
    with cluster.load.running():
        cluster.roll(cluster.new)
        cluster.wait_for_storage("disk")
        cluster.removes_logs = True
        cluster.roll(cluster.old)


def with_data_model(cluster):
    """The released commit keeps lifetimes and large values, although it cannot use them (docs/releases)."""
    agent, large, copy = cluster.agents[0], cluster.folder / "large", cluster.folder / "copy"
    large.write_bytes(os.urandom(3 << 20))
    with cluster.load.running():
        cluster.roll(cluster.new, "--in-memory")
        agent.run("put", "large", "--file", str(large), *WAIT)
        agent.run("put", "expiring", "value", "--expires", "1h", *WAIT)
        cluster.roll(cluster.old)
        check(agent.printed("get", "expiring", "--raw", *WAIT) == "value", "an expiring object is lost")
        descriptor = agent.printed("get", "large", "--raw", *WAIT)
        check("artillery:large" in descriptor, "the released agent does not return the descriptor of a large value")
        cluster.roll(cluster.new)
    agent.run("get", "large", "--output", str(copy), *WAIT)
    check(copy.read_bytes() == large.read_bytes(), "the large value has changed")
    check("expires_in_ms" in agent.printed("get", "expiring", "-o", "json", *WAIT), "a lifetime is lost")


def check_mixed_releases(cluster, old, new):
    key, parts = f"log of {new.name}", [letter * 2000 for letter in "abc"]
    for agent, part in zip((new, old, new), parts):
        agent.run("append", key, part, *WAIT)
    for agent in cluster.agents:
        check(agent.printed("get", key, "--raw", *WAIT) == "".join(parts), "an append is incomplete")
    large = [word for number in range(2000) for word in ("--put", f"many/{number}", "v")]
    check_text(new.printed("txn", *large, *WAIT, codes=range(1, 11)).lower(), "upgrade")
    check_locks(old, new)


def check_locks(old, new):
    for holder, other in ((old, new), (new, old)):
        attempt = other.command("lock", "job", "--wait", "300ms", "--", "true")
        done = holder.run("lock", "job", "--", *attempt, codes=None)
        check_text(done.stderr, "is held by another")


def mixed_releases(cluster):
    """Appends, large transactions and locks, with the released agent first as the head, then as the tail."""
    first, second, old = cluster.in_order()
    with cluster.load.running():
        cluster.roll(cluster.new, agents=[first])
        check_mixed_releases(cluster, old, first)
        cluster.roll(cluster.new, agents=[second])
        cluster.roll(cluster.old, agents=[old])
        check_mixed_releases(cluster, old, second)


def many_chains(cluster):
    """Needs --chains. The root and the data chains have replicas of both releases. The data outlives all processes."""
    first, *others = cluster.in_order()
    with cluster.load.running():
        cluster.roll(cluster.new, agents=[first])
        check_locks(others[0], first)
        cluster.roll(cluster.new, agents=others)
    cluster.say("all agents are killed")
    kill(*cluster.agents)
    cluster.start(cluster.new)


def operate(cluster, command, agent):
    """Runs the released procedures with this command at this agent, and checks the result of each."""
    def ask(*words):
        cluster.say(" ".join(words))
        run(command, *words, "--socket", agent.socket, *WAIT)

    def ids(part):
        return {each["id"] for each in cluster.newest_chain()[part]}

    def sizes():
        chains = agent.status()["chains"]["chains"] if cluster.chains > 1 else [cluster.newest_chain()]
        return {len(chain["replicas"]) for chain in chains}

    cluster.say(f"{cluster.release_of(command)} command at {agent.name}, {cluster.release_of(agent.program)} agent")
    ask("can-stop", "--wait")
    for size in (2, 3):
        ask("chain", "resize", str(size), "--wait")
        wait_until(f"each chain has {size} replicas", lambda: sizes() == {size})
        cluster.load.wait_for_rounds()
    head, *_, spare = cluster.in_order()
    ask("chain", "replace", head.name, spare.name)
    ask("chain", "wait")
    for part in ("replicas", "voters"):
        check(spare.id in ids(part) and head.id not in ids(part), f"{spare.name} has not replaced {head.name}: {part}")
    ask("can-stop", "--wait")
    cluster.load.wait_for_rounds()


def stop_gracefully(cluster, agent):
    """The agents of both releases must see a leave, not a failure, and continue to serve."""
    def has_left(other):
        return any(each["id"] == agent.id and each["state"] == "left" for each in other.ask("members")["members"])

    cluster.say(f"{agent.name} stops: {cluster.release_of(agent.program)} agent")
    with cluster.load.without(agent):
        agent.stop()
        for other in cluster.load.open:
            wait_until(f"{other.name} reports that {agent.name} has left", lambda: has_left(other))
        cluster.load.wait_for_rounds()
        agent.start()
    agent.run("can-stop", "--wait", *WAIT)


def procedures(cluster):
    """Needs --spares 1. Two of the four agents are upgraded, so any three replicas include both releases."""
    old, _, *upgraded = cluster.agents
    new = upgraded[0]
    with cluster.load.running():
        cluster.roll(cluster.new, agents=upgraded)
        # Installing a package replaces the command before the agent restarts.
        for command, agent in ((cluster.old, old), (cluster.new, old), (cluster.new, new)):
            operate(cluster, command, agent)
        for program in (cluster.old, cluster.new):
            stop_gracefully(cluster, next(agent for agent in cluster.in_order() if agent.program == program))
        cluster.roll(cluster.new, agents=cluster.agents[:2])


def back_from_disks(cluster):
    """A chain on disks keeps a released agent out, and says why. The remedy that it names works."""
    with cluster.load.running():
        cluster.roll(cluster.new)
        cluster.wait_for_storage("disk")
        head, middle, tail = cluster.in_order()
        cluster.restart(head, cluster.old)
        wait_until("the tail names the older release", lambda: "older release" in tail.status()["stop_remark"])
        check_text(tail.printed("can-stop", codes=[1]), f"without storage runs at {head.name} ", "--in-memory")
        wait_until("the middle names the tail", lambda: f"the tail, {tail.name} " in middle.status()["stop_remark"])
        check_text(middle.printed("can-stop", codes=[1]), f"the tail, {tail.name} ")
        cluster.load.wait_for_rounds()  # it still serves its clients
        cluster.roll(cluster.new, "--in-memory", agents=[head])
        cluster.roll(cluster.new, "--in-memory", agents=[middle, tail])
        cluster.wait_for_storage("memory")
        cluster.roll(cluster.old)


def killed_half_way(cluster):
    """Nobody has waited for the disks yet. So the agents report a loss, and the operator chooses a copy."""
    with cluster.load.running():
        cluster.roll(cluster.new, agents=cluster.agents[:2])
    with cluster.load.inspector.at(cluster.agents[0]) as client:
        client.put("after the copy")
    wait_until("one disk has a whole copy", lambda: cluster.agents[0].has_in_log(b"after the copy"))
    cluster.say("all agents are killed")
    kill(*cluster.agents)
    for agent in cluster.agents:
        agent.start_as(cluster.new)
    for agent in cluster.agents:
        wait_until(f"{agent.name} names the copies", lambda: "with an older copy" in agent.status()["chain"]["remark"])
        check_text(agent.status()["chain"]["remark"], "data is lost", "artillery recover")
    best = max(cluster.agents, key=lambda agent: agent.status()["replica"]["commit"])
    # Right after their start, the agents answered under the names on their disks. That counts for a few seconds.
    wait_until("the chain can be restarted", lambda: "a replica of the chain answers, so" not in best.printed(
        "chain", "restart", "--yes", *WAIT, codes=[0, 1]))
    cluster.wait_until_complete()
    # The newest writes may be lost, so only the first one is checked.
    with cluster.load.inspector.at(best) as client:
        key, name = next(iter(cluster.load.kept.items()))
        check(client.read(key)[0] == name, "the chain has not begun again with the data on the disk")
    cluster.load = None


SCENARIOS = {each.__name__.replace("_", "-"): each
             for each in (onto_disks, and_back, on_disks_and_back, with_data_model, mixed_releases, back_from_disks,
                          killed_half_way, many_chains, procedures)}


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("scenario", choices=SCENARIOS)
    parser.add_argument("--first", choices=["head", "tail"], default="head", help="where each round of restarts begins")
    parser.add_argument("--spares", type=int, choices=range(5), default=0, help="agents beyond the three of the chain")
    parser.add_argument("--chains", type=int, default=1, help="number of data chains")
    parser.add_argument("--released", required=True, help="the command that build-agent.sh has built")
    parser.add_argument("--today", required=True, help="the command of this checkout")
    parser.add_argument("--judge", required=True, help="the program artillery_judge")
    parser.add_argument("--hasty", action="store_true", help="do not wait between restarts; the test then fails")
    return parser.parse_args()


def main():
    arguments = parse_arguments()
    with Processes(keeps_on_failure=True) as processes:
        cluster = Cluster(arguments, processes)
        cluster.start(cluster.old)
        cluster.load.add_ballast()
        SCENARIOS[arguments.scenario](cluster)
        if cluster.load:
            cluster.load.check_data()
            cluster.check_history()


if __name__ == "__main__":
    main()
