"""Runs `artillery bench --target` against real servers. Arguments: subject, command, folder with Redis and etcd."""

import contextlib
import json
import signal
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[3] / "tools"))
from harness import (Agent, Cluster, Etcd, Json, Process, Processes, Redis, Word, check, free_port,  # noqa: E402
                     own_host, run, skip)

SUBJECT, ARTILLERY, PROGRAMS = sys.argv[1], sys.argv[2], Path(sys.argv[3])
FOREIGN_KEYS = ["a", "bench/", "bench/other/1", "z"]
FAILED, UNREACHABLE = 1, 3
# Values that exceed socket buffers, frames and the initial window of HTTP/2.
LARGE: dict[str, Word] = {"value_size": "1M", "objects": 4, "operations": 8}


def command(url: str, **options: Word) -> list[Word]:
    defaults: dict[str, Word] = {"workload": "read=40,update=20,insert=20,scan=20", "objects": 50, "operations": 300,
                                 "clients": 3, "depth": 4}
    return [ARTILLERY, "bench", "--target", url, "-o", "json",
            *(f"--{name.replace('_', '-')}={value!s}" for name, value in (defaults | options).items())]


def measures(url: str, guarantee: str, *variables: str, **options: Word) -> Json:
    summary: Json = json.loads(run("env", *variables, *command(url, **options)).stdout)
    check(summary["measurements"][0]["count"] == summary["options"]["operations"] and summary["absent"] == 0,
          f"operations or records are missing: {summary}")
    check(guarantee in summary["benchmarks"][0]["guarantees"], f"expected '{guarantee}': {summary['system']}")
    return summary


def refuses(url: str, code: int, reason: str, *variables: str, **options: Word) -> None:
    done = run("env", *variables, *command(url, **options), codes=[code])
    check(reason in done.stderr and not done.stdout, f"expected only '{reason}': {done.stdout}{done.stderr}")
    check("secret" not in done.stderr, "the error contains the password")


def during_a_run(processes, words, action, code=0):
    """Calls `action` once the measurement has begun. Returns the summary and the messages."""
    name = f"load{time.monotonic_ns()}"
    result = processes.folder / f"{name}.json"
    with result.open("w") as output:
        load = processes.start(name, *words, "--progress", stdout=output)
    load.wait_until("the measurement begins", lambda: "measuring" in load.output())
    action(load)
    check(load.wait() == code, f"expected the exit code {code}: {load.output()}")
    return json.loads(result.read_text()), load.output()


def fails_without(victim: Process, url: str, reason: str, **options: Word) -> None:
    """Kills a server during the measurement."""
    result = victim.processes.folder / "result.json"
    with result.open("w") as output:
        load = victim.processes.start("load", *command(url, operations=10**8, **options), "--progress", stdout=output)
    load.wait_until("the measurement begins", lambda: "measuring" in load.output())
    victim.kill()
    check(load.wait() == FAILED and reason in load.output(), f"expected '{reason}'")
    summary = json.loads(result.read_text())
    check(summary["ended_early"] and summary["measurements"][0]["failed"], f"the failure is not recorded: {summary}")


def start_redis(processes: Processes, replicas: int = 0) -> Redis:
    servers = Redis(processes, PROGRAMS / "redis-server", replicas)
    servers.start()
    return servers


def start_etcd(processes: Processes, members: int = 1, *options: Word) -> tuple[Etcd, str]:
    servers = Etcd(processes, PROGRAMS / "etcd", members, options=["--unsafe-no-fsync", *options])
    servers.start()
    return servers, "etcd://" + servers.urls.replace("http://", "")


def etcdctl(servers: Etcd, *words: Word) -> str:
    return run(PROGRAMS / "etcdctl", "--endpoints", servers.urls, "--dial-timeout=30s", "--command-timeout=30s",
               *words).stdout


def redis(processes: Processes) -> None:
    primary = start_redis(processes, 2).primary
    primary.ask(*(f"SET {key} foreign" for key in FOREIGN_KEYS), "CONFIG RESETSTAT")
    measures(primary.url, "asynchronously to 2 replicas", workload="a", redis_wait="none")
    used = primary.ask("INFO commandstats")
    check("cmdstat_zadd:" not in used and "cmdstat_wait:" not in used, f"needless commands were sent: {used}")
    measures(primary.url, "asynchronously", redis_wait="none")
    measures(primary.url, "(no append-only file) and 2 replicas (WAIT")
    measures(primary.url, "WAIT", **LARGE)
    check("keyspace_misses:0" in primary.ask("INFO stats").split(), "the index had a key without a value")
    primary.ask("CONFIG SET appendfsync always no-appendfsync-on-rewrite yes appendonly yes")
    summary = measures(primary.url, "always, except during rewrites", operations=10)
    check(not summary["parts"][0]["durable"], "a server that skips fsync is reported as durable")
    check(sorted(primary.ask("KEYS *")) == FOREIGN_KEYS, "the runs have changed the set of keys")


def redis_faults(processes: Processes) -> None:
    servers = start_redis(processes, 1)
    fails_without(servers.replicas[0], servers.primary.url, "only 0 of 1 replicas acknowledged", timeout="20s", depth=1)
    check(servers.primary.ask("DBSIZE") == 0, "keys remain, although the primary runs")
    fails_without(servers.primary, servers.primary.url, "may remain")
    refuses(servers.primary.url, UNREACHABLE, "cannot connect")


def redis_cleanup(processes: Processes) -> None:
    primary = start_redis(processes).primary
    endless = [*command(primary.url, objects=2000, operations=10**8, timeout="30s"), "--progress"]
    load = processes.start("load", *endless)
    load.wait_until("the measurement begins", lambda: "measuring" in load.output())
    primary.ask("CLIENT KILL TYPE normal")
    check(load.wait() == FAILED and primary.ask("DBSIZE") == 0, "keys remain after broken connections")

    with subprocess.Popen(list(map(str, endless)), stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as piped:
        with piped.stderr:
            check(any(b"measuring" in line for line in piped.stderr), "the measurement did not begin")
        while piped.poll() is None:
            piped.terminate()
            time.sleep(0.001)
    check(primary.ask("DBSIZE") == 0, "keys remain after a closed pipe and repeated signals")


def redis_refusals(processes: Processes) -> None:
    primary, replica = start_redis(processes, 1).members
    refuses(replica.url, FAILED, f"give its primary, which is {primary.host} at port {primary.port}")
    refuses(primary.url, FAILED, "needs WAITAOF", redis_wait="fsync")
    limited = run("prlimit", "--nofile=40", *command(primary.url, clients=64), codes=[FAILED])
    check("ulimit -n" in limited.stderr, f"the remedy is missing: {limited.stderr}")

    primary.ask("CONFIG SET maxclients 20")
    refuses(primary.url, FAILED, "raise the server's maxclients", clients=16, threads=4)

    primary.ask("ACL SETUSER limited on >secret2 ~bench/* +@all -@dangerous +info", "CONFIG SET requirepass secret1")
    refuses(primary.url, FAILED, "requires a password")
    refuses(primary.url, FAILED, "refused AUTH", "ARTILLERY_REDIS_PASSWORD=secret2")
    summary = measures(primary.url, "Writes", "ARTILLERY_REDIS_PASSWORD=secret1")
    check("secret" not in json.dumps(summary), "the results contain the password")
    measures(primary.url, "Writes", "ARTILLERY_REDIS_USER=limited", "ARTILLERY_REDIS_PASSWORD=secret2")

    primary.kill()
    primary.launch("--cluster-enabled", "yes", "--cluster-port", free_port())
    primary.wait_until("Redis answers", lambda: primary.ask("PING"))
    refuses(primary.url, FAILED, "Redis Cluster is not supported")


def redis_eviction(processes):
    primary = start_redis(processes).primary
    primary.ask("SET foreign value", "CONFIG SET maxmemory 4mb")
    too_much = {"objects": 8000, "value_size": 1000, "workload": "c"}
    refuses(primary.url, FAILED, "raise the server's maxmemory", **too_much)
    primary.ask("CONFIG SET maxmemory-policy allkeys-random")
    refuses(primary.url, FAILED, "--allow-eviction", **too_much)
    check(primary.ask("KEYS *") == ["foreign"], "a refused run has written")
    row = json.loads(run(*command(primary.url, **too_much), "--allow-eviction").stdout)["benchmarks"][0]
    check("has evicted" in row["note"] and "did not find" in row["note"], f"the evictions are not reported: {row}")

    primary.ask("CONFIG SET maxmemory 0")
    _, messages = during_a_run(processes, command(primary.url, workload="c", operations=10**8),
                               lambda _: primary.ask("FLUSHALL"), FAILED)
    check("missed a record" in messages, f"the cause is missing: {messages}")


def redis_idle(processes):
    """The connections for reads are idle while the load waits for a replica."""
    primary, replica = start_redis(processes, 1).members
    primary.ask("CONFIG SET timeout 2")
    replica.popen.send_signal(signal.SIGSTOP)
    load = processes.start("load", *command(primary.url, threads=2, timeout="60s"))
    primary.wait_until("the load waits", lambda: "blocked_clients:0" not in primary.ask("INFO clients").split())
    with socket.create_connection((primary.host, primary.port), 30) as idle:
        check(idle.recv(1) == b"", "the server closes an idle connection")
    replica.popen.send_signal(signal.SIGCONT)
    check(load.wait() == 0, f"the run has failed: {load.output()}")


def redis_threads(processes):
    primary = start_redis(processes).primary
    measures(primary.url, "Writes", clients=7, threads=3, distribution="latest", operations=3000)
    check(measures(primary.url, "Writes", threads=2, rate=3000)["measurements"][0]["per_second"] < 3001, "too fast")
    run("prlimit", "--nofile=256:2048", *command(primary.url, clients=840, threads=2))
    summary, messages = during_a_run(processes, command(primary.url, threads=3, operations=10**8),
                                     lambda load: load.popen.send_signal(signal.SIGHUP), FAILED)
    check(f"deleting the keys that begin with {summary['prefix']}" in messages, f"the prefix is missing: {messages}")
    check(primary.ask("DBSIZE") == 0, "keys remain")
    prefix = json.loads(run(*command(primary.url, workload="c", threads=3), "--no-delete").stdout)["prefix"]
    check(len(primary.ask(f"KEYS {prefix}*")) == 50, "the threads have not loaded each object")


def lost_agent(processes):
    """Both the library's clients and the Redis port report it, with many chains."""
    cluster = Cluster(Agent(processes, name, ARTILLERY, ["--expect", 3, "--chains", 2, "--preset", "lan", "--redis",
                                                         "127.0.0.1:0", "-o", "jsonl"]) for name in "abc")
    cluster.start()
    first = cluster.nodes[0]
    first.run("can-stop", "--wait", "--timeout", "1m")
    url = f"redis://127.0.0.1:{first.endpoint('redis')[1]}"
    native = first.command("bench", "--workload=a", "--objects=10", "--clients=2", "--threads=2", "-o", "json")

    def lose_one_during(load):
        def lose_one(inner):
            cluster.nodes[2].kill()
            first.wait_until("the chains have two copies",
                             lambda: all(chain["copies"] == 2 for chain in first.status()["chains"]["chains"]))
            for each in (load, inner):
                each.popen.send_signal(signal.SIGINT)

        results.append(during_a_run(processes, [*native, "--rate=100", "--duration=1h"], lose_one, FAILED)[0])

    results = []
    results.append(during_a_run(processes, command(url, workload="a", rate=100, operations=10**8), lose_one_during,
                                FAILED)[0])
    results.append(json.loads(run(*native, "--operations=10").stdout))
    for summary in results:
        text = summary["system"]["guarantees"]
        check([part["replicas"] for part in summary["parts"]] == [2] and "3" not in text, f"expected 2: {summary}")


def full_agent(processes):
    agent = Agent(processes, "a", ARTILLERY, ["--expect", 1, "--in-memory", "--memory-max", "1M"],
                  prefix=["prlimit", "--nofile=1024"])
    Cluster([agent]).start()
    agent.run("status", "--wait")
    refused = agent.run("bench", "--objects", 2000, "--value-size", 1000, codes=[FAILED])
    check("raise the agents' --memory-max" in refused.stderr, f"the remedy is missing: {refused.stderr}")
    refused = agent.run("bench", "--objects", 10, "--clients", 1000, codes=[FAILED])
    check("room for 899 more clients" in refused.stderr, f"the limit is missing: {refused.stderr}")
    agent.run("bench", "--objects", 200, "--value-size", 1000, "--operations", 10)


def redis_port(processes: Processes) -> None:
    agent = Agent(processes, "a", ARTILLERY, ["--expect", 1, "--in-memory", "--redis", "127.0.0.1:0", "-o", "jsonl"])
    Cluster([agent]).start()
    agent.run("put", "foreign", "value", "--timeout", "30s")
    url = f"redis://localhost:{agent.endpoint('redis')[1]}"
    check(measures(url, "linearizable", workload="a")["system"]["name"] == "artillery, Redis port", "wrong name")
    refuses(url, FAILED, "scans need a sorted set")


def etcd(processes: Processes) -> None:
    servers, url = start_etcd(processes, 3, "--election-timeout", 5000)  # an election would fail the run
    for key in FOREIGN_KEYS:
        etcdctl(servers, "put", key, "foreign")
    summary = measures(url, "a quorum of 3 members")
    check(summary["system"]["version"] == servers.leader().status()["version"], "the version is not the server's")
    follower = next(member for member in servers.members if not member.is_leader())
    measures(follower.url.replace("http", "etcd"), "serializable", consistency="eventual")
    measures(url, "linearizable, at 2 members", clients=2, **LARGE)
    check(etcdctl(servers, "get", "", "--from-key", "--keys-only").split() == FOREIGN_KEYS,
          "the runs have changed the set of keys")


def etcd_faults(processes: Processes) -> None:
    servers, url = start_etcd(processes)
    refuses(url, FAILED, "--max-request-bytes", value_size="4M", objects=1)
    fails_without(servers.members[0], url, "may remain")
    refuses(url, UNREACHABLE, "cannot connect")

    servers.wipe()
    servers.start()
    for words in ("user add root:secret", "role add root", "user grant-role root root", "auth enable"):
        etcdctl(servers, *words.split())
    refuses(url, FAILED, "etcd requires authentication")


def etcd_learner(processes):
    servers, url = start_etcd(processes)
    etcdctl(servers, "member", "add", "late", "--learner", f"--peer-urls=http://{own_host()}:{free_port()}")
    check(measures(url, "the only voting member")["parts"][0]["replicas"] == 1, "a learner counts as a replica")


def frames_of(link):
    with link.makefile("rb") as stream, contextlib.suppress(OSError):
        while len(head := stream.read(9)) == 9:
            yield head[3], int.from_bytes(head[5:]), head + stream.read(int.from_bytes(head[:3]))


def relay_with_goaway(client, address, goaways):
    """Passes on ten streams of an HTTP/2 connection, and then announces its end, as proxies do."""
    last_stream, headers, sending = 19, 1, threading.Lock()

    def relay_replies():
        for _, _, frame in frames_of(server):
            with sending, contextlib.suppress(OSError):
                client.sendall(frame)

    with client, socket.create_connection(address) as server, contextlib.suppress(OSError):
        threading.Thread(target=relay_replies, daemon=True).start()
        server.sendall(client.recv(24, socket.MSG_WAITALL))
        for kind, stream, frame in frames_of(client):
            if stream <= last_stream:
                server.sendall(frame)
            elif kind == headers and stream == last_stream + 2:
                goaways.append(stream)
                with sending:
                    client.sendall(b"\0\0\x08\x07\0\0\0\0\0" + last_stream.to_bytes(4) + bytes(4))
        server.shutdown(socket.SHUT_RDWR)


def etcd_streams(processes):
    servers, url = start_etcd(processes, 1, "--max-concurrent-streams", 3)
    measures(url, "Writes", depth=64)
    member, goaways = servers.members[0], []

    def accept():
        with contextlib.suppress(OSError):
            while True:
                arguments = (proxy.accept()[0], (member.host, member.port), goaways)
                threading.Thread(target=relay_with_goaway, args=arguments, daemon=True).start()

    before = int(member.status()["header"]["revision"])
    with socket.create_server((own_host(), 0)) as proxy:
        threading.Thread(target=accept, daemon=True).start()
        measures(f"etcd://{own_host()}:{proxy.getsockname()[1]}", "Writes", workload="update=100", depth=16)
    check(len(goaways) > 10, "the connections were not ended")
    # 50 objects are loaded and deleted.
    check(int(member.status()["header"]["revision"]) - before == 400, "a write was lost, or applied twice")


def wrong_servers(processes: Processes) -> None:
    refuses(start_redis(processes).primary.url.replace("redis", "etcd"), UNREACHABLE, "Check that etcd serves")
    refuses(start_etcd(processes)[1].replace("etcd", "redis"), UNREACHABLE, "Check that Valkey or Redis serves")
    with socket.create_server((own_host(), 0)) as silent:
        for scheme in ("redis", "etcd"):
            refuses(f"{scheme}://{own_host()}:{silent.getsockname()[1]}", UNREACHABLE, "no reply within", timeout="1s")


if __name__ == "__main__":
    if not all((PROGRAMS / name).exists() for name in ("redis-server", "etcd", "etcdctl")):
        skip("Redis and etcd are missing; `./dev test --tier system` unpacks them")
    with Processes() as owner:
        globals()[SUBJECT](owner)
