"""A stand-in for the kubelets of all nodes: it runs the pods of a namespace, and reports their state."""

import base64
import threading

from pods import Pod, require


class Kubelet:
    def __init__(self, site, namespace):
        self.site, self.namespace = site, namespace
        self.pods = {}  # by uid
        self.reported = {}
        self.problem = ""
        self.closed = threading.Event()
        self.thread = threading.Thread(target=self._run, daemon=True)
        self.thread.start()

    def close(self):
        self.closed.set()
        self.thread.join()

    def running(self):
        """Returns the pods by name, and raises what went wrong in the background."""
        require(not self.problem, self.problem)
        return {pod.name: pod for pod in list(self.pods.values())}

    def update_config_maps(self):
        for pod in self.running().values():
            for volume in pod.spec["volumes"]:
                if "configMap" in volume:
                    pod.update_files(volume["name"], self._content(volume, pod.manifest))

    def _run(self):
        try:
            while not self.closed.wait(0.4):
                for manifest in self.namespace.ask("GET", "pods")["items"]:
                    self._tend(manifest)
        except Exception as error:  # the main thread reports it
            self.problem = str(error) or repr(error)

    def _tend(self, manifest):
        name, uid = manifest["metadata"]["name"], manifest["metadata"]["uid"]
        is_deleted = "deletionTimestamp" in manifest["metadata"]
        if uid not in self.pods and "nodeName" in manifest["spec"] and not is_deleted:
            subdomain = manifest["spec"].get("subdomain")
            service = subdomain and self.namespace.ask("GET", f"services/{subdomain}")
            contents = {each["name"]: self._content(each, manifest) for each in manifest["spec"]["volumes"]}
            self.pods[uid] = Pod(self.site, manifest, service, contents)
        pod = self.pods.get(uid)
        require(not (pod and pod.problem), pod and pod.problem)
        if pod and is_deleted:
            pod.stop()
        if pod.has_ended if pod else is_deleted:
            options = {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}}
            self.namespace.ask("DELETE", f"pods/{name}", options, accepted=(404, 409))
            self.pods.pop(uid, None)
        elif pod and self.reported.get(uid) != (is_ready := pod.is_ready):
            status = {"phase": "Running", "conditions": [{"type": "Ready", "status": str(is_ready)}]}
            self.namespace.ask("PATCH", f"pods/{name}/status", {"status": status})
            self.reported[uid] = is_ready

    def _content(self, volume, manifest):
        ask = self.namespace.ask
        match volume:
            case {"persistentVolumeClaim": {"claimName": name}}:
                return self.site.claim(ask("GET", f"persistentvolumeclaims/{name}")["metadata"]["uid"])
            case {"secret": {"secretName": name} | {"name": name}}:
                return {file: base64.b64decode(data) for file, data in ask("GET", f"secrets/{name}")["data"].items()}
            case {"configMap": {"name": name}}:
                return {file: data.encode() for file, data in ask("GET", f"configmaps/{name}")["data"].items()}
            case {"projected": {"sources": [{"serviceAccountToken": _}, *_]}}:
                token = ask("POST", f"serviceaccounts/{manifest['spec']['serviceAccountName']}/token", {"spec": {}})
                return {"token": token["status"]["token"].encode(), "ca.crt": self.site.certificate.read_bytes()}
            case {"projected": {"sources": sources}}:
                return {file: data for each in sources for file, data in self._content(each, manifest).items()}
        require("emptyDir" in volume, f"the stand-in does not know the volume {volume}")
        return {}
