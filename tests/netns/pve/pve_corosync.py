"""What pmxcfs asks of a real corosync, through its libraries: quorum.c and dfsm.c."""

from __future__ import annotations

import ctypes
import itertools
import re
import threading
import time
from ctypes import CFUNCTYPE, POINTER, byref, c_size_t, c_uint32, c_uint64, c_void_p
from typing import Any

OK, TRY_AGAIN = 1, 6
DISPATCH_BLOCKING, TRACK_CHANGES, TYPE_AGREED = 3, 2, 2
SEND_TRIES, SEND_PAUSE = 100, 0.1
QUORUM_CHANGE = CFUNCTYPE(None, c_uint64, c_uint32)
DELIVERY = CFUNCTYPE(None, c_uint64, c_void_p, c_uint32, c_uint32, c_void_p, c_size_t)
GROUP_CHANGE = CFUNCTYPE(None, c_uint64, c_void_p, POINTER(c_uint32 * 3), c_size_t)


class GroupName(ctypes.Structure):
    _fields_ = [("length", c_uint32), ("value", ctypes.c_char * 128)]


class Vector(ctypes.Structure):
    _fields_ = [("base", ctypes.c_char_p), ("length", c_size_t)]


def addresses_of(*callbacks: Any) -> Any:
    return (c_void_p * len(callbacks))(*(ctypes.cast(one, c_void_p) for one in callbacks))


class RealCorosync:
    """A node is online while its pmxcfs is in the group. Without corosync there is no quorum."""

    def __init__(self, conf: str, node: str) -> None:
        self.node = node
        self.addresses = dict(re.findall(r"(?s)node {.*?name: (\S+).*?ring0_addr: (\S+)", conf))
        self.ids = dict(re.findall(r"(?s)node {.*?name: (\S+).*?nodeid: (\d+)", conf))
        self.cpg, self.group = ctypes.CDLL("libcpg.so.4"), c_uint64()
        self.has_quorum, self.member_ids = False, set[str]()
        self.numbers = itertools.count()
        self.under_way: set[bytes] = set()

    def start(self) -> None:
        for follow in (self.follow_quorum, self.follow_group):
            threading.Thread(target=follow, daemon=True).start()

    def follow_quorum(self) -> None:
        def on_change(_: int, is_quorate: int) -> None:
            self.has_quorum = bool(is_quorate)

        library, line = ctypes.CDLL("libquorum.so.5"), c_uint64()
        callback = QUORUM_CHANGE(on_change)
        while True:
            kind = byref(c_uint32())
            if library.quorum_initialize(byref(line), addresses_of(callback), kind) == OK:
                if library.quorum_trackstart(line, TRACK_CHANGES) == OK:
                    library.quorum_dispatch(line, DISPATCH_BLOCKING)
                library.quorum_finalize(line)
            self.has_quorum = False
            time.sleep(0.5)

    def follow_group(self) -> None:
        def on_delivery(_: int, __: int, ___: int, ____: int, message: int, size: int) -> None:
            self.under_way.discard(ctypes.string_at(message, size))

        def on_change(_: int, __: int, members: Any, count: int) -> None:
            self.member_ids = {str(members[place][0]) for place in range(count)}

        callbacks = DELIVERY(on_delivery), GROUP_CHANGE(on_change)
        while True:
            if self.cpg.cpg_initialize(byref(self.group), addresses_of(*callbacks)) == OK:
                if self.cpg.cpg_join(self.group, byref(GroupName(6, b"pmxcfs"))) == OK:
                    self.cpg.cpg_dispatch(self.group, DISPATCH_BLOCKING)
                self.cpg.cpg_finalize(self.group)
            self.member_ids = set()
            self.under_way.clear()
            time.sleep(0.5)

    def await_token(self) -> bool:
        """A change is a message to the group, and counts when corosync delivers it. Corosync takes
        none while votequorum waits for the QDevice."""
        message = f"{self.node} {next(self.numbers)}".encode()
        vector = byref(Vector(message, len(message)))
        self.under_way.add(message)
        for _ in range(SEND_TRIES):
            result = self.has_quorum and self.cpg.cpg_mcast_joined(
                self.group, TYPE_AGREED, vector, 1
            )
            if result != TRY_AGAIN:
                break
            time.sleep(SEND_PAUSE)
        while result == OK and message in self.under_way:
            time.sleep(0.005)
        return bool(result == OK)

    def online(self) -> set[str]:
        return {name for name, number in self.ids.items() if number in self.member_ids}

    def is_quorate(self) -> bool:
        return self.has_quorum
