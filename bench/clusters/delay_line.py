"""A switch that delays each frame: delay_line.py MILLISECONDS INTERFACE... It also works in kernels without netem."""
import select
import socket
import sys
import time
from collections import deque

ETH_P_ALL, SOL_PACKET, PACKET_VNET_HDR = 3, 263, 15
DESTINATION, SOURCE = slice(10, 16), slice(16, 22)  # behind the header that PACKET_VNET_HDR adds


def open_port(interface: str) -> socket.socket:
    port = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    port.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)  # veth leaves checksums and segmentation undone
    port.bind((interface, ETH_P_ALL))
    return port


def forward(ports: list[socket.socket], seconds: float) -> None:
    queue: deque[tuple[float, socket.socket, bytes]] = deque()
    port_of: dict[bytes, socket.socket] = {}
    while True:
        timeout = max(queue[0][0] - time.monotonic(), 0) if queue else None
        for port in select.select(ports, [], [], timeout)[0]:
            frame, (_, _, kind, *_) = port.recvfrom(1 << 17)
            if kind != socket.PACKET_OUTGOING:
                port_of[frame[SOURCE]] = port
                exits = [port_of[frame[DESTINATION]]] if frame[DESTINATION] in port_of else ports
                queue.extend((time.monotonic() + seconds, each, frame) for each in exits if each is not port)
        while queue and queue[0][0] <= time.monotonic():
            _, port, frame = queue.popleft()
            port.send(frame)


if __name__ == "__main__":
    opened = [open_port(interface) for interface in sys.argv[2:]]
    print("forwarding", flush=True)
    forward(opened, int(sys.argv[1]) / 1000)
