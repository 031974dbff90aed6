"""A wrong value stops all pods. Its correction reaches them only after the step that the chart's notes name."""

from pods import MISSING_IMAGE, require, wait_until
from release import Release


class Stuck(Release):
    def images(self):
        pods = self.kubelet.running()
        return len(pods) == self.count and [pods[name].container["image"] for name in sorted(pods)]

    def the_correction_reaches_only_the_last_pod(self):
        notes = self.upgrade("image=artillery:test")
        require(f"kubectl delete pod -n {self.name} " in notes, f"the notes name no way out: {notes}")
        wait_until("the last pod is replaced", lambda: self.images() == [MISSING_IMAGE] * 2 + ["artillery:test"])

    def the_old_pods_are_deleted(self):
        # kubectl's own wait can hang if a new pod of the same name appears at once.
        self.namespace.kubectl("delete", "pod", "shop-0", "shop-1", "--wait=false")
        wait_until("all pods are replaced", lambda: self.images() == ["artillery:test"] * 3)
        self.wait_until_ready()
        self.load.add_ballast()

    def play(self):
        self.install(3, f"--set=image={MISSING_IMAGE}")
        wait_until("all pods exist", self.images)
        self.take(self.the_correction_reaches_only_the_last_pod)
        self.take(self.the_old_pods_are_deleted)
        self.finish()
