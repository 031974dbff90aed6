#!/usr/bin/python3 -B
"""page_picture.py <artillery> <file.png> [light|dark] [width]: takes a picture of the live page of a real cluster.

For the manual: tests/tool/page_picture.py build/release/tools/artillery/artillery docs/images/live-page.png
"""

import math
import pathlib
import socket
import sys
import threading
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tools"))
from http_agents import HttpCluster  # noqa: E402
from page_browser import Browser  # noqa: E402

if len(sys.argv) < 3:
    sys.exit(__doc__)
artillery, path = sys.argv[1:3]
scheme = sys.argv[3] if len(sys.argv) > 3 else "light"
width = int(sys.argv[4]) if len(sys.argv) > 4 else 1200


def send_load(agent, seconds):
    """Reads and writes as a client of Redis, at rates that rise and fall."""
    with socket.create_connection(agent.endpoint("redis")) as link:
        replies, begun = link.makefile("rb"), time.monotonic()
        while (now := time.monotonic() - begun) < seconds:
            writes, reads = round(6 + 2 * math.sin(now / 2)), round(40 + 12 * math.sin(now / 3 + 1))
            link.sendall(b"get order:1\r\n" * reads + b"".join(b"set order:%d paid\r\n" % i for i in range(writes)))
            for _ in range(writes + reads):
                if replies.readline() == b"$4\r\n":
                    replies.readline()
            time.sleep(0.02 - now % 0.02)


def start(name, zone, *options):
    expect = "3" if name.startswith("db") else "0"
    return cluster.start(name, "--expect", expect, "--tag", f"zone={zone}", "--dir", f"{cluster.folder}/{name}", *options)


with Browser() as browser, HttpCluster(artillery) as cluster:
    first = start("db-1", "a", "--redis", "127.0.0.1:0")
    start("db-2", "b")
    third = start("db-3", "c")
    first.wait_for("/readyz/can-stop", 200)
    web = start("web-1", "a")
    start("web-2", "b")
    start("worker", "c").run("leave", "--reason", "job done")
    third.kill()
    first.event("failed", name="db-3")
    start("db-3", "c")
    first.wait_for("/readyz/can-stop", 200)
    web.run("event", "deploy", "v2.4.1")
    browser.emulate(width, 600, scheme, scale=1.5)
    browser.open(first)
    (load := threading.Thread(target=send_load, args=(first, 25))).start()
    time.sleep(22)  # for the charts
    browser.picture(path)
    load.join()
