"""Runs agents under the system call filters of the systemd unit, in a network namespace with loopback only.

Arguments: the command, and 1 or 0 for whether it has the DHT, RocksDB and etcd.
With `--confine real|strict PROGRAM...`, the script runs a program under these filters.
"""

import ctypes
import errno
import mmap
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tools"))
from harness import TIMEOUT, check, run, skip, wait_until  # noqa: E402
from http_agents import HttpCluster  # noqa: E402

UNIT = pathlib.Path(__file__).resolve().parents[2] / "tools/packaging/artillery.service.in"
KILL, FAIL, ALLOW = 0x80000000, 0x00050000, 0x7FFF0000
EQUAL, MASKED_EQUAL = 4, 7


class Comparison(ctypes.Structure):
    _fields_ = [("argument", ctypes.c_uint), ("how", ctypes.c_int), ("a", ctypes.c_uint64), ("b", ctypes.c_uint64)]


def settings(name):
    return re.findall(rf"^{name}=(.*)$", UNIT.read_text(), re.MULTILINE)


def allowed_calls():
    """Applies the lines SystemCallFilter in order, as systemd.exec(5) describes, with the groups of this systemd."""
    listing = subprocess.run(["systemd-analyze", "syscall-filter"], capture_output=True, text=True).stdout
    groups = {name: re.findall(r"^\s+([@\w-]+)$", body, re.MULTILINE)
              for name, body in re.findall(r"^(@\S+)\n((?:[ \t].*\n)*)", listing, re.MULTILINE)}

    def expand(names):
        return {call for name in names for call in (expand(groups[name]) if name.startswith("@") else [name])}

    calls = expand(["@default"])
    for line in settings("SystemCallFilter"):
        calls = calls - expand(line[1:].split()) if line.startswith("~") else calls | expand(line.split())
    return calls


def load_filter(otherwise, rules):
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    made = ctypes.c_void_p(seccomp.seccomp_init(ctypes.c_uint32(otherwise)))
    for action, call, *compared in rules:
        if (number := seccomp.seccomp_syscall_resolve_name(call.encode())) >= 0:
            array = (Comparison * len(compared))(*compared)
            seccomp.seccomp_rule_add_array(made, ctypes.c_uint32(action), number, len(compared), array)
    check(seccomp.seccomp_load(made) == 0, "the filter can be loaded")


def confine(is_strict):
    """With is_strict, a forbidden call kills the process, so that a test also finds those whose error is ignored."""
    def refusal(name):
        return KILL if is_strict or name is None else FAIL | getattr(errno, name)

    calls = allowed_calls()
    families = {getattr(socket, name) for name in settings("RestrictAddressFamilies")[0].split()}
    rules = [(refusal("EAFNOSUPPORT"), "socket", (0, EQUAL, family, 0)) for family in set(range(64)) - families]
    if settings("MemoryDenyWriteExecute") == ["yes"]:
        for call, bits in (("mmap", mmap.PROT_WRITE | mmap.PROT_EXEC), ("mprotect", mmap.PROT_EXEC)):
            rules.append((refusal("EPERM"), call, (2, MASKED_EQUAL, bits, bits)))
    if settings("RestrictNamespaces") == ["yes"]:
        rules.append((FAIL | errno.ENOSYS, "clone3"))
    load_filter(ALLOW, rules)
    load_filter(refusal(next(iter(settings("SystemCallErrorNumber")), None)), [(ALLOW, call) for call in calls])


def confined(how, *words):
    return [sys.executable, "-B", __file__, "--confine", how, *words]


def a_forbidden_call_fails():
    code = "import os\ntry: os.setpriority(os.PRIO_PROCESS, 0, 19)\nexcept PermissionError: print('refused')"
    done = subprocess.run(confined("real", sys.executable, "-c", code), stdout=subprocess.PIPE, timeout=TIMEOUT)
    check(done.stdout == b"refused\n", f"a forbidden call fails and does not kill, but the status is {done.returncode}")


class Commands:
    """Runs commands at an agent, and records their names."""

    def __init__(self, artillery, agent):
        self.artillery, self.agent, self.used = artillery, agent, {"agent"}

    def words(self, line, at):
        self.used.add(line.split()[0])
        return [self.artillery, *line.split()] if at is False else (at or self.agent).command(*line.split())

    def run(self, line, at=None):
        """at: another agent, or False for a command that uses none."""
        return run(*self.words(line, at)).stdout

    def succeeds(self, line, at=None):
        return run(*self.words(line, at), codes=None).returncode == 0

    def beside(self, line, trigger, at=None):
        """Runs a command, and repeats `trigger` until the command has printed something."""
        with open("printed", "wb") as printed, subprocess.Popen(self.words(line, at), stdout=printed) as process:
            try:
                wait_until(f"`{line}` prints", lambda: (trigger(), os.path.getsize("printed"))[1])
            finally:
                process.terminate()


def start_agents(cluster):
    script = "echo a >text && sed -i s/a/b/ text && cp -p text copy && gzip -f copy && tar cf all text && touch ran"
    pathlib.Path("a.toml").write_text(f'on-event = ["user:deploy={script}"]\n')
    os.mkdir("services")
    agents = []
    for name, options in (("a", ["--config", "a.toml", "--redis", "127.0.0.1:0", "--threads", "2", "--busy-poll"]),
                          ("b", ["--seed", "localhost:9"]), ("c", ["--in-memory"])):
        shutil.copy("old.key", f"{name}.key")
        http = "127.0.0.1:0" if name == "a" else None
        agents.append(cluster.start(name, "--expect", "3", "--preset", "lan", "--dir", name, "--key", f"{name}.key",
                                    *options, http=http, before=confined("strict")))
    providers = ["links", "mdns", "dns:localhost:9", "directory:services"] + ["dht:127.0.0.1:9"] * (sys.argv[3] == "1")
    agents.append(cluster.start("d", "--expect", "0", *(f"--provider={each}" for each in providers), "--key", "old.key",
                                "--preset", "lan", http=None, before=confined("strict"), discovers=True))
    return agents


def many_chains_work(cluster, do):
    def start(name, *options, **how):
        return many.start(name, "--chains", "2", "--copies", "1", "--expect", "2", "--preset", "lan", "--dir", name,
                          *options, http=None, before=confined("strict"), **how)

    with HttpCluster(cluster.artillery, "many") as many:
        engine = ["--engine", "rocksdb"] * (sys.argv[4] == "1")
        g, h = start("g", *engine), start("h", *engine)
        for line in ("put k v --timeout 30s", "put j/3 v --timeout 30s", "drain --timeout 30s"):
            do.run(line, g)
        check(do.run("get k --raw", g) == "v", "replicas move")
        do.run("leave --timeout 30s", h)
        check(h.wait() == 0, "an agent closes its stores")
        if sys.argv[5] == "1":
            lone = start("i", "--authority", "etcd:http://localhost:9", seeded=False)
            wait_until("an agent tries to reach etcd", lambda: "localhost:9" in do.run("status", lone))


def every_feature_works(cluster, artillery):
    os.chdir(cluster.folder)
    os.umask(0)
    do = Commands(artillery, None)

    def generate(file):
        pathlib.Path(file).unlink(missing_ok=True)
        return re.search(r'"id": ?"(\w+)"', do.run(f"key generate {file} -o json", False))[1]

    old = generate("old.key")
    new = wait_until("two keys have different ids", lambda: (made := generate("new.key")) != old and made)
    a, b, c, d = agents = start_agents(cluster)
    do.agent = a
    pathlib.Path("large").write_bytes(bytes(3 << 20))
    for line in ("status --wait --timeout 30s", "can-stop --wait --timeout 30s", "members", "metrics", "tags role=db",
                 f"join {b.address}", "advertise auto", "reload", "reachability", "chain status",
                 "chain repair", "put k v", "get k", "cas l v --absent", "add n 1", "append k w", "scan",
                 "state put k v", "state list", "owners k",
                 "txn --put m 1 --expires 1s", "del l", "put big --file large", "get big --output copy-of-large",
                 "lock nightly -- true", "can-stop --wait --timeout 30s", "backup backup", "send b topic hello",
                 "event deploy v1"):
        do.run(line)
    pathlib.Path("run.json").write_text(do.run("bench --duration 100ms --objects 10 --clients 1 --key old.key -o json"))
    do.run("bench report run.json --html report.html", False)
    wait_until("the programs of an event script succeed", lambda: os.path.exists("ran"))
    do.beside("changes k", lambda: do.run("put k w"))
    do.beside("monitor --log-level debug", lambda: do.run("status"))
    do.beside("watch -o jsonl", lambda: None)
    do.beside("answer load 1 -o jsonl", lambda: do.succeeds("query load --timeout 300ms"), b)
    if "http" in a.event("ready"):
        check(all(a.get(path).status == 200 for path in ("/", "/state", "/metrics", "/healthz")), "HTTP answers")
    with socket.create_connection(a.endpoint("redis"), TIMEOUT) as link:
        link.sendall(b"set k x\r\ninfo\r\nget k\r\nquit\r\n")
        check(b"$1\r\nx\r\n" in link.makefile("rb").read(), "the Redis port answers")

    for agent in agents:
        do.run("key install new.key", agent)
    for line, at in [(f"key use {new}", a), *((f"key retire {old}", agent) for agent in agents)]:
        wait_until(f"`{line}` succeeds", lambda: do.succeeds(line, at))
    do.run("put k y")
    do.run("can-stop --wait --timeout 30s")  # the write may have gone on without a replica that stalled
    do.run("chain remove c")
    wait_until("the tail admits c again", lambda: any(do.succeeds("chain add c", one) for one in (a, b)))
    do.run("leave", d)
    a.event("left", name="d")
    do.run("forget d")
    do.run("id")
    do.run("join --wait")
    check(d.wait() == 0 and all(one.is_running() for one in (a, b, c)), "no agent was killed")

    c.kill()
    b.kill()
    wait_until("a chain can be forced", lambda: do.succeeds("chain repair --force --yes"))
    spare = cluster.start("f", "--expect", "3", "--preset", "lan", "--dir", "f", "--key", "new.key", http=None,
                          before=confined("strict"))
    # Only the tail can promote. That is f, if it has been promoted without the command.
    wait_until("f becomes a replica", lambda: any(do.succeeds("chain promote f", one) for one in (a, spare)))
    check(not do.succeeds("chain restart --yes"), "a chain that serves is not restarted")
    do.run("resize 2 --timeout 30s")
    check(not do.succeeds("recover --yes"), "a chain that serves needs no recovery")
    check(not do.succeeds("log show 1"), "an agent has no replicated log")
    do.run("chain wait --timeout 30s", spare)
    do.run("put k z", spare)
    do.run("restore backup --dir restored", False)
    restored = cluster.start("e", "--dir", "restored", "--key", "new.key", http=None, before=confined("strict"),
                             seeded=False)
    check(do.run("get k --raw", restored) == "vw", "an agent reads its data from the disk")
    many_chains_work(cluster, do)
    without_agent = {"config", "version", "discover", "announce", "seek"}
    usage = do.run("--help", False).split("Examples:")[0]
    listed = set(re.findall(r"^  ([a-z][\w-]*)", usage, re.MULTILINE))
    check("del" in listed, "the help lists the commands")
    check(listed <= do.used | without_agent, f"this test also runs {listed - do.used - without_agent}")

    folders = [pathlib.Path(name) for name in ("a", "b", "c", "restored")]
    private = [path for folder in folders for path in (folder, *folder.rglob("*"))]
    private += map(pathlib.Path, ("backup", "a.key", "new.key", a.socket))
    opened = [str(path) for path in private if path.stat().st_mode & 0o077]
    check(not opened, f"even without a umask, other users have no rights at {opened}")


def main():
    if sys.argv[1] == "--confine":
        confine(sys.argv[2] == "strict")
        os.execv(sys.argv[3], sys.argv[3:])
    if sys.argv[1] != "--isolated":
        if not shutil.which("systemd-analyze") or subprocess.run(["unshare", "-rn", "true"]).returncode != 0:
            skip("needs systemd-analyze, and a network namespace")
        again = [sys.executable, "-B", os.path.abspath(__file__), "--isolated", *sys.argv[1:]]
        os.execvp("unshare", ["unshare", "-rn", *again])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    a_forbidden_call_fails()
    with HttpCluster(os.path.abspath(sys.argv[2])) as cluster:
        every_feature_works(cluster, cluster.artillery)


main()
