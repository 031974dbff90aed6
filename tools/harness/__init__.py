"""Runs agents, clusters, etcd and Redis for tests and benchmarks. README.md has an example."""

from .addresses import free_port, own_host
from .agent import Agent
from .checks import TIMEOUT, Failure, check, skip, wait_until
from .cluster import Cluster
from .connection import Connection, Json
from .etcd import Etcd, EtcdMember
from .processes import Process, Processes, Word, kill, run
from .redis import Redis, RedisServer

__all__ = ["TIMEOUT", "Agent", "Cluster", "Connection", "Etcd", "EtcdMember", "Failure", "Json", "Process", "Processes",
           "Redis", "RedisServer", "Word", "check", "free_port", "kill", "own_host", "run", "skip", "wait_until"]
