#!/usr/bin/env python3
"""Runs each scenario in each configuration with real processes, and prints the table. See README.md."""

import argparse
import dataclasses
import fnmatch
import os
import subprocess
import sys
import tempfile
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "tools"))

import life_cycle  # noqa: E402, F401 (it adds scenarios)
from cell import Cell  # noqa: E402
from configurations import CONFIGURATIONS  # noqa: E402
from harness import Processes, run, skip  # noqa: E402
from hosts import make_network  # noqa: E402
from scenarios import DISASTERS, SCENARIOS, reason_to_omit  # noqa: E402

ROOT = Path(__file__).resolve().parents[3]
# Nothing outlives these namespaces, and no packet leaves them.
ISOLATED = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
CELL_SECONDS_MAX = 400


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cells", nargs="*", default=["*"], help="patterns of SCENARIO/CONFIGURATION (default: all)")
    parser.add_argument("--build", type=Path, default=ROOT / "build/quick", help="build tree with the programs")
    parser.add_argument("--artillery", type=Path, help="another command, such as that of a release")
    parser.add_argument("--without-findings", action="store_true", help="check only data and service, as for 0.3")
    parser.add_argument("--etcd", type=Path, default=ROOT / "build/storage-peers/usr/bin/etcd")
    parser.add_argument("--logs", type=Path, default=ROOT / "build/check/guarantees", help="folder for the cells' logs")
    parser.add_argument("--jobs", type=int, default=min(os.cpu_count() + 1, 4), help="cells at a time")
    parser.add_argument("--chains", type=int, help="number of chains in the configurations with many")
    parser.add_argument("--repeat", type=int, default=1, help="runs of each cell")
    parser.add_argument("--inside", nargs=3, help=argparse.SUPPRESS)
    given = parser.parse_args()
    given.artillery = given.artillery or given.build / "tools/artillery/artillery"
    given.embedded_node = given.build / "tests/system/guarantees/embedded_node"
    given.example_rocksdb = given.build / "examples/example_rocksdb"
    given.preloaded_disk = given.build.absolute() / "tests/system/endurance/libpreloaded_disk.so"
    return given


def play(given, scenario, configuration, folder):
    """Runs inside the namespaces. The last line of the output is the cell's summary."""
    make_network()
    with Processes(Path(folder)) as processes:
        chosen = CONFIGURATIONS[configuration]
        if chosen.chains and given.chains:
            chosen = dataclasses.replace(chosen, chains=given.chains)
        cell = Cell(processes, chosen, given)
        try:
            SCENARIOS[scenario](cell)
            cell.finish(may_log_errors=scenario in DISASTERS)
        except Exception as error:
            print(processes.log_tails(150), traceback.format_exc(), sep="\n")
            cause = (str(error) or repr(error)).splitlines()[0][:400]
            print(f"{cause} (last error of a call: {cell.ledger.last_error or 'none'})")
            return 1
    print(f"{cell.ledger.writes} writes, {cell.ledger.reads} reads", *dict.fromkeys(cell.notes), sep="; ")
    return 0


def run_cell(given, scenario, configuration, number):
    if reason := reason_to_omit(scenario, CONFIGURATIONS[configuration]):
        print(f"{'-':13}{scenario}/{configuration}: {reason}\n", end="", flush=True)
        return "-"
    began, log = time.monotonic(), given.logs / f"{scenario}.{configuration}{f'.{number}' if number else ''}.log"
    with tempfile.TemporaryDirectory() as folder, log.open("w") as output:
        words = ["setpriv", "--pdeathsig", "KILL", *ISOLATED, sys.executable, "-Bu", *sys.argv,
                 "--inside", scenario, configuration, folder]
        try:
            has_passed = subprocess.run(words, stdout=output, stderr=output, timeout=CELL_SECONDS_MAX).returncode == 0
        except subprocess.TimeoutExpired:
            has_passed = False
            print(f"it has not ended within {CELL_SECONDS_MAX} s", file=output)
    verdict = "ok" if has_passed else "FAILED"
    summary = log.read_text(errors="replace").rstrip().rpartition("\n")[2]
    print(f"{verdict:6}{time.monotonic() - began:4.0f} s {scenario}/{configuration}: {summary}\n", end="", flush=True)
    return verdict


def print_table(verdicts):
    rows = [["", *CONFIGURATIONS]]
    for scenario in dict.fromkeys(scenario for scenario, _ in verdicts):
        rows.append([scenario, *(verdicts.get((scenario, each), "") for each in CONFIGURATIONS)])
    widths = [max(map(len, column)) for column in zip(*rows)]
    print("", *("  ".join(map(str.ljust, row, widths)).rstrip() for row in rows), "", sep="\n")


def main():
    given = parse_arguments()
    if given.inside:
        return play(given, *given.inside)
    names = [f"{scenario}/{each}" for scenario in SCENARIOS for each in CONFIGURATIONS]
    for pattern in given.cells:
        if not fnmatch.filter(names, pattern):
            return f"no cell matches '{pattern}'. Scenarios: {', '.join(SCENARIOS)}. " \
                   f"Configurations: {', '.join(CONFIGURATIONS)}"
    cells = [tuple(name.split("/")) for name in names if any(fnmatch.fnmatch(name, each) for each in given.cells)]
    if run(*ISOLATED, "ip", "link", "add", "br0", "type", "bridge", codes=None).returncode != 0:
        skip("the suite needs root, iproute2 and namespaces")
    if not given.etcd.exists() and any(CONFIGURATIONS[each].etcd for _, each in cells):
        skip(f"{given.etcd} is missing; ./dev check guarantees installs it")
    given.logs.mkdir(parents=True, exist_ok=True)
    began = time.monotonic()
    with ThreadPoolExecutor(given.jobs) as pool:
        runs = [(*cell, number) for number in range(given.repeat) for cell in cells]
        verdicts = list(pool.map(lambda each: run_cell(given, *each), runs))
    print_table({cell: "FAILED" if "FAILED" in verdicts[i::len(cells)] else verdicts[i]
                 for i, cell in enumerate(cells)})
    print(f"{verdicts.count('ok')} passed, {verdicts.count('FAILED')} failed, {verdicts.count('-')} without meaning, "
          f"in {time.monotonic() - began:.0f} s. Logs: {given.logs}")
    return int("FAILED" in verdicts)


if __name__ == "__main__":
    sys.exit(main())
