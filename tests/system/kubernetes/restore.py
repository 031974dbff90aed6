"""Follows the guide: a backup is restored into a new release, and a program's sidecar reads it."""

import re

import yaml

from pods import ROOT, require, shell, wait_until
from release import SCRIPT, Release, refused

# The pods of the restored release, its chains, and the pods that restore a part.
TARGETS = {"spares": (3, 1, 1), "root": (4, 18, 2), "etcd": (3, 6, 1)}


class Restore(Release):
    def waiting_pod(self, ordinal, other_than=None):
        def found():
            pod = self.kubelet.running().get(f"shop-{ordinal}")
            return pod not in (None, other_than) and "waiting for a backup" in pod.log.read_text() and pod

        return wait_until("the pod waits for a backup", found)

    def upload(self, pod):
        """Stands in for `kubectl cp`."""
        target = pod.volumes["state"] / "upload"
        shell(f"rm -rf {target}; cp -r {self.backup} {target}; chown -R 10001 {target}")
        return target

    def a_release_is_backed_up_and_lost(self):
        self.install(3)
        self.wait_until_ready()
        self.load.add_ballast()
        self.pod(0).execute("artillery", "put", "limit", "100")
        self.pod(0).execute("artillery", "backup", "/var/lib/artillery/monday", "--all")
        self.backup = self.pod(0).volumes["state"] / "monday"
        self.uninstall()
        self.namespace.ask("DELETE", "persistentvolumeclaims")

    def an_incomplete_backup_is_refused(self):
        pods, chains, _ = TARGETS[self.variant]
        prefix = ",etcd.prefix=/restored/" if self.variant == "etcd" else ""
        self.install(pods, f"--set=restore=true,chains={chains}{prefix}")
        pod = self.waiting_pod(0)
        shell(f"find {self.upload(pod)} -type f -exec truncate --size=-100 {{}} +")
        with refused("nothing was restored"):
            pod.execute(*SCRIPT, "restore")
        pod.kill()
        self.waiting_pod(0, other_than=pod)

    def the_backup_is_restored(self):
        for ordinal in range(TARGETS[self.variant][2]):
            pod = self.waiting_pod(ordinal)
            self.upload(pod)
            pod.execute(*SCRIPT, "restore")
        self.wait_until_ready()
        self.wait_until_whole()
        self.load.check_all()

    def a_sidecar_serves(self):
        guide = (ROOT / "docs/operating/kubernetes.md").read_text()
        spec = yaml.safe_load(re.search(r"```yaml\n(.*?)```", guide, re.S)[1])
        self.namespace.ask("POST", "pods?fieldValidation=Strict",
                           {"metadata": {"name": "program", "labels": {"app": "program"}}, "spec": spec})
        pod = wait_until("the sidecar runs", lambda: self.kubelet.running().get("program"))
        require(pod.container in pod.spec.get("initContainers", []), "the sidecar does not outlive the program")
        require(pod.container["startupProbe"]["httpGet"] == pod.container["readinessProbe"]["httpGet"],
                "the program starts before the sidecar is ready")
        wait_until("the sidecar is ready", lambda: self.kubelet.running() and pod.is_ready)
        reply = pod.execute("bash", "-c", r"exec 3<>/dev/tcp/127.0.0.1/6379; printf 'GET limit\r\n' >&3; "
                                          "timeout 60 head -2 <&3")
        require(reply.split() == ["$3", "100"], f"the sidecar answers {reply}")
        self.namespace.ask("DELETE", "pods/program")
        self.wait_until_ready(without=[pod])

    def a_restart_restores_nothing(self):
        self.restart(0)
        with refused("does not wait for a backup"):
            self.pod(0).execute(*SCRIPT, "restore")

    def a_lost_volume_restores_nothing(self):
        self.lose_volume(0)

    def play(self):
        for step in (self.a_release_is_backed_up_and_lost, self.an_incomplete_backup_is_refused,
                     self.the_backup_is_restored):
            self.take(step)
        self.take_under_load(self.a_sidecar_serves, self.a_restart_restores_nothing,
                             self.a_lost_volume_restores_nothing)
        self.finish()
