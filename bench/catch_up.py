#!/usr/bin/env -S python3 -B
"""Measures what a new, empty replica needs to copy all keys from one durable agent, and the same for a full
synchronisation of Valkey. Nobody writes meanwhile. The receiver gets a PING every 10 ms, which shows its stalls."""
import argparse
import socket
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from clusters.chain import ARTILLERY, agent_builds, command
from clusters.pulse import Pulse
from clusters.redis_cluster import VALKEY
from clusters.rounds import interleave, samples_of
from clusters.rows import BASELINE, Run, Table, at_most, file_system_of
from clusters.site import executable, positive
from clusters.values import value_of
from harness import Agent, Cluster, Process, Processes, Redis, check, own_host, run

BATCH = 1000
SECONDS_MAX = 600
CPU_TO_BASELINE_MAX = 0.6
Address = tuple[str, int]
Figures = dict[str, float]


def ask(address: Address, *words: bytes) -> bytes:
    with socket.create_connection(address, SECONDS_MAX) as link, link.makefile("rb") as replies:
        link.sendall(command(*words))
        return replies.readline().strip()


def fill(address: Address, given: argparse.Namespace) -> None:
    keys = (b"k#######%03d" % number for number in range(BATCH))
    template = command(b"MSET", *(word for key in keys for word in (key, value_of(key, given.value_bytes))))
    with socket.create_connection(address, SECONDS_MAX) as link, link.makefile("rb") as replies:
        for batch in range(given.keys // BATCH):
            link.sendall(template.replace(b"#######", b"%07d" % batch))
            reply = replies.readline()
            check(reply == b"+OK\r\n", f"cannot write the keys: {reply!r}")


def observe(receiver: Process, address: Address, keys: int, join: Callable[[], object],
            has_joined: Callable[[], bool]) -> Figures:
    """Ends when the receiver has joined, and has counted all keys."""
    with Pulse(address, command(b"PING"), b"", b"\n") as pings:  # Valkey's error LOADING is an answer, too
        began, used = time.monotonic(), receiver.cpu_seconds()
        join()
        receiver.wait_until("the receiver is a replica", has_joined, SECONDS_MAX)
        count = ask(address, b"DBSIZE")
        ended, used = time.monotonic(), receiver.cpu_seconds() - used
        check(count == b":%d" % keys, f"the receiver has {count!r} keys: expected {keys}")
        receiver.wait_until("the receiver answers", lambda: pings.succeeds_since(ended))
        stall = pings.longest_gap(began)
    return {"cpu": used, "wall": ended - began, "stall": 1000 * stall}


def agent_joins(processes: Processes, program: str, given: argparse.Namespace) -> Figures:
    cluster = Cluster(Agent(processes, name, program, ["--expect", expect, "--preset", "lan", "--redis",
                                                       f"{own_host()}:0", "-o", "jsonl"])
                      for name, expect in (("source", 1), ("receiver", 2)))
    source, receiver = cluster.nodes
    cluster.start(source)
    fill(source.endpoint("redis"), given)
    cluster.start(receiver)  # it waits for the resize
    source.event("joined", name=receiver.name)
    return observe(receiver, receiver.endpoint("redis"), given.keys, lambda: source.run("resize", 2),
                   lambda: receiver in cluster.replicas(source))


def valkey_joins(processes: Processes, given: argparse.Namespace) -> Figures:
    """The replica stores the snapshot on its disk and then loads it, which is the default."""
    valkey = Redis(processes, given.valkey, 1)
    valkey.start()
    source, receiver = valkey.members
    receiver.ask("REPLICAOF NO ONE")
    fill((source.host, source.port), given)
    offset = len(receiver.output())
    return observe(receiver, (receiver.host, receiver.port), given.keys,
                   lambda: receiver.ask(f"REPLICAOF {source.host} {source.port}"),
                   lambda: "Finished with success" in receiver.output()[offset:])


def measure(system: str, given: argparse.Namespace) -> Figures:
    program = agent_builds(given).get(system)
    with (tempfile.TemporaryDirectory(prefix="catch-up-", dir=given.dir) as folder,
          Processes(Path(folder), log_lines=5) as processes):
        figures = agent_joins(processes, program, given) if program else valkey_joins(processes, given)
    print("{}: {cpu:.2f} s of CPU in {wall:.2f} s, stall {stall:.0f} ms".format(system, **figures), file=sys.stderr)
    return figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    add = parser.add_argument
    add("--keys", type=positive, default=1_000_000, help="number of keys; rounded up to thousands")
    add("--value-bytes", type=positive, default=100, help="size of each value")
    add("--rounds", type=positive, default=3, help="measurements of each system")
    add("--dir", default="/var/tmp", help="where the servers keep their data")
    add("--artillery", type=executable, default=ARTILLERY, help="path of the agent")
    add("--baseline", type=executable, help="path of another build of the agent, to compare with")
    add("--valkey", type=executable, default=VALKEY, help="path of Valkey or Redis")
    given = parser.parse_args()
    given.keys += -given.keys % BATCH
    peer = run(given.valkey, "--version").stdout.split()[0]
    with Run("catch_up", file_system=file_system_of(given.dir)) as report:
        report.guarantees.clear()  # they describe three servers
        report.find_version(peer, given.valkey, "--version")
        results = interleave([*agent_builds(given), peer], given.rounds, lambda system: measure(system, given))
        table = Table(report, f"Catch-up of {given.keys:,} keys", value_bytes=given.value_bytes)
        table.add("CPU time of the receiver", "s", samples_of("cpu", results),
                  *([at_most(CPU_TO_BASELINE_MAX, of=BASELINE)] if given.baseline else []))
        table.add("Time until the receiver is a replica", "s", samples_of("wall", results))
        table.add("Longest time between the receiver's answers to PING", "ms", samples_of("stall", results))


if __name__ == "__main__":
    try:
        main()
    except (RuntimeError, OSError) as error:
        sys.exit(f"{sys.argv[0]}: {error}")
    except KeyboardInterrupt:
        sys.exit("interrupted")
