#!/usr/bin/env python3
"""Runs the tests of this folder whose names contain the argument. $ARTILLERY is the command to test."""

import importlib
import os
import pathlib
import signal
import sys
import time
import traceback

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tools"))
from cluster import RecoveryCluster, Skipped  # noqa: E402
from harness import Processes  # noqa: E402

HERE = pathlib.Path(__file__).resolve().parent


def passes(test, program):
    """Returns None if the test is skipped."""
    began = time.monotonic()
    with Processes() as processes:
        cluster = RecoveryCluster(processes, program)
        try:
            test(cluster)
        except Skipped as reason:
            print(f"skipped: {test.__name__}: {reason}")
            return None
        except Exception as error:
            traceback.print_exc(file=sys.stdout)
            cluster.print_logs()
            print(f"WRONG: {test.__name__}: {error}")
            return False
    print(f"right: {test.__name__} ({time.monotonic() - began:.1f} s)")
    return True


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    word = sys.argv[1] if len(sys.argv) > 1 else ""
    modules = [importlib.import_module(file.stem) for file in sorted(HERE.glob("*_test.py"))]
    tests = [test for module in modules for name, test in vars(module).items()
             if name.startswith("test_") and word in name]
    if not tests or "ARTILLERY" not in os.environ:
        sys.exit(__doc__)
    results = [passes(test, os.path.abspath(os.environ["ARTILLERY"])) for test in tests]
    sys.exit(1 if False in results else 0 if True in results else 77)


if __name__ == "__main__":
    main()
