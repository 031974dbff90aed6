"""Shared state, owners and events for a group, through Python and so through C. No node here has a chain."""
import asyncio
import os
import socket
import tempfile
import unittest

import artillery
from artillery import EventKind, InvalidArgument, MapStatus, MemberState, Status

PATIENCE = 60
VALUE_MAX = 256 << 10


async def first(stream, holds=lambda one: True):
    """Returns None if the stream ends."""
    async with asyncio.timeout(PATIENCE):
        async for one in stream:
            if holds(one):
                return one
    return None


class Test(unittest.IsolatedAsyncioTestCase):
    async def node(self, seed=None, **settings):
        asyncio.get_running_loop().slow_callback_duration = PATIENCE
        seeds = [one.address for one in seed.members()] if seed else []
        node = artillery.Node(discover=False, expect=0, seeds=seeds, **settings)
        self.addCleanup(node.close)
        await node.started()
        return node

    async def owners_become(self, node, count):
        async with asyncio.timeout(PATIENCE):
            seen = await node.owners_changed(0)
            while len(node.owners("key", 9, weight_tag="")) != count:
                earlier, seen = seen, await node.owners_changed(seen)
                self.assertGreater(seen, earlier)

    async def test_a_newcomer_follows_a_map_which_stays_after_its_owner_has_left(self):
        ann = await self.node(name="ann")
        entries = {b"a/\0\xff": b"", b"a/large": os.urandom(VALUE_MAX)}
        await ann.state.write(entries | {b"other": b"1"})
        bob = await self.node(ann)
        updates = bob.state.subscribe("a/")
        update = await first(updates)
        self.assertEqual((update.name, update.is_self, update.version, update.changes), ("ann", False, 1, entries))
        self.assertEqual(bob.state.get(update.owner, b"a/\0\xff"), b"")
        self.assertEqual(await asyncio.to_thread(bob.state.get, update.owner, "other"), b"1")
        self.assertIsNone(bob.state.get(None, "other"))
        self.assertIsNone(bob.state.map_of("1" * 32))

        await ann.state.write({"a/large": None, "a/new": "2"})
        self.assertEqual((await first(updates)).changes, {b"a/large": None, b"a/new": b"2"})
        await ann.leave()
        self.assertEqual((await first(updates, lambda one: one.state is MemberState.LEFT)).changes, {})
        await bob.state.put("a/next", "3")
        self.assertCountEqual([(one.is_self, one.state, one.status, one.entries) for one in bob.state.maps("a/n")],
                              [(False, MemberState.LEFT, MapStatus.COMPLETE, {b"a/new": b"2"}),
                               (True, MemberState.ALIVE, MapStatus.COMPLETE, {b"a/next": b"3"})])

    async def test_a_synced_node_has_the_state_of_the_others(self):
        ann = await self.node(forget_after_ms=100 * 86_400_000)
        await ann.state.put("k", "v")
        with self.assertRaisesRegex(artillery.NotJoined, "seed"):
            await ann.wait_synced(timeout=0.001)
        bob = await self.node(ann)
        await bob.wait_synced(timeout=PATIENCE)
        self.assertEqual(bob.state.get(ann.id, "k"), b"v")
        self.assertCountEqual([one.id for one in {*bob.members(), *bob.members()}], [ann.id, bob.id])

    async def test_others_see_new_tags_and_the_end_of_a_block(self):
        ann = await self.node()
        with self.assertRaises(TimeoutError):
            async with asyncio.timeout(None) as limit, await self.node(ann, tags={"old": "1"}) as bob:
                await bob.set_tags({"new": "2"})
                await first(ann.events(), lambda one: one.member and one.member.tags == {"new": "2"})
                limit.reschedule(0)
                await asyncio.Future()
        gone = await first(ann.events(), lambda one: one.kind in (EventKind.LEFT, EventKind.FAILED))
        self.assertEqual((gone.kind, gone.member.id), (EventKind.LEFT, bob.id))

    async def test_a_cancellation_at_the_end_of_a_block_closes_the_node(self):
        with self.assertRaises(TimeoutError):
            async with asyncio.timeout(None) as limit, await self.node() as node:
                limit.reschedule(0)
        self.assertRaises(artillery.NotRunning, node.members)

    async def test_keys_expire(self):
        state = (await self.node()).state
        await state.write({"a": "1", "b": "2", "kept": "3"})
        with state.subscribe() as updates:
            await first(updates)
            await state.put("a", "4", ttl=0.001)
            await state.write({"b": "5"}, ttl=0.001)
            await first(updates, lambda _: state.map_of(None).entries == {b"kept": b"3"})
        self.assertIsNone(await first(updates))

    async def test_bad_times_and_tags_are_refused_with_their_limits(self):
        node = await self.node()
        for time in (1000, 2**40, 2**63):
            self.assertRaisesRegex(InvalidArgument, "forget_after", artillery.Node, forget_after_ms=time)
        for call, cause in ((node.set_tags({"k": "v" * 2000}), r"tags.*200\d.* to \d+"),
                            (node.set_tags({"chain": ""}), "reserved"), (node.wait_synced(-1), "timeout is -1"),
                            (node.state.put("k", "", ttl=0), "ttl is 0"), (node.state.put("k", "", ttl=1e9), "365")):
            with self.assertRaisesRegex(InvalidArgument, cause):
                await call

    async def test_a_slow_reader_receives_many_writes_as_one_update(self):
        state = (await self.node()).state
        updates = state.subscribe()
        await state.put("old", "")
        await first(updates)
        for number in range(100):
            await state.write({"n": str(number), "brief": "x"})
            await state.erase("brief")
        await state.erase("old")
        self.assertEqual((await first(updates)).changes, {b"n": b"99", b"old": None})

    async def test_cancellation_loses_no_update(self):
        state = (await self.node()).state
        updates = state.subscribe()
        for number in range(20):
            with self.assertRaises(TimeoutError):
                async with asyncio.timeout(0):
                    await anext(updates)
            await state.put(str(number), "")
            self.assertEqual((await first(updates)).changes, {b"%d" % number: b""})

    async def test_a_subscription_ends_when_it_is_closed_or_its_node_ends(self):
        for end in ("unsubscribe", "close", "leave"):
            node = await self.node()
            updates = node.state.subscribe()
            waiting = asyncio.ensure_future(first(updates))
            seen = await node.owners_changed(0)
            if end == "leave":
                await node.leave()
            else:
                (node if end == "close" else updates).close()
            self.assertIsNone(await waiting)
            self.assertIsNone(await first(updates))
        with self.assertRaises(artillery.NotRunning):
            await node.state.put("k", "v")
        with self.assertRaises(artillery.NotRunning):
            for _ in range(2):  # leaving may be a last change
                seen = await asyncio.wait_for(node.owners_changed(seen), PATIENCE)
        node.close()
        for call in (node.state.maps, node.state.subscribe, node.owners):
            self.assertRaisesRegex(artillery.NotRunning, "has stopped", call, "k")

    async def test_calls_report_why_the_node_cannot_start(self):
        with socket.create_server(("127.0.0.1", 0)) as taken, self.assertLogs("artillery", "ERROR"):
            address = "127.0.0.1:%d" % taken.getsockname()[1]
            node = artillery.Node(discover=False, expect=0, bind=address, start_patience_ms=0)
            for call in (first(node.state.subscribe()), node.state.put("k", "v"), node.owners_changed(0)):
                with self.assertRaisesRegex(artillery.Error, address):
                    await call
            node.close()

    async def test_subscriptions_are_limited_and_garbage_collection_ends_them(self):
        state = (await self.node()).state
        kept = [state.subscribe() for _ in range(1024)]
        self.assertRaisesRegex(artillery.Error, "subscriptions", state.subscribe)
        kept.pop()
        state.subscribe()

    async def test_a_directory_keeps_the_map(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        node = await self.node(directory=folder)
        await node.state.put("k", "v")
        before = node.state.map_of(None)
        self.assertEqual(before.entries, {b"k": b"v"})
        node.close()
        self.assertEqual((await self.node(directory=folder)).state.map_of(None), before)

    async def test_a_copy_above_the_memory_limit_is_incomplete_until_it_fits(self):
        ann = await self.node()
        await ann.state.write({"large": bytes(VALUE_MAX), "small": "1"})
        updates = (await self.node(ann, maps_bytes_max=100_000, log_level="error")).state.subscribe()
        update = await first(updates)
        self.assertEqual((update.status, update.changes), (MapStatus.INCOMPLETE, {}))
        await ann.state.erase("large")
        update = await first(updates, lambda one: one.changes)
        self.assertEqual((update.status, update.changes), (MapStatus.COMPLETE, {b"small": b"1"}))

    async def test_a_refused_write_changes_nothing(self):
        node = await self.node()
        state = node.state
        with self.assertRaisesRegex(artillery.MapFull, "delete") as caught:
            await state.write({str(number): bytes(VALUE_MAX) for number in range(8)})
        self.assertIs(caught.exception.status, Status.MAP_FULL)
        for call in (state.put("k" * 257, ""), state.put("k", bytes(VALUE_MAX + 1)), state.write({"k": "v", "": None}),
                     node.owners_changed(-1), node.broadcast("topic", tags={"k": "v" * 257})):
            with self.assertRaisesRegex(InvalidArgument, "expected"):
                await call
        with self.assertRaises(TypeError):
            await state.put("k", None)
        await state.write({})
        self.assertFalse(any(one.entries for one in state.maps()))
        self.assertRaisesRegex(InvalidArgument, "hexadecimal", state.get, "ann", "k")
        self.assertRaisesRegex(InvalidArgument, "257", state.subscribe, "k" * 257)
        self.assertRaises(InvalidArgument, node.owners, "k", -1)

    async def test_tags_select_owners_and_the_receivers_of_an_event(self):
        ann = await self.node(name="ann", tags={"rack": "1", "size": "0"})
        bob = await self.node(ann, name="bob", tags={"rack": "1"})
        cat = await self.node(ann, name="cat", tags={"rack": "2"})
        for node in (ann, bob, cat):
            await self.owners_become(node, 3)

        def names(node, *arguments, **options):
            return [one.name for one in node.owners(*arguments, **options)]

        for key in map(str, range(30)):
            self.assertEqual(names(ann, key, 3), names(bob, key, 3))
            self.assertIn("cat", names(ann, key, 2, zone_tag="rack"))
            self.assertEqual(names(cat, key, 3, tags={"rack": "1"}, weight_tag="size"), ["bob"])
        self.assertEqual(ann.owners("key", tags={"rack": "3"}), [])

        await ann.broadcast("news", "group", tags={"rack": "2"})
        await ann.broadcast("news", "all")
        for node, payload in ((cat, b"group"), (cat, b"all"), (bob, b"all")):
            self.assertEqual((await first(node.events(), lambda one: one.kind is EventKind.BROADCAST)).payload, payload)
        await asyncio.gather(self.owners_become(ann, 2), cat.leave())


if __name__ == "__main__":
    unittest.main()
