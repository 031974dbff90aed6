"""Agents as processes on loopback, which keep their ports and directories when they are restarted."""

import json
import os
import random
import signal
import socket
import subprocess
import threading
import time

# Seconds after which a wait fails. A quiet machine needs a tenth of that.
PATIENCE = 40


class Failure(Exception):
    pass


def check(holds, what):
    if not holds:
        raise Failure(what)


def wait_until(what, condition):
    """Polls `condition` until it returns a true value, and returns that value."""
    deadline = time.monotonic() + PATIENCE
    while not (result := condition()):
        check(time.monotonic() < deadline, f"waited {PATIENCE} s in vain until {what}")
        threading.Event().wait(0.05)
    return result


class Connection:
    """A client of an agent's control protocol (docs/reference/command.md), which is the same in all releases."""

    def __init__(self, path):
        with socket.socket(socket.AF_UNIX) as link:
            link.settimeout(PATIENCE + 5)
            link.connect(str(path))
            self.stream = link.makefile("rwb")  # keeps the socket open

    def ask(self, op, body=None, **members):
        """Returns the reply, with its body as `value`."""
        if body is not None:
            members["body"] = len(body)
        self.stream.write(json.dumps({"op": op, **members}).encode() + b"\n" + (body or b""))
        self.stream.flush()
        line = self.stream.readline()
        if not line:
            raise ConnectionError("the agent closed the connection")
        reply = json.loads(line)
        reply["value"] = self.stream.read(reply.get("body", 0))
        return reply

    def close(self):
        self.stream.close()


def free_ports(host, count):
    """Returns ports below those that the system assigns, so that no other test takes one while its agent restarts."""
    ports = []
    for port in random.sample(range(10_000, 27_000), 100):
        with socket.socket() as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp:
            try:
                tcp.bind((host, port))
                udp.bind((host, port))
            except OSError:
                continue
        ports.append(port)
        if len(ports) == count:
            return ports
    raise Failure(f"{host} has no {count} free ports")


class Agent:
    def __init__(self, name, folder, options):
        self.name, self.options = name, options
        self.directory = folder / name
        self.socket, self.log = folder / f"{name}.sock", folder / f"{name}.log"
        self.program = self.process = self.id = None

    def start(self, program, *options):
        """Returns when the agent answers at its socket, which is before it is a replica."""
        self.program = program
        with open(self.log, "a") as log:
            print("====", program, *options, file=log, flush=True)
            self.process = subprocess.Popen(
                [program, "agent", "--name", self.name, "--socket", self.socket, "--dir", self.directory, *self.options,
                 *options],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.id = wait_until(f"{self.name} answers", self._status_if_started)["id"]

    def _status_if_started(self):
        check(self.process.poll() is None, f"{self.name} ended at its start, with {self.process.returncode}")
        try:
            status = self.status()
        except (FileNotFoundError, ConnectionError):
            return None
        return status if status["running"] else None

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        wait_until(f"{self.name} has ended", lambda: self.process.poll() is not None)
        check(self.process.returncode == 0, f"{self.name} ended with {self.process.returncode} after SIGTERM")

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def status(self):
        connection = Connection(self.socket)
        try:
            return connection.ask("status")
        finally:
            connection.close()

    def has_in_log(self, key):
        """Returns whether the replica has written this key to its directory (docs/internals/storage-format.md)."""
        try:
            return any(key in segment.read_bytes() for segment in self.directory.glob("chain/log-*"))
        except FileNotFoundError:  # the replica has just deleted a segment
            return False

    def command(self, *words, codes=(0,)):
        """Runs the command of the agent's own release, which must end with one of `codes`. Returns its output."""
        done = subprocess.run([self.program, *words, "--socket", self.socket], stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=PATIENCE + 10)
        output = done.stdout.decode(errors="replace")
        check(done.returncode in codes,
              f"`artillery {' '.join(words)}` at {self.name} ended with {done.returncode}: {output[-1000:]}")
        return output


def three_agents(folder, spares=0):
    """Returns the agents of a chain, and spare ones. They are not started yet."""
    # An address for this process alone: tests that run at the same time cannot choose the same port.
    pid = os.getpid()
    host = f"127.{1 + (pid >> 16)}.{pid >> 8 & 255}.{pid & 255}"
    count = 3 + spares
    ports = free_ports(host, 2 * count)
    agents = []
    for name, port, replication_port in zip("abcdefg", ports, ports[count:]):
        # The preset `lan` is that of real machines, and does not take a busy test machine for a failed one.
        options = ["--cluster", f"upgrade-{pid}", "--expect", "3", "--preset", "lan", "--no-discovery",
                   "--bind", f"{host}:{port}", "--replication-port", str(replication_port)]
        options += [f"--seed={host}:{other}" for other in ports[:count] if other != port]
        agents.append(Agent(name, folder, options))
    return agents
