#!/usr/bin/python3
"""Runs the commands of guides as they are written, one guide after the other on the same machines (README.md)."""

import argparse
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
import machines
import pages
from pages import Wrong

NAMESPACES = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]


def skip(reason):
    print(f"skipped: this machine {reason}")
    sys.exit(77)


class Lab:
    """The machines of one run. They get the addresses from 10.0.0.1 on, in the order in which the guides name them."""

    def __init__(self, scratch, kind, programs, verbose):
        self.scratch, self.kind, self.programs, self.verbose = scratch, kind, programs, verbose
        self.machines = {}
        self.followed = set()
        self.kubernetes = None

    def add(self, name):
        self.machines[name] = self.kind(name, self.scratch, self.programs)
        return self.machines[name]

    def machine(self, name):
        machine = self.machines.get(name) or self.add(name)
        if not machine.shell:
            raise Wrong(f"the machine {name} was lost before")
        return machine

    def follow(self, guide):
        self.followed.add(guide)
        for step in pages.read(guide):
            began = time.monotonic()
            try:
                self.take(step)
            except Wrong as wrong:
                raise Wrong(f"{step.place}: {wrong}") from None
            print(f"{time.monotonic() - began:5.1f} s  {step.place}: {step.verb} {' '.join(step.words)}", flush=True)

    def take(self, step):
        match step.verb, step.words:
            case "after", [guide]:
                if guide not in self.followed:
                    self.follow(guide)
            case "on" | "unseen", names:
                self.run_block(step, [self.machine(name) for name in names])
            case "file", [file, "on", name]:
                (self.machine(name).home / file).write_text(step.text)
            case "copy", [file, "from", source, "to", *targets]:
                for target in targets:
                    shutil.copy(self.machine(source).home / file, self.machine(target).home)
            case "lose", names:
                for name in names:
                    self.machine(name).lose()
            case "from" | "not", _:
                pass
            case _:
                raise Wrong("this comment has the wrong form; see tests/system/guides/README.md")

    def attempt(self, machine, commands):
        if not {"kubectl", "helm"} & set(commands.split()):
            return machine.attempt(commands)
        import kubernetes  # only this needs PyYAML
        self.kubernetes = self.kubernetes or kubernetes.Kubernetes(self)
        for line in commands.splitlines():
            if line.startswith(("kubectl ", "helm ")):
                self.kubernetes.run(machine, shlex.split(line, comments=True))
            else:
                machine.run(line)
        return ""

    def run_block(self, step, places):
        """Runs a block on one machine after the other. Then each of them must print what the guide shows."""
        starts = {}
        for machine in places:
            def succeeds():
                nonlocal failure
                starts[machine] = len(machine.output())
                failure = self.attempt(machine, step.text)
                return not failure and not (step.repeats and lacks(machine))

            def lacks(machine):
                return pages.missing_line(step.shown, machine.output()[starts[machine]:])

            failure = ""
            if not machines.holds_within(45 if step.repeats else 0, succeeds):
                raise Wrong(f"on {machine.name}: {failure or 'the output lacks the line: ' + lacks(machine)}")
        for machine in places:
            # A program in the background prints later.
            if not machines.holds_within(45 if "&\n" in step.text else 0, lambda: not lacks(machine)):
                raise Wrong(f"on {machine.name}: the output lacks the line: {lacks(machine)}")
            if self.verbose:
                print(f"[{machine.name}] {step.text}{machine.output()[starts[machine]:]}", end="")

    def show_terminals(self):
        for machine in self.machines.values():
            if machine.shell:
                try:
                    machine.attempt("journalctl --unit artillery --no-pager 2>/dev/null | tail -n 12")
                except Wrong:
                    pass  # its shell hangs or has ended; the terminal shows why
            print(f"---- {machine.name}, {machine.address}", *machine.output().splitlines()[-40:], sep="\n")


def check_machine(arguments):
    if os.geteuid() != 0:
        skip("runs this test without root")
    programs = ["ip", "unshare", "nsenter", "pgrep"]
    if "kubernetes" in arguments.guides:
        programs += ["dnsmasq", "setpriv", "curl", "openssl"]
        if not shutil.which("helm") and not (pages.ROOT / "build/kubernetes/bin/helm").exists():
            skip("has no helm")
        if subprocess.run([sys.executable, "-c", "import yaml"], capture_output=True, check=False).returncode:
            skip("has no python3-yaml")
    if "storage-engines" in arguments.guides and not arguments.debian and not os.path.exists(f"{arguments.examples}/example_lmdb_engine"):
        skip("has not built the example lmdb_engine, which needs liblmdb-dev")
    if "admin-server" in arguments.guides and not os.path.exists(f"{arguments.examples}/example_sqlite"):
        skip("has not built the example sqlite, which needs libsqlite3-dev")
    if "benchmarking" in arguments.guides and not (pages.ROOT / "build/storage-peers/usr/bin/etcd").exists():
        skip("has no Redis and etcd in build/storage-peers")
    for program in programs:
        if not shutil.which(program):
            skip(f"has no {program}")
    overlay = "mount -t tmpfs tmpfs /mnt; cd /mnt; mkdir u w; mount -t overlay -o lowerdir=/etc,upperdir=u,workdir=w o /etc"
    if subprocess.run([*NAMESPACES, "sh", "-ec", overlay], capture_output=True, check=False).returncode:
        skip("cannot make namespaces with an overlay file system")


def follow_guides(arguments):
    scratch = pathlib.Path(arguments.scratch)
    machines.system(f"mount -t tmpfs -o mode=755 guides {scratch}")
    machines.make_switch()
    programs = {name.upper(): os.path.abspath(path) for name in ("artillery", "examples", "debian", "packages")
                if (path := getattr(arguments, name))}
    lab = Lab(scratch, machines.DebianMachine if arguments.debian else machines.Machine, programs, arguments.verbose)
    try:
        for guide in arguments.guides:
            lab.follow(guide)
    except Wrong:
        lab.show_terminals()
        raise
    print(f"right: the commands of {', '.join(arguments.guides)} work as written")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("guides", nargs="*", help="file names of guides in docs/, without .md; none: only check all texts")
    parser.add_argument("--artillery", help="the command to test")
    parser.add_argument("--examples", help="folder with the compiled examples")
    parser.add_argument("--debian", help="root of a clean Debian: machines boot it, and use no stand-ins")
    parser.add_argument("--packages", help="folder with artillery's Debian packages, for --debian")
    parser.add_argument("--verbose", action="store_true", help="show the commands and their output")
    parser.add_argument("--scratch", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    known = sorted(pages.guides())
    if unknown := set(arguments.guides) - set(known):
        parser.error(f"there is no guide {', '.join(unknown)}; there are: {', '.join(known)}")
    if not arguments.guides:
        for guide in known:
            pages.check(guide)
        pages.check_readme()
        print(f"right: the blocks of {len(known)} guides are marked; their excerpts and the README's program match")
    elif not arguments.artillery and not (arguments.debian and arguments.packages):
        parser.error("name the command with --artillery, or a system with --debian and --packages")
    elif arguments.scratch and os.getpid() == 1:
        follow_guides(arguments)
    else:
        check_machine(arguments)
        with tempfile.TemporaryDirectory(prefix="artillery-guides.") as scratch:
            try:
                sys.exit(subprocess.run([*NAMESPACES, sys.executable, *sys.argv, "--scratch", scratch], check=False).returncode)
            finally:
                machines.remove_control_groups(scratch)


if __name__ == "__main__":
    try:
        main()
    except Wrong as error:
        sys.exit(f"WRONG: {error}")
