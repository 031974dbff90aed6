"""Erased objects free memory and disk, without further writes."""

import contextlib

from harness import check, wait_until


# More than the 64 MiB of log that a replica keeps without compacting it.
FILLED_BYTES = 96 << 20


def fill_and_erase(cluster):
    """Returns an agent with one small object, and its memory when it was empty."""
    node, size = cluster.nodes[0], 96 << 10  # glibc returns larger blocks by itself
    node.options += ["--history-bytes-max", "1M"]
    node.preload_disk()
    cluster.start(node, expect=1)
    empty = node.memory_bytes()
    for number in range(FILLED_BYTES // size):
        node.put(f"erased/{number}", bytes(size))
    node.put("kept")
    node.run("del", "--prefix", "erased/")
    return node, empty


def test_erased_objects_free_the_memory_also_after_a_restart(cluster):
    node, empty = fill_and_erase(cluster)
    wait_until("the memory is free", lambda: node.memory_bytes() < empty + FILLED_BYTES / 3)
    cluster.cut_power()
    cluster.start(node, expect=1)
    node.check_objects(1)
    wait_until("the memory is free after the restart", lambda: node.memory_bytes() < empty + FILLED_BYTES / 3)


def test_erased_objects_free_the_disk(cluster):
    node, _ = fill_and_erase(cluster)

    def is_small():
        with contextlib.suppress(FileNotFoundError):  # the replica has just deleted a file
            return 0 < sum(file.stat().st_size for file in node.directory.glob("*/log-*")) < FILLED_BYTES / 3

    wait_until("the log is small", is_small)
    cluster.cut_power()
    cluster.start(node, expect=1)
    node.check_objects(1)


def test_a_chain_at_its_memory_limit_names_it_and_takes_a_smaller_value(cluster):
    for node in cluster.nodes:
        node.options += ["--memory-max", "100K"]
    node = cluster.found()[0]
    node.put("large", bytes((100 << 10) - 50))
    refusal = node.printed("put", "new", "v" * 100, codes=range(1, 11))
    check("--memory-max" in refusal, f"the refusal does not name the limit: {refusal}")
    node.put("large", bytes(1000))
    node.put("new", bytes(100))
