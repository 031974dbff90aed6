"""Opens the directory that a lone node of a release wrote, and grows its chain to three nodes.

Arguments: today's command, the release, and `built-in` or `rocksdb`; or today's SQLite example, the release, and `log`.
"""

import json
import pathlib
import shutil
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "tools"))
from harness import TIMEOUT, Agent, Cluster, Processes, check, free_port, kill, own_host, run  # noqa: E402

WAIT = ("--timeout", f"{TIMEOUT}s")
PROGRAM, RELEASE, KIND = sys.argv[1:]
STORED = pathlib.Path(__file__).resolve().parent / RELEASE


def rows(text):
    return {row["key"]: (row["value"], row["version"]) for row in map(json.loads, text.splitlines())}


def objects_at(agent):
    return rows(agent.run("scan", "-o", "jsonl", *WAIT).stdout)


def unpack(folder):
    run("tar", "--no-same-owner", "--strip-components=2", "-C", folder, "-xzf", STORED / "lone.tar.gz", f"./{KIND}")


def open_directory(agent, folder):
    """Starts the agent on the stored directory, and returns its objects."""
    if (RELEASE, KIND) == ("054ca21f", "rocksdb"):  # only the library of that release had RocksDB
        shutil.copytree(STORED / "data/rocksdb/node", agent.directory)
        shutil.copytree(STORED / "data/rocksdb/objects", agent.directory / "engine-alone")
        agent.start()
        values = {key: value for key, (value, _) in objects_at(agent).items()}
        check(values == {f"row/{i}": f"value {i}" for i in range(100)}, "the objects differ")
    else:
        unpack(folder)
        agent.start()
        check(objects_at(agent) == rows((folder / "objects.jsonl").read_text()), "the objects differ")
    check((agent.directory / "alone").is_file(), "the release could begin an empty chain in this directory")
    return objects_at(agent)


def grow_objects(processes):
    options = ["--cluster", "kept", "--preset", "lan", *(["--engine", KIND] if KIND == "rocksdb" else [])]
    a, b, c = cluster = Cluster(Agent(processes, name, PROGRAM, [*options, "--expect", 1 if name == "a" else 3])
                                for name in "abc")
    stored = open_directory(a, processes.folder)
    a.kill()
    cluster.start()
    a.wait_until("all agents are members", lambda: len(a.run_json("members")) == 3)
    a.run("chain", "resize", 3, "--wait", *WAIT)
    a.kill()
    check(objects_at(b) == stored, "the new nodes lack objects")
    b.run("put", "later", "value", *WAIT)
    kill(b, c)
    cluster.start()
    check(objects_at(a).keys() == {*stored, "later"}, "the first node has left the chain")


def grow_log(processes):
    """Without an address, the example is a lone node that inserts one row."""
    unpack(processes.folder)
    check(run(PROGRAM, processes.folder / "a").stdout.endswith("ok 42;\n"), "the log does not open")
    addresses = [f"{own_host()}:{free_port()}" for _ in range(3)]
    nodes = [processes.start(name, PROGRAM, processes.folder / name, address, addresses[0],
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
             for name, address in zip("abc", addresses)]
    for node in nodes:
        count = node.wait_until(f"{node.name} answers", lambda: count_rows(node))
        check(count == "ok 2;", f"{node.name} lacks rows: {count}")


def count_rows(node):
    print("SELECT count(*) FROM t", file=node.popen.stdin, flush=True)
    answer = node.popen.stdout.readline().strip()
    return answer if answer.startswith("ok") else None


if __name__ == "__main__":
    with Processes() as owner:
        (grow_log if KIND == "log" else grow_objects)(owner)
