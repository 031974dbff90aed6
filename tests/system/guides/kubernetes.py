"""A stand-in for kubectl. It runs the container of a StatefulSet on machines of namespaces, with a name server.

It shows that the manifest's names fit together, and that its command line, volumes and probes work. It does not show
that Kubernetes accepts the manifest.
"""

import contextlib
import http.client
import shlex
import shutil
import signal
import subprocess

import yaml

from machines import system, wait_until
from pages import Wrong

NAME_SERVER = "10.0.0.254"
DOMAIN = "default.svc.cluster.local"


def require(condition, text):
    if not condition:
        raise Wrong(f"kubectl: {text}")


def answers(address, port, path):
    with contextlib.closing(http.client.HTTPConnection(address, port, timeout=1)) as connection:
        try:
            connection.request("GET", path)
            return connection.getresponse().status == 200
        except OSError:
            return False


class Kubernetes:
    def __init__(self, lab):
        self.lab = lab
        self.folder = lab.scratch / "kubernetes"
        self.folder.mkdir()
        self.hosts = self.folder / "hosts"
        self.hosts.touch()
        self.pods = {}
        self.name = self.set = self.pod = self.container = None
        system(f"ip addr add {NAME_SERVER}/24 dev switch")
        self.name_server = subprocess.Popen(
            ["dnsmasq", "--keep-in-foreground", "--user=root", "--pid-file=", "--conf-file=/dev/null", "--no-resolv",
             "--no-hosts", "--local=/local/", "--local-ttl=5", f"--addn-hosts={self.hosts}"])

    def kubectl(self, machine, words):
        match words:
            case ["create", "secret", "generic", name, file] if file.startswith("--from-file="):
                (self.folder / name).mkdir()
                shutil.copy(machine.home / file.partition("=")[2], self.folder / name)
            case ["apply", "-f", file]:
                self.apply({each["kind"]: each for each in yaml.safe_load_all((machine.home / file).read_text())})
            case ["rollout", "status", name] if name == f"statefulset/{self.name}":
                for pod in self.pods.values():
                    self.wait_until_ready(pod)
            case ["rollout", "restart", name] if name == f"statefulset/{self.name}":
                for pod in reversed(list(self.pods)):
                    self.pods[pod].run("kill $container; wait $container")
                    self.pods[pod].lose()
                    self.wait_until_ready(self.start(pod))
            case ["exec", pod, "--", *command] if pod in self.pods:
                self.pods[pod].run(f"{shlex.join(command)} >>{machine.terminal}")
            case _:
                raise Wrong(f"the stand-in does not know: kubectl {shlex.join(words)}")

    def apply(self, objects):
        service, self.set = objects["Service"], objects["StatefulSet"]["spec"]
        self.name = objects["StatefulSet"]["metadata"]["name"]
        self.pod = self.set["template"]["spec"]
        (self.container,) = self.pod["containers"]
        for selector in (service["spec"]["selector"], self.set["selector"]["matchLabels"],
                         objects["PodDisruptionBudget"]["spec"]["selector"]["matchLabels"]):
            require(selector == self.set["template"]["metadata"]["labels"], f"{selector} does not select the pods")
        require(self.set["serviceName"] == service["metadata"]["name"], "serviceName does not name the service")
        require(service["spec"]["clusterIP"] == "None" and service["spec"]["publishNotReadyAddresses"],
                "the service's name would not have the addresses of pods that are not ready")
        require(self.set["podManagementPolicy"] == "Parallel", "the first pod would wait for the others for ever")
        for number in range(self.set["replicas"]):
            self.start(f"{self.name}-{number}")

    def mount(self, name, mount):
        """Returns the commands that give a pod one of its volumes."""
        secrets = {each["name"]: each["secret"] for each in self.pod["volumes"]}
        if secret := secrets.get(mount["name"]):
            source, options = self.folder / secret["secretName"], "bind,ro"
            require(source.is_dir(), f"there is no secret {secret['secretName']}")
            for file in source.iterdir():
                file.chmod(secret.get("defaultMode", 0o644))
        else:
            claims = [each["metadata"]["name"] for each in self.set["volumeClaimTemplates"]]
            require(mount["name"] in claims, f"there is no volume {mount['name']}")
            source, options = self.folder / f"{mount['name']}-{name}", "bind"
            (source / "lost+found").mkdir(parents=True, exist_ok=True)  # as on a new file system
        return f"mkdir -p {mount['mountPath']}; mount -o {options} {source} {mount['mountPath']}"

    def start(self, name):
        """Starts a pod, each time at another address."""
        pod = self.pods[name] = self.lab.add(name)
        resolver = f"nameserver {NAME_SERVER}\nsearch {DOMAIN} svc.cluster.local cluster.local\noptions ndots:5"
        self.hosts.write_text("".join(f"{each.address} {self.set['serviceName']}.{DOMAIN}\n" for each in self.pods.values()))
        self.name_server.send_signal(signal.SIGHUP)
        pod.run("\n".join([f"echo '{resolver}' >/etc/resolv.conf",
                           *(self.mount(name, each) for each in self.container["volumeMounts"]),
                           *(f"export {each['name']}={shlex.quote(each['value'])}" for each in self.container["env"]),
                           f"{shlex.join(self.container['command'])} &", "container=$!"]))
        return pod

    def wait_until_ready(self, pod):
        for probe in ("livenessProbe", "readinessProbe"):
            request = self.container[probe]["httpGet"]
            require(wait_until(lambda: answers(pod.address, **request)), f"the {probe} of {pod.name} does not succeed")
