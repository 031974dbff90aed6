"""Three members of etcd with its default settings."""
import base64

import harness

from .chain import BUILD
from .pulse import Pulse
from .site import ADDRESSES, Site, entering
from .values import value_of

ETCD = str(BUILD / "storage-peers/usr/bin/etcd")
PORT = 2379


class Etcd:
    POSITIONS = ["leader", "follower"]

    def __init__(self, site: Site, program: str) -> None:
        self.servers = harness.Etcd(site, program, ADDRESSES, options=[], port=PORT)
        for member in self.servers.members:
            member.prefix = entering(member.name)
        self.servers.start()

    def members(self) -> list[str]:
        """Returns the members in the order of POSITIONS."""
        return [member.name for member in sorted(self.servers.members, key=lambda member: not member.is_leader())]

    def writes(self, name: str) -> Pulse:
        body = b'{"key":"%s","value":"%s"}' % (base64.b64encode(b"key"), base64.b64encode(value_of(b"key")))
        return self._requests(name, b"put", body)

    def reads(self, name: str) -> Pulse:
        """Linearizable reads of a key that nobody writes."""
        return self._requests(name, b"range", b'{"key":"%s"}' % base64.b64encode(b"still"))

    def _requests(self, name: str, method: bytes, body: bytes) -> Pulse:
        head = b"POST /v3/kv/%s HTTP/1.1\r\nHost: etcd\r\nContent-Length: %d\r\n\r\n" % (method, len(body))
        return Pulse((ADDRESSES[name], PORT), head + body, b"HTTP/1.1 200", b"}}")
