"""The real API server, controllers and scheduler of Kubernetes, with etcd. The nodes are only objects."""

import contextlib
import http.client
import json
import os
import secrets
import ssl

from harness import Etcd
from pods import API_PORT, HOST, find_program, output_of, require

PROGRAMS = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl", "helm"]
ETCD = f"https://{HOST}:2379"
CONTROLLERS = "statefulset,disruption,serviceaccount,root-ca-cert-publisher,persistentvolume-binder,garbagecollector"
ZONE = "topology.kubernetes.io/zone"


class ControlPlane:
    def __init__(self, site, processes):
        self.site, self.processes = site, processes
        self.token = secrets.token_hex(16)
        self.tls = ssl.create_default_context(cafile=site.certificate)
        self.config = site.folder / "kubeconfig"
        self.config.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": f"https://{HOST}:{API_PORT}",
                                                      "certificate-authority": str(site.certificate)}}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        self.config.chmod(0o600)
        os.environ.update(KUBECONFIG=str(self.config), HOME=str(site.folder))
        self._start_api_server()

    def _start(self, program, *options):
        """A session of its own gives a program its own share of a busy processor."""
        return self.processes.start(program, find_program(program), *options, start_new_session=True)

    def _start_api_server(self):
        folder, certificate, key = self.site.folder, self.site.certificate, self.site.private_key
        (folder / "tokens").write_text(f"{self.token},test,test,system:masters\n")
        etcd = Etcd(self.processes, find_program("etcd"), {"etcd": HOST}, port=2379, scheme="https", options=[
            "--client-cert-auth", f"--cert-file={certificate}", f"--key-file={key}",
            f"--trusted-ca-file={certificate}"])
        etcd.members[0].how["start_new_session"] = True
        etcd.start()
        server = self._start(
            "kube-apiserver", f"--etcd-servers={ETCD}", f"--etcd-cafile={certificate}", f"--etcd-keyfile={key}",
            f"--etcd-certfile={certificate}", f"--bind-address={HOST}", f"--advertise-address={HOST}",
            f"--secure-port={API_PORT}", f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}",
            f"--token-auth-file={folder}/tokens", "--authorization-mode=RBAC", "--service-account-issuer=test",
            f"--service-account-key-file={certificate}", f"--service-account-signing-key-file={key}",
            "--service-cluster-ip-range=10.2.0.0/24", "--feature-gates=PodTopologyLabelsAdmission=true",
            "--disable-admission-plugins=TaintNodesByCondition,StorageObjectInUseProtection")
        server.wait_until("the API server is ready", lambda: self._exchange("GET", "/readyz", None)[0] == 200, 180)
        shared = [f"--kubeconfig={self.config}", "--leader-elect=false", "--secure-port=0"]
        self._start("kube-controller-manager", *shared, f"--controllers={CONTROLLERS}", f"--root-ca-file={certificate}",
                    "--pvclaimbinder-sync-period=2s")
        self._start("kube-scheduler", *shared)

    def _exchange(self, method, path, body):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        with contextlib.closing(http.client.HTTPSConnection(HOST, API_PORT, context=self.tls, timeout=60)) as link:
            link.request(method, path, body and json.dumps(body),
                         {"Authorization": f"Bearer {self.token}", "Content-Type": kind})
            response = link.getresponse()
            return response.status, response.read()

    def ask(self, method, path, body=None, accepted=()):
        """Returns None for an error whose status is `accepted`."""
        status, text = self._exchange(method, path, body)
        require(status < 300 or status in accepted, f"{method} {path}: {text.decode()}")
        return json.loads(text) if status < 300 else None

    def show_state(self, namespace):
        """A pod that was never scheduled has no log. The events say why."""
        print(Namespace(self, namespace).kubectl("get", "statefulsets,pods,persistentvolumeclaims,events"))

    def add_nodes(self, count):
        room = {"cpu": "8", "memory": "32Gi", "pods": "110"}
        for number in range(count):
            labels = {"kubernetes.io/hostname": f"node-{number}", ZONE: "abc"[number % 3]}
            self.ask("POST", "/api/v1/nodes", {"metadata": {"name": f"node-{number}", "labels": labels},
                                               "status": {"capacity": room, "allocatable": room}})

    def add_volumes(self, count):
        for _ in range(count):
            self.ask("POST", "/api/v1/persistentvolumes", {
                "metadata": {"generateName": "volume-"},
                "spec": {"capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"],
                         "hostPath": {"path": "/unused"}}})

    def add_namespace(self, name):
        """The namespace enforces Pod Security `restricted`."""
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        self.ask("POST", "/api/v1/namespaces", {"metadata": {"name": name, "labels": labels}})
        return Namespace(self, name)


class Namespace:
    def __init__(self, plane, name):
        self.plane, self.name = plane, name

    def ask(self, method, path, body=None, accepted=(), group="api/v1"):
        return self.plane.ask(method, f"/{group}/namespaces/{self.name}/{path}", body, accepted)

    def kubectl(self, *words, text=None):
        return output_of(find_program("kubectl"), f"--namespace={self.name}", *words, text=text)

    def helm(self, *words):
        return output_of(find_program("helm"), f"--namespace={self.name}", *words)
