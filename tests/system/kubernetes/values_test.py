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
    "chains=17": "17 shards with 3 copies need 4, but pods is 3",
    "chains=6,copies=4": "6 shards with 4 copies need 4, but pods is 3",
    "chains=6,pods=4,voters=5": "5 voters need as many, but pods is 4",
    "pods=5,copies=5": "one chain has as many copies as voters",
    "etcd.endpoints={https://etcd:2379}": "set etcd.tlsSecret",
    "etcd.endpoints={http://etcd:2379},etcd.tlsSecret=etcd": "write https://",
    "etcd.tlsSecret=etcd": "etcd.endpoints is empty",
    "replicasMin=3": "lower replicasMin",
    "extraArgs={--expect=5}": "which the chart sets",
    "extraArgs={--shards=12}": "set the value shards",
    "extraArgs={--shards}": "set the value shards",
    "extraArgs={--shards 12}": "set the value shards",
    "extraArgs={--chains=12}": "set the value shards",
    "shards=0": "shards",
    "shards=17": "17 shards with 3 copies need 4, but pods is 3",
    "shards=17,pods=1": "but shards is 17",
    "shards=8,memoryMax=256M": "by 128 MiB",
    "shards=4,chains=1": "shards is 4, but its older name chains is 1",
    "shards=1,chains=4": "shards is 1, but its older name chains is 4",
    "memoryMax=3 GB of RAM": "memoryMax",
    "memoryMax=0.0G": "memoryMax",
    "resources.limits.memory=3 GiB": "invalid amount of memory",
    "resources.limits.memory=3 Gi": "invalid amount of memory",
}


def render(values, name="shop", chart=CHART):
    return subprocess.run([HELM, "template", name, chart, "--set=image=artillery:test", f"--set={values}"],
                          capture_output=True, text=True, check=False)


def notes(values):
    """`helm template` omits the notes, and `helm install --dry-run` may contact a cluster."""
    with tempfile.TemporaryDirectory() as folder:
        chart = shutil.copytree(CHART, pathlib.Path(folder, "chart"))
        (chart / "templates/notes.yaml").write_text('notes: {{ include "artillery/templates/NOTES.txt" . | quote }}')
        return output_of(HELM, "template", "shop", chart, "--show-only=templates/notes.yaml",
                         f"--set=image=artillery:test,{values}")


def upgrade(installed, values):
    """Renders the chart as if the cluster had the StatefulSet `installed`. `helm template` itself finds none."""
    with tempfile.TemporaryDirectory() as folder:
        chart = shutil.copytree(CHART, pathlib.Path(folder, "chart"))
        (chart / "installed.json").write_text(json.dumps(installed))
        checks = chart / "templates/checks.yaml"
        checks.write_text(re.sub(r':= lookup .*? }}', ':= .Files.Get "installed.json" | fromJson }}',
                                 checks.read_text()))
        return render(values, chart=chart)


def stateful_set(recorded_shards, args):
    fixed = json.dumps({"chains": str(recorded_shards)})
    return {"metadata": {"annotations": {"artillery/fixed": fixed}},
            "spec": {"replicas": 3, "template": {"spec": {"containers": [{"name": "agent", "args": args}]}}}}


class Values(unittest.TestCase):
    def test_wrong_values_are_refused_with_their_cause(self):
        for values, cause in REFUSALS.items():
            with self.subTest(values):
                done = render(values)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(cause, done.stderr)

    def test_a_name_that_no_service_can_have_is_refused(self):
        self.assertIn("cannot name a service", render("pods=3", name="1.shop").stderr)

    def test_shards_and_its_older_name_give_the_same_release(self):
        common = "pods=6,restore=true,"
        sharded = render(common + "shards=20").stdout
        for text in ("- --chains=20\n", "chains = 20\n", 'HAS_TABLE, value: "yes"', 'CHAINS, value: "20"',
                     'RESTORE_PARTS, value: "2"', 'PODS_MIN, value: "4"', r'\"chains\":\"20\"'):
            self.assertIn(text, sharded)
        for values in ("chains=20", "shards=20,chains=20"):
            self.assertEqual(render(common + values).stdout, sharded)
        self.assertIn('HAS_TABLE, value: ""', render("pods=3").stdout)

    def test_an_upgrade_keeps_the_number_of_shards_that_the_agents_have(self):
        for recorded, args in ((4, ["--chains=4"]), (1, ["--shards=4"]), (1, ["--shards", "4"])):
            with self.subTest(args):
                installed = stateful_set(recorded, args)
                for values in ("shards=4", "chains=4"):
                    self.assertEqual(upgrade(installed, values).returncode, 0)
                self.assertIn("shards cannot change from '4' to '1'", upgrade(installed, "pods=3").stderr)

    def test_sizes_are_read_as_the_agent_reads_them(self):
        with_unit = ("3G", "3 GiB", "3GB", "3 gi", "3072 MiB", "3145728k", "3.0 G", "0.0029296875 TiB")
        cases = [f"memoryMax={size}" for size in with_unit]
        cases += [f"extraArgs={{--history-bytes-max={size}}}" for size in (*with_unit, "3_072M", "3221225472")]
        cases += ["extraArgs={--state-memory-max,1.5 GiB,--history-bytes-max,1536M,--threads=2}"]
        for values in cases:
            with self.subTest(values):
                self.assertIn("limit of 2Gi by 1152 MiB", render(values).stderr)
        self.assertIn("- --memory-max=1.5 GiB\n", render("memoryMax=1.5 GiB").stdout)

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
