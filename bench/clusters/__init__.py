"""Clusters of real processes, for the benchmarks that are written in Python."""
