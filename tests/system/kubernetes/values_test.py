#!/usr/bin/python3
"""The chart refuses wrong values, and names the cause. This needs only helm."""

import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
from pods import CHART, ROOT, find_program, output_of  # noqa: E402

HELM = find_program("helm")
REFUSALS = {
    "image=": "image is not set",
    "pods=0": "pods",
    "pods=2": "or set it to 1",
    "pods=1,chains=17": "at most 16 replicas",
    "pods=1,replicasMin=2": "it has one copy",
    "memoryMax=2G": "exceed the pod's limit of 2Gi by 128 MiB",
    "memoryMax=256M,chains=8": "by 128 MiB",
    "memoryMax=256M,chains=8,pods=1": "by 128 MiB",
    "memoryMax=1500M,resources.limits.memory=1.5Gi": "by 92 MiB",
    "memoryMax=1900M,resources.limits.memory=2G": "exceed the pod's limit",
    "memoryMax=1900M,resources.limits.memory=2e9": "exceed the pod's limit",
    "memoryMax=1900M,resources.limits.memory=2000000000": "exceed the pod's limit",
    "engine=rocksdb,chains=4,extraArgs={--engine-cache,512M}": "by 128 MiB",
    "extraArgs={--history-bytes-max=1G,--state-memory-max=1G}": "by 128 MiB",
    "resources.limits.memory=2GB": "invalid amount of memory",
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


def notes(values):
    """`helm template` omits the notes, and `helm install --dry-run` may contact a cluster."""
    with tempfile.TemporaryDirectory() as folder:
        chart = shutil.copytree(CHART, pathlib.Path(folder, "chart"))
        (chart / "templates/notes.yaml").write_text('notes: {{ include "artillery/templates/NOTES.txt" . | quote }}')
        return output_of(HELM, "template", "shop", chart, "--show-only=templates/notes.yaml",
                         f"--set=image=artillery:test,{values}")


class Values(unittest.TestCase):
    def test_wrong_values_are_refused_with_their_cause(self):
        for values, cause in REFUSALS.items():
            with self.subTest(values):
                done = render(values)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(cause, done.stderr)

    def test_a_name_that_no_service_can_have_is_refused(self):
        self.assertIn("cannot name a service", render("pods=3", name="1.shop").stderr)

    def test_memory_settings_that_fit_are_accepted(self):
        for values in ("memoryMax=1920M", "memoryMax=256M,chains=8,pods=4", "memoryMax=9G,resources.limits=null",
                       "memoryMax=9G,engine=rocksdb", "chains=16"):
            with self.subTest(values):
                self.assertEqual(render(values).returncode, 0)

    def test_a_pod_requests_its_memory_limit_unless_the_values_have_a_request(self):
        for values, request in {"pods=3": "2Gi", "resources.limits.memory=8Gi": "8Gi", "resources.requests=null": "2Gi",
                                "resources.limits.memory=512Mi": "512Mi", "resources.requests.memory=1Gi": "1Gi",
                                "resources.limits=null": None, "resources=null": None}.items():
            with self.subTest(values):
                containers = map(json.loads, re.findall(r'resources: (\{["}].*)', render(values).stdout))
                self.assertEqual([each.get("requests", {}).get("memory") for each in containers], [request] * 2)

    def test_the_notes_warn_if_the_agent_plans_with_more_memory_than_the_pod_requests(self):
        for values, warns in {"pods=3": False, "resources.requests.memory=2048Mi": False,
                              "resources.requests.memory=1Gi,memoryMax=256M": False,
                              "resources.requests.memory=1Gi": True, "resources.limits=null": True}.items():
            with self.subTest(values):
                self.assertEqual("WARNING: the agent plans with" in notes(values), warns)

    def test_scaling_changes_only_the_number_of_pods(self):
        few, many = (render(f"chains=16,pods={pods}").stdout for pods in (1, 100))
        self.assertIn("replicas: 1\n", few)
        self.assertEqual(few.replace("replicas: 1\n", "replicas: 100\n").replace('  one-pod: "yes"\n', ""), many)

    def test_the_chart_has_the_version_of_the_library(self):
        header = (ROOT / "include/artillery/version.hpp").read_text()
        version = ".".join(re.findall(r"^#define ARTILLERY_VERSION_[A-Z]+ (\d+)$", header, re.M))
        self.assertIn(f"version: {version}\n", (CHART / "Chart.yaml").read_text())


if __name__ == "__main__":
    if not HELM:
        print("skipped: this machine has no helm")
        sys.exit(77)
    unittest.main()
