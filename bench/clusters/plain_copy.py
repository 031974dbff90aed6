"""The floor of a snapshot transfer: copies a folder's files over one TCP connection, and syncs them. No checksums.

Usage: plain_copy.py receive|send FOLDER HOST_OF_THE_RECEIVER. The sender prints the seconds until all is durable.
"""
import os
import socket
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PORT = 7000


def send(folder: Path, host: str) -> None:
    began = time.monotonic()
    with socket.create_connection((host, PORT)) as connection:
        for path in sorted(folder.iterdir()):
            connection.sendall(f"{path.stat().st_size}\n".encode())
            with path.open("rb") as file:
                connection.sendfile(file)
        connection.shutdown(socket.SHUT_WR)
        if not connection.recv(1):
            sys.exit("the receiver has failed")
    print(time.monotonic() - began)


def sync(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def receive(folder: Path, host: str) -> None:
    """A second thread syncs each file while the next one arrives."""
    folder.mkdir()
    with socket.create_server((host, PORT)) as server, ThreadPoolExecutor(1) as disk:
        print("listening", flush=True)
        connection = server.accept()[0]
        stream, buffer, syncs = connection.makefile("rb"), memoryview(bytearray(1 << 20)), []
        for number, size in enumerate(iter(stream.readline, b"")):
            with (folder / str(number)).open("wb") as file:
                while left := int(size) - file.tell():
                    if not file.write(buffer[:stream.readinto(buffer[:left])]):
                        sys.exit("the sender has failed")
            syncs.append(disk.submit(sync, folder / str(number)))
        for each in syncs:
            each.result()
        sync(folder)
        connection.sendall(b"\n")


if __name__ == "__main__":
    {"send": send, "receive": receive}[sys.argv[1]](Path(sys.argv[2]), sys.argv[3])
