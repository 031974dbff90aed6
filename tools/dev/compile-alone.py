#!/usr/bin/env python3
"""Checks that each source compiles by itself. A unity build hides a missing include if an earlier file has it."""

import argparse
import json
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path


def commands_in(tree: Path) -> dict[Path, list[str]]:
    """Returns, for each source, a command that only checks it. A source of several targets counts once."""
    commands: dict[Path, list[str]] = {}
    for entry in json.loads((tree / "compile_commands.json").read_text()):
        words = shlex.split(entry["command"])
        commands.setdefault(Path(entry["file"]), [*words[: words.index("-o")], "-fsyntax-only", entry["file"]])
    return commands


def compiles(command: list[str]) -> bool:
    result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    print(result.stdout, end="", flush=True)
    return result.returncode == 0


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tree", type=Path, help="the tree of a build without unity, with compile_commands.json")
    parser.add_argument("sources", type=Path, nargs="*", help="the default is all that the tree builds")
    parser.add_argument("--jobs", type=int, default=1)
    options = parser.parse_args()
    commands = commands_in(options.tree)
    wanted = {source.resolve() for source in options.sources}
    chosen = [source for source in commands if not wanted or source.resolve() in wanted]
    with ThreadPoolExecutor(options.jobs) as pool:
        results = pool.map(compiles, [commands[source] for source in chosen])
        failed = [str(source) for source, has_compiled in zip(chosen, results) if not has_compiled]
    if failed:
        sys.exit("These sources do not compile alone. Include what they use:\n  " + "\n  ".join(failed))
    print(f"{len(chosen)} sources compile alone")


if __name__ == "__main__":
    main()
