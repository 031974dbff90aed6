"""How a node ends when the program does not close it. Each scenario is a process, which must print no warning."""
import asyncio
import atexit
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


def killed_with_a_worker():
    settings = {"discover": False, "directory": os.environ["TMPDIR"] + "/data", "start_patience_ms": 0}
    from_first, to_second = os.pipe()
    until_exit, kept_open = os.pipe()

    async def serve():
        node = artillery.Node(**settings)
        await node.put("k", "v", timeout=PATIENCE)
        address = node.members()[0].address
        if os.fork() == 0:
            os.close(kept_open)
            os.write(to_second, address.encode())
            os.read(until_exit, 1)
        os._exit(0)

    async def start_again():
        async with artillery.Node(bind=os.read(from_first, 100).decode(), **settings) as node:
            assert await node.get("k", timeout=PATIENCE)

    warnings.filterwarnings("ignore", ".*multi-threaded, use of fork")
    if os.fork() == 0:
        asyncio.run(serve())
    assert os.wait()[1] == 0
    asyncio.run(start_again())


def busy_at_exit():
    ready = threading.Event()
    tasks = []

    async def work(is_daemon):
        async with artillery.Node(discover=False) as node, node.lock("held"):
            await node.put("taken", "")
            tasks.extend(map(asyncio.ensure_future, (node.lock("taken"), anext(await node.watch("none")))))
            await node.started()
            if is_daemon:
                ready.set()
                await asyncio.Future()

    async def run_on():
        await work(False)
        await asyncio.wait(tasks)
        tasks.clear()
        gc.collect()

    daemon = threading.Thread(target=asyncio.run, args=[work(True)], daemon=True)
    atexit.register(daemon.join)  # runs after the node has stopped
    asyncio.run(run_on())
    asyncio.run(work(False))
    assert all(one.cancelled() for one in tasks)
    daemon.start()
    assert ready.wait(PATIENCE)


def private_chains():
    async def lock_at_both():
        caught = asyncio.Queue()
        warnings.showwarning = lambda warning, *_: caught.put_nowait(warning)
        ann, bob = (artillery.Node(discover=False, name=name, log_level="error") for name in ("ann", "bob"))
        async with ann, bob, ann.lock("k"):
            assert caught.empty()
            bob.add_seed(ann.members()[0].address)
            assert "bob can both get the same lock" in str(await caught.get())
            async with bob.lock("k"), ann.lock("other"):
                assert isinstance(await caught.get(), artillery.PrivateChainWarning) and caught.empty()

    asyncio.run(asyncio.wait_for(lock_at_both(), PATIENCE))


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

    def test_a_forked_worker_keeps_neither_the_directory_nor_the_port(self):
        self.check_end(self.start(killed_with_a_worker))

    def test_tasks_and_daemon_threads_print_no_traceback_at_exit(self):
        self.check_end(self.start(busy_at_exit))

    def test_two_default_nodes_warn_that_both_get_a_lock(self):
        self.check_end(self.start(private_chains))

    def test_a_program_exits_while_nodes_run_and_leaves_no_files(self):
        self.check_end(self.start(unclosed))
        self.assertEqual(os.listdir(self.folder), [])


if __name__ == "__main__":
    globals()[sys.argv[1]]() if sys.argv[1:] else unittest.main()
