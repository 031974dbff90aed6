"""Real agents with --http on loopback, for the tests and scripts of the HTTP server."""

import http.client
import os
import socket

from harness import TIMEOUT, Agent, Processes, wait_until


class HttpAgent(Agent):
    @property
    def http_port(self):
        return self.endpoint("http")[1]

    def connect_http(self):
        return socket.create_connection(("127.0.0.1", self.http_port), TIMEOUT)

    def connect_slow_clients(self):
        """Returns more connections than the server keeps. They are idle, send half a request, or never read."""
        links = []
        for request in (b"", b"GET /healthz HTTP/1.1\r\nHo", b"GET /metrics HTTP/1.1\r\n\r\n" * 100) * 200:
            links.append(self.connect_http())
            links[-1].sendall(request)
        return links

    def get(self, path, method="GET", **headers):
        """Returns the response, with its text in `body`."""
        link = http.client.HTTPConnection("127.0.0.1", self.http_port, timeout=TIMEOUT)
        link.request(method, path, headers={name.replace("_", "-"): value for name, value in headers.items()})
        response = link.getresponse()
        response.body = response.read().decode()
        link.close()
        return response

    def wait_for(self, path, status, text=""):
        wait_until(f"{path} is {status} {text}", lambda: (got := self.get(path)).status == status and text in got.body)

    def scraped(self, start):
        return float(next(line for line in self.get("/metrics").body.split("\n") if line.startswith(start)).split()[-1])


class HttpCluster(Processes):
    """A context in which agents run at ports that the kernel assigns. Each joins through the first one."""

    def __init__(self, artillery, name="shop"):
        super().__init__()
        self.artillery, self.name, self.agents = artillery, name, []

    def start(self, name, *options, http="127.0.0.1:0", seeded=True, discovers=False, before=()):
        """Unlike a prefix, the command `before` executes the agent directly, as a filter of system calls must."""
        agent = HttpAgent(self, os.fsdecode(name), self.artillery, ["--cluster", self.name, "-o", "jsonl", *options],
                          has_directory=False)
        agent.socket = self.folder / f"{len(self.agents)}.sock"  # the name may be unusual
        agent.seeds = [self.agents[0].address] if self.agents and seeded else []
        agent.words = [*before, *agent.command_line()]
        agent.launch(*(["--http", http] if http else []), *([] if discovers else ["--no-discovery"]))
        self.agents.append(agent)
        agent.event("ready")
        return agent
