"""Lets the ledger call the RocksDB example like an agent."""

from harness.rocksdb_example import LeaderClient


def as_agent_reply(line):
    outcome, _, rest = line.partition(b" ")
    if outcome in (b"ok", b"absent"):
        return {"ok": True, "value": rest.replace(b"%n", b"\n").replace(b"%p", b"%")}
    return {"ok": False, "error": {"message": line.decode()}}


class RocksdbClient(LeaderClient):
    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def put(self, key, value, timeout_ms):
        escaped = value.replace(b"%", b"%p").replace(b"\n", b"%n")
        return as_agent_reply(self.write(b"put %s %s" % (key.encode(), escaped), timeout_ms / 1000))

    def erase(self, key, timeout_ms):
        return as_agent_reply(self.write(b"del " + key.encode(), timeout_ms / 1000))

    def get(self, key, timeout_ms):
        return as_agent_reply(self.home.ask(b"get " + key.encode(), timeout_ms / 1000 + 2))
