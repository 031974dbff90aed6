"""What the calls of the Python package, and so those of the C interface, do."""
import asyncio
import base64
import math
import os
import socket
import tempfile
import unittest

import artillery
from artillery import ChangeKind, Consistency, EventKind, InvalidArgument, Status, Transaction

PATIENCE = 60


class Test(unittest.IsolatedAsyncioTestCase):
    async def node(self, **settings):
        asyncio.get_running_loop().slow_callback_duration = PATIENCE
        node = artillery.Node(discover=False, **settings)
        self.addCleanup(node.close)
        await node.started()
        return node

    async def event(self, node, kind):
        async with asyncio.timeout(PATIENCE):
            async for event in node.events():
                if event.kind is kind and not (event.member and event.member.is_self):
                    return event
        self.fail("the events have ended")

    async def test_reads_and_conditional_writes(self):
        node = await self.node()
        key = b"\0binary\xff"
        self.assertIsNone(await node.get(key, timeout=PATIENCE))
        first = await node.put(key, b"", if_absent=True)
        self.assertIsNone(await node.put(key, "x", if_absent=True))
        self.assertIsNone(await node.put(key, "x", if_absent=True, ttl=60))
        for level in (artillery.STRONG, artillery.EVENTUAL, Consistency.bounded_time(1), Consistency.bounded_time(0),
                      Consistency.bounded_records(2)):
            self.assertEqual(await node.get(key, consistency=level), artillery.Object(key, b"", first))
        large = os.urandom(1 << 20)
        second = await node.put(bytearray(key), memoryview(large), if_version=first, timeout=math.inf)
        self.assertGreater(second, first)
        self.assertIsNone(await node.put(key, "x", if_version=first, ttl=60))
        self.assertFalse(await node.erase(key, if_version=first))
        self.assertEqual((await node.get(key)).value, large)
        self.assertTrue(await node.erase(key, if_version=second))
        self.assertIsNone(await node.get(key))

    async def test_health(self):
        content = await (await self.node(expect=0, needs_chain=False)).health()
        self.assertTrue(content.is_healthy and content.is_ready)
        client = await self.node(expect=0, name="client")
        health = await client.health()
        self.assertFalse(health.is_healthy or health.is_ready)
        found = health.findings[0]
        self.assertEqual((found.code, found.severity, found.node, found.node_name, found.chain, found.is_remote),
                         ("no_chain", artillery.Severity.CRITICAL, client.members()[0].id, "client", None, False))
        self.assertIn("needs_chain", found.remedy)

    async def test_many_chains(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        first = await self.node(chains=4, copies=2, expect=2, directory=folder + "/a")
        seeds = [first.members()[0].address]
        await self.node(chains=4, copies=2, expect=2, directory=folder + "/b", seeds=seeds)
        node = await self.node(shards=4, heartbeat_min_ms=60, expect=0, seeds=seeds)
        self.assertTrue(await node.delete("k07", timeout=PATIENCE))
        keys = [b"k%02d" % i for i in range(20)]
        await asyncio.gather(*(node.put(key, key, ttl=3600, timeout=PATIENCE) for key in keys))
        self.assertEqual((await first.get("k07", timeout=PATIENCE)).value, b"k07")
        page = await node.scan("k", limit=15, timeout=PATIENCE)
        rest = await node.scan("k", cursor=page.cursor, timeout=PATIENCE)
        self.assertEqual([each.key for each in page.objects + rest.objects], keys)

        await node.put("{cart}/total", "0", timeout=PATIENCE)
        cart = await node.scan("{cart}/", timeout=PATIENCE)
        await first.transact(Transaction().put("{cart}/items", "tea").add("{cart}/total", 4), timeout=PATIENCE)
        async with asyncio.timeout(PATIENCE):
            self.assertEqual((await anext(await node.watch("{cart}/", after=cart.as_of))).key, b"{cart}/items")
        with self.assertRaisesRegex(InvalidArgument, "different slots"):
            await node.transact(Transaction().erase("k00").erase("k01"))
        with self.assertRaisesRegex(InvalidArgument, "whole tag"):
            await node.watch("k")
        with self.assertRaisesRegex(InvalidArgument, "whole tag"):
            await anext(await node.watch("k", after=page.as_of))

    async def test_wrong_settings_of_chains(self):
        for settings, cause in (({"copies": 2}, "set `shards`"), ({"chains": 4, "expect": 3}, "directory"),
                                ({"chains": 0}, "1 to 1024"), ({"chains": 2**60}, "1 to 1024")):
            with self.assertRaisesRegex(InvalidArgument, cause):
                await self.node(**settings)

    async def test_transactions_and_scans(self):
        node = await self.node()
        steps = Transaction().if_absent("a/n").add("a/n", -5).append("a/s", "é").put("b", "1").otherwise().erase("b")
        done = await node.transact(steps, timeout=PATIENCE)
        self.assertEqual((done.applied, done.numbers), (True, [-5, 2, 0]))
        done = await node.transact(steps)
        self.assertEqual((done.applied, done.numbers), (False, [1]))
        with self.assertRaisesRegex(artillery.Error, "a/s") as caught:
            await node.transact(Transaction().if_present("a/s").add("a/s", 1))
        self.assertIs(caught.exception.status, Status.NOT_A_NUMBER)
        page = await node.scan("a/", limit=1, reverse=True)
        self.assertEqual([(one.key, one.value) for one in page.objects], [(b"a/s", "é".encode())])
        page = await node.scan("a/", reverse=True, keys_only=True, cursor=page.cursor)
        self.assertEqual(([(one.key, one.value) for one in page.objects], page.cursor), ([(b"a/n", b"")], None))
        self.assertEqual([one.key for one in (await node.scan(start="a/o", end="z")).objects], [b"a/s"])

    async def test_a_watch_reports_each_change_once_although_it_is_cancelled_all_the_time(self):
        node = await self.node()
        await node.put("w/before", "", timeout=PATIENCE)
        watch = await node.watch("w/")
        seen = []
        for number in range(100):
            waiting = asyncio.ensure_future(anext(watch))
            await node.put("w/n", str(number))
            waiting.cancel()
            await asyncio.wait([waiting])
            seen += [] if waiting.cancelled() else [waiting.result()]
        await node.erase("w/n")
        await node.put("w/brief", "", ttl=0.0001)
        async with asyncio.timeout(PATIENCE):
            seen += [await anext(watch) for _ in range(103 - len(seen))]
        self.assertEqual([int(one.value) for one in seen[:100]], list(range(100)))
        self.assertEqual([one.kind for one in seen[100:]], [ChangeKind.ERASED, ChangeKind.WRITTEN, ChangeKind.EXPIRED])
        waiting = asyncio.ensure_future(anext(watch, None))
        await node.get("any")
        watch.close()
        self.assertIsNone(await waiting)

    async def test_a_watch_that_fell_behind_keeps_failing(self):
        node = await self.node(history_bytes_max=20_000)
        watch = await node.watch(after=await node.put("k", "", timeout=PATIENCE))
        for _ in range(30):
            await node.put("k", bytes(10_000))
        for _ in range(2):
            with self.assertRaises(artillery.Compacted):
                await anext(watch)

    async def test_a_write_at_the_memory_limit_names_the_setting(self):
        node = await self.node(store_bytes_max=10_000, watches_max=10)
        await node.put("a", bytes(9000), timeout=PATIENCE)
        with self.assertRaisesRegex(artillery.Error, "store_bytes_max"):
            await node.put("b", bytes(2000))

    async def test_members_exchange_events_under_a_key(self):
        keys = base64.b64encode(os.urandom(32)).decode()
        try:
            ann = await self.node(name="ann", keys=keys, expect=0)
        except InvalidArgument as why:
            self.assertIn("without OpenSSL", str(why))
            keys, ann = None, await self.node(name="ann", expect=0)
        bob = await self.node(name="böb", keys=keys, tags={"role": "a=b"})
        bob.add_seed(ann.members()[0].address)
        member = (await self.event(ann, EventKind.JOINED)).member
        self.assertEqual((member.name, member.tags["role"], member.state), ("böb", "a=b", artillery.MemberState.ALIVE))
        await self.event(bob, EventKind.JOINED)
        await ann.put("k", "v", timeout=PATIENCE)
        self.assertEqual((await bob.get("k")).value, b"v")

        await bob.broadcast("news", b"\0\1")
        event = await self.event(ann, EventKind.BROADCAST)
        self.assertEqual((event.origin, event.topic, event.payload), (member.id, "news", b"\0\1"))
        for number in range(20):  # cancellation loses no event
            with self.assertRaises(TimeoutError):
                async with asyncio.timeout(0):
                    await self.event(bob, EventKind.MESSAGE)
            await ann.send(member.id, "to you", str(number))
            self.assertEqual(int((await self.event(bob, EventKind.MESSAGE)).payload), number)
        with self.assertRaises(artillery.Error) as caught:
            await ann.send("1" * 32, "to nobody")
        self.assertIs(caught.exception.status, Status.UNKNOWN_MEMBER)

        await bob.leave("done")
        self.assertEqual((await self.event(ann, EventKind.LEFT)).payload, b"done")
        async for _ in bob.events():  # ends by itself
            pass
        with self.assertRaises(artillery.NotRunning):
            await bob.get("k")

    async def test_a_full_queue_slows_the_sender_and_drops_nothing(self):
        ann, bob = await self.node(expect=0), await self.node(expect=0, events_max=16)
        receiver = bob.members()[0]
        ann.add_seed(receiver.address)
        await self.event(ann, EventKind.JOINED)
        await self.event(bob, EventKind.JOINED)
        for number in range(16):
            await ann.send(receiver.id, "part", str(number))
        with self.assertRaisesRegex(artillery.Error, "receiver's queue") as caught:
            await ann.send(receiver.id, "part", "refused", timeout=0.5)
        self.assertIs(caught.exception.status, Status.BUSY)
        await ann.broadcast("news")
        sends = asyncio.gather(*(ann.send(receiver.id, "part", str(number), timeout=PATIENCE, wait_for_room=True)
                                 for number in range(16, 400)))
        payloads = []
        async with asyncio.timeout(PATIENCE):
            while len(payloads) < 401:
                event = await bob.next_event()
                if event.kind in (EventKind.MESSAGE, EventKind.BROADCAST):
                    payloads.append(event.payload)
        await sends
        results = await asyncio.gather(*(ann.send(receiver.id, "part", timeout=1) for _ in range(400)),
                                       return_exceptions=True)
        self.assertIn("set wait_for_room", str(results[-1]))
        payloads.remove(b"")  # the broadcast
        self.assertEqual([int(each) for each in payloads], list(range(400)))

    async def test_a_directory_keeps_the_objects_and_serves_one_node(self):
        with tempfile.TemporaryDirectory() as folder:
            first = await self.node(directory=folder)
            await first.put("k", "v", timeout=PATIENCE)
            with self.assertRaisesRegex(artillery.Error, "own directory"), self.assertLogs("artillery", "ERROR"):
                await self.node(directory=folder, start_patience_ms=0)
            first.close()
            second = await self.node(directory=folder, start_patience_ms=0)
            self.assertEqual((await second.get("k", timeout=PATIENCE)).value, b"v")
            second.close()

    async def test_errors_name_their_cause(self):
        with socket.create_server(("127.0.0.1", 0)) as taken, self.assertLogs("artillery", "ERROR"):
            address = "127.0.0.1:%d" % taken.getsockname()[1]
            with self.assertRaisesRegex(artillery.Error, address):
                await self.node(bind=address, start_patience_ms=0)
        node = await self.node(expect=3)
        with self.assertRaisesRegex(TimeoutError, r"\(.*3"):
            await node.put("k", "v", timeout=0.01)

    async def test_bad_arguments(self):
        node = await self.node()
        for call in (node.get(""), node.get("k" * 1025), node.put("k", bytes(2 << 20)), node.put("k", "v", ttl=0),
                     node.put("k", "v", ttl=math.inf), node.get("k", timeout=math.nan), node.scan(limit=2**32 + 1),
                     node.scan("a", end="b"), node.scan(start="b", end="a"), node.scan(cursor=b"?"),
                     node.put("k", "v", if_version=(1, 2**64)), node.put("k", "v", if_version=(1, 1), if_absent=True),
                     node.broadcast("artillery.x"), node.send("bob", "topic"), node.leave("x" * 65),
                     node.put(b"\xff\xffartillery/x", "v")):
            with self.assertRaises(InvalidArgument):
                await call
        for call in (node.get(None), node.put("k", 5), node.put("k", None)):
            with self.assertRaises(TypeError):
                await call
        self.assertRaises(InvalidArgument, Transaction().add, "k", 2**63)
        self.assertRaises(InvalidArgument, node.add_seed, "")
        self.assertRaisesRegex(InvalidArgument, "clutser", artillery.Node, clutser="x")
        self.assertRaisesRegex(InvalidArgument, "zero byte", artillery.Node, cluster="a\0b")
        self.assertRaises(TypeError, artillery.Node, seeds="127.0.0.1:1")
        with self.assertRaisesRegex(RuntimeError, "another event loop"):
            await asyncio.to_thread(asyncio.run, node.get("k"))

    async def test_cancelled_calls_make_room_and_closing_ends_the_others(self):
        node = await self.node(expect=3)
        for _ in range(2):  # together more than the 1,024 calls that may wait for the chain
            waiting = [asyncio.ensure_future(node.get("k", timeout=PATIENCE)) for _ in range(600)]
            await node.started()
            await node.started()
            self.assertFalse(any(one.done() for one in waiting))
            for one in waiting[1:]:
                one.cancel()
            await asyncio.wait(waiting[1:])
            self.addCleanup(waiting[0].exception)
        node.close()
        node.close()
        for call in (waiting[0], node.get("k")):
            with self.assertRaises(artillery.NotRunning):
                await call
        self.assertRaises(artillery.NotRunning, node.members)


if __name__ == "__main__":
    unittest.main()
