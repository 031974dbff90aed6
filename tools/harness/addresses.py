"""Loopback addresses that stay free while their process restarts."""

import itertools
import os
import random
import socket

from .checks import Failure

# These are below the range from which the kernel assigns ports. They leave gaps, since a node with many chains also
# listens at the port after its replication port.
_PORTS = range(10_000, 27_000, 4)
_turns = itertools.count(random.randrange(len(_PORTS)))


def own_host() -> str:
    """Returns a loopback address that no other running script uses."""
    pid = os.getpid()
    return f"127.{1 + (pid >> 16)}.{pid >> 8 & 255}.{pid & 255}"


def free_port() -> int:
    """Returns a port of `own_host` that is free for TCP and UDP. Each call returns another one."""
    for turn in itertools.islice(_turns, 100):
        port = _PORTS[turn % len(_PORTS)]
        with socket.socket() as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp:
            try:
                tcp.bind((own_host(), port))
                udp.bind((own_host(), port))
            except OSError:
                continue
        return port
    raise Failure(f"{own_host()} has no free port: is the loopback interface up?")
