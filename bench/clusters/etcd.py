"""Three members of etcd with its default settings."""
import base64
import http.client
import json

from .chain import BUILD
from .pulse import Pulse
from .site import ADDRESSES, Site, wait_until

ETCD = str(BUILD / "storage-peers/usr/bin/etcd")
PORT = 2379


class Etcd:
    POSITIONS = ["leader", "follower"]

    def __init__(self, site: Site, program: str) -> None:
        members = ",".join(f"{name}=http://{address}:2380" for name, address in ADDRESSES.items())
        for name, address in ADDRESSES.items():
            clients, peers = f"http://{address}:{PORT}", f"http://{address}:2380"
            site.start(name, "env", "-i", program, "--name", name, "--data-dir", str(site.folder / name),
                       "--initial-cluster", members, "--listen-client-urls", clients, "--advertise-client-urls",
                       clients, "--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers)
        wait_until(lambda: all("ready to serve client requests" in site.log(name) for name in ADDRESSES), "etcd")

    def members(self) -> list[str]:
        """Returns the members in the order of POSITIONS."""
        return sorted(ADDRESSES, key=self._is_follower)

    def writes(self, name: str) -> Pulse:
        body = b'{"key":"%s","value":"%s"}' % (base64.b64encode(b"key"), base64.b64encode(b"v" * 100))
        head = b"POST /v3/kv/put HTTP/1.1\r\nHost: etcd\r\nContent-Length: %d\r\n\r\n" % len(body)
        return Pulse((ADDRESSES[name], PORT), head + body, b"HTTP/1.1 200", b"}}")

    def _is_follower(self, name: str) -> bool:
        connection = http.client.HTTPConnection(ADDRESSES[name], PORT, timeout=10)
        connection.request("POST", "/v3/maintenance/status", "{}")
        status = json.load(connection.getresponse())
        return bool(status.get("leader") != status["header"]["member_id"])
