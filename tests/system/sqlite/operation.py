"""Operates three processes of examples/sqlite.cpp only with the command, while a client at each writes and reads.

Usage: operation.py <example> <command> commands|page
"""

import functools
import json
import pathlib
import re
import shutil
import sys
import types

sys.path += [str(pathlib.Path(__file__).resolve().parents[3] / folder) for folder in ("tools", "tests/tool")]
from faults import Node, crash, play, wait_for_answers  # noqa: E402
from harness import TIMEOUT, check, run, wait_until  # noqa: E402
from page_browser import Browser  # noqa: E402


def command(*words):
    return run(sys.argv[2], *words).stdout


def at(node, *words):
    return command(*words, "--socket", node.directory / "admin.sock", "--timeout", f"{TIMEOUT}s")


def status(node):
    return json.loads(at(node, "status", "--wait", "-o", "json"))


def back_up(node):
    """Restores the backup at a lone process, which must then have the rows from before it."""
    node.repeat("INSERT INTO ballast VALUES ('before the backup')")
    backup = node.directory.with_name("backup")
    at(node, "can-stop", "--wait")
    at(node, "backup", backup)
    restored = Node(node.processes, "restored", sys.argv[1], [])
    command("restore", backup, "--dir", restored.directory)
    restored.start()
    restored.popen.communicate(timeout=TIMEOUT)  # the demo ends without input
    with restored.database() as database:
        check(database.execute("SELECT text FROM ballast").fetchone() == ("before the backup",), "a row is lost")


def replace(lost, other):
    old = status(lost)["id"]
    at(other, "can-stop", "--wait")
    crash(lost)
    shutil.rmtree(lost.directory)
    lost.directory = lost.directory.with_name("d")
    lost.start()
    new = status(lost)["id"]
    wait_until("the new node is a replica", lambda: new in {one["id"] for one in status(other)["chain"]["replicas"]})
    at(other, "chain", "replace", old[:8], new[:8])
    wait_until("the vote has moved",
               lambda: {old, new} & {one["id"] for one in status(other)["chain"]["voters"]} == {new})


def restart(node):
    at(node, "can-stop", "--wait")
    at(node, "leave")
    check(node.wait() == 0, f"{node.name} exits with code {node.wait()}")
    node.start()
    status(node)


def show_entries(node):
    """An applied entry can be shown, but not skipped."""
    node.repeat("DELETE FROM ballast WHERE text = 'shown'")
    index = str(status(node)["log"]["applied"])
    entry = json.loads(at(node, "log", "show", index, "-o", "json"))
    check(entry["data"] == at(node, "log", "show", index, "--raw") and not entry["skipped"], f"it shows {entry}")
    socket = ("--socket", node.directory / "admin.sock")
    run(sys.argv[2], "log", "skip", index, *socket, codes=(8,))
    refusal = run(sys.argv[2], "log", "skip", index, "--yes", *socket, codes=(1,)).stderr
    check(f"has applied entry {index}" in refusal, f"the skip ends with {refusal}")


def commands(nodes):
    """Yields the name of each step when it is over."""
    a, b, c = nodes
    wait_for_answers(nodes)
    for node in nodes:
        wait_until("the status shows the log",
                   lambda: (log := status(node)["log"])["state"] == "complete" and log["applied"])
    check("log.applied" in at(a, "status", "--counters", "-o", "json"), "the metrics lack the log")
    show_entries(a)
    back_up(b)
    yield "a backup"
    replace(c, a)
    wait_for_answers(nodes)
    yield "the replacement of c"
    for node in nodes:
        restart(node)
        wait_for_answers(nodes)
        yield f"a restart of {node.directory.name}"


def page(browser, nodes):
    def shows(*names):
        wait_until(f"the page shows {names}", lambda: sorted(browser.texts("#chain .replica .name bdi")) == list(names))

    a, _, c = nodes
    browser.open(types.SimpleNamespace(http_port=re.search(r"live page: http://127.0.0.1:(\d+)", a.output())[1]))
    shows("a", "b", "c")
    at(a, "can-stop", "--wait")
    crash(c)
    shows("a", "b")
    c.start()
    shows("a", "b", "c")
    check(not browser.problems, f"the console has errors: {browser.problems}")
    yield "a failure that the page has shown"


if __name__ == "__main__":
    if sys.argv[3:] == ["commands"]:
        play(sys.argv[1], commands)
    elif sys.argv[3:] == ["page"]:
        with Browser() as opened:
            play(sys.argv[1], functools.partial(page, opened))
    else:
        sys.exit(__doc__)
