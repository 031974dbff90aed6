"""Two peers of programs/share_files.cpp exchange their files. Argument: that program, built with today's library."""

import os
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[4] / "tools"))
from harness import Processes, check  # noqa: E402

# Each peer offers one file, and has its name. The large file exceeds the receiver's queue of 16 MiB.
FILES = {"large": os.urandom(20 << 20), "small": b"in the other direction"}


def test(processes):
    peers = []
    for name, content in FILES.items():
        directory = processes.folder / f"at-{name}"
        directory.mkdir()
        (directory / name).write_bytes(content)
        peer = processes.start(name, sys.argv[1], directory, f"released-{os.getpid()}", "127.0.0.1:0")
        peers.append((peer, directory))
    for peer, directory in peers:
        for name, content in FILES.items():
            peer.wait_until(f"{directory.name} has the file {name}", (directory / name).exists)
            check((directory / name).read_bytes() == content, f"the file {name} differs in {directory.name}")
    for peer, _ in peers:
        peer.stop()


if __name__ == "__main__":
    with Processes() as processes:
        test(processes)
