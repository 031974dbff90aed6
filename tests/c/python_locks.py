"""Sessions and locks within one process. python_lock_faults.py has those of processes that fail."""
import asyncio
import concurrent.futures
import math
import tempfile
import unittest

import artillery
from artillery import InvalidArgument, LockLost, Loss, SessionEnded, TimedOut, Transaction

PATIENCE = 60
FOR_EVER = 3600  # a lock with this time to live passes on only if it is released


class Test(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        asyncio.get_running_loop().slow_callback_duration = PATIENCE
        self.node = await self.start()
        self.seed = self.node.members()[0].address
        await self.node.get("k", timeout=PATIENCE)

    async def start(self, **settings):
        node = artillery.Node(discover=False, **settings)
        self.addCleanup(node.close)
        await node.started()
        return node

    async def client(self):
        return await self.start(expect=0, seeds=[self.seed])

    async def waiter(self, node=None):
        """Returns a task that is in the queue of the lock "k". Each of its steps takes at most one write."""
        node = node or self.node
        task = asyncio.create_task(node.lock("k", ttl=FOR_EVER, timeout=PATIENCE))
        for _ in range(8):
            await node.put("other", "", timeout=PATIENCE)
        self.assertFalse(task.done())
        return task

    async def check_free(self):
        async with self.node.lock("k", timeout=PATIENCE):
            pass
        self.assertIsNone(await self.node.get("k"))

    async def test_objects_end_with_their_session(self):
        node = self.node
        async with node.session() as session:
            await node.put("s/a", "1", session=session)
            await node.transact(Transaction().put("s/b", "2", session=session).put("s/c", "3"))
            self.assertEqual(len((await node.scan("s/")).objects), 3)
            self.assertTrue(session.is_open and 0 < session.time_left <= 10)
        self.assertEqual([one.key for one in (await node.scan("s/")).objects], [b"s/c"])
        self.assertEqual((session.is_open, session.time_left, await session.lost()), (False, 0, Loss.SESSION_ENDED))
        for write in (node.put("s/a", "", session=session), node.transact(Transaction().put("a", "", session=session))):
            with self.assertRaises(SessionEnded):
                await write

    async def test_a_lock_shows_its_holder_and_fences_writes(self):
        node = self.node
        async with node.lock("k", "ann") as first:
            self.assertEqual(await node.get("k"), artillery.Object(b"k", b"ann", first.token))
            self.assertIsNone(await node.try_lock("k"))
            await node.put("address", "here", session=first)
            self.assertTrue((await node.transact(Transaction().if_version("k", first.token).put("a", ""))).applied)
        self.assertIsNone(await node.get("address"))
        async with await node.try_lock("k") as second:
            self.assertGreater(second.token, first.token)
            self.assertFalse((await node.transact(Transaction().if_version("k", first.token).put("a", ""))).applied)

    async def test_many_tasks_of_two_nodes_hold_the_lock_one_at_a_time(self):
        tokens = []

        async def count(node):
            async with node.lock("k", ttl=FOR_EVER, timeout=PATIENCE) as lock:
                tokens.append(lock.token)
                seen = await node.get("n", timeout=PATIENCE)
                await node.put("n", str(int(seen.value) + 1), timeout=PATIENCE)

        await self.node.put("n", "0")
        await asyncio.gather(*(count(node) for node in [self.node, await self.client()] * 20))
        self.assertEqual((await self.node.get("n")).value, b"40")
        self.assertEqual(tokens, sorted(set(tokens)))

    async def test_a_wait_that_times_out_raises_and_leaves_nothing_behind(self):
        async with self.node.lock("k"):
            first = await self.waiter()
            with self.assertRaises(TimedOut):
                async with self.node.lock("k", ttl=FOR_EVER, timeout=0.05):
                    self.fail("the block runs without the lock")
            second = await self.waiter()
        for task in (first, second):
            self.assertTrue(await (await task).release())
        await self.check_free()

    async def test_a_wait_that_is_cancelled_at_any_step_leaves_no_lock(self):
        async def hold(begin):
            async with await begin("k", ttl=FOR_EVER):
                await asyncio.Event().wait()

        for begin in (self.node.lock, self.node.try_lock):
            for steps in range(12):
                task = asyncio.create_task(hold(begin))
                for _ in range(steps):
                    await self.node.started()
                task.cancel()
                await asyncio.wait([task])
                await self.check_free()

    async def test_a_wait_that_is_cancelled_after_its_unfetched_success_leaves_no_lock(self):
        task = asyncio.create_task(self.node.lock("k", ttl=FOR_EVER))
        await asyncio.sleep(0)
        while self.node._calls.run("session_left_ms", max(self.node._calls._futures)) == 0:
            pass  # the loop does not run meanwhile
        task.cancel()
        await self.check_free()
        self.assertTrue(task.cancelled())

    async def test_a_cancelled_release_continues(self):
        lock = await self.node.lock("k", ttl=FOR_EVER)
        task = asyncio.create_task(lock.release())
        await asyncio.sleep(0)
        task.cancel()
        await self.check_free()
        self.assertFalse(lock.is_held)

    async def test_a_late_or_repeated_release_spares_the_next_holder(self):
        first = await self.node.lock("k")
        await self.node.erase("k")
        async with self.node.lock("k") as second:
            self.assertEqual([await first.release(), await first.release()], [False, False])
            self.assertEqual((await self.node.get("k")).version, second.token)
            self.assertEqual([await second.release(), await second.release()], [True, False])

    async def test_a_lock_and_its_opening_are_used_once(self):
        opening = self.node.lock("k")
        async with opening as lock:
            for again in (opening, lock):
                with self.assertRaisesRegex(RuntimeError, "used twice"):
                    async with again:
                        self.fail("a second block runs")
            self.assertTrue(lock.is_held)
        with self.assertRaisesRegex(RuntimeError, "used twice"):
            async with lock:
                self.fail("a block runs after the release")

    async def test_a_lost_lock_cancels_its_block(self):
        with self.assertRaisesRegex(LockLost, "'k' is lost: its object was erased"):
            async with asyncio.timeout(PATIENCE), self.node.lock("k") as lock:
                await self.node.erase("k")
                await asyncio.Event().wait()
        self.assertEqual((await lock.lost(), lock.is_held), (Loss.OBJECT_CHANGED, False))
        self.assertEqual(asyncio.current_task().cancelling(), 0)

    async def test_a_block_that_never_waits_learns_of_the_loss_at_its_end(self):
        async def erase(seed):
            async with artillery.Node(discover=False, expect=0, seeds=[seed]) as operator:
                await operator.erase("k", timeout=PATIENCE)

        with self.assertRaises(LockLost), concurrent.futures.ThreadPoolExecutor() as pool:
            async with self.node.lock("k"):
                pool.submit(asyncio.run, erase(self.seed)).result()

    async def test_an_exception_releases_the_lock_and_is_not_hidden_by_a_loss(self):
        with self.assertRaises(KeyError):
            async with self.node.lock("k", ttl=FOR_EVER):
                raise KeyError
        await self.check_free()
        with self.assertRaises(KeyError):
            async with self.node.lock("k"):
                self.node.close()
                raise KeyError

    async def test_closing_the_node_ends_nested_blocks_and_waits(self):
        with self.assertRaisesRegex(SessionEnded, "the session is lost"):
            async with asyncio.timeout(PATIENCE), self.node.session(), self.node.lock("k") as lock:
                waiting = await self.waiter()
                self.node.close()
                await asyncio.Event().wait()
        self.assertFalse(await lock.release())
        for call in (waiting, self.node.lock("k"), self.node.session()):
            with self.assertRaises(artillery.NotRunning):
                await call

    async def test_a_node_that_closes_or_leaves_passes_its_locks_on(self):
        for leaves in (False, True):
            other = await self.client()
            lock = await other.lock("k", ttl=FOR_EVER, timeout=PATIENCE)
            waiting = await self.waiter(other)
            await other.leave() if leaves else other.close()
            await self.check_free()
            self.assertEqual(await lock.lost(), Loss.SESSION_ENDED)
            with self.assertRaises(artillery.NotRunning):
                await waiting

    async def test_a_forgotten_lock_is_released_with_a_warning(self):
        with self.assertLogs("artillery", "WARNING") as log:
            await self.node.lock("k", ttl=FOR_EVER)
        self.assertIn("the lock 'k' ends since nothing refers to it", log.output[0])
        await self.check_free()

    async def test_without_a_chain_the_holder_is_stopped_within_its_grace_and_waits_end_in_time(self):
        other = await self.client()
        with self.assertRaises(LockLost):
            async with asyncio.timeout(PATIENCE), other.lock("k", ttl=1, grace=0.5) as lock:
                self.node.close()
                await asyncio.Event().wait()
        self.assertIn(await lock.lost(), (Loss.NOT_RENEWED, Loss.SESSION_ENDED))  # the second if this process stalls
        for call in (other.lock("k", timeout=0.01), other.try_lock("k", timeout=0.01), other.session(timeout=0.01)):
            with self.assertRaises(TimedOut):
                await call

    async def test_many_chains(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        first = await self.start(chains=4, copies=2, expect=2, directory=folder + "/a")
        second = await self.start(chains=4, copies=2, expect=2, directory=folder + "/b",
                                  seeds=[first.members()[0].address])
        for tag in ("{a}", "{b}", "{c}", "{d}"):  # one in each chain
            async with first.lock(tag + "/lock", ttl=FOR_EVER, timeout=PATIENCE) as lock:
                self.assertIsNone(await second.try_lock(tag + "/lock", timeout=PATIENCE))
                waiting = asyncio.create_task(second.lock(tag + "/lock", ttl=FOR_EVER, timeout=PATIENCE))
                fenced = Transaction().if_version(lock.key, lock.token).put(tag + "/by", "first", session=lock)
                self.assertTrue((await first.transact(fenced, timeout=PATIENCE)).applied)
            async with await waiting as later:
                self.assertGreater(later.token, lock.token)
                self.assertIsNone(await second.get(tag + "/by", timeout=PATIENCE))
        async with first.session("{a}", ttl=FOR_EVER, timeout=PATIENCE) as session:
            self.assertTrue(await first.put("{a}/here", "", session=session, timeout=PATIENCE))
            with self.assertRaisesRegex(InvalidArgument, "same tag"):
                await first.put("{b}/here", "", session=session)
        with self.assertRaisesRegex(InvalidArgument, "needs a key"):
            await first.session()

    async def test_bad_arguments(self):
        node = self.node
        other = await self.start()
        async with node.session() as session:
            for call, cause in ((node.lock(""), "1 to 1000"), (node.lock("k" * 1001), "1 to 1000"),
                                (node.lock("k", bytes(2 << 20)), "value"), (node.lock("k", timeout=0), "try_lock"),
                                (node.lock("k", ttl=0.05), "100 ms"), (node.session(ttl=math.inf), "100 years"),
                                (node.lock("k", ttl=1, grace=0.6), "half"), (node.try_lock("k", grace=-1), "grace"),
                                (node.put("k", "", ttl=1, session=session), "one of them"),
                                (other.put("k", "", session=session), "another Node"),
                                (other.transact(Transaction().put("k", "", session=session)), "another Node")):
                with self.assertRaisesRegex(InvalidArgument, cause):
                    await call
            with self.assertRaisesRegex(RuntimeError, "another event loop"):
                await asyncio.to_thread(asyncio.run, session.close())
            self.assertTrue(await asyncio.to_thread(lambda: session.is_open))


if __name__ == "__main__":
    unittest.main()
