"""An agent ends while it writes a file."""

import fcntl
import os
import subprocess

from cluster import Skipped
from harness import check, wait_until
from slow_machines_test import HANGS


def check_exit(node, warning):
    node.stop()
    check(warning in node.log.read_text(), f"the log does not say: {warning}")


def test_an_agent_ends_while_the_write_of_its_tags_hangs(cluster):
    node = cluster.nodes[0]
    node.preload_disk()
    cluster.start(node, expect=0)
    node.delay_syncs(HANGS)
    cluster.spawn("tags", "zone=east", "--socket", node.socket)
    wait_until("the write begins", (node.directory / "tags.new").exists)
    check_exit(node, "tags may lack the last changes")


def test_an_agent_ends_while_the_write_of_its_keys_hangs(cluster):
    node, old, new = cluster.nodes[0], cluster.folder / "old.key", cluster.folder / "new.key"
    for file, byte in (old, "01"), (new, "02"):
        file.write_text(byte * 32)
        os.chmod(file, 0o600)
    if subprocess.run([cluster.program, "key", "show", old], capture_output=True, check=False).returncode != 0:
        raise Skipped("the command was built without OpenSSL")
    node.options += ["--key", old]
    cluster.start(node, expect=0)
    with open(old) as shared:
        fcntl.flock(shared, fcntl.LOCK_EX)  # like another agent that shares the file, and waits for the disk
        cluster.spawn("key", "install", new, "--socket", node.socket)
        wait_until("the write begins", lambda: node.ask("key")["file_problem"])
        check_exit(node, "the key file may lack the last changes")
