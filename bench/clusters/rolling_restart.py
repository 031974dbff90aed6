"""Counts the full copies of a chain's data that a rolling restart causes."""
import argparse
import contextlib
import itertools
import sys
import time
from collections.abc import Callable

from harness import Agent, Cluster, check, wait_until

from .chain import agent_builds
from .rounds import interleave
from .rows import BASELINE, Run, Table, at_most
from .site import Site, new_site
from .values import value_of

# The numbers of chains and agents, and whether an agent loses its directory. Those cases test the counters.
CASES = {"1 chain, 3 agents": (1, 3, False), "1 chain, 3 agents and a spare": (1, 4, False),
         "4 chains, 3 agents": (4, 3, False), "4 chains, 5 agents": (4, 5, False),
         "1 chain, 3 agents, one directory emptied": (1, 3, True),
         "4 chains, 3 agents, one directory emptied": (4, 3, True)}
DATA_MIB, REST_SECONDS = 4, 3


def count_copies(site: Site, program: str, chains: int, agents: int, empties: bool) -> float:
    options = ["--expect", "3", "--preset", "lan", *(["--chains", str(chains)] if chains > 1 else [])]
    options += ["--replace-after", "2s"] if empties else []  # an empty directory means a new voter
    cluster = Cluster(Agent(site, f"n{number}", program, options) for number in range(agents))
    counter = "chains.replica.checkpoints" if chains > 1 else "replication.checkpoints"
    seen: dict[tuple[int, str], int] = {}  # by process and chain
    copies, keys = 0, itertools.count()

    def write_until(what: str, condition: Callable[[], bool]) -> None:
        """Polls the counters, since each ends with its process or replica."""
        def step() -> bool:
            nonlocal copies
            for agent in cluster.running():
                with contextlib.suppress(OSError):  # the agent starts or stops
                    for one in agent.ask("metrics").get("metrics", []):
                        if one["name"] == counter:
                            source, value = (agent.pid, str(one | {"value": 0})), one["value"]
                            copies += value - seen.get(source, 0) if value >= seen.get(source, 0) else value
                            seen[source] = value
                    key = f"load/{next(keys)}"
                    agent.ask("put", value_of(key.encode()), key=key, timeout_ms=50)
            return condition()

        wait_until(what, step, 120)

    def rest(agent: Agent, seconds: float) -> None:
        gate = site.start("can-stop", *agent.command("can-stop", "--wait", "--timeout", "100s"))
        write_until("can-stop exits", lambda: not gate.is_running())
        check(gate.wait() == 0, f"can-stop failed at {agent.name}: {gate.output()}")
        end = time.monotonic() + seconds
        write_until("the rest is over", lambda: time.monotonic() >= end)

    cluster.start()
    first = cluster.nodes[0]
    first.wait_until("all agents are members", lambda: first.status().get("members") == agents)
    rest(first, REST_SECONDS)
    for number in range(DATA_MIB * 64):
        check(first.ask("put", value_of(b"%d" % number, 16384), key=f"data/{number}")["ok"], "cannot fill the chains")
    first.run("chain", "wait", "--timeout", "100s")
    rest(first, REST_SECONDS)
    check(seen, f"{program} has no metric {counter}")
    copies = 0
    replicas = cluster.replicas(first)  # the place of a spare in the order changes the count, so it is fixed
    order = [agent for agent in replicas if agent] + [agent for agent in cluster if agent not in replicas]
    for agent in order:
        agent.popen.terminate()
        write_until(f"{agent.name} exits", lambda: not agent.is_running())
        check(agent.wait() == 0, f"{agent.name} exited with code {agent.popen.returncode} after SIGTERM")
        if empties and agent is first:
            agent.wipe()
        agent.start()
        rest(agent, REST_SECONDS if agent is order[-1] else 0)
    check(copies or not empties, f"{counter} has not counted the copy to an empty directory")
    return copies


def rolling_rows(run: Run, given: argparse.Namespace, rounds: int) -> None:
    table, builds = Table(run, "Full copies in a rolling restart", data_mib=DATA_MIB), agent_builds(given)
    for case, (chains, agents, empties) in CASES.items():
        def measure(build: str) -> float:
            with new_site(given.dir) as site:
                return count_copies(site, builds[build], chains, agents, empties)

        copies = interleave(builds, 1 if empties else rounds, measure)
        table.add(f"Full copies, {case}", "", copies, *([] if empties else [at_most(1, BASELINE)]))
        print(f"full copies, {case + ':':42}", *(f"{build} {copies[build]}" for build in builds), file=sys.stderr)
