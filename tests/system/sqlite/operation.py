"""Operates three processes of examples/sqlite.cpp only with the command, while a client at each writes and reads.

Usage: operation.py <example> <command> commands|page, with PYTHONPATH=tests/system/released:tests/tool
"""

import functools
import json
import re
import shutil
import subprocess
import sys
import types

from agents import PATIENCE, check, wait_until
from faults import Node, kill, run, wait_for_answers
from page_browser import Browser


def command(*words):
    done = subprocess.run([sys.argv[2], *words], capture_output=True, text=True, timeout=2 * PATIENCE)
    check(done.returncode == 0, f"{words} exits with code {done.returncode}: {done.stdout}{done.stderr}")
    return done.stdout


def at(node, *words):
    return command(*words, "--socket", node.directory / "admin.sock", "--timeout", f"{PATIENCE}s")


def status(node):
    return json.loads(at(node, "status", "--wait", "-o", "json"))


def back_up(node):
    """Restores the backup at a lone process, which must then have the rows from before it."""
    node.repeat("INSERT INTO ballast VALUES ('before the backup')")
    backup = node.directory.with_name("backup")
    at(node, "can-stop", "--wait")
    at(node, "backup", backup)
    restored = Node(sys.argv[1], node.directory.with_name("restored"), [])
    command("restore", backup, "--dir", restored.directory)
    restored.start()
    restored.process.communicate(timeout=PATIENCE)  # the demo ends without input
    with restored.database() as database:
        check(database.execute("SELECT text FROM ballast").fetchone() == ("before the backup",), "a row is lost")


def replace(lost, other):
    old = status(lost)["id"]
    at(other, "can-stop", "--wait")
    kill(lost)
    shutil.rmtree(lost.directory)
    lost.directory = lost.command[1] = lost.directory.with_name("d")
    lost.start()
    new = status(lost)["id"]
    wait_until("a warning advises a command", lambda: "artillery chain replace" in " ".join(status(other)["warnings"]))
    at(other, "chain", "replace", old[:8], new[:8])
    wait_until("the vote has moved",
               lambda: {old, new} & {one["id"] for one in status(other)["chain"]["voters"]} == {new})


def restart(node):
    at(node, "can-stop", "--wait")
    at(node, "leave")
    with node.lock:
        process, node.process = node.process, None
        check(process.wait(PATIENCE) == 0, f"{node.name} exits with code {process.returncode}")
        process.communicate()
    node.start()
    status(node)


def commands(nodes):
    """Yields the name of each step when it is over."""
    a, b, c = nodes
    wait_for_answers(nodes)
    for node in nodes:
        wait_until("the status shows the log",
                   lambda: (log := status(node)["log"])["state"] == "complete" and log["applied"])
    check("log.applied" in at(a, "status", "--counters", "-o", "json"), "the metrics lack the log")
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
    browser.open(types.SimpleNamespace(port=re.search(r"live page: http://127.0.0.1:(\d+)", a.log.read_text())[1]))
    shows("a", "b", "c")
    at(a, "can-stop", "--wait")
    kill(c)
    shows("a", "b")
    c.start()
    shows("a", "b", "c")
    check(not browser.problems, f"the console has errors: {browser.problems}")
    yield "a failure that the page has shown"


if __name__ == "__main__":
    if sys.argv[3:] == ["commands"]:
        run(sys.argv[1], commands)
    elif sys.argv[3:] == ["page"]:
        with Browser() as opened:
            run(sys.argv[1], functools.partial(page, opened))
    else:
        sys.exit(__doc__)
