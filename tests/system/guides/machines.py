"""Machines on one switch, each with a shell that stays open.

The caller is the first process of new namespaces for processes, mounts and the network (run.py). So no packet leaves
the test, and nothing remains of it.
"""

import contextlib
import os
import pathlib
import select
import shlex
import signal
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "tools"))
from harness import Failure, wait_until  # noqa: E402
from pages import ROOT, Wrong  # noqa: E402

HERE = pathlib.Path(__file__).resolve().parent
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
CONTROL_GROUPS = "/sys/fs/cgroup/{,systemd/,unified/}"  # in words of bash
PATIENCE = 90  # seconds for a block; enough for a busy machine


def system(command):
    subprocess.run(["bash", "-ec", command], check=True)


def holds_within(seconds, condition):
    with contextlib.suppress(Failure):
        return wait_until("the condition holds", condition, seconds, interval=0.2)
    return False


def children(process):
    return subprocess.run(["pgrep", "-P", str(process)], capture_output=True, text=True, check=False).stdout.split()


def remove_control_groups(scratch):
    system(f"find {CONTROL_GROUPS}{pathlib.Path(scratch).name} -depth -type d -exec rmdir {{}} + 2>/dev/null || true")


def make_switch():
    system("ip link set lo up; ip link add switch type bridge; ip link set switch up")


class Machine:
    """A machine of namespaces, with its own /etc, /var and /run. stand-ins.sh replaces the programs that it lacks."""

    count = 0

    def __init__(self, name, scratch, programs):
        Machine.count += 1
        self.name = name
        self.port = f"port{Machine.count}"
        self.address = f"10.0.0.{Machine.count}"
        self.folder = scratch / f"{name}.{Machine.count}"
        self.home = self.folder / "home"
        self.home.mkdir(parents=True)
        self.terminal = self.folder / "terminal"
        self.terminal.touch()
        self.shell = None
        self.first_process = None
        self.boot(programs)
        system(f"ip link add {self.port} type veth peer name eth0 netns {self.first_process}\n"
               f"ip link set {self.port} master switch up\n"
               f"nsenter -t {self.first_process} -n sh -ec 'ip link set lo up; ip link set eth0 up\n"
               f"ip addr add {self.address}/24 brd + dev eth0'")

    def open_shell(self, command, **environment):
        environment = {"PATH": PATH, "HOME": str(self.home), "LC_ALL": "C.UTF-8", "USER": "root", **environment}
        with self.terminal.open("a") as terminal:
            self.shell = subprocess.Popen([*command, "bash", "--norc"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                          stderr=terminal, text=True, env=environment)
        self.run("cd")

    def boot(self, programs):
        self.open_shell(["unshare", "--net", "--mount", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc"],
                        XDG_RUNTIME_DIR="/run", MACHINE=str(self.folder), SOURCE=str(ROOT), **programs)
        self.first_process = int(children(self.shell.pid)[0])
        self.run(f". {shlex.quote(str(HERE / 'stand-ins.sh'))}\nhostname {self.name}")

    def attempt(self, commands):
        """Runs commands in the machine's shell, until one fails. Returns what has failed, or an empty text."""
        block, failures = self.folder / "block", self.folder / "failures"
        block.write_text(commands)
        failures.write_text("")
        note = f'echo "exit code $? of: $BASH_COMMAND" >>{failures}; return 0 2>/dev/null'
        self.shell.stdin.write(f"set -o pipefail; trap {shlex.quote(note)} ERR\n"
                               f". {block} </dev/null >>{self.terminal} 2>&1; echo\n")
        self.shell.stdin.flush()
        if not select.select([self.shell.stdout], [], [], PATIENCE)[0]:
            raise Wrong(f"on {self.name}, this did not end within {PATIENCE} s:\n{commands}")
        if not self.shell.stdout.readline():
            raise Wrong(f"on {self.name}, this ended the shell:\n{commands}")
        return failures.read_text().partition("\n")[0]

    def run(self, commands):
        if failure := self.attempt(commands):
            raise Wrong(f"on {self.name}: {failure}")

    def output(self):
        return self.terminal.read_text(errors="replace")

    def lose(self):
        """The machine loses its power: it sends nothing more."""
        system(f"ip link del {self.port}")
        os.kill(self.first_process, signal.SIGKILL)
        self.shell.wait()
        self.shell = None


class DebianMachine(Machine):
    """A container that boots a copy of a clean Debian. It has the real apt-get and systemd, and no stand-ins."""

    def boot(self, programs):
        root = self.folder / "root"
        system(f"cd {self.folder}; mkdir root upper work\n"
               "mkdir -p /run/systemd/nspawn; mount -t tmpfs tmpfs /run/systemd/nspawn\n"
               f"mount -t overlay -o lowerdir={programs['DEBIAN']},upperdir=upper,workdir=work overlay root\n"
               f"echo {self.name} >root/etc/hostname; : >root/etc/machine-id; cp {programs['PACKAGES']}/*.deb home")
        # Each systemd needs control groups of its own.
        groups = f"{CONTROL_GROUPS}{self.folder.parent.name}/{self.name}"
        start = (f'for group in {groups}; do [ -e "${{group%/*/*}}/cgroup.procs" ] && mkdir -p "$group" && '
                 f'echo 0 >"$group/cgroup.procs"; done\n'
                 f"exec systemd-nspawn --quiet --register=no --keep-unit --private-network --console=pipe "
                 f"--machine={self.name} --directory={root} --bind={self.folder} --boot")
        with self.terminal.open("a") as terminal:
            container = subprocess.Popen(["bash", "-c", start], stdin=subprocess.DEVNULL, stdout=terminal, stderr=terminal)

        def has_booted():
            if container.poll() is not None:
                raise Wrong(f"the container {self.name} ended: {self.output()}")
            for child in children(container.pid):
                if os.path.exists(f"/proc/{child}/root/run/dbus/system_bus_socket") and \
                        pathlib.Path(f"/proc/{child}/comm").read_text() == "systemd\n":
                    self.first_process = int(child)
            return self.first_process

        if not holds_within(PATIENCE, has_booted):
            raise Wrong(f"the container {self.name} did not boot: {self.output()}")
        self.open_shell(["nsenter", "--all", "--target", str(self.first_process)], DEBIAN_FRONTEND="noninteractive")
