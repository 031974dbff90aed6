"""A release of the chart 0.3 upgrades, although its default memory settings exceed the pod's limit."""

from pods import CHART, ROOT, require, shell
from release import Release, refused

RELEASED_COMMIT = "0a508c66"


class Upgrade(Release):
    def the_chart_and_the_image_are_upgraded(self):
        old = list(self.kubelet.running().values())
        self.wait_until_reported(ready=3)
        with refused("upgrade with pods=3 first"):
            self.upgrade("pods=1")
        require("WARNING: the memory settings exceed" in self.upgrade("image=artillery:test"), "helm does not warn")
        self.kubelet.update_config_maps()
        self.watch_disruption(lambda: all(pod.has_ended for pod in old))
        self.wait_until_ready()
        with refused("exceed the pod's limit"):
            self.upgrade("memoryMax=300M")

    def the_cluster_shrinks_to_one_pod(self):
        self.scale(1)
        self.require_size(1)

    def play(self, released_command):
        chart = self.plane.site.folder / "released-chart"
        chart.mkdir()
        shell(f"git -c safe.directory={ROOT} -C {ROOT} archive {RELEASED_COMMIT}:{CHART.relative_to(ROOT)}"
              f" | tar -x -C {chart}")
        self.namespace.helm("template", "shop", CHART, f"--values={chart}/values.yaml", "--set=image=released")
        self.plane.site.add_image("released", released_command)
        self.install(3, "--set=image=released,chains=8", chart=chart)
        self.wait_until_ready()
        self.load.add_ballast()
        self.take_under_load(self.the_chart_and_the_image_are_upgraded, self.the_cluster_shrinks_to_one_pod)
        self.finish()
