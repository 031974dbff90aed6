"""Compares result files with `artillery bench report`."""
import json
import unittest
from pathlib import Path

from result_files import PROGRAM, InScratchFolder, rounds, save


class Report(InScratchFolder):
    def report(self, *words: str, code: int = 0) -> str:
        return " ".join(self.output(PROGRAM, "bench", "report", *words, code=code).split())

    def test_a_ratio_is_the_quotient_of_the_printed_medians_with_the_range_of_the_rounds(self) -> None:
        text = self.report(save("a", rounds("etcd", 500, 4000, 1500) + rounds("artillery", 1000, 2000, 3000)))
        self.assertIn("artillery 2,000 ops/s 3 rounds: 1,000 to 3,000; 1.33× etcd (tie: 0.50 to 2.00) etcd 1,500", text)
        self.assertNotIn("warning", text)
        text = self.report(save("a", rounds("etcd", 10, 20) + rounds("artillery", 30, 40, 50)))
        self.assertIn("2.67× etcd (1.50 to 5.00)", text)  # the rounds do not correspond
        text = self.report(save("a", rounds("etcd", 1004, unit="ms") + rounds("artillery", 9000, unit="ms")))
        self.assertIn("artillery 9 s 9.00× etcd etcd 1 s", text)

    def test_runs_that_overlap_in_time_get_a_warning(self) -> None:
        files = [save(name, rounds("etcd", 100), measured={"from": start, "until": start + 5})
                 for name, start in [("a", 10), ("b", 15), ("c", 19.5)]]
        self.assertNotIn("warning", self.report(*files[:2], "--merge"))
        self.assertIn("warning: b and c overlap in time", self.report(*files, "--merge"))

    def test_runs_with_other_guarantees_or_without_a_disk_get_a_warning(self) -> None:
        files = save("a", rounds("etcd", 1, guarantees="three")), save("b", rounds("etcd", 1, guarantees="two"))
        self.assertIn("a and b differ in guarantees (three and two). Unless", self.report(*files, "--merge"))
        self.assertIn("no write was durable", self.report(save("a", rounds("x", 1), settings={"file_system": "tmpfs"})))

    def test_targets(self) -> None:
        for ours, theirs, target, verdict in [
                ([2, 3, 4], [1], {"at_least": 3, "of": "etcd"}, "at least 3.00× etcd: met"),
                ([2, 3, 4], [1], {"at_least": 3, "of": "etcd", "in_every_round": True}, "MISSED (2.00×)"),
                ([2, 4], [], {"at_most": 2}, "at most 2 ops/s: MISSED (3 ops/s)"),
                ([0], [0], {"at_most": 0.5, "of": "etcd"}, ": met"),
                ([1], [0], {"at_most": 2, "of": "etcd"}, ": MISSED")]:
            rows = rounds("artillery", *ours, targets=[target]) + rounds("etcd", *theirs)
            self.assertIn(verdict, self.report(save("a", rows)))

    def test_incomplete_rounds_are_shown_and_do_not_count(self) -> None:
        rows = rounds("artillery", 10) + rounds("artillery", 9000, error_message="timeout", failed=7)
        rows += rounds("etcd", 5, error_occurred=True, targets=[{"at_least": 1}])
        text = self.report(save("a", rows, error_message="interrupted"))
        self.assertIn("artillery 10 ops/s 7 failed operations; 1 of 2 rounds incomplete: timeout", text)
        self.assertIn("etcd no result target at least 1 ops/s: MISSED (incomplete)", text)
        self.assertIn("warning: a is incomplete: interrupted", text)

    def test_a_build_without_optimization_gets_a_warning(self) -> None:
        self.assertIn("without optimization", self.report(save("a", rounds("artillery", 1), optimization="-O0")))

    def test_the_generator_is_ruled_out_only_if_all_rounds_say_so(self) -> None:
        known = rounds("etcd", 1, generator_limited=False)
        for rows, is_ruled_out in [(known + known, True), (known + rounds("etcd", 1), False)]:
            self.report(save("a", rows), "--html", "page")
            self.assertEqual("was not the limit" in Path("page").read_text(), is_ruled_out)

    def test_files_are_merged_only_on_request(self) -> None:
        files = save("a", rounds("artillery", 10)), save("b", rounds("artillery", 30))
        self.assertIn("artillery (b) 30 ops/s 3.00× artillery (a)", self.report(*files))
        self.assertIn("artillery 20 ops/s 2 rounds", self.report(*files, "--merge"))

    def test_points_of_two_files_form_one_curve_only_on_request(self) -> None:
        files = save("a", rounds("etcd", 10, offered_rate=10)), save("b", rounds("etcd", 20, offered_rate=20))
        self.assertIn("20 offered etcd (b) 20", self.report(*files))
        self.assertIn("20 offered etcd 20", self.report(*files, "--merge"))
        newer = save("c", rounds("etcd", 10, offered_rate=10), commit="ff")
        self.assertIn("20 offered etcd (a) 20", self.report(*files, newer, "--merge"))

    def test_unlike_runs_are_never_merged(self) -> None:
        save("a", rounds("artillery", 10))
        for context, difference in [({"commit": "ff"}, "commit (1234abcd and ff)"), ({"machine": "other"}, "machine"),
                                    ({"settings": {"clients": 4}}, "clients (unknown and 4)")]:
            text = self.report("a", save("b", rounds("artillery", 30), **context), "--merge")
            self.assertIn("artillery (b) 30 ops/s", text)
            self.assertIn(f"differ in {difference}", text)
        text = self.report(save("c", rounds("etcd", 1, guarantees="fsync") + rounds("etcd", 9, guarantees="none")))
        self.assertIn("etcd #2 9 ops/s", text)
        self.assertIn("several units", self.report("a", save("d", rounds("etcd", 1, unit="MB/s"))))

    def test_output_of_google_benchmark_with_a_byte_order_mark(self) -> None:
        rows = [{"name": name, "run_name": name, "aggregate_name": aggregate, "real_time": time, "time_unit": "ns"}
                for name, aggregate, time in [("sort", None, 1000), ("sort", None, 2000), ("sort", "median", 1500),
                                              ("find", "mean", 9), ("find", "median", 7)]]
        Path("a").write_text(json.dumps({"context": {"executable": "./mine"}, "benchmarks": rows}), "utf-8-sig")
        self.assertIn("sort mine 1.5 µs 2 rounds: 1 µs to 2 µs find mine 7 ns", self.report("a"))

    def test_counters_of_google_benchmark_need_not_be_finite(self) -> None:
        row = {"name": 'is "NaN', "real_time": 7, "time_unit": "ns", "errors": float("nan"), "rate": float("-inf")}
        Path("a").write_text(json.dumps({"benchmarks": [row]}))
        self.assertIn('is "NaN benchmark 7 ns', self.report("a"))
        self.assertIn("'value' must be", self.report(save("b", rounds("etcd", float("nan"))), code=1))

    def test_names_cannot_control_the_terminal(self) -> None:
        self.assertIn(r"a\x1b[2J\x0ab", self.report(save("a", rounds("a\x1b[2J\nb", 1))))

    def test_errors_name_the_file_and_the_row(self) -> None:
        for wrong, message in [({"value": "1"}, "'value' must be a number"), ({"value": 1e300}, "'value' must be from"),
                               ({"better": "up"}, "'better'"), ({"system": ""}, "'system'"),
                               ({"failed": -1}, "'failed'"), ({"percentiles": {"p99": 1}}, "'p99'"),
                               ({"percentiles": dict.fromkeys(range(33), 1)}, "'percentiles'"),
                               ({"settings": {"x": [[]]}}, "'x'"), ({"targets": [3]}, "'targets'")]:
            save("a", rounds("etcd", 1) + rounds("etcd", 1, **wrong))
            self.assertIn(f"a, row 2: {message}", self.report("a", "--html", "page", code=1))
        for content, message in [("", "the file is empty"), ("{", "invalid JSON"),
                                 ("[" * 9999 + "]" * 9999, "there is no array"),
                                 ('{"benchmarks": []}', "there are no rows")]:
            Path("a").write_text(content)
            self.assertIn(f"a: {message}", self.report("a", "--html", "page", code=1))
        self.assertIn("absent", self.report("absent", code=1))
        self.assertIn("more than 64", self.report(save("a", [rounds(str(n), 1)[0] for n in range(65)]), code=1))
        self.assertFalse(Path("page").exists())

    def test_wrong_command_lines(self) -> None:
        save("a", rounds("etcd", 1))
        self.assertIn("names a result file", self.report("a", "--html", "./a", code=2))
        self.assertIn("names a result file", self.report("--html", "b.json", "a", code=2))
        self.assertIn("--clients", self.output(PROGRAM, "bench", "--clients", "2", "report", "a", code=2))
        self.assertNotIn("the commands are", self.output(PROGRAM, "bench", "--clients", "x", code=2))


unittest.main()
