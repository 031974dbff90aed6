"""Tests artillery agent --http. Arguments: the subject, the command, and promtool."""

import concurrent.futures
import json
import os
import pathlib
import re
import socket
import subprocess
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tools"))
from harness import TIMEOUT, check, skip, wait_until  # noqa: E402
from http_agents import HttpCluster  # noqa: E402

subject, artillery = sys.argv[1:3]
HERE = pathlib.Path(__file__).resolve().parent
MONITORING = HERE.parents[1] / "tools/packaging/monitoring"
HOSTILE = '<b>"a\\b"\n\x1b\u202eאב'.encode()


def exchange(agent, request):
    """Sends bytes, and returns all that comes until the agent closes the connection."""
    with agent.connect_http() as link:
        link.sendall(request)
        return link.makefile("rb").read()


def refusal(*options):
    run = subprocess.run([artillery, "agent", "--no-discovery", *options], capture_output=True, text=True, timeout=TIMEOUT)
    check(run.returncode != 0, f"{options} is refused")
    return run.stderr


def requests(cluster):
    agent = cluster.start("a", "--tag", "zone=west")
    elsewhere = ["--socket", f"{cluster.folder}/other"]
    check("--key" in refusal("--http", "0.0.0.0:0", *elsewhere), "an open address needs a key")
    check("with a port" in refusal("--http", "127.0.0.1", *elsewhere), "the port must be named")
    check("--http" in refusal("--http", f"127.0.0.1:{agent.http_port}", "--start-timeout", "0s", *elsewhere), "no port is shared")

    page = agent.get("/", Accept_Encoding="br, gzip", Range="bytes=0-9")
    check(page.status == 200 and page.body.endswith("</html>\n"), "the page comes whole and uncompressed")
    check("default-src 'none'" in page.headers["Content-Security-Policy"], "the page has a policy")
    check(agent.get("/metrics/x").status == 404 and agent.get("/", "POST").status == 405, "other requests are refused")
    head = agent.get("/healthz", "HEAD")
    check(head.status == 200 and head.body == "", "HEAD has no body")
    for host, status in (("localhost:1", 200), ("[::1]:1", 200), ("a.localhost", 200), ("rebound.example:1", 403),
                         ("localhost.example", 403), ("127.0.0.1.example", 403)):
        check(agent.get("/state", Host=host).status == status, f"the host {host} gets {status}")
    for request, status in ((b"OPTIONS /healthz HTTP/1.0\r\n\r\n", 200), (b"\x16\x03\x01\x02\x00", 400), (b"GET /\n\n", 400),
                            (b"GET /\xc0\xff%00 HTTP/1.0\r\n\r\n", 404), (b"GET / HTTP/1.1\r\n" + b"a: b\r\n" * 9000, 431),
                            (b"GET /healthz HTTP/1.0\r\nRange: bytes=" + b"0-," * 2666 + b"0-\r\n\r\n", 200),
                            (b"GET /" + b"a" * 8000 + b" HTTP/1.0\r\n\r\n", 404),
                            (b"POST / HTTP/1.1\r\nContent-Length: 99999999999\r\n\r\n" + b"x" * 50_000, 405)):
        answer = exchange(agent, request)
        check(answer.startswith(b"HTTP/1.1 %d " % status), f"{request[:40]} gets {status}, not {answer[:40]}")
    both = exchange(agent, b"GET /metrics HTTP/1.1\r\n\r\nGET /healthz HTTP/1.1\r\nConnection: close\r\n\r\n")
    check(both.count(b"HTTP/1.1 200") == 2 and both.endswith(b"ok\n"), "pipelined requests are answered in order")

    agent.run("event", "topic", b"secret\xff" + b"x" * 900)
    exposed = cluster.start("b", "--expect", "0", "--insecure", http="0.0.0.0:0")
    exposed.wait_for("/readyz", 200)
    exposed.run("event", "topic", "secret" + "x" * 900)
    agent.run("event", "topic", "secret")
    agent.wait_for("/state", 200, "secretxxx")
    agent.run("event", "own", "from here")
    agent.wait_for("/state", 200, "from here")
    exposed.wait_for("/state", 200, '"event":"user"')
    agent.run("state", "put", "secret-key", "secret-value" + "x" * 900)
    agent.wait_for("/state", 200, '"key":"secret-key","value":"secret-valuexxx')
    exposed.wait_for("/state", 200, '"entries":[]')
    check("west" in agent.get("/state").body and "x" * 200 not in agent.get("/state").body, "payloads are cut")
    state = exposed.get("/state", Host="db.example")
    check(state.status == 200 and not re.search("secret|west|topic", state.body), "the network sees no payloads or tags")


def health(cluster):
    options = ["--expect", "3"]
    a = cluster.start("a", *options)
    check(a.get("/healthz").status == 200, "an agent that waits for others is alive")
    for path in ("/readyz", "/readyz/replica", "/readyz/rollout", "/readyz/can-stop"):
        a.wait_for(path, 503, "no chain is in force")
    b, c = cluster.start("b", *options), cluster.start("c", *options)
    client = cluster.start("client", "--expect", "0")
    for agent in (a, b, c):
        agent.wait_for("/readyz/replica", 200)
    client.wait_for("/readyz", 200)
    client.wait_for("/readyz/replica", 503, "--expect 0")
    a.wait_for("/readyz/can-stop", 200)
    c.kill()
    check(a.get("/readyz/can-stop").status == 503, "the first answer after an agent has ended is no")
    a.wait_for("/metrics", 200, 'artillery_chain_replicas{cluster="shop",node="a"} 2')
    a.wait_for("/readyz", 200)
    # After a write was given up, the agent must become ready again without another one.
    b.pause()
    a.run("put", "k", "v", "--timeout", "100ms", codes=None)
    a.wait_for("/readyz", 503)
    check(a.get("/healthz").status == 200, "an agent without a majority is alive")
    b.resume()
    a.wait_for("/readyz", 200)
    # An agent that leaves waits over a second for members that do not answer.
    for other in (b, client):
        other.pause()
    a.popen.terminate()
    a.wait_for("/readyz", 503, "leaving")


def majority(cluster):
    a, b, c = (cluster.start(name, "--expect", "3") for name in "abc")
    a.wait_for("/readyz/can-stop", 200)
    for other in (b, c):
        other.run("leave")
    a.wait_for("/readyz", 503, "majority")
    a.wait_for("/metrics", 200, 'artillery_agent_ready{cluster="shop",node="a"} 0')


def viewers(cluster):
    agent = cluster.start("a")
    agent.wait_for("/readyz", 200)
    slow = agent.connect_slow_clients()
    check(agent.get("/healthz").status == 200 and agent.get("/readyz").status == 200, "health checks pass slow clients")
    agent.run("put", "k", "v")
    check(agent.scraped("artillery_http_evictions_total") > 300, "the oldest clients made room")
    files = pathlib.Path(f"/proc/{agent.pid}/fdinfo")
    check(len(os.listdir(files)) < 330, "connections are limited")
    for link in slow:
        link.close()

    def view(_):
        return agent.get("/state").status + agent.get("/metrics").status
    begun = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(25) as pool:
        check(set(pool.map(view, range(50))) == {400}, "many viewers are served")
    check(time.monotonic() - begun > 0.9, "viewers get at most 100 answers a second")

    # The port is free again at once, although clients are still connected.
    waiting = [agent.connect_http() for _ in range(10)]
    agent.popen.terminate()
    check(agent.wait(10) == 0, "the agent ends without waiting for clients")
    cluster.agents.clear()
    cluster.start("a", "--start-timeout", "0s", http=f"127.0.0.1:{agent.http_port}")
    for link in waiting:
        link.close()


def counts(cluster):
    agent = cluster.start("a")
    agent.wait_for("/readyz/replica", 200)
    agent.run("put", "k", "v")

    def counted():
        """Returns the reads and writes that the page shows, once they include a further write."""
        agent.run("put", "other", "v")
        writes = agent.run_json("status")["replica"]["commit"]
        return wait_until("the page shows the write",
                          lambda: (now := json.loads(agent.get("/state").body)["operations"])["writes"] >= writes and now)

    before = counted()["reads"]
    for words in (["get", "k"], ["get", "k", "--raw"], ["get", "absent"], ["get", "k", "other"], ["scan"]):
        agent.run(*words, codes=None)
        before, earlier = counted()["reads"], before
        check(before - earlier == 1, f"{words} counts as one read, not as {before - earlier}")


def figures(cluster):
    for name in "ab":
        cluster.start(name, "--expect", "2", "--dir", f"{cluster.folder}/{name}")
    client = cluster.start("client", "--expect", "0")
    client.wait_for("/readyz", 200)
    client.run("put", "k", "v")
    wait_until("an agent without a replica has the metrics of both replicas",
               lambda: len(re.findall(r'replica_disk_bytes{.*replica="[ab]".*} [1-9]', client.get("/metrics").body)) == 2)
    wait_until("its status shows both",
               lambda: len(re.findall(r"replica +[ab] .* lag 0 records.* sync .* on disk", client.run("status").stdout)) == 2)


def metrics_of_many_chains():
    with HttpCluster(artillery, "many") as many:
        a, _ = (many.start(name, "--chains", "2", "--expect", "2", "--dir", f"{many.folder}/{name}") for name in "ab")
        a.wait_for("/readyz/rollout", 200)
        return a.get("/metrics").body


def run_promtool(*words, text=None):
    """Has no time limit besides ctest's: promtool waits for nothing, and computes for as long as the host needs."""
    promtool = sys.argv[3]
    if not os.access(promtool, os.X_OK):
        skip(f"there is no {promtool}; ./dev test --tier system unpacks it")
    run = subprocess.run([promtool, *words], input=text, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    check(run.returncode == 0, f"promtool {words}: {run.stdout.decode()}")


def alerts(_):
    run_promtool("test", "rules", HERE / "http_alerts.yml")
    untested = set(re.findall(r"- alert: (\w+)", (MONITORING / "alerts.yml").read_text()))
    untested -= set(re.findall(r'alertname="(\w+)"[^\n]*value: 1', (HERE / "http_alerts.yml").read_text()))
    check(not untested, f"http_alerts.yml has an outage for {untested}")


def prometheus(cluster):
    agent = cluster.start(HOSTILE + b"\xff", "--expect", "2", "--dir", f"{cluster.folder}/a", "--redis", "127.0.0.1:0")
    run_promtool("check", "metrics", text=agent.get("/metrics").body.encode())
    cluster.start("b", "--expect", "2", "--dir", f"{cluster.folder}/b")
    agent.wait_for("/readyz/replica", 200)
    agent.run("put", "k", "v")
    agent.run("get", "k")
    with socket.create_connection(agent.endpoint("redis"), TIMEOUT) as link:
        link.sendall(b"set k w\r\nget k\r\nquit\r\n")
        link.makefile("rb").read()
    for kind in ("read", "write"):
        name = f'artillery_agent_operation_duration_seconds_count{{kind="{kind}"'
        wait_until(f"each {kind} is timed once", lambda: agent.scraped(name) == 2)
    metrics = agent.get("/metrics").body
    run_promtool("check", "metrics", text=metrics.encode())
    run_promtool("check", "metrics", text=subprocess.check_output(agent.command("metrics", "-o", "prometheus")))
    series = [line.rsplit(" ", 1)[0] for line in metrics.splitlines() if not line.startswith("#")]
    check(len(series) == len(set(series)), "no series occurs twice")
    check(not re.search("[\x1b\u202e]", subprocess.check_output(agent.command("members")).decode()), "names stay text in tables")

    dashboard, alert_rules = ((MONITORING / name).read_text() for name in ("dashboard.json", "alerts.yml"))
    queries = [target["expr"] for panel in json.loads(dashboard)["panels"] for target in panel["targets"]]
    groupings = re.findall(r"\b(?:by|on) \((.*?)\)", alert_rules)
    merging = {each for each in groupings if not each.startswith(("job, namespace", "instance, cluster, node"))}
    selectors = re.findall(r"\b(?:artillery|process)_\w+\{.*?\}", " ".join(queries))
    merging |= {each for each in selectors if 'job="$job", namespace="$namespace", cluster="$cluster"' not in each}
    check(not merging, f"alerts and panels keep clusters of one name apart, unlike {merging}")
    rules = [{"record": f"panel{i}", "expr": query.replace("$__rate_interval", "1m")} for i, query in enumerate(queries)]
    (as_rules := pathlib.Path(cluster.folder, "panels.yml")).write_text(json.dumps({"groups": [{"name": "a", "rules": rules}]}))
    run_promtool("check", "rules", as_rules)
    run_promtool("check", "metrics", text=(of_many := metrics_of_many_chains()).encode())
    metrics += of_many
    texts = dashboard + alert_rules + (HERE.parents[1] / "docs/operating/monitoring.md").read_text()
    unknown = {name for name in re.findall(r"\b(?:artillery|process)_\w+", texts) if "\n" + name not in metrics}
    check(not unknown, f"dashboard, alerts and documentation name only metrics that exist, not {unknown}")


with HttpCluster(artillery) as agents:
    {"requests": requests, "health": health, "majority": majority, "viewers": viewers, "counts": counts,
     "figures": figures, "alerts": alerts, "prometheus": prometheus}[subject](agents)
