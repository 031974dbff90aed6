"""Runs `artillery bench --target` against real servers. Arguments: subject, command, folder with Redis and etcd."""

import json
import socket
import subprocess
import sys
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
