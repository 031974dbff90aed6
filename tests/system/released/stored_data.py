"""Opens what the agents of a release stored: their directories after a crash of all, and their backup.

Arguments: today's command, and one of 054ca21f, 0a508c66/one, 0a508c66/many and 0a508c66/rocksdb.
"""

import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from agents import PATIENCE, check

HERE = pathlib.Path(__file__).resolve().parent
LARGE = "".join(f"{number}\n" for number in range(1, 50001))


def run(*words):
    done = subprocess.run([sys.argv[1], *words], stdout=subprocess.PIPE, text=True, timeout=PATIENCE + 10)
    check(done.returncode == 0, f"`artillery {' '.join(words)}` ended with {done.returncode}")
    return done.stdout


def rows(text, fields):
    return [[json.loads(line).get(field) for field in fields] for line in text.splitlines()]


@contextlib.contextmanager
def serving(names, options, is_restored):
    """Starts the agents, and compares all objects. A restored chain has other versions."""
    prefix, fields = ("restored-", []) if is_restored else ("", ["version"])
    fields += ["key", "size", "value"]
    agents = [subprocess.Popen([sys.argv[1], "agent", *options, "--name", name, "--dir", prefix + name])
              for name in names]
    try:
        for name in names:
            run("status", "--name", name, "--wait", "--timeout", f"{PATIENCE}s")
        found = rows(run("scan", "--name", "a", "-o", "jsonl", "--timeout", f"{PATIENCE}s"), fields)
        stored = rows(pathlib.Path("objects.jsonl").read_text(), fields)
        check(stored and found == stored, f"the objects in {prefix}a and the other directories differ")
        yield
    finally:
        for agent in agents:
            agent.kill()
            agent.wait()


def check_054ca21f():
    shutil.copytree(HERE / "054ca21f/data", ".", dirs_exist_ok=True)
    subprocess.run(["chmod", "-R", "go-rwx", "."], check=True)
    pathlib.Path("cluster.key").write_text(f"{7:064}\n")
    run("restore", "chain.backup", "--dir", "restored-a")
    for is_restored in (False, True):
        with serving("abc", ["--config", "agent.toml"], is_restored):
            large = run("get", "large", "--raw", "--name", "b", "--timeout", f"{PATIENCE}s")
            check(large == LARGE, "the large value differs")


def check_0a508c66(kind):
    names, chains, engine = {"one": ("abc", [], []),
                             "many": ("abcd", ["--chains", "3"], []),
                             "rocksdb": ("abc", ["--chains", "2"], ["--engine", "rocksdb"])}[kind]
    subprocess.run(["tar", "--no-same-owner", "-xzf", HERE / "0a508c66/data.tar.gz", f"./{kind}"], check=True)
    os.chdir(kind)
    options = ["--expect", "3", "--preset", "lan", *chains, *engine]
    with serving(names, options, is_restored=False):
        check(run("state", "get", "mood", "--member", "b", "--name", "b", "--raw") == "fine", "shared state is lost")
        check(re.search("role +db", run("tags", "--name", "b")), "the tags are lost")
    run("restore", "backup", "--dir", "restored-a", *chains)
    with serving("abc", options, is_restored=True):
        pass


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
        os.chdir(folder)
        os.environ.update(XDG_RUNTIME_DIR=folder, ARTILLERY_CLUSTER="kept")
        os.umask(0o077)
        if sys.argv[2] == "054ca21f":
            check_054ca21f()
        else:
            check_0a508c66(sys.argv[2].removeprefix("0a508c66/"))
    return 0


if __name__ == "__main__":
    sys.exit(main())
