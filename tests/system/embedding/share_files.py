"""Runs two peers of examples/share_files.cpp, beside an agent that offers files outside their directories.

Usage: python3 share_files.py EXAMPLE ARTILLERY [MIB [MIB_PER_SECOND]]
"""

import hashlib
import os
import pathlib
import random
import re
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "tools"))
from harness import Agent, Processes, check, wait_until  # noqa: E402

BAD_NAMES = ("../outside", "inner/../../outside", "..", ".hidden")


def checksum(path):
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def percent(peer):
    return int(([0] + re.findall(r"large: (\d+) %", peer.output()))[-1])


def main(example, artillery, mebibytes=96, rate=24):
    cluster = f"share-{os.getpid()}"
    seconds = 60 + 2 * int(mebibytes) / int(rate)
    with Processes() as processes:
        source, target = processes.folder / "source", processes.folder / "target"
        source.mkdir()
        target.mkdir()
        draws = random.Random(1)
        with (source / "large").open("wb") as file:
            for _ in range(int(mebibytes)):
                file.write(draws.randbytes(1 << 20))
        (source / "empty").touch()
        (target / "Zoë's notes.txt").write_text("in the other direction")

        agent = Agent(processes, "agent", artillery, ["--cluster", cluster, "--expect", 0, "--preset", "lan"],
                      has_directory=False)
        agent.start()
        for name in (*BAD_NAMES, str(processes.folder / "outside")):
            agent.run("state", "put", f"file/{name}", "0")
        owner = processes.start("owner", example, source, cluster, "127.0.0.1:0")
        reader = processes.start("reader", example, target, cluster, "127.0.0.1:0", rate)

        def member_states():
            rows = agent.ask("members", all=True)["members"]
            return [row["state"] for row in rows]

        reader.wait_until("the transfer begins", lambda: percent(reader) >= 10, seconds)
        owner.pause()
        wait_until("the sleeping owner counts as failed", lambda: "failed" in member_states(), seconds)
        owner.resume()
        reader.wait_until("the transfer resumes", lambda: percent(reader) >= 60, seconds)
        peaks = [reader.memory_bytes("VmHWM")]
        reader.kill()
        reader.launch()
        reader.wait_until("the transfer ends", lambda: "large: complete" in reader.output(), seconds)
        check("large: 50 %" not in reader.output(), "the restarted reader began again")

        names = ["Zoë's notes.txt", "empty", "large"]
        wait_until("both have all files", lambda: sorted(os.listdir(source)) == sorted(os.listdir(target)) == names)
        for name in names:
            check(checksum(source / name) == checksum(target / name), f"{name} differs")
        for name in BAD_NAMES:
            reader.wait_until(f"{name} is refused", lambda: f'refused the file name "{name}"' in reader.output())
        check(not (processes.folder / "outside").exists(), "a file was written outside the directory")
        peaks += [each.memory_bytes("VmHWM") for each in (reader, owner)]
        print(f"{mebibytes} MiB, SHA-256 {checksum(target / 'large')};",
              f"peak memory in MiB: reader {max(peaks[:2]) >> 20}, owner {peaks[2] >> 20}")
        check(max(peaks) < 100 << 20, "a peer has used 100 MiB or more")

        (source / "large").unlink()
        reader.stop()
        (target / "large").unlink()
        reader.launch()
        owner.wait_until("the deleted file is withdrawn", lambda: "large: no longer offered" in owner.output())
        check(not (target / "large").exists(), "a deleted file has arrived")
        owner.stop()
        reader.stop()


main(*sys.argv[1:])
