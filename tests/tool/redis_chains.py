"""Uses agents with many chains through clients of Redis, in plain mode and in cluster mode.

Arguments: the command, the folder with Debian's clients as ./dev unpacks them, and the tests to run.
"""

import os
import pathlib
import socket
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tools"))
import redis_comparison as comparison  # noqa: E402
from harness import TIMEOUT, Agent, Cluster, Processes, skip, wait_until  # noqa: E402

ARTILLERY, CLIENTS = os.path.abspath(sys.argv[1]), pathlib.Path(sys.argv[2]).resolve() / "usr"
if not (CLIENTS / "bin/redis-cli").exists():
    skip(f"there are no clients in {sys.argv[2]}")
sys.path.insert(0, str(CLIENTS / "lib/python3/dist-packages"))
import redis  # noqa: E402

SLOTS = """
MSET a 1 b 2; MSETNX a 1 b 2; MSET a 1 b; MSET a 1 a; MSET a 1 a 2; MSET {a}1 1 a 3 x{a} 4; MSETNX {b}1 1 {b}2 2
MGET a {a}1; MSET {}a 1 {}b 2; MSET {a}{b} 1 {a}{c} 2; MSET {{a}} 1 {a 2; WATCH a b; UNWATCH; WATCH a; WATCH b
UNWATCH; GET b; MULTI; SET a 5; SET b 5; EXEC; EXEC; GET a; MULTI; GET a; GET b; EXEC; MULTI; SET a 5; SET b 5
DISCARD; MULTI; INCR b; EXEC; MULTI; MSET a 1 b 2; SET a 6; EXEC; MULTI; MGET a b; EXEC; MULTI; DEL a b; EXEC; MULTI
EXISTS a b; EXEC; GET a; MULTI; SET a 1; NOSUCH; SET b 1; EXEC; MULTI; SET a 1; SET b 1; NOSUCH; EXEC; MULTI
WATCH a b; EXEC; WATCH a {a}1; MULTI; INCR a; PING; READONLY; DEL {a}1 x{a}; EXEC; WATCH a; SET a 1; MULTI; INCR a
EXEC; READONLY; READWRITE; ASKING; CLUSTER; CLUSTER KEYSLOT; CLUSTER SLOTS x; CLUSTER REPLICAS x; INFO cluster
CLUSTER KEYSLOT ''; CLUSTER KEYSLOT 123456789; CLUSTER KEYSLOT {}a; CLUSTER KEYSLOT a}{b; CLUSTER KEYSLOT x{{\xe4}}
"""


def shape(reply):
    """Returns the types of a reply, and of all its parts."""
    kind, content = reply
    return kind, [shape(each) for each in content] if isinstance(content, list) else None


class ManyChains(unittest.TestCase):
    """Three agents hold four chains with two copies each. The last agent holds nothing."""

    @classmethod
    def setUpClass(cls):
        cls.processes = cls.enterClassContext(Processes())
        cls.addClassCleanup(lambda: print(cls.processes.log_tails(10)))
        cls.scratch = cls.processes.folder
        # Debian's redis-server is a link to this program of redis-tools, which behaves according to its name.
        (cls.scratch / "redis-server").symlink_to(CLIENTS / "bin/redis-check-rdb")
        cls.plain_redis = cls.start_redis("plain")
        with socket.create_server(("127.0.0.1", 0)) as probe:
            bus = str(probe.getsockname()[1])
        cls.cluster_redis = cls.start_redis("cluster", "--cluster-enabled", "yes", "--cluster-port", bus,
                                            "--cluster-announce-port", bus)
        redis.Redis(unix_socket_path=cls.cluster_redis).execute_command("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        options = ["--chains", "4", "--redis", "127.0.0.1:0", "--threads", "2", "-o", "jsonl"]
        cluster = Cluster(Agent(cls.processes, name, ARTILLERY, [*options, "--expect", "3", "--copies", "2"])
                          for name in "abc")
        cluster.add(Agent(cls.processes, "d", ARTILLERY, [*options, "--expect", "0"], has_directory=False))
        cluster.start()
        cls.ports = [agent.endpoint("redis")[1] for agent in cluster]
        for port in cls.ports:
            wait_until("each chain has two copies", lambda: redis.Redis(port=port).wait(1, 0) == 1,
                       ignoring=(redis.ConnectionError,))

    @classmethod
    def start_redis(cls, name, *options):
        path = str(cls.scratch / f"{name}.sock")
        cls.processes.start(name, "./redis-server", "--port", "0", "--bind", "127.0.0.1", "--unixsocket", path,
                            "--save", "", *options, cwd=cls.scratch)
        wait_until("redis-server answers", lambda: os.path.exists(path) and redis.Redis(unix_socket_path=path).ping(),
                   ignoring=(redis.ConnectionError,))
        return path

    def setUp(self):
        self.first = self.enterContext(redis.Redis(port=self.ports[0], socket_timeout=TIMEOUT))
        self.last = self.enterContext(redis.Redis(port=self.ports[-1], socket_timeout=TIMEOUT))
        self.last.flushall()

    def pair(self, port, redis_socket, version):
        comparison.servers[:] = (socket.AF_INET, ("127.0.0.1", port)), (socket.AF_UNIX, redis_socket)
        made = comparison.Pair(version)
        for link in made.links:
            self.addCleanup(link.socket.close)
            self.addCleanup(link.file.close)
        made.run("FLUSHALL")
        return made

    def test_keys_of_several_slots_are_refused_as_in_redis_cluster(self):
        reference = redis.Redis(unix_socket_path=self.cluster_redis)
        wait_until("Redis Cluster is up", lambda: b"cluster_state:ok" in reference.execute_command("CLUSTER", "INFO"))
        for version in (2, 3):
            user = self.pair(self.ports[version], self.cluster_redis, version)
            user.script(SLOTS)
            for subject in ("SLOTS", "SHARDS", "NODES", "INFO", "MYID"):
                self.assertEqual(*(shape(link.ask("CLUSTER", subject)) for link in user.links))

    def test_pipelines_over_many_slots_are_answered_as_by_one_redis(self):
        for seed, port in enumerate(self.ports):
            user = self.pair(port, self.plain_redis, 2 + seed % 2)
            requests = comparison.Requests(seed, False)
            for _ in range(5):
                user.run(*(each for each in requests.several(50) if not each[0].startswith("MSET")), "KEYS *", "DBSIZE")
        keys = [f"k{i}" for i in range(1500)] + [f"{{t{i % 7}}}{i}" for i in range(500)]
        for start in range(0, len(keys), 500):
            user.run(*(["SET", key, key] for key in keys[start:start + 500]))
        user.run(["MGET", *keys, "none", *keys[:9]], ["EXISTS", *keys, "none"], "KEYS *", "KEYS {t3}*", "DBSIZE")
        for options in (["COUNT", "77"], ["MATCH", "{t3}*"], ["MATCH", "{*1", "COUNT", "50"]):
            user.scan(*options)
        user.run(["UNLINK", *keys[::2], "none"], "DBSIZE", "FLUSHALL", "KEYS *")

    def test_a_cluster_client_uses_any_agent(self):
        client = self.enterContext(redis.RedisCluster(host="127.0.0.1", port=self.ports[-1], read_from_replicas=True))
        self.assertEqual([node.port for node in client.get_nodes()], self.ports[-1:])
        keys = [b"k%02d" % i for i in range(50)]
        with client.pipeline() as many:
            for key in keys:
                many.set(key, 1).incr(key).get(key)
            self.assertEqual(many.execute(), [True, 2, b"2"] * 50)
        self.assertEqual(client.mget_nonatomic(keys), self.first.mget(keys))
        self.assertEqual(list(client.scan_iter(count=7)), keys)
        self.assertEqual(client.info()["db0"]["keys"], 50)
        self.assertEqual((client.delete(*keys[:20]), client.dbsize()), (20, 30))
        check = [CLIENTS / "bin/redis-cli", "--cluster", "check", f"127.0.0.1:{self.ports[0]}"]
        self.assertIn(b"All 16384 slots covered", subprocess.check_output(check, timeout=TIMEOUT))

    def test_transactions_of_one_slot_are_isolated_across_agents(self):
        self.first.mset({"{bank}from": 0, "{bank}to": 0})

        def transfer(steps):
            have = int(steps.get("{bank}from"))
            steps.multi()
            steps.set("{bank}from", have - 1).incr("{bank}to")

        def work(port):
            with redis.Redis(port=port, socket_timeout=TIMEOUT) as client:
                for _ in range(10):
                    client.transaction(transfer, "{bank}from")
                    self.assertEqual(sum(map(int, client.mget("{bank}from", "other", "{bank}to")[::2])), 0)

        with ThreadPoolExecutor(len(self.ports)) as clients:
            list(clients.map(work, self.ports))
        self.assertEqual(self.last.mget("{bank}from", "{bank}to"), [b"-40", b"40"])

    def test_a_subscriber_receives_the_events_of_each_key_once_and_in_order(self):
        self.last.config_set("notify-keyspace-events", "KA")
        seen = {b"__keyspace@0__:k%d" % i: [] for i in range(20)}
        with self.last.pubsub() as events, self.first.pipeline(transaction=False) as many:
            events.psubscribe("__keyspace@0__:k*")
            self.assertEqual(events.get_message(timeout=TIMEOUT)["type"], "psubscribe")
            for i in range(len(seen)):
                many.set(f"k{i}", 1).incr(f"k{i}").append(f"k{i}", "x").pexpire(f"k{i}", 20)
            many.execute()
            for _ in range(5 * len(seen)):
                message = events.get_message(timeout=TIMEOUT)
                seen[message["channel"]].append(message["data"])
        self.assertEqual(list(seen.values()), [[b"set", b"incrby", b"append", b"expire", b"expired"]] * len(seen))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
