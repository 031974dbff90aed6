#!/usr/bin/python3 -B
"""http_cost.py <artillery> [seconds]: measures what the live page and one scrape a second cost an agent.

In an idle chain of three, one agent has --http, with its page open in Chromium. Exits with 1 if it takes over 1 % of a
core more than it does without --http. Both runs use the same node, and so the same role.
"""

import sys
import time

from http_agents import Cluster, check
from page_browser import Browser

if len(sys.argv) < 2:
    sys.exit(__doc__)
artillery = sys.argv[1]
seconds = int(sys.argv[2]) if len(sys.argv) > 2 else 60


def percent_of_a_core(agent, each_second):
    """Returns the share of the whole agent, and that of the server's thread."""
    before, begun = agent.processor_seconds(), time.monotonic()
    for second in range(1, seconds + 1):
        each_second()
        time.sleep(max(0, begun + second - time.monotonic()))
    used = {name: 100 * (after - before.get(name, 0)) / seconds for name, after in agent.processor_seconds().items()}
    return sum(used.values()), used.get("http", 0)


def restarted(agent, http):
    """A node that returns becomes the tail."""
    agent.run("leave")
    agent.process.wait()
    agent = cluster.start("c", *options("c"), http=http)
    agent.run("can-stop", "--wait")
    return agent


def options(name):
    return ["--expect", "3", "--dir", f"{cluster.scratch}/{name}"]


with Browser() as browser, Cluster(artillery) as cluster:
    *_, tail = [cluster.start(name, *options(name), http=None) for name in "abc"]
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
    check(watched - plain <= 1, "page and scrapes cost at most 1 % of a core")
