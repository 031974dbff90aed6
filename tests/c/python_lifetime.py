"""How a node ends when the program does not close it. Each scenario is a process, which must print no warning."""
import asyncio
import gc
import os
import signal
import subprocess
import sys
import tempfile
import threading
import unittest
import warnings

import artillery

PATIENCE = 60


def descriptors():
    return len(os.listdir("/proc/self/fd"))


def garbage():
    async def forget_nodes_and_watches():
        before = descriptors()
        for _ in range(5):
            node = artillery.Node(discover=False)
            await node.put("k", "v", timeout=PATIENCE)
            watch = await node.watch()
            waiting = asyncio.ensure_future(anext(watch))
            await node.started()
            waiting.cancel()
            await asyncio.wait([waiting])
            del watch, waiting
            gc.collect()
            while node._calls._futures:  # the forgotten watch ends its call
                await node.started()
            node.cycle = node
            del node
            await asyncio.to_thread(gc.collect)
        while descriptors() > before:
            await asyncio.to_thread(gc.collect)

    async def outlive_the_loop():
        node = artillery.Node(discover=False)
        await node.started()
        return node

    before = descriptors()
    asyncio.run(asyncio.wait_for(forget_nodes_and_watches(), PATIENCE))
    node = asyncio.run(outlive_the_loop())
    assert len(node.members()) == 1
    del node
    gc.collect()
    assert descriptors() == before


def interrupted():
    async def wait_for_ever():
        async with artillery.Node(discover=False) as node:
            watch = await node.watch()
            print("waiting", flush=True)
            await anext(watch)

    try:
        asyncio.run(wait_for_ever())
    except KeyboardInterrupt:
        print("interrupted")


def forked():
    async def use_own_node():
        async with artillery.Node(discover=False) as own:
            assert await own.put("k", "v", timeout=PATIENCE)

    async def use(node):
        try:
            await node.get("k")
        except artillery.NotRunning as why:
            return why.status

    async def start():
        node = artillery.Node(discover=False, directory=os.environ["TMPDIR"] + "/data")
        await node.put("k", "v", timeout=PATIENCE)
        return node

    loop = asyncio.new_event_loop()
    node = loop.run_until_complete(start())
    warnings.filterwarnings("ignore", ".*multi-threaded, use of fork")  # from Python 3.12 on, for any thread
    child = os.fork()
    if child == 0:
        assert asyncio.run(use(node)) is artillery.Status.FORKED
        node.close()
        del node
        asyncio.run(use_own_node())
        os._exit(0)
    assert os.waitpid(child, 0)[1] == 0
    assert loop.run_until_complete(node.put("k", "w", timeout=PATIENCE))
    loop.close()


def unclosed():
    ready = threading.Event()

    async def write_for_ever():
        node = artillery.Node(discover=False)
        voter = artillery.Node(discover=False, expect=3)  # has a temporary directory
        await voter.started()
        try:
            while await node.put("k", "v", timeout=PATIENCE):
                ready.set()
        except artillery.NotRunning:
            await asyncio.Future()

    threading.Thread(target=asyncio.run, args=[write_for_ever()], daemon=True).start()
    assert ready.wait(PATIENCE) and os.listdir(os.environ["TMPDIR"])


class Test(unittest.TestCase):
    def start(self, scenario):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        # A shell starts its background jobs with SIGINT ignored.
        process = self.enterContext(subprocess.Popen(
            [sys.executable, "-B", "-X", "faulthandler", "-W", "error::ResourceWarning", __file__, scenario.__name__],
            env=os.environ | {"TMPDIR": self.folder}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)))
        self.addCleanup(process.kill)
        return process

    def check_end(self, process, output=""):
        self.assertEqual((process.communicate(timeout=2 * PATIENCE)[0], process.returncode), (output, 0))

    def test_garbage_collection_frees_nodes_and_watches(self):
        self.check_end(self.start(garbage))

    def test_ctrl_c_ends_a_program_that_waits(self):
        process = self.start(interrupted)
        self.assertEqual(process.stdout.readline(), "waiting\n")
        process.send_signal(signal.SIGINT)
        self.check_end(process, "interrupted\n")

    def test_a_forked_child_makes_its_own_node(self):
        self.check_end(self.start(forked))

    def test_a_program_exits_while_nodes_run_and_leaves_no_files(self):
        self.check_end(self.start(unclosed))
        self.assertEqual(os.listdir(self.folder), [])


if __name__ == "__main__":
    globals()[sys.argv[1]]() if sys.argv[1:] else unittest.main()
