"""An operator who knows only what `artillery status` prints."""

import re

from harness import Failure, check, wait_until

# A command is in backticks, or ends its sentence. One with a placeholder, such as NODE, does not match. The name of the
# node at which to run it may follow.
COMMAND = re.compile(r"artillery (recover|(?:chain|drain|resize)(?: [a-z0-9-]+)+)(?=[`.;,]|$)(?:` at (\w+))?")
NEEDS_CONSENT = 8  # the exit code of a command that would succeed with --yes


class Operator:
    def __init__(self, cluster, notes, reads_findings):
        """Agents up to 0.3 have no findings. Without `reads_findings`, only their texts and `can-stop` count."""
        self._cluster, self._notes, self._reads_findings = cluster, notes, reads_findings
        self.bad_advice = []

    def findings(self, node):
        return node.ask("status", survey=True).get("findings", [])

    def problems(self, node):
        """`table_warning` is about the old release of Debian's etcd."""
        return [each for each in self.findings(node)
                if each["severity"] != "notice" and each["code"] != "table_warning"]

    def sees(self, *codes, at, about=None):
        """Waits until the health report of `at` has one of these findings, and it names the node `about`.
        Then tries the commands that this node advises, but consents to no loss."""
        def is_reported():
            found = self.findings(at)
            check(any(each["code"] in codes and (not about or about.id[:8] in str(each)) for each in found),
                  f"it has {[each['text'] for each in found]}")
            return True

        if self._reads_findings:
            wait_until(f"{at.name} reports {' or '.join(codes)}", is_reported, interval=0.3, ignoring=(Failure,))
            self.follow_advice([at], consents=False)

    def sees_health(self, follows_advice=False):
        """Waits until no running node has a problem, and any one of several could be stopped."""
        def is_healthy():
            nodes = self._cluster.running()
            found = [f"{node.name}: {each['code']}: {each['text']}" for node in nodes for each in self.problems(node)]
            if not found and len(nodes) > 1:
                stop = nodes[0].ask("can_stop", timeout_ms=3000)
                found = [] if stop.get("can_stop") else [str(stop)]
            if found and follows_advice:
                self.follow_advice()
            check(not found, "\n".join(found))
            return True

        wait_until("the cluster is healthy", is_healthy, 120, interval=0.3, ignoring=(Failure,))

    def advised_commands(self, node):
        """Returns each command with the node at which it should run."""
        by_name = {each.name: each for each in self._cluster.running()}
        printed = " ".join(node.run("status", codes=None).stdout.replace("\n ", " ").replace("\n", ". ").split())
        if COMMAND.search(printed):
            print(f"{node.name}$ artillery status\n{printed}")
        return list(dict.fromkeys((command, by_name.get(name, node)) for command, name in COMMAND.findall(printed)))

    def follow_advice(self, nodes=None, consents=True):
        """Runs the commands that each node prints. One that fails must not be advised any longer."""
        for node in nodes or self._cluster.running():
            for command, place in self.advised_commands(node):
                done = place.run(*command.split(), codes=None)
                if done.returncode == NEEDS_CONSENT and consents:
                    done = place.run(*command.split(), "--yes", codes=None)
                print(f"{place.name}$ artillery {command}: {done.returncode}\n{done.stdout}{done.stderr}")
                if done.returncode == 0:
                    self._notes.append(re.sub(r" [0-9a-f]{8,}", "", command))
                elif done.returncode != NEEDS_CONSENT and self._is_bad_advice(node, (command, place), done.stderr):
                    self.bad_advice.append(f"{node.name} advises `artillery {command}`, which fails: {done.stderr}")

    def _is_bad_advice(self, node, advice, error):
        """The status advises `recover` at the node with the most complete copy, and says that the others refuse."""
        return self._reads_findings and "more complete copy" not in error and advice in self.advised_commands(node)
