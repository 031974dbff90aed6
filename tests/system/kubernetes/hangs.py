"""A hung agent is killed within a minute, although the grace period of its pod is an hour."""

from pods import wait_until
from release import Release, refused


class Hangs(Release):
    def a_running_and_a_terminating_agent_hang(self):
        running, terminating = self.pod(1), self.pod(2)
        containers = [running.process, terminating.process]
        for pod in (running, terminating):
            pod.may_fail = True
            pod.hang()
        self.namespace.ask("DELETE", f"pods/{terminating.name}")
        self.wait_until_reported(ready=1)  # the stand-in does not probe a pod that terminates
        with refused("pods are ready, and a pod that is down hands over nothing"):
            self.upgrade("pods=1")
        # The readiness probe has already taken ten seconds.
        wait_until("both are killed", lambda: all(each.poll() is not None for each in containers), seconds=50)

    def play(self):
        self.install(3)
        self.wait_until_ready()
        self.wait_until_reported(ready=3)
        self.load.add_ballast()
        terminating = self.pod(2)
        self.take(self.a_running_and_a_terminating_agent_hang)
        self.wait_until_ready(without=[terminating])
        self.finish()
