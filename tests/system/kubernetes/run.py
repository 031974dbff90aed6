#!/usr/bin/python3
"""Tests the Helm chart with the real control plane of Kubernetes, and agents in namespaces (README.md)."""

import argparse
import importlib.util
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "tools"))
import control_plane  # noqa: E402
import life_cycle  # noqa: E402
import pods  # noqa: E402
from harness import Processes  # noqa: E402

NAMESPACES = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
PLAYS = ["admission", *life_cycle.VARIANTS]


def skip(reason):
    print(f"skipped: this machine {reason}")
    sys.exit(77)


def check_machine():
    if os.geteuid() != 0:
        skip("runs this test without root")
    for program in [*control_plane.PROGRAMS, "ip", "unshare", "nsenter", "setpriv", "dnsmasq", "curl", "openssl"]:
        if not pods.find_program(program):
            skip(f"has no {program}")
    if not importlib.util.find_spec("yaml"):
        skip("has no python3-yaml")
    if subprocess.run([*NAMESPACES, "true"], capture_output=True, check=False).returncode:
        skip("cannot make namespaces")


def play(arguments):
    import admission  # only this needs PyYAML
    pods.shell(f"mount -t tmpfs -o mode=755 kubernetes {arguments.scratch}")
    site = pods.Site(arguments.scratch, arguments.artillery)
    plane = control_plane.ControlPlane(site, Processes(site.folder))  # they end with the namespace
    plane.add_nodes(12)
    try:
        for name in arguments.plays or PLAYS:
            admission.play(plane) if name == "admission" else life_cycle.Release(plane, name).play()
    except pods.Failure:
        pods.show_logs(site)
        raise
    finally:
        if arguments.logs:
            arguments.logs.mkdir(parents=True, exist_ok=True)
            for log in site.folder.glob("*/log"):
                shutil.copy(log, arguments.logs / log.parent.name)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("plays", nargs="*", help=f"some of {', '.join(PLAYS)}; by default all")
    parser.add_argument("--artillery", required=True, help="the command to test")
    parser.add_argument("--logs", type=pathlib.Path, help="folder that gets the logs of all pods")
    parser.add_argument("--scratch", type=pathlib.Path, help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if unknown := set(arguments.plays) - set(PLAYS):
        parser.error(f"there is no play {', '.join(unknown)}; there are: {', '.join(PLAYS)}")
    if arguments.scratch and os.getpid() == 1:
        return play(arguments)
    check_machine()
    with tempfile.TemporaryDirectory(prefix="artillery-kubernetes.") as scratch:
        sys.exit(subprocess.run([*NAMESPACES, sys.executable, *sys.argv, "--scratch", scratch], check=False).returncode)


if __name__ == "__main__":
    try:
        main()
    except pods.Failure as failure:
        sys.exit(f"WRONG: {failure}")
