"""One scenario in one configuration: its cluster, and the checks of data and service."""

import binascii
import itertools
import re
import time

from harness import Cluster, Etcd, check, wait_until
from hosts import BRIDGE_ADDRESS, MIB, Host
from ledger import Ledger
from load import Load
from operator_role import Operator

BLOCK = 64 << 10


def tag_of_chain(chain, count):
    """Returns a hash tag whose keys belong to this chain."""
    return next(f"{{{i}}}" for i in itertools.count()
                if binascii.crc_hqx(b"%d" % i, 0) % 16384 * count // 16384 == chain)


class Cell:
    def __init__(self, processes, configuration, programs):
        self.processes, self.configuration, self.programs = processes, configuration, programs
        self.cluster, self.ledger, self.notes = Cluster(), Ledger(), []
        self.operator = Operator(self.cluster, self.notes, reads_findings=not programs.without_findings)
        count = configuration.chains or 1
        self.tags = [tag_of_chain(chain, count) for chain in range(count)]
        self.etcd = Etcd(processes, programs.etcd, {"etcd": BRIDGE_ADDRESS}) if configuration.etcd else None
        if self.etcd:
            self.etcd.start()

    def add_host(self, disk_mib=2048):
        node = self.cluster.add(
            Host(self.processes, len(self.cluster.nodes), self.configuration, self.programs, disk_mib))
        node.options += ["--authority", f"etcd:{self.etcd.urls}"] if self.etcd else []
        return node

    def start(self, prepare=lambda node: None, **how):
        """Starts three nodes, and writes some data. Returns the head, middle and tail of the first chain."""
        for _ in range(3):
            prepare(self.add_host(**how))
        self.cluster.start()
        self.serves()
        self.operator.sees_health()
        self.write_blocks(self.cluster.nodes[0], mib=4)
        return wait_until("the chain is complete",
                          lambda: len(first := self.chains(self.cluster.nodes[0])[0]) == 3 and first)

    def chains(self, asked, survey=True):
        """Returns the replicas of each chain with data."""
        if not self.configuration.chains:
            return [self.cluster.replicas(asked)]
        by_id = {node.id: node for node in self.cluster}
        return [[by_id.get(each) for each in chain["replicas"]]
                for chain in asked.ask("status", survey=survey)["chains"]["chains"]]

    def voters(self, asked):
        """Returns the ids of the voters of the only chain or the root. With etcd there are none."""
        return {each["id"] for each in (asked.status().get("chain") or {}).get("voters", [])}

    def runs_on(self, *nodes):
        """Whether exactly these nodes have the replicas of each chain, and the votes."""
        return (all(set(each) == set(nodes) for each in self.chains(nodes[0])) and
                (self.etcd or self.voters(nodes[0]) == {node.id for node in nodes}))

    def mark_copy_of(self, node):
        """Returns writes that `node` must have, since it was a replica after they were acknowledged."""
        mark = self.ledger.mark()
        self.wait_until(f"{node.name} is a replica", lambda: all(node in each for each in self.chains(node)))
        return mark

    def load(self, nodes=None, **how):
        return Load(self.ledger, self.cluster.running() if nodes is None else nodes, **how)

    def wait_until(self, what, condition, seconds=40):
        """Fails early after a wrong answer, or if a node has exited."""
        def poll():
            self.check_answers()
            return condition()

        return wait_until(what, poll, seconds, interval=0.1)

    def check_answers(self):
        check(not self.ledger.violations, "; ".join(self.ledger.violations[:3]))
        self.processes.check_running()

    def progresses(self, writes=60):
        """Waits for the load, and returns its writes per second."""
        first, began = self.ledger.writes, time.monotonic()
        self.wait_until(f"{writes} more writes succeed", lambda: self.ledger.writes >= first + writes, 90)
        return (self.ledger.writes - first) / (time.monotonic() - began)

    def is_serving(self, node, size=20):
        with node.client() as client:
            keys = (self.ledger.new_key(size, tag) for tag in self.tags)
            return all(self.ledger.write(client, key) and self.ledger.read(client, key) for key in keys)

    def serves(self, *nodes, size=20):
        """Waits until these nodes, or all that run, can write and read in each chain."""
        for node in nodes or self.cluster.running():
            self.wait_until(f"{node.name} serves", lambda: self.is_serving(node, size), 60)

    def continues_without(self, victim, *others):
        self.wait_until(f"no chain waits for {victim.name}",
                        lambda: all(each and victim not in each for each in self.chains(others[0])))
        self.serves(*others)

    def write_blocks(self, node, mib):
        with node.client() as client:
            for _ in range(mib * MIB // BLOCK):
                self.wait_until("a block is written", lambda: self.ledger.write(client, self.ledger.new_key(BLOCK)))

    def write_until_refused(self, node, cause, mib_max, writes_per_key=1):
        """Writes until each error for three seconds has named `cause`. Returns the keys, and whether that happened."""
        keys, refused_at, other_errors = [], None, 0
        with node.client() as client:
            while len(keys) * writes_per_key * BLOCK < mib_max * MIB:
                self.check_answers()
                key = self.ledger.new_key(BLOCK)
                if all(self.ledger.write(client, key) for _ in range(writes_per_key)):
                    keys.append(key)
                    refused_at, other_errors = None, 0
                    continue
                if cause not in self.ledger.last_error:  # a failover on a busy host costs a write
                    refused_at, other_errors = None, other_errors + 1
                    check(other_errors < 3, f"the writes fail, and the error does not name the {cause}")
                    continue
                # One write can wait for a compaction that long, and then be the only one that is refused.
                refused_at = refused_at or time.monotonic()
                if time.monotonic() > refused_at + 3:
                    return keys, True
                time.sleep(0.05)  # a client that backs off
        return keys, False

    def erase(self, node, keys):
        with node.client() as client:
            for key in keys:
                self.wait_until(f"{key} is erased", lambda: self.ledger.erase(client, key))

    def read(self, node, keys):
        with node.client() as client:
            for key in keys:
                self.wait_until(f"{node.name} reads {key}", lambda: self.ledger.read(client, key))

    def finish(self, may_log_errors):
        """Every scenario ends with a healthy cluster, in which each node has all data."""
        self.serves()
        self.operator.sees_health()
        for node in self.cluster.running():
            self.read(node, self.ledger.keys)
        self.check_answers()
        check(not self.operator.bad_advice, "; ".join(self.operator.bad_advice[:3]))
        errors = [f"{node.name} logs: {line}" for node in self.cluster if node.log.exists()
                  for line in node.log.read_text(errors="replace").splitlines() if re.search(r"(^|Z  )error  ", line)]
        print(*errors, sep="\n")
        check(may_log_errors or not errors, "; ".join(errors[:1]))
