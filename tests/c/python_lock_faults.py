"""Locks whose holder or replica is another process, which is killed, stopped or interrupted, or forks, or exits."""
import asyncio
import contextlib
import os
import signal
import sys
import tempfile
import unittest
import warnings

import artillery

PATIENCE = 60
FOR_EVER = 3600  # a lock with this time to live passes on only if it is released


def client_of(seed):
    return artillery.Node(discover=False, expect=0, seeds=[seed], timings="local", log_level="error")


def say(*words):
    print(*words, flush=True)


# ---- the other processes ----

async def hold(seed, ttl):
    async with client_of(seed) as node:
        try:
            async with node.lock("k", ttl=int(ttl), ends_with_node=int(ttl) == FOR_EVER) as lock:
                say("holding")
                await asyncio.Event().wait()
        except artillery.LockLost:
            late = await node.transact(artillery.Transaction().if_version("k", lock.token).put("late", ""),
                                       timeout=PATIENCE)
            say("lost; written:", late.applied)


async def wait_with_a_lock(seed):
    node = client_of(seed)  # nobody closes it
    async with node.lock("first", ttl=FOR_EVER):
        say("waiting")
        await node.lock("k", ttl=FOR_EVER)


async def exit_with_the_lock(seed):
    global kept
    kept = await client_of(seed).lock("k", ttl=FOR_EVER)
    say("holding")


async def fork_with_the_lock(seed):
    async with client_of(seed) as node, node.lock("k", ttl=FOR_EVER) as lock:
        warnings.filterwarnings("ignore", ".*multi-threaded, use of fork")
        if (child := os.fork()) == 0:
            say("child holds:", lock.is_held)
            sys.exit(0)  # leaves the blocks, and runs the handlers of the exit
        say("child ended:", os.waitpid(child, 0)[1])
        say("parent holds:", (await node.get("k", timeout=PATIENCE)).version == lock.token)


async def replicate():
    async with artillery.Node(discover=False, expect=3, timings="local", log_level="error") as node:
        say(node.members()[0].address)
        await asyncio.Event().wait()


class Test(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        asyncio.get_running_loop().slow_callback_duration = PATIENCE
        self.node = await self.enterAsyncContext(artillery.Node(discover=False, timings="local", log_level="error"))
        self.seed = self.node.members()[0].address

    async def start(self, scenario, *arguments):
        process = await asyncio.create_subprocess_exec(
            sys.executable, "-B", "-X", "faulthandler", __file__, scenario.__name__, *map(str, arguments),
            stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.STDOUT)
        self.addAsyncCleanup(process.communicate)
        self.addCleanup(self.signal, process, signal.SIGKILL)
        return process

    def signal(self, process, number):
        with contextlib.suppress(ProcessLookupError):  # it has ended, which `check_end` judges
            process.send_signal(number)

    async def line_of(self, process):
        return (await asyncio.wait_for(process.stdout.readline(), PATIENCE)).decode().strip()

    async def check_end(self, process, output=""):
        self.assertEqual(((await asyncio.wait_for(process.communicate(), PATIENCE))[0].decode(), process.returncode),
                         (output, 0))

    async def test_a_majority_finds_its_data_after_all_blocks_have_ended(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())

        def node(name, seed=None):
            return artillery.Node(discover=False, expect=3, timings="local", directory=f"{folder}/{name}",
                                  seeds=[one.address for one in seed.members()] if seed else [], log_level="error")

        async with node("ann") as ann, node("bob", ann) as bob, node("eve", ann) as eve:
            await ann.put("k", "v", timeout=PATIENCE)
            await asyncio.gather(bob.__aexit__(), eve.__aexit__())
        async with node("bob") as bob, node("eve", bob) as eve:  # without the node that ended last
            self.assertEqual((await eve.get("k", timeout=PATIENCE)).value, b"v")

    async def test_a_holder_that_is_stopped_loses_the_lock_and_its_late_write_is_refused(self):
        holder = await self.start(hold, self.seed, 1)
        self.assertEqual(await self.line_of(holder), "holding")
        self.signal(holder, signal.SIGSTOP)
        async with self.node.lock("k", timeout=PATIENCE):
            self.signal(holder, signal.SIGCONT)
            await self.check_end(holder, "lost; written: False\n")

    async def test_a_holder_that_is_killed_loses_the_lock_with_its_node(self):
        holder = await self.start(hold, self.seed, FOR_EVER)
        self.assertEqual(await self.line_of(holder), "holding")
        while len(self.node.members()) < 2:
            await asyncio.wait_for(self.node.next_event(), PATIENCE)
        holder.kill()
        self.assertTrue(await (await self.node.lock("k", timeout=PATIENCE)).release())

    async def test_ctrl_c_ends_a_wait_and_releases_what_is_held(self):
        async with self.node.lock("k", timeout=PATIENCE):
            waiter = await self.start(wait_with_a_lock, self.seed)
            self.assertEqual(await self.line_of(waiter), "waiting")
            waiter.send_signal(signal.SIGINT)
            await self.check_end(waiter, "interrupted\n")
        for key in ("first", "k"):
            self.assertTrue(await (await self.node.try_lock(key)).release())

    async def test_the_exit_releases_a_lock(self):
        await self.check_end(await self.start(exit_with_the_lock, self.seed), "holding\n")
        self.assertTrue(await (await self.node.lock("k", timeout=PATIENCE)).release())

    async def test_a_forked_child_neither_holds_nor_releases_the_lock(self):
        await self.check_end(await self.start(fork_with_the_lock, self.seed),
                             "child holds: False\nchild ended: 0\nparent holds: True\n")

    async def test_holder_and_waiter_continue_when_a_replica_is_killed(self):
        doomed = await self.start(replicate)
        seeds = [await self.line_of(doomed)]
        ann, bob = [await self.enterAsyncContext(artillery.Node(discover=False, expect=3, seeds=seeds, timings="local",
                                                                log_level="error")) for _ in range(2)]
        async with ann.lock("k", ttl=FOR_EVER, timeout=PATIENCE) as first:
            waiting = asyncio.create_task(bob.lock("k", ttl=FOR_EVER, timeout=PATIENCE))
            await bob.put("other", "", timeout=PATIENCE)
            doomed.kill()
            await ann.put("other", "", timeout=PATIENCE)
            self.assertFalse(waiting.done())
        async with await waiting as second:
            self.assertGreater(second.token, first.token)

    async def test_a_closing_that_fails_in_an_outage_is_repeated(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        async with artillery.Node(discover=False, expect=0, timings="local", log_level="error") as client:
            settings = dict(discover=False, directory=folder, seeds=[client.members()[0].address], log_level="error")
            async with artillery.Node(**settings):
                session = await client.session(ttl=FOR_EVER, timeout=PATIENCE)
                await client.put("k", "", session=session, timeout=PATIENCE)
            with self.assertRaisesRegex(artillery.OutcomeUnknown, "remains until"):
                await session.close()
            async with artillery.Node(**settings) as replica:
                self.assertTrue(await (await replica.lock("k", timeout=PATIENCE)).release())


if __name__ == "__main__":
    if not sys.argv[1:]:
        unittest.main()
    signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell starts its background jobs with SIGINT ignored
    try:
        asyncio.run(globals()[sys.argv[1]](*sys.argv[2:]))
    except KeyboardInterrupt:
        say("interrupted")
