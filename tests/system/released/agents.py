"""The agents of an upgrade, which keep their addresses and directories from one release to the next."""

import os

from harness import Agent, Cluster, skip


class UpgradedAgent(Agent):
    def start_as(self, program, *options):
        self.program = program
        self.start(*options)

    def has_in_log(self, key):
        """Returns whether the replica has written this key to its directory (docs/internals/storage-format.md)."""
        try:
            return any(key in segment.read_bytes() for segment in self.directory.glob("chain/log-*"))
        except FileNotFoundError:  # the replica has just deleted a segment
            return False


def three_agents(processes, released, spares=0):
    """Returns the agents of a chain, and spare ones. They are not started yet."""
    if not os.access(released, os.X_OK):
        skip(f"there is no {released}; build-agent.sh builds it, or says why it cannot")
    # The preset `lan` is that of real machines, and does not take a busy test machine for a failed one.
    options = ["--cluster", "upgrade", "--expect", "3", "--preset", "lan"]
    return Cluster(UpgradedAgent(processes, name, released, options) for name in "abcdefg"[:3 + spares]).nodes
