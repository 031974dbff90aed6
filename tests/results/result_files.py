"""Makes result files for the tests in this folder. Their argument is the program under test."""
import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
PROGRAM = os.path.abspath(sys.argv.pop(1))
CONTEXT = {"commit": "1234abcd", "machine": "2 × CPU", "compiler": "g++ 12", "optimization": "-O2"}

Rows = list[dict[str, Any]]

# If `bench report` ever ran as `bench`, it must not put load on an agent of the user.
os.environ["ARTILLERY_SOCKET"] = "./no-agent.sock"


def rounds(system: str, /, *values: object, **fields: object) -> Rows:
    return [{"group": "Writes", "measure": "Puts", "system": system, "value": value, "unit": "ops/s",
             "better": "higher", **fields} for value in values]


def save(name: str, rows: Rows, **context: object) -> str:
    Path(name).write_text(json.dumps({"context": CONTEXT | context, "benchmarks": rows}))
    return name


class InScratchFolder(unittest.TestCase):
    def setUp(self) -> None:
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))

    def output(self, *words: str, code: int = 0) -> str:
        """Returns both output streams of a program."""
        done = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8")
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout
