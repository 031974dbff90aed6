"""The agents of one test, and what tests do to them."""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time

from agents import PATIENCE, Agent, Connection, check, free_ports, wait_until

MARK = b"an acknowledged value"


class Skipped(Exception):
    """This machine lacks something that the test needs."""


def built_file(variable):
    path = os.environ.get(variable, "")
    if not os.path.isfile(path):
        raise Skipped(f"${variable} names no file")
    return os.path.abspath(path)


def keep_checking(seconds, checks):
    """Calls `checks` again and again for this time. Only for what must never happen, and so has no event."""
    end = time.monotonic() + seconds
    wait_until("the checks end", lambda: checks() or time.monotonic() > end)


class Node(Agent):
    """An agent whose options may differ from one start to the next."""

    def __init__(self, program, name, folder, options):
        super().__init__(name, folder, options)
        self.program = program
        self.environment, self.group = {}, None
        self.delay_file = folder / f"{name}.delay"

    def launch(self, *options, expect=3, cluster="recovery", has_directory=True):
        """Starts the process, and returns at once."""
        words = [self.program, "agent", "--name", self.name, "--socket", self.socket, "--cluster", cluster,
                 "--expect", str(expect), *self.options, *options]
        with open(self.log, "a") as log:
            print("==== started", *options, file=log, flush=True)
            self.process = subprocess.Popen(words + (["--dir", self.directory] if has_directory else []),
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            env={**os.environ, **self.environment}, group=self.group)

    def preload_disk(self):
        """Lets `delay_syncs` work from the next start on."""
        copies = self.directory.with_suffix(".copies")
        copies.mkdir()
        self.environment = {"LD_PRELOAD": built_file("PRELOADED_DISK"), "DISK_FOLDER": self.directory.resolve(),
                            "DISK_COPIES": copies, "DISK_DELAY_FILE": self.delay_file}

    def delay_syncs(self, milliseconds):
        """Also applies to a sync that has begun."""
        written = self.delay_file.with_suffix(".new")
        written.write_text(str(milliseconds))
        written.replace(self.delay_file)

    def wait_for_start(self):
        self.id = wait_until(f"{self.name} answers", self._status_if_started)["id"]

    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def ask(self, op, body=None, **members):
        connection = Connection(self.socket)
        try:
            return connection.ask(op, body, **members)
        finally:
            connection.close()

    def put(self, key, value=MARK):
        """Repeats the write until it is acknowledged. Returns its version."""
        def acknowledged():
            return self.ask("put", value, key=key, timeout_ms=1000).get("version")
        return wait_until(f"{self.name} acknowledges a write", acknowledged)

    def fill(self, count):
        self.put("key/0", MARK * 5)
        connection = Connection(self.socket)
        for number in range(1, count):
            reply = connection.ask("put", MARK * 5, key=f"key/{number}", timeout_ms=PATIENCE * 1000)
            check(reply["ok"], f"a write failed: {reply}")
        connection.close()

    def check_objects(self, count):
        """Waits for the first answer to a strong read, which must find that many objects."""
        def counted():
            reply = self.ask("count", timeout_ms=500)
            return reply if "count" in reply else None
        found = wait_until(f"{self.name} answers a strong read", counted)["count"]
        check(found == count, f"{self.name} finds {found} of {count} acknowledged objects")

    def advice(self, pattern):
        """Returns the match of `pattern` in what `artillery status` prints, or None."""
        return re.search(pattern, self.command("status", codes=range(11)))

    def metric(self, name):
        values = [each["value"] for each in self.ask("metrics")["metrics"] if each["name"] == name]
        check(values, f"{self.name} has no metric {name}")
        return sum(values)

    def views(self):
        """Returns the ids of the replicas in each view that an agent of `found_as_in_lan` has reported."""
        events = re.findall(r'^({.*"event":"chain_(?:formed|changed)".*})\n', self.log.read_text(), re.MULTILINE)
        return [{each["id"] for each in json.loads(event)["replicas"]} for event in events]

    def memory_bytes(self):
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.search(r"RssAnon:\s*(\d+)", status)[1]) << 10

    def logs(self):
        """Returns the files of the replica's log, oldest first."""
        return sorted(self.directory.glob("chain/log-*"))

    def keeps(self, value=MARK):
        """Returns whether any file in the directory has this value."""
        return any(value in file.read_bytes() for file in self.directory.rglob("*") if file.is_file())

    def lose_directory(self):
        shutil.rmtree(self.directory)


class Cluster:
    def __init__(self, program, folder):
        self.program, self.folder, self.others = program, folder, []
        # An address for this process alone: tests that run at the same time cannot choose the same port.
        pid = os.getpid()
        host = f"127.{1 + (pid >> 16)}.{pid >> 8 & 255}.{pid & 255}"
        ports = free_ports(host, 12)
        self.nodes = []
        for name, port, replication_port in zip("abcdef", ports, ports[6:]):
            options = ["--preset", "local", "--no-discovery", "--bind", f"{host}:{port}",
                       "--replication-port", str(replication_port)]
            options += [f"--seed={host}:{other}" for other in ports[:6] if other != port]
            self.nodes.append(Node(program, name, folder, options))

    def start(self, *nodes, **how):
        for node in nodes:
            node.launch(**how)
        for node in nodes:
            node.wait_for_start()

    def found(self, **how):
        """Starts a, b and c, and returns them when they are a chain."""
        voters = self.nodes[:3]
        self.start(*voters, **how)
        self.wait_for_chain(voters[0], storage="disk" if how.get("has_directory", True) else "memory")
        return voters

    def found_with(self, count):
        """Like `found`, and each of the three has this many objects. A chain writes on without a node that stalls."""
        voters = self.found()
        voters[0].fill(count)
        self.wait_for_chain(voters[0])
        return voters

    def found_as_in_lan(self, count=3):
        """Returns a chain with the timings of real machines, head first. No sync waits for the real disk."""
        nodes = self.nodes[:count]
        for node in nodes:
            node.options[node.options.index("--preset") + 1] = "lan"
            node.options += ["-o", "jsonl"]
            node.preload_disk()
        self.start(*nodes, expect=count)
        wait_until("all agents are replicas", lambda: all(len(self.replicas(node)) == count for node in nodes))
        wait_until("the chain waits for its disks", lambda: nodes[0].status()["chain"]["storage"] == "disk")
        nodes[0].put("first")
        return self.wait_for_chain(nodes[0]) if count == 3 else self.replicas(nodes[0])

    def wait_for_drop(self, dropped, asked):
        wait_until(f"the chain continues without {dropped.name}", lambda: dropped not in self.replicas(asked))

    def replicas(self, asked):
        """Returns the replicas in the view that `asked` knows, head first."""
        by_id = {node.id: node for node in self.nodes}
        return [by_id.get(each["id"]) for each in asked.status()["chain"].get("replicas", [])]

    def wait_for_chain(self, asked, storage="disk"):
        """Returns the replicas, head first, when three run and any one agent could stop."""
        def whole():
            replicas = self.replicas(asked)
            is_whole = (len(replicas) == 3 and all(each and each.is_running() for each in replicas)
                        and asked.status()["chain"]["storage"] == storage and asked.ask("can_stop").get("can_stop"))
            return replicas if is_whole else None
        return wait_until(f"{asked.name} knows a whole chain", whole)

    def move_replicas_to(self, *spares):
        """Starts spares, and gives two of them the replicas of voters, which restart. Returns the replicas.

        A free place goes to the node that asks first. So each spare is added before its voter stops."""
        self.start(*spares)
        asked = spares[0]
        replicas = self.wait_for_chain(asked)
        while (spare := next((each for each in spares[:2] if each not in replicas), None)):
            wait_until("the tail adds it", lambda: replicas[-1].ask("chain", change="add", node=spare.id)["ok"])
            wait_until("the spare has a replica", lambda: spare in self.replicas(asked))
            voter = next(each for each in replicas if each not in spares)
            voter.stop()
            wait_until("the voter has no replica", lambda: voter not in self.replicas(asked))
            self.start(voter)
            replicas = self.wait_for_chain(asked)
        return replicas

    def cut_power(self, *nodes):
        """Ends these agents, or all, before any of them can notice the end of another."""
        nodes = nodes or [node for node in self.nodes if node.is_running()]
        for node in nodes:
            node.process.send_signal(signal.SIGSTOP)
        for node in nodes:
            node.kill()

    def run(self, *words):
        """Runs a command that needs no agent, and that must succeed."""
        done = subprocess.run([self.program, *words], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=PATIENCE, check=False)
        check(done.returncode == 0, f"`artillery {words[0]}` ended with {done.returncode}: {done.stderr}")

    def spawn(self, *words):
        """Starts a command in the background. The end of the test kills it."""
        with open(self.folder / "commands.log", "a") as log:
            self.others.append(subprocess.Popen([self.program, *words], stdin=subprocess.DEVNULL, stdout=log,
                                                stderr=log))
        return self.others[-1]

    def print_logs(self):
        for log in sorted(self.folder.glob("*.log")):
            print(f"---- {log.name}", *log.read_text(errors="replace").splitlines()[-25:], sep="\n")
        for node in self.nodes:
            if node.is_running():
                done = subprocess.run([self.program, "status", "--socket", node.socket], capture_output=True,
                                      text=True, check=False)
                print(f"---- status of {node.name}\n{done.stdout}{done.stderr}")

    def close(self):
        for process in self.others:
            process.kill()
            process.wait()
        for node in self.nodes:
            node.kill()
