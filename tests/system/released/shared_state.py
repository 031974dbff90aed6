"""A released agent stays a member while two of today share state and send events to a group. Then it is upgraded.

Arguments: today's command, and the released one.
"""

import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "tools"))
from agents import three_agents  # noqa: E402
from harness import Processes, check, run, wait_until  # noqa: E402


TODAY, RELEASED = sys.argv[1:3]
LARGE = "x" * 100_000


def alive_at(agent):
    return sum(member["state"] == "alive" for member in agent.ask("members")["members"])


def wait_for_value(agent, owner, key, value):
    wait_until(f"{agent.name} has the key {key} of {owner.name}",
               lambda: agent.ask("state_get", member=owner.id, key=key)["value"] == value.encode())


def watch(agent):
    connection = agent.connect()
    connection.ask("watch", kinds=["user", "member"])
    return connection


def payloads_until(last, connection):
    payloads = []
    while last not in payloads:
        event = connection.receive()
        check(event["event"] not in ("gap", "failed", "left", "overflow"), f"an agent reports {event}")
        if event["event"] == "user":
            payloads.append(event["payload"])
    return payloads


def check_refusals(old):
    for words in ("event news refused --tag role=cache", "state put k v", "state get k", "state list", "state watch",
                  "state maps", "owners k", "owners k --watch"):
        done = run(TODAY, *words.split(), "--socket", old.socket, codes=None)
        check(done.returncode == 1 and "of an older release" in done.stderr, f"`artillery {words}`: {done}")


def check_counters(agent):
    counters = agent.ask("status", counters=True)["counters"]
    for name in ("dropped.malformed", "dropped.unsupported_version", "events_skipped"):
        check(counters[f"membership.{name}"] == 0, f"{agent.name} counts membership.{name}")


def test(old, sender, cache):
    agents = (old, sender, cache)
    old.start_as(RELEASED, "--tag", "role=cache")
    sender.start_as(TODAY)
    cache.start_as(TODAY, "--tag", "role=cache")
    wait_until("all are members", lambda: all(alive_at(agent) == 3 for agent in agents))
    at_old, at_cache = watch(old), watch(cache)

    check_refusals(old)
    old.run("event", "news", "from old")
    for events in (at_old, at_cache):
        check(payloads_until("from old", events) == ["from old"], "the released agent sent an event for a group")

    sender.run("state", "put", "small", "1")
    cache.run("state", "put", "large", LARGE)
    sender.run("event", "news", "first")
    payloads = ["small", LARGE]
    if pathlib.Path(RELEASED).parent.name == "27cdf93":  # it cannot pass on a large event for a group
        refusal = sender.printed("event", "news", payloads.pop(), "--tag", "role=cache", codes=(1,))
        check("release 0.1" in refusal, refusal)
    for payload in payloads:
        sender.run("event", "news", payload, "--tag", "role=cache")
    sender.run("event", "news", "last")
    check(payloads_until("last", at_cache) == ["first", *payloads, "last"], "the group has other events")
    check(payloads_until("last", at_old) == ["first", "last"], "the released agent has other events")
    wait_for_value(cache, sender, "small", "1")
    wait_for_value(sender, cache, "large", LARGE)

    # Pings and acks now carry the digest of the maps. Three probes reach each of two members.
    def probes():
        return sender.ask("status", counters=True)["counters"]["membership.probes"]

    begun = probes()
    wait_until("the released agent was probed", lambda: probes() > begun + 3)
    for agent in agents:
        check(alive_at(agent) == 3, f"{agent.name} has lost a member")
        check_counters(agent)

    old.kill()
    old.start_as(TODAY)
    wait_for_value(old, cache, "large", LARGE)
    old.run("state", "put", "upgraded", "yes")
    wait_for_value(sender, old, "upgraded", "yes")


if __name__ == "__main__":
    with Processes() as processes:
        test(*three_agents(processes, RELEASED))
