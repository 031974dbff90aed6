"""Generates Markdown with results_tool, and runs `./dev bench` in a small repository with a mock benchmark."""
import collections
import json
import shutil
import sys
import unittest
from pathlib import Path

from result_files import PROGRAM, ROOT, InScratchFolder, rounds, save

END = "<!-- end of results -->"
BENCHMARK = f"""#!{sys.executable} -B
import os, sys
sys.path.append({str(ROOT / "tools")!r})
from results import Run
with Run("mock") as run:
    run.add("Writes", sys.argv[1], "artillery", [4, 6], "ops/s", "higher", targets=[dict(at_least=9)])
    if os.path.exists("build/break-" + sys.argv[1]):
        raise RuntimeError("broken")
"""
# Stands in for ./dev, and installs and builds nothing.
DEV = """set -euo pipefail
say() { echo "$*" >&2; }
fail() { say "$*"; exit 1; }
source "$0/tools/dev/bench.sh"
source "$0/tools/dev/publish.sh"
build() { :; }
use_disk() { :; }
build_benchmarks() { :; }
results_tool=$1
command_bench "${@:2}"
"""


class Tables(InScratchFolder):
    def generate(self, marker: str, code: int = 0) -> str:
        Path("page.md").write_text(f"Before\n<!-- results: {marker}\n-->\nold\n{END}\nAfter\n")
        return self.output(PROGRAM, "write", ".", "page.md", code=code) + Path("page.md").read_text("utf-8")

    def test_tables_have_no_targets_and_are_checked(self) -> None:
        save("a.json", rounds("artillery", 3000, targets=[{"at_least": 7}]) + rounds("etcd", 1000, guarantees="fsync"))
        self.assertEqual(self.generate("tables\nWrites"), "Before\n<!-- results: tables\nWrites\n-->\n\n"
                         "| Writes | artillery | etcd |\n|---|--:|--:|\n"
                         "| Puts | 3,000 ops/s | 1,000 ops/s (3.00×; one round) |\n\n"
                         f"- Setup: artillery commit: 1234abcd; rounds: 1\n- etcd: fsync\n\n{END}\nAfter\n")
        self.output(PROGRAM, "check", ".", "page.md")
        save("a.json", rounds("artillery", 1))
        self.assertIn("page.md does not match", self.output(PROGRAM, "check", ".", "page.md", code=1))

    def test_a_better_peer_is_bold_and_the_worst_comparison_is_found_in_either_direction(self) -> None:
        systems = [("artillery", 4, 4), ("a", 1, 1), ("b", 3, 9), ("c", 8, 8), ("echo", 99)]
        save("a.json", [row for better in ("higher", "lower") for system, *values in systems
                        for row in rounds(system, *values, measure=better, better=better, unit="",
                                          is_floor=system == "echo")])
        self.assertIn("| higher | 4 | 1 (4.00×; 4.00 to 4.00) | 6 (0.67×; tie: 0.44 to 1.33) | **8** (0.50×; 0.50 to "
                      "0.50) | 99 (", self.generate("tables\n*"))
        self.assertIn("--:|\n| lower | lower | 4 | **1** |\n\n", self.generate("figures\nworst"))

    def test_no_warning_of_a_round_is_dropped(self) -> None:
        save("a.json", rounds("artillery", 1, 1, generator_cpu=0.3, note="The load generator waited. A view changed.")
             + rounds("etcd", 1, generator_limited=True) + rounds("etcd", 1, generator_limited=False))
        text = self.generate("tables\n*")
        self.assertRegex(text, r"1 ops/s‡ .*1 ops/s†")
        self.assertIn("- † In 1 of these 4 rounds, the load generator was nearly saturated", text)
        self.assertIn("- ‡ In 2 of these 4 rounds, the load generator waited for a CPU", text)
        self.assertIn("limit.\n- artillery: A view changed.\n", text)
        self.assertIn("| 1 ops/s | 1 ops/s |\n\n- artillery: A view changed.\n", self.generate("figures\n*"))

    def test_figures_have_one_number_for_each_system_and_a_direction(self) -> None:
        pause = {"measure": "Pause", "unit": "ms", "better": "lower"}
        errors = {"measure": "Errors", "unit": "", "better": "lower"}
        save("a.json", rounds("artillery", 8, 10) + rounds("Valkey", 2, 4, failed=1)
             + rounds("artillery", 9, 9, **pause) + rounds("etcd", 1, 1, **pause)
             + rounds("artillery", 1, 1, **errors) + rounds("etcd", 0, 0, **errors))
        table = ("| Benchmark | Better | artillery | Valkey | etcd |\n|---|--:|--:|--:|--:|\n"
                 "| Plain words | higher | 9 ops/s | 3 ops/s (2 failed operations) |  |\n"
                 f"| Pause | lower | 9 ms |  | **1 ms** |\n\n{END}")
        self.assertIn(table, self.generate("figures\n* | Puts => Plain words\nworst"))
        self.assertIn(table, self.generate("figures\n* | Puts => Plain words\n* | Pause\nworst"))
        self.assertIn("has a title, but several measures", self.generate("figures\n* => All", code=1))

    def test_a_throughput_also_gives_a_row_with_its_tail_latency(self) -> None:
        save("a.json", [row for system, tail in (("artillery", 8000), ("artillery", 9000), ("a", 1000), ("a", 1000))
                        for row in rounds(system, 5, measure="C: operations per second", percentiles={"99": tail},
                                          percentile_unit="us")])
        self.assertIn("| C: p99 latency at full load | 8.5 ms | **1 ms** (8.50×", self.generate("tables\n* | *p99*"))

    def test_a_selector_can_wait_for_the_next_run(self) -> None:
        save("a.json", rounds("artillery", 1))
        self.assertIn("does not have these rows", self.generate("tables\nif measured: Reads"))
        self.assertIn("| Puts | 1 ops/s |", self.generate("tables\nif measured: Reads\nif measured: Writes"))

    def test_names_stay_text(self) -> None:
        save("a.json", rounds("artillery", 1, measure=f"a|*b*\n{END}"))
        self.assertIn("| a&#124;&#42;b&#42;&#92;x0a&#60;!--", self.generate("figures\n*"))
        self.output(PROGRAM, "check", ".", "page.md")

    def test_a_wrong_marker_changes_nothing(self) -> None:
        save("a.json", rounds("artillery", 1))
        for marker, message in [("tables\nWrites\nReads", "no row matches 'Reads"), ("plots", "unknown kind"),
                                ("figures\n* | * | artillery | etcd", "no row matches '* | * | etcd'"),
                                ("figures\nworst", "the marker selects nothing"),
                                ("run -->\n<!-- results: run", f"{END} is missing")]:
            text = self.generate(marker, code=1)
            self.assertIn(f"page.md:2: {message}", text)
            self.assertIn("\nold\n", text)

    def test_only_one_plain_run_is_published(self) -> None:
        save("a.json", rounds("artillery", 1))
        for context, message in [({"commit": "ff"}, "commits 1234abcd and ff"), ({"commit": "f-dirty"}, "committed"),
                                 ({"optimization": "-O2 -flto"}, "not plain -O2"),
                                 ({"settings": {"file_system": "tmpfs"}}, "not on a disk"),
                                 ({"machine": "other"}, "different machines"), ({"error_message": "x"}, "incomplete")]:
            save("b.json", rounds("etcd", 1), **context)
            self.assertIn(message, self.generate("run", code=1))


class PublishedFiles(unittest.TestCase):
    def test_they_follow_the_rules_of_the_published_run(self) -> None:
        rates = collections.Counter()
        for path in (ROOT / "bench/published").glob("*.json"):
            saved = json.loads(path.read_bytes())
            for row in saved["benchmarks"]:
                settings = saved["context"]["settings"] | row.get("settings", {})
                self.assertIn("file_system", settings, row)
                if row["unit"] != "ops/s":
                    continue
                rates[row["measure"], row["system"]] += 1
                self.assertGreaterEqual(float(settings["seconds"]), 5, row)
                self.assertGreaterEqual(int(settings.get("records", 100_000)), 100_000, row)
                self.assertRegex(row["guarantees"], r"^Writes wait for \d of \d servers, (after|without) fsync\. "
                                                    r"Reads are (not )?linearizable\.$")
                self.assertFalse("Durable" in row["measure"] and "without fsync" in row["guarantees"], row)
        self.assertGreaterEqual(min(rates.values()), 5)


@unittest.skipUnless(shutil.which("git"), "there is no git")
class DevBench(InScratchFolder):
    def setUp(self) -> None:
        super().setUp()
        for name, content in {
                ".gitignore": "build\n", "README.md": "", "bench/RESULTS.md": f"<!-- results: tables\n*\n-->{END}",
                "bench/mock.py": BENCHMARK, "bench/published/run.txt": "# comment\n\none mock A\ntwo mock B\n",
                "build/release/CMakeCache.txt": "CMAKE_CXX_COMPILER:STRING=git\nCMAKE_CXX_FLAGS:STRING=\n"
                                                "CMAKE_CXX_FLAGS_RELWITHDEBINFO:STRING=-O2 -g1 -DNDEBUG\n"}.items():
            Path(name).parent.mkdir(parents=True, exist_ok=True)
            Path(name).write_text(content)
        Path("bench/mock.py").chmod(0o755)
        for words in ("init", "add .", "-c user.name=test -c user.email=test@localhost commit -m start"):
            self.output("env", "GIT_CONFIG_GLOBAL=/dev/null", "git", "-c", "maintenance.auto=false", *words.split())

    def bench(self, *words: str, code: int = 0) -> str:
        return self.output("bash", "-c", DEV, str(ROOT), PROGRAM, *words, code=code)

    def test_a_run_is_saved_and_judged(self) -> None:
        self.assertIn("MISSED (5 ops/s)", self.bench("mock", "--", "A", code=1))
        saved = json.loads(Path("build/results/mock.json").read_bytes())
        self.assertEqual(saved["context"]["commit"], self.output("git", "rev-parse", "--short=8", "HEAD").strip())
        self.assertEqual(saved["benchmarks"][0]["real_time"], 250e6)

    def test_the_published_run_continues_after_a_failure_and_resumes(self) -> None:
        Path("build/break-A").touch()
        self.assertIn("these failed: one.", self.bench("--publish", code=1))
        self.assertFalse(list(Path("bench/published").glob("*.json")))
        Path("build/break-A").rename("build/break-B")
        self.assertRegex(self.bench("--publish"), r"two +\d+ s  kept")
        self.assertIn("| A | 5 ops/s |\n| B | 5 ops/s |", Path("bench/RESULTS.md").read_text())

    def test_a_dirty_tree_is_refused(self) -> None:
        Path("new.cpp").touch()
        self.assertIn("must belong to a commit", self.bench("--publish", code=1))


unittest.main()
