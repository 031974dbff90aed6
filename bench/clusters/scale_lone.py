"""Start time, write rate and idle CPU time of a single durable agent, optionally compared with another build."""
import argparse
import time

from harness import Agent, wait_until

from . import batches
from .batches import Load, Stream
from .chain import agent_builds
from .rows import BASELINE, OURS, Run, Table, at_least, at_most
from .site import Site, new_site
from .values import VALUE_BYTES

ADDRESS = ("127.0.0.1", 6379)
STARTS, WRITES = "Time from the start of a single node to its first write", "Durable writes per second of a single node"
ROUNDS = 15
BUSY_SECONDS = 7  # a chain stays busy for five seconds after its writes


def start_ms(agent: Agent) -> float:
    began = time.monotonic()
    agent.launch("--bind", "127.0.0.1:7946", "--redis", ADDRESS[0], "--no-discovery")
    wait_until("a write succeeds", lambda: bool(agent.ask("put", b"v", key="k")["ok"]), interval=0.0005,
               ignoring=(OSError,))
    return 1000 * (time.monotonic() - began)


def batches_per_second(stream: Stream) -> float:
    with Load([stream]):
        time.sleep(0.5)
    return (len(stream.answered) - 1) / (stream.answered[-1] - stream.answered[0])


def one_round(agent: Agent) -> dict[tuple[str, str], float]:
    keys = batches.keys_of(1)[0]
    figures = {(STARTS, "new directory"): start_ms(agent)}
    agent.stop()
    figures[STARTS, "after a stop"] = start_ms(agent)
    agent.kill()
    figures[STARTS, "after a crash"] = start_ms(agent)
    figures[WRITES, "1 in flight"] = batches_per_second(batches.single_writes(ADDRESS, keys[0], pause=0))
    figures[WRITES, f"{batches.DEPTH} in flight"] = batches.DEPTH * batches_per_second(batches.writes(ADDRESS, keys))
    agent.kill()
    agent.wipe()
    return figures


def idle_percent(site: Site, name: str, program: str, seconds: int) -> float:
    agent = Agent(site, f"idle-{name}", program)
    start_ms(agent)
    time.sleep(BUSY_SECONDS)
    before = agent.cpu_seconds()
    time.sleep(seconds)
    used = agent.cpu_seconds() - before
    agent.kill()
    return 100 * used / seconds


def lone_rows(run: Run, given: argparse.Namespace) -> None:
    programs = agent_builds(given)
    with new_site(given.dir) as site:
        agents = {name: Agent(site, name, program) for name, program in programs.items()}
        rounds = [{name: one_round(agent) for name, agent in agents.items()} for _ in range(ROUNDS)]
        idle = {name: idle_percent(site, name, program, given.seconds) for name, program in programs.items()}
    table = Table(run, "A single node", value_bytes=VALUE_BYTES)
    for measure, case in rounds[0][OURS]:
        figures = {name: [each[name][measure, case] for each in rounds] for name in programs}
        if measure == STARTS:
            table.add(f"{measure}, {case}", "ms", figures, at_most(1.1, of=BASELINE))
        else:
            table.add_rate(f"{measure}, {case}", figures, at_least(0.9, of=BASELINE))
    table.add("CPU use of an idle single node", "%", idle, at_most(0.3))
