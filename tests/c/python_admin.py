"""The command operates nodes that a Python program embeds. Argument: the command."""
import asyncio
import http.client
import json
import os
import socket
import subprocess
import sys
import tempfile
import unittest
import warnings

import artillery

PATIENCE = 60
WAIT = ("--timeout", f"{PATIENCE}s")
COMMAND = sys.argv.pop(1)


class Test(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())

    async def node(self, name, **settings):
        asyncio.get_running_loop().slow_callback_duration = 3 * PATIENCE
        node = artillery.Node(discover=False, name=name, admin_socket=f"{self.folder}/{name}.sock", **settings)
        return await self.enterAsyncContext(node)

    def run_at(self, name, *words, code=0):
        done = subprocess.run([COMMAND, *words], env=os.environ | {"ARTILLERY_SOCKET": f"{self.folder}/{name}.sock"},
                              capture_output=True, text=True, timeout=2 * PATIENCE)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr if code else done.stdout

    def json_at(self, name, *words):
        return json.loads(self.run_at(name, *words, "-o", "json"))

    async def test_objects_backup_and_leave(self):
        node = await self.node("a", tags={"zone": "west"})
        self.assertEqual(self.json_at("a", "status", "--wait", *WAIT)["pid"], os.getpid())
        self.run_at("a", "put", "k", "v", *WAIT)
        self.assertEqual((await node.get("k", timeout=PATIENCE)).value, b"v")
        self.assertEqual(self.json_at("a", "backup", f"{self.folder}/backup", *WAIT)["objects"], 1)
        self.assertIn("west", self.run_at("a", "tags"))
        self.assertIn("embedded in another program", self.run_at("a", "reload", code=1))
        self.run_at("a", "leave", *WAIT)  # although this process continues
        self.assertFalse(os.path.exists(f"{self.folder}/a.sock"))

    async def test_the_limit_of_large_values_is_a_setting(self):
        await self.node("a", value_size_max=65536, large_value_size_max=200_000)
        with open(f"{self.folder}/value", "wb", buffering=0) as value:
            value.write(bytes(200_000))
            self.run_at("a", "put", "k", "--file", value.name, *WAIT)
            value.write(b"+")
            self.assertIn("large_value_size_max", self.run_at("a", "put", "k", "--file", value.name, *WAIT, code=1))

    async def test_http_and_a_port_in_use(self):
        pid = os.getpid()
        host = f"127.{1 + (pid >> 16)}.{pid >> 8 & 255}.{pid & 255}"  # no other test takes a port there
        with socket.create_server((host, 0)) as taken:
            address = f"{host}:{taken.getsockname()[1]}"
            with self.assertRaisesRegex(artillery.Error, f"{address}.*admin_http"):
                await self.node("a", admin_http=address)
        await self.node("a", admin_http=address)
        link = http.client.HTTPConnection(address, timeout=PATIENCE)
        self.addCleanup(link.close)
        link.request("GET", "/metrics")
        self.assertIn(b"artillery_node_running", link.getresponse().read())

    async def test_a_key_is_replaced(self):
        old, new = f"{self.folder}/old", f"{self.folder}/new"
        if subprocess.run([COMMAND, "key", "generate", old], capture_output=True).returncode:
            self.skipTest("the command was built without keys")
        await self.node("a", key_file=old)
        (former,) = (key["id"] for key in self.json_at("a", "key", "list")["keys"])
        while True:  # an id has only eight bits
            made = json.loads(self.run_at("a", "key", "generate", new, "-o", "json"))
            if (fresh := made["keys"][0]["id"]) != former:
                break
            os.remove(new)
        self.run_at("a", "key", "install", new)
        self.run_at("a", "key", "use", fresh)
        self.run_at("a", "key", "retire", former)
        self.assertEqual(self.json_at("a", "key", "list")["keys"], [{"id": fresh, "used": True}])

    async def test_a_lone_node_shares_its_locks_after_a_resize(self):
        first = await self.node("a", timings="lan", replace_after_ms=60_000)
        await first.put("k", "v", timeout=PATIENCE)
        second = await self.node("b", timings="lan", expect=2, seeds=[first.members()[0].address])
        await second.wait_synced(PATIENCE)
        self.run_at("a", "chain", "resize", "2", "--wait", *WAIT)
        with warnings.catch_warnings():
            warnings.simplefilter("error", artillery.PrivateChainWarning)
            async with first.lock("l"):
                self.assertIsNotNone(await second.get("l", timeout=PATIENCE))

    async def test_a_node_with_many_chains_is_drained(self):
        settings = {"chains": 2, "copies": 1, "expect": 2, "timings": "lan", "replace_voters": False}
        first = await self.node("a", directory=f"{self.folder}/a", **settings)
        seed = self.json_at("a", "status")["membership"]
        second = await self.node("b", directory=f"{self.folder}/b", seeds=[seed], **settings)
        self.json_at("b", "status", "--wait", *WAIT)
        await first.put("k", "v", timeout=PATIENCE)
        self.assertTrue(self.json_at("b", "drain", "a", *WAIT)["votes"])  # no other node can take the vote
        self.run_at("b", "chain", "resize", "1", "--wait", *WAIT)
        self.assertEqual([one["id"] for one in self.json_at("b", "chain", "status")["voters"]], [second.id])
        self.assertEqual((await second.get("k", timeout=PATIENCE)).value, b"v")


if __name__ == "__main__":
    unittest.main()
