"""Clusters of real processes, for the benchmarks that are written in Python."""
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "tools"))  # for harness and results
