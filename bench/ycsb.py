#!/usr/bin/env -S python3 -B
"""Runs YCSB A to F against three durable servers of artillery, Valkey and etcd. bench/ycsb/README.md has the method."""
import argparse
import contextlib
import functools
import itertools
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from clusters.chain import ARTILLERY
from clusters.etcd import ETCD
from clusters.redis_cluster import VALKEY
from clusters.rows import file_system_of
from clusters.site import executable, positive, positive_seconds, some_of
from clusters.ycsb_systems import STARTERS, System
from harness import Failure, Json, Processes, Word, check
from results import Run

ROOT = Path(__file__).resolve().parents[1]
TARGETS = [{"at_least": 3, "of": "etcd"}, {"at_least": 0.85, "of": "Valkey"}, {"at_least": 0.85, "of": "Redis"}]
RATES = [1000 * each for each in (2, 5, 10, 20, 30, 40, 60, 80, 120, 160, 240, 320, 480, 640, 960)]


class Shape(NamedTuple):
    clients: int
    depth: int

    def __str__(self) -> str:
        clients = "1 client" if self.clients == 1 else f"{self.clients} clients"
        return clients if self.depth == 1 else f"{clients} with pipeline depth {self.depth}"


def shapes(text: str) -> list[Shape]:
    if not re.fullmatch(r"\d+x\d+(,\d+x\d+)*", text):
        raise argparse.ArgumentTypeError(f"invalid list '{text}': expected CLIENTSxDEPTH, such as 64x1,4x16")
    return [Shape(*map(positive, each.split("x"))) for each in text.split(",")]


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    add = parser.add_argument
    add("--workloads", type=functools.partial(some_of, list("abcdef")), default="a,b,c,d,e,f", help="only these")
    add("--systems", type=functools.partial(some_of, list(STARTERS)), default="artillery,valkey,etcd",
        help="only these; 'tail' is artillery with all reads at the tail")
    add("--shapes", type=shapes, default="64x1,4x16", help="clients and their pipeline depth")
    add("--rounds", type=positive, default=3, help="measurements of each case")
    add("--seconds", type=positive_seconds, default=5, help="length of a measurement")
    add("--records", type=positive, default=10_000, help="records of 1,000 bytes at the start")
    add("--rate", type=positive, help="measure the latency at this many operations per second, instead of throughput")
    add("--no-curve", action="store_true", help="skip the sweep over rates, which uses the first workload and shape")
    add("--dir", default="/var/tmp", help="where all servers keep their data")
    add("--artillery", type=executable, default=ARTILLERY, help="path of the agent and load generator")
    add("--valkey", default=VALKEY, help="path of Valkey or Redis")
    add("--etcd", default=shutil.which("etcd") or ETCD, help="path of etcd")
    options = parser.parse_args()
    options.tail = options.artillery
    for name in options.systems:
        if not shutil.which(getattr(options, name)):
            parser.error(f"{name} is missing: give its path with --{name}, or leave it out of --systems")
    return options


@contextlib.contextmanager
def started(name: str, options: argparse.Namespace) -> Iterator[System]:
    """New servers have no history, which would slow down etcd in later rounds."""
    with (tempfile.TemporaryDirectory(prefix="ycsb-", dir=options.dir) as folder,
          Processes(Path(folder), log_lines=5) as processes):
        yield STARTERS[name](processes, getattr(options, name))
        processes.check_running()
    os.sync()  # the next servers should not wait for the deletion of these files


def run_load(system: System, options: argparse.Namespace, workload: str, shape: Shape,
             *words: Word) -> tuple[list[Json], float]:
    """Returns the command's rows, and the servers' CPU seconds per operation in the last measurement."""
    milliseconds = round(1000 * options.seconds)
    with Processes() as processes, tempfile.TemporaryFile() as output:
        load = processes.start(
            "load", options.artillery, "bench", "-P", ROOT / f"bench/ycsb/workload{workload}", *system.options, *words,
            "--objects", options.records, "--clients", shape.clients, "--depth", shape.depth, "--progress",
            "--warmup", f"{milliseconds // 5}ms", "--duration", f"{milliseconds}ms", "--no-delete", "-o", "json",
            stdout=output, stderr=subprocess.PIPE, text=True)
        cpu_at, messages = {}, []
        for line in load.popen.stderr or ():
            messages.append(line)
            if phase := re.fullmatch(r"artillery: (measuring|the keys)[^:]*", line):
                cpu_at[phase[1]] = system.cpu_seconds()
        check(load.wait() == 0, f"workload {workload} failed:\n{''.join(messages[-5:])}")
        output.seek(0)
        summary = json.load(output)
    has_disk = "file_system" not in summary["context"].get("settings", {})  # otherwise the report warns
    check(all(part["replicas"] == 3 and part["replicas_known"] and (part["durable"] or not has_disk)
              for part in summary["parts"]),
          f"workload {workload} ran with fewer than three durable replicas: repeat it on an idle host")
    about = {"guarantees": system.guarantees, "settings": {"warm_up_seconds": f"{options.seconds / 5:g}"}}
    return ([row | about for row in summary["benchmarks"]],
            (cpu_at["the keys"] - cpu_at["measuring"]) / summary["measurements"][-1]["count"])


def measure_throughput(run: Run, system: System, options: argparse.Namespace, workload: str, shape: Shape,
                       seed: int) -> float:
    (row,), cpu_seconds = run_load(system, options, workload, shape, "--seed", seed)
    case = f"YCSB {workload.upper()}, {shape}"
    has_targets = row["system"] == "artillery" and shape.clients * shape.depth == 64
    run.rows.append(row | {"group": "YCSB", "measure": f"{case}: operations per second",
                           "targets": TARGETS if has_targets else []})
    run.add("YCSB CPU time", f"{case}: servers' CPU time per operation", row["system"], 1e6 * cpu_seconds, "us",
            "lower", version=row["version"], settings=row["settings"])
    print(f"round {seed}, {case}, {row['system']}: {row['value']:.0f} ops/s, {1e6 * cpu_seconds:.1f} us of server CPU "
          f"each, generator at {row['generator_cpu']:.0%}", file=sys.stderr)
    return float(row["value"])


def measure_latency(run: Run, system: System, options: argparse.Namespace, workload: str, shape: Shape,
                    seed: int) -> None:
    (row,), _ = run_load(system, options, workload, shape, "--seed", seed, "--rate", options.rate)
    measure = f"YCSB {workload.upper()}, {shape}: p99 latency at {options.rate:,} operations per second"
    run.rows.append(row | {"group": "YCSB", "measure": measure, "value": row["percentiles"]["99"], "unit": "us",
                           "better": "lower", "offered_rate": None})
    print(f"round {seed}, {measure}, {row['system']}: {row['percentiles']['99']:.0f} us", file=sys.stderr)


def measure_curve(run: Run, name: str, options: argparse.Namespace, throughput: float) -> None:
    """Ends with the first rate that exceeds the system's throughput."""
    workload, shape = options.workloads[0], options.shapes[0]
    rates = ",".join(map(str, RATES[:1 + sum(rate <= throughput for rate in RATES)]))
    print(f"{name} at the rates {rates}", file=sys.stderr)
    with started(name, options) as system:
        rows, _ = run_load(system, options, workload, shape, "--rate", rates)
    measure = f"YCSB {workload.upper()}, {shape}: operations per second at a fixed rate"
    run.rows += [row | {"group": "YCSB latency", "measure": measure} for row in rows]


def main() -> None:
    options = arguments()
    throughput: dict[tuple[str, str, Shape], float] = {}
    with Run("ycsb", seconds=f"{options.seconds:g}", records=options.records, record_bytes=1000,
             file_system=file_system_of(options.dir)) as run:
        for turn, workload, shape in itertools.product(range(options.rounds), options.workloads, options.shapes):
            first = turn % len(options.systems)
            for name in options.systems[first:] + options.systems[:first]:
                with started(name, options) as system:
                    if options.rate:
                        measure_latency(run, system, options, workload, shape, turn + 1)
                        continue
                    reached = measure_throughput(run, system, options, workload, shape, turn + 1)
                    throughput[name, workload, shape] = reached
        for name in [] if options.no_curve or options.rate else options.systems:
            measure_curve(run, name, options, throughput[name, options.workloads[0], options.shapes[0]])


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError) as error:
        sys.exit(f"{sys.argv[0]}: {error}")
    except KeyboardInterrupt:
        sys.exit("interrupted")
