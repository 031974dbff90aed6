"""Loads the shared library, and declares what artillery.h declares."""

import ctypes
import functools
import os
import sys
from ctypes import POINTER, Structure, c_char_p, c_int, c_int64, c_size_t, c_uint64, c_void_p
from typing import Any

from ._errors import Error, LibraryNotFound, error_for

SONAME = "libartillery_c.so.0"


class Bytes(Structure):
    """An argument. It keeps the bytes to which it points alive."""

    _fields_ = [("data", c_char_p), ("size", c_size_t)]


class View(Structure):
    """Bytes of a result. With c_char_p, ctypes would stop at the first zero byte."""

    _fields_ = [("data", c_void_p), ("size", c_size_t)]

    def copy(self) -> bytes:
        return ctypes.string_at(self.data, self.size)

    def text(self) -> str:
        return self.copy().decode(errors="backslashreplace")


class Version(Structure):
    _fields_ = [("epoch", c_uint64), ("seq", c_uint64)]


class Object(Structure):
    _fields_ = [("key", View), ("value", View), ("version", Version), ("change", c_int)]


class Tag(Structure):
    _fields_ = [("key", View), ("value", View)]


class Finding(Structure):
    _fields_ = [("code", c_char_p), ("node", c_char_p), ("node_name", View), ("cause", View), ("remedy", View),
                ("chain", c_int), ("severity", c_int), ("stops_writes", c_int), ("stops_reads", c_int),
                ("forbids_stop", c_int), ("is_remote", c_int)]


class Member(Structure):
    _fields_ = [("id", c_char_p), ("address", c_char_p), ("name", View), ("tags", POINTER(Tag)),
                ("tag_count", c_size_t), ("state", c_int), ("is_self", c_int)]


class Map(Structure):
    _fields_ = [("owner", c_char_p), ("name", View), ("entries", POINTER(POINTER(Object))), ("entry_count", c_size_t),
                ("generation", c_uint64), ("version", c_uint64), ("state", c_int), ("status", c_int),
                ("is_self", c_int)]


class Event(Structure):
    _fields_ = [("member", POINTER(Member)), ("origin", c_char_p), ("topic", View), ("payload", View),
                ("number", c_uint64), ("kind", c_int)]


class Result(Structure):
    _fields_ = [("status", c_int), ("found", c_int), ("applied", c_int), ("message", c_char_p), ("call", c_int64),
                ("user_data", c_void_p), ("value", View), ("version", Version), ("as_of", Version), ("cursor", View),
                ("count", c_size_t), ("objects", POINTER(POINTER(Object))), ("members", POINTER(POINTER(Member))),
                ("numbers", POINTER(c_int64)), ("event", POINTER(Event)), ("maps", POINTER(POINTER(Map))),
                ("revision", c_uint64), ("session", c_int64), ("loss", c_int), ("findings", POINTER(POINTER(Finding)))]


class Options(Structure):
    _fields_ = [("size", c_size_t), ("callback", c_void_p), ("user_data", c_void_p), ("timeout_ms", c_int64),
                ("ttl_ms", c_int64), ("bound", c_uint64), ("version", Version), ("cursor", Bytes), ("poll", c_int),
                ("consistency", c_int), ("condition", c_int), ("limit", c_int), ("reverse", c_int),
                ("keys_only", c_int), ("session", c_int64), ("grace_ms", c_int), ("ends_with_node", c_int),
                ("wait_for_room", c_int64)]


class Step(Structure):
    _fields_ = [("kind", c_int), ("key", Bytes), ("value", Bytes), ("version", Version), ("number", c_int64)]


class Range(Structure):
    _fields_ = [("prefix", Bytes), ("start", Bytes), ("end", Bytes)]


class TagArgument(Structure):
    _fields_ = [("key", Bytes), ("value", Bytes)]


class OwnerOptions(Structure):
    _fields_ = [("tags", POINTER(TagArgument)), ("tag_count", c_size_t), ("weight_tag", c_char_p),
                ("zone_tag", c_char_p)]


# Name: the type of the result, then those of the arguments.
_FUNCTIONS: dict[str, list[Any]] = {
    "library_version": [c_char_p],
    "status_text": [c_char_p, c_int],
    "result_free": [None, POINTER(Result)],
    "node_create": [c_int, POINTER(c_char_p), POINTER(c_void_p), c_char_p, c_size_t],
    "node_id": [c_char_p, c_void_p],
    "node_stop": [None, c_void_p],
    "node_destroy": [None, c_void_p],
    "descriptor": [c_int, c_void_p],
    "poll": [POINTER(Result), c_void_p],
    "cancel": [c_int, c_void_p, c_int64],
    "members": [POINTER(Result), c_void_p],
    "add_seed": [c_int, c_void_p, c_char_p],
    "state_get": [POINTER(Result), c_void_p, c_char_p, Bytes],
    "state_maps": [POINTER(Result), c_void_p, Bytes],
    "state_map_of": [POINTER(Result), c_void_p, c_char_p, Bytes],
    "state_subscribe": [c_int64, c_void_p, Bytes],
    "state_unsubscribe": [c_int, c_void_p, c_int64],
    "owners": [POINTER(Result), c_void_p, Bytes, c_size_t, POINTER(OwnerOptions)],
    "session_left_ms": [c_int64, c_void_p, c_int64],
}
# Name: the types of the arguments between the node and the options.
_CALLS: dict[str, list[Any]] = {
    "started": [],
    "wait_synced": [],
    "set_tags": [POINTER(TagArgument), c_size_t],
    "health": [],
    "leave": [Bytes],
    "get": [Bytes],
    "put": [Bytes, Bytes],
    "erase": [Bytes],
    "transact": [POINTER(Step), c_size_t],
    "scan": [POINTER(Range)],
    "watch": [POINTER(Range), POINTER(Version)],
    "next_event": [],
    "next_log": [],
    "broadcast": [Bytes, Bytes],
    "broadcast_to": [POINTER(TagArgument), c_size_t, Bytes, Bytes],
    "send": [c_char_p, Bytes, Bytes],
    "state_put": [Bytes, Bytes],
    "state_erase": [Bytes],
    "state_write": [POINTER(Step), c_size_t],
    "state_next": [c_int64],
    "owners_changed": [c_uint64],
    "session_open": [Bytes],
    "lock": [Bytes, Bytes],
    "try_lock": [Bytes, Bytes],
    "session_lost": [c_int64],
    "session_close": [c_int64],
}


def _places() -> list[str]:
    """A wheel has the library in the package. Another library never replaces that one in silence."""
    own = os.path.join(os.path.dirname(os.path.abspath(__file__)), SONAME)
    return [own] if os.path.exists(own) else [SONAME, f"{sys.prefix}/lib/{SONAME}", f"/usr/local/lib/{SONAME}"]


@functools.cache
def library() -> ctypes.CDLL:
    """Returns the library. It is loaded at the first use, so that importing the package never fails."""
    chosen = os.environ.get("ARTILLERY_LIBRARY")
    places = [chosen] if chosen else _places()
    calls = {name: [c_int64, c_void_p, *types, POINTER(Options)] for name, types in _CALLS.items()}
    problems = []
    for place in places:
        try:
            loaded = ctypes.CDLL(place)
            for name, (returned, *arguments) in (_FUNCTIONS | calls).items():
                function = getattr(loaded, "artillery_" + name)
                function.restype, function.argtypes = returned, arguments
            return loaded
        except (OSError, AttributeError) as why:
            problems.append(f"\n  {why}")
    raise LibraryNotFound(
        f"cannot load {SONAME}{' from ARTILLERY_LIBRARY' if chosen else ''}:{''.join(problems)}\n"
        "Make a wheel for this system in the checkout: ./dev wheel && pip install --force-reinstall build/wheel/*.whl\n"
        "Or install the library: ./dev package && sudo apt-get install ./build/packages/libartillery-dev_*.deb\n"
        f"Or run ./dev build release artillery_c, and set ARTILLERY_LIBRARY to <checkout>/build/release/src/c/{SONAME}")


def library_version() -> str:
    """Returns the version of the shared library."""
    return str(library().artillery_library_version().decode())


def error_of_status(status: int) -> Error:
    return error_for(status, library().artillery_status_text(status).decode())
