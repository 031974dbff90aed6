"""An agent of 0.3 shares state with two of today, and relays a key that expires.

Arguments: today's command, and that of 0.3.
"""

import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "tools"))
from agents import three_agents  # noqa: E402
from harness import Processes, wait_until  # noqa: E402
from shared_state import LARGE, RELEASED, TODAY, alive_at, check_counters, wait_for_value  # noqa: E402


def test(old, owner, late):
    old.start_as(RELEASED)
    owner.start_as(TODAY)
    wait_until("both are members", lambda: alive_at(old) == alive_at(owner) == 2)
    old.run("state", "put", "plain", LARGE)
    owner.run("state", "put", "fleeting", "1", "--ttl", "1h")
    owner.run("state", "put", "lasting", LARGE, "--ttl", "1h")
    wait_for_value(owner, old, "plain", LARGE)
    wait_for_value(old, owner, "lasting", LARGE)
    wait_for_value(old, owner, "fleeting", "1")

    owner.run("state", "put", "fleeting", "1", "--ttl", "100ms")
    wait_until("the key has expired at 0.3", lambda: "fleeting" not in old.printed("state", "list"))
    check_counters(owner)

    owner.kill()
    late.start_as(TODAY)
    wait_for_value(late, owner, "lasting", LARGE)
    for agent in (old, late):
        check_counters(agent)


if __name__ == "__main__":
    with Processes() as processes:
        test(*three_agents(processes, RELEASED))
