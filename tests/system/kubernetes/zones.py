"""The real scheduler places the pods before and during the outage of a zone. No agent runs."""

import collections

from control_plane import ZONE
from pods import CHART, require, wait_until

COUNT = 7
UNREACHABLE = [{"key": "node.kubernetes.io/unreachable", "effect": each} for each in ("NoSchedule", "NoExecute")]


def play(plane):
    namespace = plane.add_namespace("zones")
    zone_of = {each["metadata"]["name"]: each["metadata"]["labels"][ZONE]
               for each in plane.ask("GET", "/api/v1/nodes")["items"]}

    def placed():
        pods = namespace.ask("GET", "pods")["items"]
        zones = {each["metadata"]["name"]: zone_of.get(each["spec"].get("nodeName")) for each in pods}
        return len(zones) == COUNT and all(zones.values()) and zones

    def taint(zone, taints):
        for node in zone_of:
            if zone_of[node] == zone:
                plane.ask("PATCH", f"/api/v1/nodes/{node}", {"spec": {"taints": taints}})

    plane.add_volumes(COUNT)
    namespace.helm("install", "shop", CHART, f"--set=image=artillery:test,pods={COUNT},chains=9,voters=5",
                   "--set=zones=nodeLabel")
    before = wait_until("all pods are placed", placed)
    require(sorted(collections.Counter(before.values()).values()) == [2, 2, 3], f"the zones are {before}")

    failed = before["shop-0"]
    lost = [name for name in before if before[name] == failed]
    taint(failed, UNREACHABLE)
    for name in lost:
        namespace.ask("DELETE", f"pods/{name}")  # it keeps terminating, as on an unreachable node
    for name in [*sorted(before.keys() - lost), *lost]:
        namespace.ask("DELETE", f"pods/{name}?gracePeriodSeconds=0")
        require(wait_until(f"{name} is placed again", placed)[name] != failed, f"{name} is in the failed zone")
    print(f"all {COUNT} pods are placed again while a zone is down")

    taint(failed, None)
    namespace.helm("uninstall", "shop")
    namespace.ask("DELETE", "pods?gracePeriodSeconds=0")
