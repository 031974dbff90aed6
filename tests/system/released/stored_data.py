"""Opens what the agents of a release stored: their directories after a crash of all, and their backup.

Arguments: today's command, and one of 054ca21f, 0a508c66/{one,many,rocksdb}, 247c573c/{lone,grown,many,rocksdb} and
89c64bdb/{lone,recovered,many,rocksdb}; or a RocksDB example built with today's library, and {247c573c,89c64bdb}/log.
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

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "tools"))
from harness import TIMEOUT, Agent, Processes, check, run  # noqa: E402
from harness.rocksdb_example import LineConnection  # noqa: E402


HERE = pathlib.Path(__file__).resolve().parent
LARGE = "".join(f"{number}\n" for number in range(1, 50001))
WAIT = ("--timeout", f"{TIMEOUT}s")


def rows(text, fields):
    return [[json.loads(line).get(field) for field in fields] for line in text.splitlines()]


@contextlib.contextmanager
def serving(names, options, is_restored):
    """Starts the agents, and compares all objects. A restored chain has other versions."""
    prefix, fields = ("restored-", []) if is_restored else ("", ["version"])
    fields += ["key", "size", "value"]
    with Processes() as processes:
        agents = [Agent(processes, name, sys.argv[1], options) for name in names]
        for agent in agents:
            agent.directory = pathlib.Path(prefix + agent.name)
            agent.launch()
        for agent in agents:
            agent.run("status", "--wait", *WAIT)
        found = rows(agents[0].run("scan", "-o", "jsonl", *WAIT).stdout, fields)
        stored = rows(pathlib.Path("objects.jsonl").read_text(), fields)
        check(stored and found == stored, f"the objects in {prefix}a and the other directories differ")
        yield agents


def enter(archive, kind):
    """Unpacks one folder of the archive, and makes it the current one."""
    subprocess.run(["tar", "--no-same-owner", "-xf", HERE / archive, f"./{kind}"], check=True)
    os.chdir(kind)


def check_054ca21f():
    shutil.copytree(HERE / "054ca21f/data", ".", dirs_exist_ok=True)
    subprocess.run(["chmod", "-R", "go-rwx", "."], check=True)
    pathlib.Path("cluster.key").write_text(f"{7:064}\n")
    run(sys.argv[1], "restore", "chain.backup", "--dir", "restored-a")
    for is_restored in (False, True):
        with serving("abc", ["--config", "agent.toml"], is_restored) as (_, b, _):
            check(b.run("get", "large", "--raw", *WAIT).stdout == LARGE, "the large value differs")


def check_0a508c66(kind):
    names, chains, engine = {"one": ("abc", [], []),
                             "many": ("abcd", ["--chains", "3"], []),
                             "rocksdb": ("abc", ["--chains", "2"], ["--engine", "rocksdb"])}[kind]
    enter("0a508c66/data.tar.gz", kind)
    options = ["--cluster", "kept", "--expect", "3", "--preset", "lan", *chains, *engine]
    with serving(names, options, is_restored=False) as (_, b, *_):
        check(b.run("state", "get", "mood", "--member", "b", "--raw").stdout == "fine", "shared state is lost")
        check(re.search("role +db", b.run("tags").stdout), "the tags are lost")
    run(sys.argv[1], "restore", "backup", "--dir", "restored-a", *chains)
    with serving("abc", options, is_restored=True):
        pass


def check_agents(release, kind):
    """For 247c573c and later releases, whose archives have the same layout."""
    names, chains, engine = {"lone": ("a", [], []),
                             "grown": ("abc", [], []),
                             "recovered": ("ade", [], []),
                             "many": ("abcd", ["--chains", "4"], []),
                             "rocksdb": ("abc", ["--chains", "2"], ["--engine", "rocksdb"])}[kind]
    enter(f"{release}/data.tar.xz", kind)
    options = ["--cluster", "kept", "--expect", "1" if kind == "lone" else "3", "--preset", "lan", *chains, *engine]
    with serving(names, options, is_restored=False) as (a, *_):
        check(a.run("state", "get", "mood", "--member", "a", "--raw").stdout == "fine", "shared state is lost")
    run(sys.argv[1], "restore", "backup", "--dir", "restored-a", *chains)
    with serving(names, options, is_restored=True):
        pass


def first_answer(server, address, key):
    """Retries until the server can read. Its first answer must not be stale."""
    def answer():
        reply = connection.ask(f"get {key}".encode(), timeout=TIMEOUT).decode()
        return None if reply.startswith("failed ") else reply

    with contextlib.closing(LineConnection(address)) as connection:
        return server.wait_until(f"{server.name} reads {key}", answer)


def check_log(release):
    enter(f"{release}/data.tar.xz", "log")
    with Processes() as processes:
        servers = {}
        for number in (1, 2, 3):
            name, address = f"n{number}", f"127.0.0.1:700{number}"
            servers[address] = processes.start(name, sys.argv[1], "--dir", name, "--listen", address, "--expect", 3,
                                               "--bind", f"127.0.0.1:710{number}", "--seed", "127.0.0.1:7101")
        for address, server in servers.items():
            for key, value in (("visits", "300"), ("adopted", "yes")):
                reply = first_answer(server, address, key)
                check(reply == f"ok {value}", f"{server.name} has {key}: {reply}; expected {value}")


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
        os.umask(0o077)
        release, _, kind = sys.argv[2].partition("/")
        if release == "054ca21f":
            check_054ca21f()
        elif release == "0a508c66":
            check_0a508c66(kind)
        elif kind == "log":
            check_log(release)
        else:
            check_agents(release, kind)
    return 0


if __name__ == "__main__":
    sys.exit(main())
