"""The agents of one test, and what tests do to them."""

import os
import re
import time

from harness import TIMEOUT, Agent, Cluster, check, kill, run, wait_until


MARK = b"an acknowledged value"


class Skipped(Exception):
    """This machine lacks something that the test needs."""


def built_file(variable):
    path = os.environ.get(variable, "")
    if not os.path.isfile(path):
        raise Skipped(f"${variable} names no file")
    return os.path.abspath(path)


def keep_checking(seconds, checks):
    """Calls `checks` again and again for this time. Only for what must never happen, and so has no event."""
    end = time.monotonic() + seconds
    wait_until("the checks end", lambda: checks() or time.monotonic() > end)


class Node(Agent):
    """An agent whose options may differ from one start to the next."""

    def __init__(self, processes, name, program):
        super().__init__(processes, name, program, ["--preset", "local"])
        self.delay_file = processes.folder / f"{name}.delay"

    def launch(self, *options, expect=3, cluster="recovery", has_directory=True):
        self.has_directory = has_directory
        super().launch("--cluster", cluster, "--expect", expect, *options)

    def preload_disk(self):
        """Lets `delay_syncs` work from the next start on."""
        copies = self.directory.with_suffix(".copies")
        copies.mkdir()
        self.environment = {"LD_PRELOAD": built_file("PRELOADED_DISK"), "DISK_FOLDER": self.directory.resolve(),
                            "DISK_COPIES": copies, "DISK_DELAY_FILE": self.delay_file}

    def delay_syncs(self, milliseconds):
        """Also applies to a sync that has begun."""
        written = self.delay_file.with_suffix(".new")
        written.write_text(str(milliseconds))
        written.replace(self.delay_file)

    def put(self, key, value=MARK):
        """Repeats the write until it is acknowledged. Returns its version."""
        def acknowledged():
            return self.ask("put", value, key=key, timeout_ms=1000).get("version")
        return wait_until(f"{self.name} acknowledges a write", acknowledged)

    def fill(self, count):
        self.put("key/0", MARK * 5)
        with self.connect() as connection:
            for number in range(1, count):
                reply = connection.put(f"key/{number}", MARK * 5, timeout_ms=TIMEOUT * 1000)
                check(reply["ok"], f"a write failed: {reply}")

    def check_objects(self, count):
        """Waits for the first answer to a strong read, which must find that many objects."""
        def counted():
            reply = self.ask("count", timeout_ms=500)
            return reply if "count" in reply else None
        found = wait_until(f"{self.name} answers a strong read", counted)["count"]
        check(found == count, f"{self.name} finds {found} of {count} acknowledged objects")

    def advice(self, pattern):
        """Returns the match of `pattern` in what `artillery status` prints, or None. Each problem is one line."""
        return re.search(pattern, self.printed_status())

    def printed_status(self):
        return re.sub(r"\n +", " ", self.printed("status", codes=range(11)))

    def views(self):
        """Returns the ids of the replicas in each view that an agent of `found_as_in_lan` has reported."""
        return [{each["id"] for each in event["replicas"]} for event in self.events("chain_formed", "chain_changed")]

    def logs(self):
        """Returns the files of the replica's log, oldest first."""
        return sorted(self.directory.glob("chain/log-*"))

    def keeps(self, value=MARK):
        """Returns whether any file in the directory has this value."""
        return any(value in file.read_bytes() for file in self.directory.rglob("*") if file.is_file())


class RecoveryCluster(Cluster):
    """The agents `a` to `f`, which are not started yet."""

    def __init__(self, processes, program):
        super().__init__(Node(processes, name, program) for name in "abcdef")
        self.processes, self.program, self.folder = processes, program, processes.folder

    def start(self, *nodes, **how):
        for node in nodes:
            node.launch(**how)
        for node in nodes:
            node.wait_for_start()

    def found(self, **how):
        """Starts a, b and c, and returns them when they are a chain."""
        voters = self.nodes[:3]
        self.start(*voters, **how)
        self.wait_for_chain(voters[0], storage="disk" if how.get("has_directory", True) else "memory")
        return voters

    def found_with(self, count):
        """Like `found`, and each of the three has this many objects. A chain writes on without a node that stalls."""
        voters = self.found()
        voters[0].fill(count)
        self.wait_for_chain(voters[0])
        return voters

    def found_as_in_lan(self, count=3):
        """Returns a chain with the timings of real machines, head first. No sync waits for the real disk."""
        nodes = self.nodes[:count]
        for node in nodes:
            node.options[node.options.index("--preset") + 1] = "lan"
            node.options += ["-o", "jsonl"]
            node.preload_disk()
        self.start(*nodes, expect=count)
        wait_until("all agents are replicas", lambda: all(len(self.replicas(node)) == count for node in nodes))
        wait_until("the chain waits for its disks", lambda: nodes[0].status()["chain"]["storage"] == "disk")
        nodes[0].put("first")
        return self.wait_for_chain(nodes[0]) if count == 3 else self.replicas(nodes[0])

    def wait_for_drop(self, dropped, asked):
        wait_until(f"the chain continues without {dropped.name}", lambda: dropped not in self.replicas(asked))

    def wait_for_chain(self, asked, storage="disk"):
        """Returns the replicas, head first, when three run and any one agent could stop."""
        def whole():
            replicas = self.replicas(asked)
            is_whole = (len(replicas) == 3 and all(each and each.is_running() for each in replicas)
                        and asked.status()["chain"]["storage"] == storage and asked.ask("can_stop").get("can_stop"))
            return replicas if is_whole else None
        return wait_until(f"{asked.name} knows a whole chain", whole)

    def fix_votes(self):
        """Keeps the votes from following the replicas. Call it before the agents start."""
        for node in self.nodes:
            node.options.append("--no-replace-voters")

    def move_replicas_to(self, *spares):
        """Starts spares, and gives two of them the replicas of voters, which restart. Returns the replicas.

        A free place goes to the node that asks first. So each spare is added before its voter stops."""
        self.start(*spares)
        asked = spares[0]
        replicas = self.wait_for_chain(asked)
        while (spare := next((each for each in spares[:2] if each not in replicas), None)):
            wait_until("the tail adds it", lambda: replicas[-1].ask("chain", change="add", node=spare.id)["ok"])
            wait_until("the spare has a replica", lambda: spare in self.replicas(asked))
            voter = next(each for each in replicas if each not in spares)
            voter.stop()
            wait_until("the voter has no replica", lambda: voter not in self.replicas(asked))
            self.start(voter)
            replicas = self.wait_for_chain(asked)
        return replicas

    def cut_power(self, *nodes):
        """Ends these agents, or all, before any of them can notice the end of another."""
        kill(*nodes or self.nodes)

    def run(self, *words):
        """Runs a command that needs no agent, and that must succeed."""
        run(self.program, *words)

    def spawn(self, *words):
        """Starts a command in the background."""
        return self.processes.start("commands", self.program, *words)

    def print_logs(self):
        print(self.processes.log_tails())
        for node in self.running():
            print(f"---- status of {node.name}", node.printed("status", codes=None), sep="\n")
