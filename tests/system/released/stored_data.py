"""Opens what the agents of release 054ca21f stored: three directories after a power cut, and their backup.

Arguments: today's command, and the folder `data` of that release.
"""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from agents import PATIENCE, check

LARGE = "".join(f"{number}\n" for number in range(1, 50001))


def run(*words):
    done = subprocess.run([sys.argv[1], *words], stdout=subprocess.PIPE, text=True, timeout=PATIENCE + 10)
    check(done.returncode == 0, f"`artillery {' '.join(words)}` ended with {done.returncode}")
    return done.stdout


def rows(text, fields):
    return [[json.loads(line).get(field) for field in fields] for line in text.splitlines()]


def check_objects(prefix, fields):
    """Starts the agents on the directories with this prefix, and compares these fields of all objects."""
    agents = [subprocess.Popen([sys.argv[1], "agent", "--config", "agent.toml", "--name", name, "--dir", prefix + name])
              for name in "abc"]
    try:
        for name in "abc":
            run("status", "--name", name, "--wait", "--timeout", f"{PATIENCE}s")
        found = rows(run("scan", "--name", "a", "-o", "jsonl", "--timeout", f"{PATIENCE}s"), fields)
        stored = rows(pathlib.Path("objects.jsonl").read_text(), fields)
        check(stored and found == stored, f"the objects in {prefix}a, {prefix}b and {prefix}c differ")
        large = run("get", "large", "--raw", "--name", "b", "--timeout", f"{PATIENCE}s")
        check(large == LARGE, "the large value differs")
    finally:
        for agent in agents:
            agent.kill()
            agent.wait()


def main():
    # The directories hold the ports that their agents had, which other tests may use outside this namespace.
    if "ARTILLERY_OWN_NETWORK" not in os.environ:
        namespace = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
        if subprocess.run([*namespace, "true"]).returncode != 0:
            print("skipped: this machine cannot make network namespaces")
            return 77
        os.environ["ARTILLERY_OWN_NETWORK"] = "1"
        os.execvp("unshare", [*namespace, sys.executable, "-B", *sys.argv])
    with tempfile.TemporaryDirectory(prefix="stored-") as folder:
        shutil.copytree(sys.argv[2], folder, dirs_exist_ok=True)
        subprocess.run(["chmod", "-R", "go-rwx", folder], check=True)
        os.chdir(folder)
        os.environ.update(XDG_RUNTIME_DIR=folder, ARTILLERY_CLUSTER="kept")
        os.umask(0o077)
        pathlib.Path("cluster.key").write_text(f"{7:064}\n")
        check_objects("", ["key", "size", "value", "version"])
        run("restore", "chain.backup", "--dir", "restored-a")
        check_objects("restored-", ["key", "size", "value"])
    return 0


if __name__ == "__main__":
    sys.exit(main())
