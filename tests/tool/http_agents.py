"""Real agents with --http on loopback, for the tests and scripts of the HTTP server."""

import http.client
import json
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time

PATIENCE = 30


def check(holds, what):
    if not holds:
        sys.exit(f"failed: {what}")


def skip(why):
    print(f"skipped: {why}")
    sys.exit(77)


def wait_until(condition, what):
    """Returns the first true result of a condition that no event announces."""
    deadline = time.monotonic() + PATIENCE
    while not (result := condition()):
        check(time.monotonic() < deadline, f"waited {PATIENCE} s until {what}")
        time.sleep(0.02)
    return result


class Agent:
    def __init__(self, cluster, name, options, number, before=(), discovers=False):
        self.cluster, self.events = cluster, []
        self.socket = f"{cluster.scratch}/{number}.sock"
        self.process = subprocess.Popen(
            [*before, cluster.artillery, "agent", "--cluster", cluster.name, "--name", name, "--socket", self.socket,
             *([] if discovers else ["--no-discovery"]), "-o", "jsonl", *options], stdout=subprocess.PIPE,
            env=os.environ | {"TMPDIR": cluster.scratch})  # a killed agent cannot remove its temporary directory
        threading.Thread(target=self._collect, daemon=True).start()

    def _collect(self):
        for line in self.process.stdout:
            self.events.append(json.loads(line))

    def event(self, kind, **member):
        """Waits for the first event of this kind, optionally about a member with these fields."""
        def find():
            return next((one for one in self.events
                         if one["event"] == kind and member.items() <= one.get("member", {}).items()), None)
        return wait_until(find, f"the agent reports {kind} {member}")

    @property
    def port(self):
        return int(self.event("ready")["http"].rsplit(":", 1)[1])

    def command(self, *words):
        return [self.cluster.artillery, *words, "--socket", self.socket]

    def run(self, *words):
        return subprocess.run(self.command(*words), check=True, stdout=subprocess.PIPE, timeout=PATIENCE).stdout

    def connect(self):
        return socket.create_connection(("127.0.0.1", self.port), PATIENCE)

    def get(self, path, method="GET", **headers):
        """Returns the response, with its text in `body`."""
        link = http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE)
        link.request(method, path, headers={name.replace("_", "-"): value for name, value in headers.items()})
        response = link.getresponse()
        response.body = response.read().decode()
        link.close()
        return response

    def wait_for(self, path, status, text=""):
        wait_until(lambda: (got := self.get(path)).status == status and text in got.body, f"{path} is {status} {text}")

    def metric(self, start):
        return float(next(line for line in self.get("/metrics").body.split("\n") if line.startswith(start)).split()[-1])

    def processor_seconds(self):
        """Returns the processor time by name of thread. /proc/PID/stat would count only hundredths of a second."""
        seconds, tasks = {}, f"/proc/{self.process.pid}/task"
        for task in os.listdir(tasks):
            with open(f"{tasks}/{task}/comm") as name, open(f"{tasks}/{task}/schedstat") as times:
                key = name.read().strip()
                seconds[key] = seconds.get(key, 0) + int(times.read().split()[0]) / 1e9
        return seconds

    def kill(self):
        self.process.kill()
        self.process.wait()


class Cluster:
    """A context in which agents run. Each joins through the first one."""

    def __init__(self, artillery, name="shop"):
        self.artillery, self.name, self.agents = artillery, name, []

    def __enter__(self):
        self.scratch = tempfile.mkdtemp()
        return self

    def __exit__(self, *_):
        for agent in self.agents:
            agent.kill()
        shutil.rmtree(self.scratch)

    def start(self, name, *options, http="127.0.0.1:0", seeded=True, **how):
        seeds = ["--seed", self.agents[0].event("ready")["membership"]] if self.agents and seeded else []
        agent = Agent(self, name, [*seeds, *(["--http", http] if http else []), *options], len(self.agents), **how)
        self.agents.append(agent)
        agent.event("ready")
        return agent
