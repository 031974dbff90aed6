"""Values that do not compress. Valkey's snapshots, RocksDB and some file systems would store others almost for free."""
import hashlib

VALUE_BYTES = 100


def value_of(key: bytes, size: int = VALUE_BYTES) -> bytes:
    """Each key has its own value, so that neighbouring values do not compress together."""
    return hashlib.shake_128(key).digest(size)
