"""Runs pods in namespaces, as a kubelet and its runtime would: with their user, volumes, probes and hooks.

The caller is the first process of new namespaces for processes, mounts and the network. So no packet leaves the test,
and nothing remains of it. Resources and seccomp profiles are not applied.
"""

import contextlib
import functools
import http.client
import itertools
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import sys
import threading
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "tools"))
import harness  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[3]
CHART = ROOT / "tools/packaging/kubernetes/chart"
HOST = "10.1.0.1"  # of the name server, the API server and etcd
API_PORT = 6443
ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
MISSING_IMAGE = "missing"  # its containers never start

# The control plane is slow on a busy host.
wait_until = functools.partial(harness.wait_until, seconds=180, interval=0.2)
require, Failure = harness.check, harness.Failure


def find_program(name):
    """Returns None if neither ./dev nor the system has installed it."""
    folders = [ROOT / "build/kubernetes/bin", ROOT / "build/storage-peers/usr/bin", os.environ["PATH"]]
    return shutil.which(name, path=":".join(map(str, folders)))


def output_of(*command, text=None, within=()):
    done = subprocess.run([*within, *command], input=text, capture_output=True, text=True, check=False)
    require(done.returncode == 0, f"{shlex.join(map(str, command))} failed: {done.stdout}{done.stderr}")
    return done.stdout


def shell(commands):
    output_of("bash", "-ec", commands)


def first_child(process):
    with contextlib.suppress(FileNotFoundError):
        return next(map(int, pathlib.Path(f"/proc/{process}/task/{process}/children").read_text().split()), None)


class Site:
    """What all pods share: a network with a name server, the image, the volumes, and a certificate for HOST."""

    def __init__(self, folder, artillery):
        self.folder = folder
        self.certificate, self.private_key = folder / "tls.crt", folder / "tls.key"
        self.hosts = folder / "hosts"
        self.names = {}  # by address
        # There are few addresses, so a pod often gets one that another pod has had.
        self.addresses = itertools.cycle(f"10.1.0.{number}" for number in range(10, 21))
        self.lock = threading.Lock()
        self.serials = itertools.count()
        self.images = {}  # folders by name; any other image has the command under test
        (folder / "image").mkdir(parents=True)
        shutil.copy(artillery, folder / "image/artillery")
        self.hosts.touch()
        shell(f"ip link set lo up; ip link add pods address 02:00:00:00:00:01 type bridge; ip link set pods up\n"
              f"ip addr add {HOST}/24 dev pods\n"
              f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test "
              f"-addext subjectAltName=IP:{HOST} -keyout {self.private_key} -out {self.certificate}")
        self.name_server = subprocess.Popen(
            ["dnsmasq", "--keep-in-foreground", "--user=root", "--pid-file=", "--conf-file=/dev/null", "--no-resolv",
             "--no-hosts", "--local=/#/", "--local-ttl=5", f"--addn-hosts={self.hosts}"])
        wait_until("the name server listens", lambda: ":0035 " in pathlib.Path("/proc/net/udp").read_text())

    def add_image(self, name, artillery):
        self.images[name] = self.folder / f"image-{name}"
        self.images[name].mkdir()
        shutil.copy(artillery, self.images[name] / "artillery")

    def take_address(self, names):
        with self.lock:
            address = next(each for each in self.addresses if each not in self.names)
            self.names[address] = names
            self._publish()
            return address

    def release_address(self, address):
        with self.lock:
            del self.names[address]
            self._publish()

    def _publish(self):
        lines = [f"{address} {name}\n" for address, names in self.names.items() for name in names]
        (self.folder / "hosts.new").write_text("".join(lines))
        (self.folder / "hosts.new").replace(self.hosts)
        self.name_server.send_signal(signal.SIGHUP)

    def claim(self, name):
        """Returns the folder of a persistent volume."""
        (self.folder / "claims" / name / "lost+found").mkdir(mode=0o700, parents=True, exist_ok=True)
        return self.folder / "claims" / name


def names_of(pod, service):
    """Returns the names that a service gives a pod which is not ready."""
    if not service:
        return []
    metadata, spec = pod["metadata"], service["spec"]
    is_listed = (spec.get("clusterIP") == "None" and spec.get("publishNotReadyAddresses")
                 and spec["selector"].items() <= metadata["labels"].items()
                 and pod["spec"]["subdomain"] == service["metadata"]["name"])
    name = f"{service['metadata']['name']}.{metadata['namespace']}.svc.cluster.local"
    return [name, f"{metadata['name']}.{name}"] if is_listed else []


class Pod:
    """Runs on a thread of its own. `contents` has for each volume a folder, or the bytes of its files by name."""

    def __init__(self, site, manifest, service, contents):
        self.site, self.manifest, self.spec = site, manifest, manifest["spec"]
        self.name = manifest["metadata"]["name"]
        sidecars = [each for each in self.spec.get("initContainers", []) if each.get("restartPolicy") == "Always"]
        (self.container,) = sidecars or self.spec["containers"]  # the program beside a sidecar does not run
        self.serial = next(site.serials)
        self.folder = site.folder / f"{self.name}.{self.serial}"
        self.folder.mkdir()
        self.log = self.folder / "log"
        self.log.touch()
        self.log.chmod(0o666)
        self.is_ready = self.has_ended = False
        self.problem = ""
        self.stopping, self.killed = threading.Event(), threading.Event()
        self.process = None
        self.may_fail = False  # whether a test expects a failed hook or probe
        self.events = []
        self.volumes = {each["name"]: self._make_volume(each, contents.get(each["name"], {}))
                        for each in self.spec["volumes"]}
        self.address = site.take_address(names_of(manifest, service))
        threading.Thread(target=self._live, daemon=True).start()

    def stop(self):
        self.stopping.set()

    def kill(self):
        """As if its node had lost the power."""
        self.killed.set()
        self.stopping.set()
        self._signal(signal.SIGKILL)

    def execute(self, *command):
        return output_of(*command, within=self._entering())

    def hang(self):
        os.kill(first_child(first_child(self.process.pid)), signal.SIGSTOP)

    def update_files(self, volume, content):
        """Kubernetes updates the files of a ConfigMap in running pods."""
        folder = self.volumes[volume]
        for name, data in content.items():
            (folder / "..new").write_bytes(data)
            (folder / "..new").replace(folder / name)

    def _report(self, event):
        require(self.may_fail or self.killed.is_set(), event)
        self.events.append(event)

    def _make_volume(self, volume, content):
        folder = content
        group = self.spec["securityContext"]["fsGroup"]
        if isinstance(content, dict):
            folder = self.folder / "volumes" / volume["name"]
            (folder / "..data").mkdir(parents=True)
            mode = (volume.get("secret") or volume.get("projected", {})).get("defaultMode", 0o644)
            for name, data in content.items():
                (folder / "..data" / name).write_bytes(data)
                (folder / "..data" / name).chmod(mode)
                (folder / name).symlink_to(f"..data/{name}")
            folder.chmod(0o1777)
        # Kubernetes does this only to a new volume, unless fsGroupChangePolicy is Always.
        shell(f"chgrp -R {group} {folder}; chmod -R g+r{'X' if isinstance(content, dict) else 'wX'} {folder}\n"
              f"find {folder} -type d -exec chmod g+s {{}} +")
        return folder

    def _environment(self, container):
        metadata = self.manifest["metadata"]
        fields = {"metadata.name": self.name, "status.podIP": self.address, "spec.nodeName": self.spec.get("nodeName"),
                  **{f"metadata.labels['{name}']": value for name, value in metadata["labels"].items()}}
        values = {"PATH": "/image:/usr/bin:/bin", "KUBERNETES_SERVICE_HOST": HOST, "KUBERNETES_SERVICE_PORT": API_PORT}
        for each in container["env"]:
            field = each.get("valueFrom", {}).get("fieldRef", {}).get("fieldPath")
            values[each["name"]] = fields.get(field, "") if field else each.get("value", "")
        return [f"{name}={value}" for name, value in values.items()]

    def _as_user(self, container):
        ids = self.spec["securityContext"]
        return ["setpriv", f"--reuid={ids['runAsUser']}", f"--regid={ids['runAsGroup']}", f"--groups={ids['fsGroup']}",
                "--no-new-privs", "--bounding-set=-all", "env", "-i", *self._environment(container)]

    def _entering(self):
        first = self.process and first_child(self.process.pid)
        require(first, f"{self.name} has no running container")
        return ["nsenter", f"--target={first}", "--mount", "--net", "--uts", "--pid", "--root", "--wd",
                *self._as_user(self.container)]

    def _connect(self):
        link, mac = f"pod{self.serial}", f"02:00:00:00:01:{self.address.rpartition('.')[2]}"
        sandbox = subprocess.Popen(["unshare", "--net", "--uts", "sh", "-c", f"hostname {self.name}; echo; exec cat"],
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        sandbox.stdout.readline()
        shell(f"ip link add {link} type veth peer name eth0 address {mac} netns {sandbox.pid}\n"
              f"ip link set {link} master pods up\n"
              f"nsenter -t {sandbox.pid} -n sh -ec 'ip link set lo up; ip link set eth0 up\n"
              f"ip addr add {self.address}/24 dev eth0'")
        return sandbox

    def _start(self, container, sandbox):
        """The root file system has this machine's /usr, and is read-only as a whole, with /tmp."""
        require(container["securityContext"]["readOnlyRootFilesystem"], "the root file system is not read-only")
        root = self.folder / container["name"]
        domains = f"{self.manifest['metadata']['namespace']}.svc.cluster.local svc.cluster.local cluster.local"
        image = self.site.images.get(container["image"], self.site.folder / "image")
        mounts = [("/usr", "/usr", True), (image, "/image", True),
                  *((self.volumes[each["name"]], each["mountPath"], each.get("readOnly"))
                    for each in container["volumeMounts"])]
        script = [f"mkdir -p {root}; cd {root}; mount -t tmpfs -o mode=755 root {root}; cd {root}",
                  "mkdir etc dev proc; mkdir -m 1777 tmp; cp -P /bin /lib* .; cp /etc/ld.so.cache etc",
                  f"printf 'nameserver {HOST}\\nsearch {domains}\\noptions ndots:5\\n' >etc/resolv.conf",
                  "mount --rbind /dev dev; mount -t proc proc proc",
                  *(f"mkdir -p .{to}; mount -o bind,{'ro' if is_read_only else 'rw'} {source} .{to}"
                    for source, to, is_read_only in mounts),
                  f"mount -o remount,ro {root}", 'exec chroot . "$@"']
        with self.log.open("a") as log:
            self.process = subprocess.Popen(
                ["nsenter", f"--target={sandbox.pid}", "--net", "--uts", "unshare", "--mount", "--pid", "--fork",
                 "bash", "-ec", "\n".join(script), "container", *self._as_user(container), *container["command"],
                 *container.get("args", [])], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def _signal(self, number):
        with contextlib.suppress(ProcessLookupError):
            if first := self.process and first_child(self.process.pid):
                os.kill(first, number)

    def _live(self):
        try:
            with self._connect() as sandbox:
                preparing = [each for each in self.spec.get("initContainers", []) if each is not self.container]
                if self.container["image"] == MISSING_IMAGE:
                    self.stopping.wait()
                elif all(self._run_to_end(each, sandbox) for each in preparing):
                    while not self.stopping.is_set():
                        self._start(self.container, sandbox)
                        self._terminate(self._probe_until_stopped())
                shell(f"ip link del pod{self.serial}")
        except Exception as error:  # the main thread reports it
            self.problem = f"{self.name}: {error}"
        self.site.release_address(self.address)
        self.is_ready, self.has_ended = False, True

    def _run_to_end(self, container, sandbox):
        self._start(container, sandbox)
        while self.process.poll() is None:
            if self.stopping.wait(0.1):
                self._signal(signal.SIGKILL if self.killed.is_set() else signal.SIGTERM)
        if self.stopping.is_set():
            return False
        require(self.process.returncode == 0, f"{container['name']} has failed: {self.log.read_text()}")
        return True

    def _passes(self, probe):
        request = probe["httpGet"]
        ports = {each["name"]: each["containerPort"] for each in self.container.get("ports", [])}
        port = ports.get(request["port"], request["port"])
        link = http.client.HTTPConnection(self.address, port, timeout=probe["timeoutSeconds"])
        with contextlib.closing(link), contextlib.suppress(OSError, http.client.HTTPException):
            link.request("GET", request["path"])
            return link.getresponse().status == 200

    def _probe_until_stopped(self):
        """Returns the grace period. It notices readiness sooner than Kubernetes, so a rollout is faster."""
        readiness, liveness = self.container["readinessProbe"], self.container["livenessProbe"]
        ready_at = alive_at = time.monotonic()
        period = liveness.get("periodSeconds", 10)
        while not self.stopping.wait(1 if self.is_ready else 0.2):
            require(self.process.poll() is None or self.killed.is_set(), f"ended with {self.process.returncode}")
            now = time.monotonic()
            if self._passes(readiness):
                self.is_ready, ready_at = True, now
            elif now - ready_at >= readiness["periodSeconds"] * readiness["failureThreshold"]:
                self.is_ready = False
            if now - alive_at >= period and self._passes(liveness):
                alive_at = now
            elif time.monotonic() - alive_at >= period * liveness["failureThreshold"] + liveness["timeoutSeconds"]:
                self._report("the liveness probe fails")
                return {**self.spec, **liveness}["terminationGracePeriodSeconds"]
        return self.spec["terminationGracePeriodSeconds"]

    def _terminate(self, grace_seconds):
        """The grace period includes the hook. A kubelet adds up to two seconds."""
        killer = threading.Timer(grace_seconds + 2, self._signal, [signal.SIGKILL])
        killer.daemon = True
        killer.start()
        if not self.killed.is_set() and "lifecycle" in self.container:
            try:
                self.execute(*self.container["lifecycle"]["preStop"]["exec"]["command"])
            except Failure as failure:
                self._report(f"FailedPreStopHook: {failure}")
        self._signal(signal.SIGKILL if self.killed.is_set() else signal.SIGTERM)
        code = self.process.wait()
        killer.cancel()
        if code != 0:
            self._report(f"ended with {code} after SIGTERM")


def show_logs(site, lines=25):
    for log in sorted(site.folder.glob("*/log"), key=lambda each: int(each.parent.suffix[1:]))[-10:]:
        print(f"---- {log.parent.name}", *log.read_text(errors="replace").splitlines()[-lines:], sep="\n")
