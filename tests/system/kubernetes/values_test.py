#!/usr/bin/python3
"""The chart refuses wrong values, and names the cause. This needs only helm."""

import re
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
from pods import CHART, ROOT, find_program  # noqa: E402

HELM = find_program("helm")
REFUSALS = {
    "image=": "image is not set",
    "pods=2": "pods",
    "pod=5": "pod",
    "engine=lmdb": "rocksdb",
    "chains=17": "17 chains with 3 copies need 4, but pods is 3",
    "chains=6,copies=4": "6 chains with 4 copies need 4, but pods is 3",
    "chains=6,pods=4,voters=5": "5 voters need as many, but pods is 4",
    "pods=5,copies=5": "one chain has as many copies as voters",
    "etcd.endpoints={https://etcd:2379}": "set etcd.tlsSecret",
    "etcd.endpoints={http://etcd:2379},etcd.tlsSecret=etcd": "write https://",
    "etcd.tlsSecret=etcd": "etcd.endpoints is empty",
    "replicasMin=3": "lower replicasMin",
    "extraArgs={--expect=5}": "which the chart sets",
}


def render(values, name="shop"):
    return subprocess.run([HELM, "template", name, CHART, "--set=image=artillery:test", f"--set={values}"],
                          capture_output=True, text=True, check=False)


class Values(unittest.TestCase):
    def test_wrong_values_are_refused_with_their_cause(self):
        for values, cause in REFUSALS.items():
            with self.subTest(values):
                done = render(values)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(cause, done.stderr)

    def test_a_name_that_no_service_can_have_is_refused(self):
        self.assertIn("cannot name a service", render("pods=3", name="1.shop").stderr)

    def test_scaling_changes_only_the_number_of_pods(self):
        few, many = (render(f"chains=16,pods={pods}").stdout for pods in (3, 100))
        self.assertIn("replicas: 3\n", few)
        self.assertEqual(few.replace("replicas: 3\n", "replicas: 100\n"), many)

    def test_the_chart_has_the_version_of_the_library(self):
        header = (ROOT / "include/artillery/version.hpp").read_text()
        version = ".".join(re.findall(r"^#define ARTILLERY_VERSION_[A-Z]+ (\d+)$", header, re.M))
        self.assertIn(f"version: {version}\n", (CHART / "Chart.yaml").read_text())


if __name__ == "__main__":
    if not HELM:
        print("skipped: this machine has no helm")
        sys.exit(77)
    unittest.main()
