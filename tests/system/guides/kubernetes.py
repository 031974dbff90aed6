"""A stand-in for kubectl, and for helm's work in a cluster. It runs the pods of the rendered chart in namespaces.

It plays the StatefulSet's controller, and the one route of the API server that the pods use. tests/system/kubernetes
has the real ones.
"""

import copy
import http.server
import json
import shlex
import ssl
import sys
import threading

import yaml

from pages import ROOT, Wrong

sys.path.append(str(ROOT / "tests/system/kubernetes"))
import pods  # noqa: E402


class StatefulSetRoute(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        stateful_set = self.server.objects["StatefulSet"]
        metadata = stateful_set["metadata"]
        if self.path != f"/apis/apps/v1/namespaces/default/statefulsets/{metadata['name']}?pretty=false":
            return self.send_error(404)
        running = sum(not pod.has_ended for pod in list(self.server.pods.values()))
        body = json.dumps({"metadata": metadata, "spec": {"replicas": stateful_set["spec"]["replicas"]},
                           "status": {"replicas": running}}, separators=(",", ":")).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Kubernetes:
    def __init__(self, lab):
        self.site = pods.Site(lab.scratch / "kubernetes", lab.programs["ARTILLERY"])
        self.pods, self.secrets, self.objects = {}, {}, {}
        self.name, self.values = None, []
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.site.certificate, self.site.private_key)
        api = http.server.ThreadingHTTPServer((pods.HOST, pods.API_PORT), StatefulSetRoute)
        api.socket, api.objects = tls.wrap_socket(api.socket, server_side=True), self.objects
        api.pods = self.pods
        threading.Thread(target=api.serve_forever, daemon=True).start()

    def run(self, machine, words):
        try:
            self.take(machine, words)
        except pods.Failure as failure:
            pods.show_logs(self.site)
            raise Wrong(f"{words[0]}: {failure}") from None

    def take(self, machine, words):
        match words:
            case ["helm", "install", name, chart, "--set", values] if not self.name:
                self.name = name
                self.apply(chart, values)
            case ["helm", "upgrade", self.name, chart, "--reuse-values", "--set", values]:
                self.apply(chart, values)
            case ["kubectl", "create", "secret", "generic", name, file] if file.startswith("--from-file="):
                path = machine.home / file.partition("=")[2]
                self.secrets[name] = {path.name: path.read_bytes()}
            case ["kubectl", "rollout", "status", name] if name == f"statefulset/{self.name}":
                for pod in self.pods.values():
                    self.wait_until_ready(pod)
            case ["kubectl", "rollout", "restart", name] if name == f"statefulset/{self.name}":
                for pod in reversed(list(self.pods)):
                    self.pods[pod].stop()
                    self.wait_until_ended(self.pods[pod])
                    self.wait_until_ready(self.start(pod))
            case ["kubectl", "exec", pod, "--", *command] if pod in self.pods:
                with machine.terminal.open("a") as terminal:
                    terminal.write(self.pods[pod].execute(*command))
            case _:
                raise Wrong(f"the stand-in does not know: {shlex.join(words)}")

    def apply(self, chart, values):
        self.values.append(f"--set={values}")
        text = pods.output_of(pods.find_program("helm"), "template", self.name, ROOT / chart, "--namespace=default",
                              *self.values)
        self.objects.update({each["kind"]: each for each in yaml.safe_load_all(text)
                             if each["metadata"]["name"] == self.name})
        spec = self.objects["StatefulSet"]["spec"]
        pods.require(spec["podManagementPolicy"] == "Parallel", "the first pod would wait for the others for ever")
        wanted = [f"{self.name}-{ordinal}" for ordinal in range(spec["replicas"])]
        for name in wanted:
            if name not in self.pods:
                self.start(name)
        for name in self.pods.keys() - wanted:
            self.pods[name].stop()

    def start(self, name):
        spec = self.objects["StatefulSet"]["spec"]
        pod = copy.deepcopy(spec["template"])
        pod["metadata"].update(name=name, namespace="default")
        pod["spec"]["subdomain"] = spec["serviceName"]
        contents = {each["metadata"]["name"]: self.site.claim(f"{each['metadata']['name']}-{name}")
                    for each in spec["volumeClaimTemplates"]}
        contents["account"] = {"token": b"none", "ca.crt": self.site.certificate.read_bytes()}
        given = [{"name": each} for each in contents]
        for volume in pod["spec"]["volumes"]:
            if "secret" in volume:
                contents[volume["name"]] = self.secrets[volume["secret"]["secretName"]]
            elif "configMap" in volume:
                files = self.objects["ConfigMap"]["data"]
                contents[volume["name"]] = {file: text.encode() for file, text in files.items()}
        pod["spec"]["volumes"] += given
        for container in pod["spec"]["initContainers"] + pod["spec"]["containers"]:
            container["volumeMounts"].append({"name": "account", "mountPath": pods.ACCOUNT, "readOnly": True})
        self.pods[name] = pods.Pod(self.site, pod, self.objects["Service"], contents)
        return self.pods[name]

    def wait_until_ready(self, pod):
        pods.wait_until(f"{pod.name} is ready", lambda: pod.is_ready or pod.has_ended)
        pods.require(pod.is_ready, pod.problem or f"{pod.name} has ended")

    def wait_until_ended(self, pod):
        pods.wait_until(f"{pod.name} has ended", lambda: pod.has_ended)
        pods.require(not pod.problem, pod.problem)
