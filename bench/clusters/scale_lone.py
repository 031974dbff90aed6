"""Start time, write rate and idle CPU time of a single durable agent, optionally compared with another build."""
import argparse
import statistics
import time
from collections.abc import Iterator

from harness import Agent, wait_until

from . import batches
from .batches import Load, Stream
from .chain import agent_builds
from .machine_report import Row, row_of
from .machines import BASELINE, OURS
from .site import Site, new_site

ADDRESS = ("127.0.0.1", 6379)
STARTS, WRITES = "lone node: start to first write, ms", "lone node: writes per second"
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
    figures[WRITES, "one in flight"] = batches_per_second(batches.single_writes(ADDRESS, keys[0], pause=0))
    figures[WRITES, f"{batches.DEPTH} in flight"] = batches.DEPTH * batches_per_second(batches.writes(ADDRESS, keys))
    agent.kill()
    agent.wipe()
    return figures


def idle_ms(site: Site, name: str, program: str, seconds: int) -> float:
    agent = Agent(site, f"idle-{name}", program)
    start_ms(agent)
    time.sleep(BUSY_SECONDS)
    before = agent.cpu_seconds()
    time.sleep(seconds)
    used = agent.cpu_seconds() - before
    agent.kill()
    return 1000 * used / seconds


def lone_rows(given: argparse.Namespace) -> Iterator[Row]:
    programs = agent_builds(given)
    with new_site(given.dir) as site:
        agents = {name: Agent(site, name, program) for name, program in programs.items()}
        rounds = [{name: one_round(agent) for name, agent in agents.items()} for _ in range(ROUNDS)]
        idle = {name: idle_ms(site, name, program, given.seconds) for name, program in programs.items()}
    for measure, case in rounds[0][OURS]:
        figures = {name: statistics.median(each[name][measure, case] for each in rounds) for name in programs}
        if BASELINE not in figures:
            yield row_of(measure, case, figures)
        elif measure == STARTS:
            yield row_of(measure, case, figures, most=1.1 * figures[BASELINE])
        else:
            yield row_of(measure, case, figures, least=0.9 * figures[BASELINE])
    yield row_of("lone node: CPU time, ms per second", "idle", idle, most=3)
