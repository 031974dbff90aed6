"""The life of a release under a checked load, by the real helm and kubectl."""

import concurrent.futures
import re

from pods import require, wait_until
from release import Release, refused

FIRST_PODS = {"shop-0", "shop-1", "shop-2"}


class LifeCycle(Release):
    def six_pods_start_at_once(self):
        self.install(6)
        self.wait_until_ready()
        self.load.add_ballast()
        if self.variant != "etcd":
            zones = {each["name"]: each["tags"]["zone"] for each in self.ask("members")}
            wait_until("each zone has a voter", lambda: {zones[each] for each in self.voters()} == {"a", "b", "c"})

    def a_rollout_replaces_one_pod_at_a_time(self):
        old = list(self.kubelet.running().values())
        if self.variant == "etcd":
            self.upgrade("engine=rocksdb")
        else:
            self.namespace.kubectl("rollout", "restart", "statefulset/shop")
        self.watch_disruption(lambda: all(pod.has_ended for pod in old))
        self.wait_until_ready()

    def two_nodes_are_drained_at_once(self):
        nodes = [self.pod(ordinal).spec["nodeName"] for ordinal in (0, 1)]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            drains = [pool.submit(self.namespace.kubectl, "drain", node, "--delete-emptydir-data", "--timeout=3m")
                      for node in nodes]
            self.watch_disruption(lambda: all(each.done() for each in drains))
        for each in drains:
            each.result()
        self.wait_until_ready()
        self.namespace.kubectl("uncordon", *nodes)

    def half_of_the_pods_are_scaled_away(self):
        if self.variant == "spares" and "shop-5" not in (voters := self.voters()):
            self.pod(0).execute("artillery", "chain", "replace", self._voter_in_zone_of(5, voters), "shop-5",
                                "--timeout=1m")
        require(self.holders() - FIRST_PODS, "the surplus pods hold nothing, so this step would show nothing")
        logged = len(self.pod(0).log.read_text())
        self.scale(3)
        self.wait_until_whole()
        # The events describe the only chain, or the root.
        for view in re.findall(r"chain_changed .*, replicas((?: [0-9a-f]{8})+)", self.pod(0).log.read_text()[logged:]):
            require(self.variant == "etcd" or len(view.split()) >= 2, f"the chain had only the replica{view}")
        self.require_size(3)

    def _voter_in_zone_of(self, ordinal, voters):
        zones = {each["name"]: each["tags"]["zone"] for each in self.ask("members")}
        return max(voters, key=lambda each: zones[each] == zones[f"shop-{ordinal}"])

    def retained_volumes_return_beside_a_new_pod(self):
        self.scale(7)
        if self.variant != "spares":
            wait_until("each pod holds a replica", lambda: len(self.holders()) == 7)

    def all_pods_are_deleted_at_once(self):
        old = list(self.kubelet.running().values())
        self.wait_until_whole()
        self.namespace.ask("DELETE", "pods")
        self.wait_until_ready(without=old)

    def all_nodes_lose_their_power(self):
        old = list(self.kubelet.running().values())
        for pod in old:
            pod.kill()
        self.wait_until_ready(without=old)

    def a_pod_loses_its_volume(self):
        self.lose_volume(int(min(self.voters() or FIRST_PODS).removeprefix("shop-")))

    def the_number_of_chains_cannot_change(self):
        with refused("shards cannot change from"):
            self.upgrade("chains=12")

    def play(self):
        self.take(self.six_pods_start_at_once)
        self.take_under_load(
            self.a_rollout_replaces_one_pod_at_a_time, self.two_nodes_are_drained_at_once,
            self.half_of_the_pods_are_scaled_away, self.retained_volumes_return_beside_a_new_pod,
            self.all_pods_are_deleted_at_once, self.all_nodes_lose_their_power, self.a_pod_loses_its_volume,
            self.the_number_of_chains_cannot_change)
        self.finish(is_graceful=True)
