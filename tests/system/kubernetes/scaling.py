"""A release grows from one pod and shrinks again, under a checked load."""

from pods import require, wait_until
from release import SCRIPT, Release, refused


class Scaling(Release):
    def scale_by_kubectl(self, count):
        self.namespace.kubectl("scale", "statefulset/shop", f"--replicas={count}")

    def change_size(self, size):
        old = list(self.kubelet.running().values())
        self.wait_until_reported(ready=self.count)
        self.upgrade(f"pods={size},copies={size},voters={size}")
        wait_until("the rollout has ended", lambda: all(pod.has_ended for pod in old))
        self.wait_until_scaled(size)
        self.require_size(size)

    def one_pod_starts(self):
        self.install(1)
        self.wait_until_scaled(1)
        self.load.add_ballast()

    def the_only_pod_restarts(self):
        self.restart(0)

    def it_grows_to_four_pods(self):
        self.scale(4)
        self.require_size(3)

    def it_shrinks_to_one_pod(self):
        self.scale(1)
        self.require_size(1)

    def kubectl_brings_kept_volumes_back(self):
        self.scale_by_kubectl(3)
        self.wait_until_scaled(3)
        self.require_size(3)

    def the_first_pod_loses_its_volume(self):
        """The values still say that there is one pod."""
        self.lose_volume(0)

    def scaling_too_far_is_reported(self):
        surplus = self.pod(2)
        surplus.may_fail = True
        self.scale_by_kubectl(2)
        wait_until("the surplus pod has ended", lambda: surplus.has_ended)
        require("nothing was handed over" in "".join(surplus.events), f"its events are {surplus.events}")
        with refused("keep all volumes"):
            self.pod(0).execute(*SCRIPT, "wait", "0")
        self.kubectl_brings_kept_volumes_back()

    def kubectl_shrinks_it_to_one_pod(self):
        self.scale_by_kubectl(1)
        self.wait_until_scaled(1)
        self.require_size(1)

    def it_grows_with_new_volumes(self):
        for ordinal in (1, 2, 3):
            self.namespace.ask("DELETE", f"persistentvolumeclaims/state-shop-{ordinal}")
        self.plane.add_volumes(3)
        self.scale(3, "--force-conflicts")  # kubectl owns the number of pods
        self.require_size(3)

    def it_gets_five_copies_and_voters(self):
        self.change_size(5)

    def it_returns_to_three(self):
        self.change_size(3)

    def play(self):
        self.take(self.one_pod_starts)
        self.take_under_load(
            self.the_only_pod_restarts, self.it_grows_to_four_pods, self.it_shrinks_to_one_pod,
            self.the_only_pod_restarts, self.kubectl_brings_kept_volumes_back, self.the_first_pod_loses_its_volume,
            self.scaling_too_far_is_reported, self.kubectl_shrinks_it_to_one_pod, self.the_only_pod_restarts,
            self.it_grows_with_new_volumes, self.it_gets_five_copies_and_voters, self.it_returns_to_three)
        self.finish()
