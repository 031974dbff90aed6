#!/usr/bin/env -S python3 -B
"""Offers writes at multiples of the capacity of one durable agent, and of one member of etcd, without waiting for
replies. strace delays each fsync of both. The capacity is the rate of a closed loop with --in-flight writes. etcd does
not limit the writes that share an fsync, so it can exceed that rate. Each measurement has a new server."""
import argparse
import asyncio
import contextlib
import functools
import itertools
import shutil
import sys
import tempfile
import time
from collections import Counter
from collections.abc import AsyncIterator, Iterator
from pathlib import Path
from typing import NamedTuple

from clusters.chain import ARTILLERY, agent_builds
from clusters.etcd import ETCD
from clusters.rounds import interleave
from clusters.rows import ETCD_PEER, Run, Table, at_least, at_most, file_system_of, guarantees
from clusters.site import executable, positive, positive_seconds
from clusters.write_links import EtcdLink, Link, Outcome, RedisLink
from harness import Agent, Cluster, Etcd, Process, Processes, Word, check, own_host

LINKS = 256  # together, they may have far more pending writes than the queue of the agent's client holds
TICK_SECONDS, DRAIN_SECONDS = 0.005, 15
SUCCESS_PERCENT_MIN, UNKNOWN_PERCENT_MAX = 80, 1


class Server(NamedTuple):
    process: Process
    address: tuple[str, int]
    link: type[Link]


class Load:
    def __init__(self, is_closed_loop: bool) -> None:
        self.links: list[Link] = []
        self.outcomes: Counter[Outcome] = Counter()
        self.successes: list[float] = []  # times of time.monotonic
        self._is_closed_loop = is_closed_loop

    @contextlib.asynccontextmanager
    async def connected(self, server: Server) -> AsyncIterator[None]:
        with contextlib.ExitStack() as closing:
            for _ in range(LINKS):
                transport, link = await asyncio.get_running_loop().create_connection(
                    lambda: server.link(self._report), *server.address)
                closing.callback(transport.abort)
                self.links.append(link)
            yield
            check(not any(link.transport.is_closing() for link in self.links), "the server has closed a connection")

    def sent(self) -> int:
        return sum(link.sent for link in self.links)

    def _report(self, link: Link, outcome: Outcome) -> None:
        self.outcomes[outcome] += 1
        if outcome == "succeeded":
            self.successes.append(time.monotonic())
        if self._is_closed_loop:
            link.send(1)


@contextlib.contextmanager
def started(system: str, given: argparse.Namespace) -> Iterator[Server]:
    # Programs in Go ignore LD_PRELOAD. The seccomp filter lets other system calls run at full speed.
    slow_disk: list[Word] = ["strace", "--daemonize", "--follow-forks", "--seccomp-bpf", "--output=/dev/null",
                             "--trace=fsync,fdatasync", f"--inject=fsync,fdatasync:delay_exit={given.fsync_ms}ms"]
    with (tempfile.TemporaryDirectory(prefix="overload-", dir=given.dir) as folder,
          Processes(Path(folder), log_lines=5) as processes):
        if system == ETCD_PEER:
            etcd = Etcd(processes, given.etcd, options=[])
            (member,) = etcd.members
            member.prefix = slow_disk
            etcd.start()
            yield Server(member, (member.host, member.port), EtcdLink)
        else:
            agent = Agent(processes, "agent", agent_builds(given)[system],
                          ["--preset", "lan", "--redis", f"{own_host()}:0", "-o", "jsonl"], prefix=slow_disk)
            Cluster([agent]).start()
            agent.wait_until("a write succeeds", lambda: bool(agent.ask("put", b"1", key="ready")["ok"]))
            yield Server(agent, agent.endpoint("redis"), RedisLink)


async def capacity_of(server: Server, given: argparse.Namespace) -> float:
    """Counts from the end of one batch of replies to the end of another, after a warm-up of a fifth of the time."""
    load = Load(is_closed_loop=True)
    async with load.connected(server):
        for number in range(given.in_flight):
            load.links[number % LINKS].send(1)
        await asyncio.sleep(given.capacity_seconds / 5)
        before = len(load.successes)
        await asyncio.sleep(given.capacity_seconds * 4 / 5)
    check(0 < before < len(load.successes) == load.outcomes.total(),
          f"the closed loop has failed, with {dict(load.outcomes)}: raise --capacity-seconds, or lower --fsync-ms")
    return (len(load.successes) - before) / (load.successes[-1] - load.successes[before - 1])


async def offer(server: Server, rate: float, seconds: float) -> dict[str, float]:
    """Returns rates per second, shares in percent, and MiB. A write that gets no reply counts as unknown."""
    load = Load(is_closed_loop=False)
    async with load.connected(server):
        began, used, links = time.monotonic(), time.process_time(), itertools.cycle(load.links)
        while (elapsed := time.monotonic() - began) < seconds:
            next(links).send(int(rate * elapsed) - load.sent())
            await asyncio.sleep(TICK_SECONDS)
        ended, used, sent = began + seconds, time.process_time() - used, load.sent()
        while load.outcomes.total() < sent and time.monotonic() < ended + DRAIN_SECONDS:
            await asyncio.sleep(0.1)
    return {"offered": sent / seconds, "succeeded": sum(at <= ended for at in load.successes) / seconds,
            "late": sum(ended - seconds / 3 < at <= ended for at in load.successes) / (seconds / 3),
            "refused": 100 * load.outcomes["refused"] / sent,
            "unknown": 100 * (sent - load.outcomes["succeeded"] - load.outcomes["refused"]) / sent,
            "memory": server.process.memory_bytes("VmHWM") / 2**20, "generator": 100 * used / seconds}


def measure_round(system: str, run: Run, given: argparse.Namespace) -> None:
    with started(system, given) as server:
        capacity = asyncio.run(capacity_of(server, given))
    print(f"{system}: capacity {capacity:.0f}", file=sys.stderr)
    Table(run, "Capacity", writes_in_flight=given.in_flight, seconds=given.capacity_seconds).add_rate(
        f"Writes per second, {given.in_flight:,} in flight, with a slow fsync", {system: capacity})
    for factor in given.factors:
        with started(system, given) as server:
            figures = asyncio.run(offer(server, factor * capacity, given.seconds))
        print(f"{system} at {factor} times the capacity:",
              ", ".join(f"{name} {value:.1f}" for name, value in figures.items()), file=sys.stderr)
        add_rows(Table(run, "Overload"), f"load of {factor} × the capacity", system, capacity, figures)


def add_rows(table: Table, load: str, system: str, capacity: float, figures: dict[str, float]) -> None:
    table.add_rate(f"Offered writes per second, {load}", {system: figures["offered"]})
    table.add_rate(f"Successful writes per second, {load}", {system: figures["succeeded"]})
    for figure, when in (("succeeded", ""), ("late", " in the last third of the time")):
        table.add(f"Successful writes relative to the capacity{when}, {load}", "%",
                  {system: 100 * figures[figure] / capacity}, at_least(SUCCESS_PERCENT_MIN), better="higher")
    table.add(f"Writes refused (not applied), {load}", "%", {system: figures["refused"]})
    table.add(f"Writes with an unknown outcome, {load}", "%", {system: figures["unknown"]},
              at_most(UNKNOWN_PERCENT_MAX))
    table.add(f"Peak resident memory of the server, {load}", "MiB", {system: figures["memory"]})


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    add = parser.add_argument
    add("--factors", type=positive, nargs="+", default=[1, 2, 10], help="multiples of the capacity")
    add("--rounds", type=positive, default=1, help="measurements of each case")
    add("--seconds", type=positive_seconds, default=30, help="length of each measurement")
    add("--capacity-seconds", type=positive_seconds, default=10, help="length of the closed loop")
    add("--in-flight", type=positive, default=512, help="writes in the closed loop")
    add("--fsync-ms", type=positive, default=300, help="delay of each fsync")
    add("--dir", default="/var/tmp", help="where the servers keep their data")
    add("--artillery", type=executable, default=ARTILLERY, help="path of the agent")
    add("--baseline", type=executable, help="path of another build of the agent, to compare with")
    add("--etcd", type=executable, default=shutil.which("etcd") or ETCD, help="path of etcd")
    add("--no-peers", action="store_true", help="do not measure etcd")
    return parser.parse_args()


def main() -> None:
    given = arguments()
    with Run("overload", seconds=given.seconds, fsync_delay_ms=given.fsync_ms,
             file_system=file_system_of(given.dir)) as run:
        systems = [*agent_builds(given), *([] if given.no_peers else [ETCD_PEER])]
        run.guarantees = dict.fromkeys(systems, guarantees(1, servers=1))
        run.find_version(ETCD_PEER, given.etcd, "--version")
        interleave(systems, given.rounds, functools.partial(measure_round, run=run, given=given))


if __name__ == "__main__":
    try:
        main()
    except (RuntimeError, OSError) as error:
        sys.exit(f"{sys.argv[0]}: {error}")
    except KeyboardInterrupt:
        sys.exit("interrupted")
