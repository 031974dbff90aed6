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
import pods  # noqa: E402
from harness import Processes  # noqa: E402
from release import VARIANTS  # noqa: E402

NAMESPACES = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
PLAYS = ["admission", "zones", "hangs", "stuck", "upgrade",
         *(f"{kind}-{variant}" for kind in ("scaling", "restore", "life") for variant in VARIANTS)]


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


def play_one(plane, name, arguments):
    # Some of these need PyYAML, which check_machine looks for first.
    import admission
    import hangs
    import life_cycle
    import restore
    import scaling
    import stuck
    import upgrade
    import zones
    match name.split("-"):
        case ["admission"]:
            admission.play(plane)
        case ["zones"]:
            zones.play(plane)
        case ["hangs"]:
            hangs.Hangs(plane, name, "spares").play()
        case ["stuck"]:
            stuck.Stuck(plane, name, "spares").play()
        case ["upgrade"]:
            upgrade.Upgrade(plane, name, "root").play(arguments.released or arguments.artillery)
        case [kind, variant]:
            kinds = {"scaling": scaling.Scaling, "restore": restore.Restore, "life": life_cycle.LifeCycle}
            kinds[kind](plane, name, variant).play()


def play(arguments):
    pods.shell(f"mount -t tmpfs -o mode=755 kubernetes {arguments.scratch}")
    site = pods.Site(arguments.scratch, arguments.artillery)
    plane = control_plane.ControlPlane(site, Processes(site.folder))  # they end with the namespace
    plane.add_nodes(12)
    try:
        for name in arguments.plays or PLAYS:
            play_one(plane, name, arguments)
    except pods.Failure:
        pods.show_logs(site)
        plane.show_state(name)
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
    parser.add_argument("--released", help="the command of 0.3, with which the play upgrade begins")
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
