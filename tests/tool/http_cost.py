#!/usr/bin/python3 -B
"""http_cost.py <artillery> [seconds]: measures what the live page and one scrape a second cost an agent.

In an idle chain of three, one agent has --http, with its page open in Chromium. Exits with 1 if it takes over 1 % of a
core more than it does without --http. Both runs use the same node, and so the same role. It also exits with 1 if
the page shows a failure late, or if slow clients delay others.
"""

import collections
import datetime
import pathlib
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tools"))
from harness import check, wait_until  # noqa: E402
from http_agents import HttpCluster  # noqa: E402
from page_browser import Browser  # noqa: E402

if len(sys.argv) < 2:
    sys.exit(__doc__)
artillery = sys.argv[1]
seconds = int(sys.argv[2]) if len(sys.argv) > 2 else 60


def seconds_by_thread(agent):
    """Returns the CPU time by name of thread. /proc/PID/stat would count only hundredths of a second."""
    used = collections.Counter()
    for task in pathlib.Path(f"/proc/{agent.pid}/task").iterdir():
        used[(task / "comm").read_text().strip()] += int((task / "schedstat").read_text().split()[0]) / 1e9
    return used


def percent_of_a_core(agent, each_second):
    """Returns the share of the whole agent, and that of the server's thread."""
    before, begun = seconds_by_thread(agent), time.monotonic()
    for second in range(1, seconds + 1):
        each_second()
        time.sleep(max(0, begun + second - time.monotonic()))
    used = {name: 100 * (after - before.get(name, 0)) / seconds for name, after in seconds_by_thread(agent).items()}
    return sum(used.values()), used.get("http", 0)


def restarted(agent, http):
    """A node that returns becomes the tail."""
    agent.run("leave")
    agent.wait()
    agent = cluster.start("c", *options("c"), http=http)
    agent.run("can-stop", "--wait")
    return agent


def time_failure(viewer, a):
    browser.value("""new MutationObserver(() => {
        const row = [...document.querySelectorAll("#members tr")].find(one => one.cells[0].textContent === "a");
        if (row.cells[1].textContent === "failed") window.failedAt ??= Date.now();
    }).observe(document.body, {subtree: true, childList: true})""")
    a.kill()
    reported = datetime.datetime.fromisoformat(viewer.event("failed", name="a")["time"].replace("Z", "+00:00"))
    shown = wait_until("the page shows the failure", lambda: browser.value("window.failedAt")) / 1000
    delay = shown - reported.timestamp()
    print(f"the page showed the failure {delay * 1000:.0f} ms after the agent's event")
    check(delay < 1, "the page shows a failure within a second")


def time_slow_clients(agent):
    slow, begun = agent.connect_slow_clients(), time.monotonic()
    agent.get("/healthz")
    agent.get("/readyz")
    agent.run("put", "k", "v")
    took = time.monotonic() - begun
    print(f"two health checks and a write took {took * 1000:.0f} ms beside {len(slow)} slow clients")
    check(took < 5, "slow clients delay nothing")


def options(name):
    return ["--expect", "3", "--dir", f"{cluster.folder}/{name}"]


with Browser() as browser, HttpCluster(artillery) as cluster:
    first, _, tail = [cluster.start(name, *options(name), http=None) for name in "abc"]
    tail.run("can-stop", "--wait")
    tail = restarted(tail, None)
    plain, _ = percent_of_a_core(tail, lambda: None)
    tail = restarted(tail, "127.0.0.1:0")
    browser.open(tail)
    watched, server = percent_of_a_core(tail, lambda: (tail.get("/metrics"), browser.value("0")))
    updates = sum("/state" in url for url in browser.requests)
    check(updates >= seconds - 2, "the page was updated each second")
    print(f"% of a core over {seconds} s: {plain:.3f} without --http, {watched:.3f} with page and scrapes: "
          f"{watched - plain:.3f} more; the server's thread took {server:.3f} ({updates} updates of the page)")
    time_failure(tail, first)
    time_slow_clients(tail)
    check(watched - plain <= 1, "page and scrapes cost at most 1 % of a core")
