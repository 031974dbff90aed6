"""A released agent stays a member while two of today share state and send events to a group. Then it is upgraded.

Arguments: today's command, and the released one.
"""

import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile

from agents import PATIENCE, Connection, check, three_agents, wait_until

TODAY, RELEASED = sys.argv[1:3]
LARGE = "x" * 100_000


def ask(agent, op, **members):
    connection = Connection(agent.socket)
    try:
        return connection.ask(op, **members)
    finally:
        connection.close()


def alive_at(agent):
    return sum(member["state"] == "alive" for member in ask(agent, "members")["members"])


def wait_for_value(agent, owner, key, value):
    wait_until(f"{agent.name} has the key {key} of {owner.name}",
               lambda: ask(agent, "state_get", member=owner.id, key=key)["value"] == value.encode())


def watch(agent):
    connection = Connection(agent.socket)
    connection.ask("watch", kinds=["user", "member"])
    return connection


def payloads_until(last, connection):
    payloads = []
    while last not in payloads:
        event = json.loads(connection.stream.readline())
        check(event["event"] not in ("gap", "failed", "left", "overflow"), f"an agent reports {event}")
        if event["event"] == "user":
            payloads.append(event["payload"])
    return payloads


def check_refusals(old):
    for words in ("event news refused --tag role=cache", "state put k v", "state get k", "state list", "state watch",
                  "state maps", "owners k", "owners k --watch"):
        done = subprocess.run([TODAY, *words.split(), "--socket", old.socket], capture_output=True, text=True,
                              timeout=PATIENCE)
        check(done.returncode == 1 and "of an older release" in done.stderr, f"`artillery {words}`: {done}")


def check_counters(agent):
    counters = ask(agent, "status", counters=True)["counters"]
    for name in ("dropped.malformed", "dropped.unsupported_version", "events_skipped"):
        check(counters[f"membership.{name}"] == 0, f"{agent.name} counts membership.{name}")


def run(old, sender, cache):
    agents = (old, sender, cache)
    old.start(RELEASED, "--tag", "role=cache")
    sender.start(TODAY)
    cache.start(TODAY, "--tag", "role=cache")
    wait_until("all are members", lambda: all(alive_at(agent) == 3 for agent in agents))
    at_old, at_cache = watch(old), watch(cache)

    check_refusals(old)
    old.command("event", "news", "from old")
    for events in (at_old, at_cache):
        check(payloads_until("from old", events) == ["from old"], "the released agent sent an event for a group")

    sender.command("state", "put", "small", "1")
    cache.command("state", "put", "large", LARGE)
    sender.command("event", "news", "first")
    payloads = ["small", LARGE]
    if pathlib.Path(RELEASED).parent.name == "27cdf93":  # it cannot pass on a large event for a group
        refusal = sender.command("event", "news", payloads.pop(), "--tag", "role=cache", codes=(1,))
        check("release 0.1" in refusal, refusal)
    for payload in payloads:
        sender.command("event", "news", payload, "--tag", "role=cache")
    sender.command("event", "news", "last")
    check(payloads_until("last", at_cache) == ["first", *payloads, "last"], "the group has other events")
    check(payloads_until("last", at_old) == ["first", "last"], "the released agent has other events")
    wait_for_value(cache, sender, "small", "1")
    wait_for_value(sender, cache, "large", LARGE)

    # Pings and acks now carry the digest of the maps. Three probes reach each of two members.
    def probes():
        return ask(sender, "status", counters=True)["counters"]["membership.probes"]

    begun = probes()
    wait_until("the released agent was probed", lambda: probes() > begun + 3)
    for agent in agents:
        check(alive_at(agent) == 3, f"{agent.name} has lost a member")
        check_counters(agent)

    old.kill()
    old.start(TODAY)
    wait_for_value(old, cache, "large", LARGE)
    old.command("state", "put", "upgraded", "yes")
    wait_for_value(sender, old, "upgraded", "yes")


def main():
    if not os.access(RELEASED, os.X_OK):
        print(f"skipped: there is no {RELEASED}; build-agent.sh builds it, or says why it cannot")
        return 77
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("failed: ended by SIGTERM"))  # so that the agents end, too
    with tempfile.TemporaryDirectory(prefix="upgrade-") as folder:
        agents = three_agents(pathlib.Path(folder))
        try:
            run(*agents)
        except Exception:
            for log in pathlib.Path(folder).glob("*.log"):
                print(f"---- the end of {log.name}", *log.read_text(errors="replace").splitlines()[-25:], sep="\n")
            raise
        finally:
            for agent in agents:
                agent.kill()
    return 0


if __name__ == "__main__":
    sys.exit(main())
