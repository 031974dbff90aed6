"""An installed chart, driven by the real helm and kubectl. Each play derives from it, and adds its steps."""

import contextlib
import json
import time

from control_plane import ETCD
from kubelet import Kubelet
from load import Load
from pods import CHART, Failure, output_of, require, wait_until

VARIANTS = {
    "spares": "zones=podLabel",
    "root": "chains=6,zones=nodeLabel",
    "etcd": f"chains=6,etcd.endpoints={{{ETCD}}},etcd.tlsSecret=etcd",
}
SCRIPT = ("bash", "/etc/artillery/script/pod.sh")


@contextlib.contextmanager
def refused(cause):
    try:
        yield
    except Failure as refusal:
        require(cause in str(refusal), f"expected '{cause}', but: {refusal}")
    else:
        raise Failure(f"expected the refusal '{cause}'")


class Release:
    def __init__(self, plane, name, variant):
        self.plane, self.name, self.variant = plane, name, variant
        self.namespace = plane.add_namespace(name)
        self.kubelet = Kubelet(plane.site, self.namespace)
        self.load = Load(self.kubelet)
        self.count = 0
        site = self.plane.site
        key = site.folder / f"{name}.key"
        output_of(site.folder / "image/artillery", "key", "generate", key)
        self.namespace.kubectl("create", "secret", "generic", "artillery-key", f"--from-file=key={key}")
        self.namespace.kubectl("create", "secret", "generic", "etcd", f"--from-file=ca.crt={site.certificate}",
                               f"--from-file={site.certificate}", f"--from-file={site.private_key}")

    # --- what can be seen ---

    def pod(self, ordinal):
        return self.kubelet.running()[f"shop-{ordinal}"]

    def ask(self, *words, at=0):
        return json.loads(self.pod(at).execute("artillery", *words, "--format=json"))

    def names_of(self, ids):
        names = {each["id"]: each["name"] for each in self.ask("members", "--all")}
        return {names.get(each, each) for each in ids}

    def chains(self):
        """Returns the pods of each chain with the users' data."""
        status = self.ask("status")
        names = {each["id"]: each["name"] for each in self.ask("members", "--all")}
        chains = ([each["replicas"] for each in status["chains"]["chains"]] if "chains" in status
                  else [[each["id"] for each in status["chain"]["replicas"]]])
        return [{names.get(each, each) for each in chain} for chain in chains]

    def holders(self):
        return set().union(*self.chains())

    def wait_until_ready(self, without=()):
        def is_ready():
            require(not self.load.problem, self.load.problem)
            pods = self.kubelet.running().values()
            return len(pods) == self.count and all(pod.is_ready and pod not in without for pod in pods)

        wait_until(f"{self.count} pods are ready", is_ready)

    def wait_until_whole(self):
        self.pod(0).execute("artillery", "can-stop", "--wait", "--timeout=2m")

    def watch_disruption(self, until):
        def is_over():
            serving = [pod for pod in self.kubelet.running().values() if pod.is_ready and not pod.stopping.is_set()]
            require(len(serving) >= self.count - 1, f"only {[pod.name for pod in serving]} serve")
            return until()

        wait_until("the pods are replaced", is_over)

    def wait_until_reported(self, ready):
        def status():
            return self.namespace.ask("GET", "statefulsets/shop", group="apis/apps/v1")["status"]

        wait_until(f"the StatefulSet reports {ready} ready pods", lambda: status().get("readyReplicas", 0) == ready)

    def show_status(self):
        """The logs do not show the views of many chains, or their moves."""
        print(f"---- load: {self.load.problem or 'no problem'}")
        for pod in list(self.kubelet.pods.values()):
            with contextlib.suppress(Failure):
                print(f"---- status of {pod.name}", pod.execute("artillery", "status", "--format=json"), sep="\n")

    def voters(self):
        return self.names_of(each["id"] for each in self.ask("status")["chain"].get("voters", []))

    def require_size(self, size):
        pods = self.kubelet.running().keys()
        for each in self.chains() + ([] if self.variant == "etcd" else [self.voters()]):
            require(len(each) == size and each <= pods, f"expected {size} running pods, but found {each}")

    # --- what an operator does ---

    def install(self, count, *options, chart=CHART):
        self.plane.add_volumes(count + 7)
        self.namespace.helm("install", "shop", chart,
                            f"--set=image=artillery:test,pods={count},{VARIANTS[self.variant]}", *options)
        self.count = count

    def upgrade(self, values, *options):
        return self.namespace.helm("upgrade", "shop", CHART, "--reuse-values", f"--set={values}", *options)

    def scale(self, count, *options):
        staying = [self.pod(ordinal) for ordinal in range(min(count, self.count))]
        self.wait_until_reported(ready=self.count)
        self.upgrade(f"pods={count}", *options)
        self.wait_until_scaled(count)
        require(not any(pod.stopping.is_set() for pod in staying), "scaling has restarted a pod")

    def wait_until_scaled(self, count):
        self.count = count
        self.wait_until_ready()
        self.pod(0).execute(*SCRIPT, "wait", "120")

    def restart(self, ordinal):
        old = self.pod(ordinal)
        self.namespace.ask("DELETE", f"pods/{old.name}")
        self.wait_until_ready(without=[old])

    def lose_volume(self, ordinal):
        """As the guide says, one chain repairs itself at once, and many chains do so after a drain."""
        old, old_id = self.pod(ordinal), self.ask("status", at=ordinal)["id"]
        self.wait_until_whole()
        self.namespace.ask("DELETE", f"persistentvolumeclaims/state-{old.name}")
        old.kill()
        self.wait_until_ready(without=[old])
        if self.variant == "spares":
            wait_until("the lost vote has moved",
                       lambda: old_id not in [each["id"] for each in self.ask("status", at=2)["chain"]["voters"]])
        else:
            self.pod(2).execute("artillery", "drain", old_id, "--timeout=2m")
        self.wait_until_whole()

    def uninstall(self, is_graceful=False):
        """A graceful end can take a minute, since the last pods wait for `can-stop`."""
        for pod in self.kubelet.running().values():
            pod.may_fail = True  # the hook has lost its permissions
        self.namespace.helm("uninstall", "shop")
        if not is_graceful:
            for pod in self.kubelet.running().values():
                pod.kill()
        wait_until("the pods have ended", lambda: not self.kubelet.running())

    # --- playing ---

    def take(self, step):
        began, self.load.longest = time.monotonic(), 0.0
        try:
            step()
        except Failure:
            self.show_status()
            raise
        print(f"{time.monotonic() - began:5.1f} s  {self.name}: {step.__name__.replace('_', ' ')}; "
              f"longest request {self.load.longest:.1f} s", flush=True)

    def take_under_load(self, *steps):
        for step in steps:
            with self.load.running():
                self.take(step)

    def finish(self, is_graceful=False):
        self.load.check_all()
        self.uninstall(is_graceful)
        self.kubelet.close()
        print(f"{self.name}: {self.load.rounds} rounds, {len(self.load.written)} objects, none lost or stale; "
              f"{self.load.interrupted} requests ended with their pod")
