"""A volume of DRBD 8.4, which Linux itself has, on n2 and n3. That version promotes nothing by
itself, so both are primaries. n2's replica is the shared disk, where n1 can read it."""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Iterator

from check import eventually
from kernel_modules import load_modules
from layout import SHARED_DISK, address
from machine import Machine
from packet_filter import unreachable
from rack import Rack
from state import FOLDER, TREE
from unpacked import unpacked

DEVICE = "/dev/drbd0"
PORT = 7788
PEERS = {"n2": "n3", "n3": "n2"}
PROGRAMS = ("sbin/drbdmeta", "sbin/drbdsetup", "lib/drbd/drbdsetup-84")
ATTACH = """
mkdir -p /var/lock
cp /share/drbdmeta /share/drbdsetup* /opt/inquest/
mount -t debugfs debugfs /sys/kernel/debug
truncate -s 8M /var/lib/replica
disk={}
drbdmeta --force 0 v08 $disk internal create-md
drbdsetup new-resource r0
drbdsetup new-minor r0 0 0
drbdsetup attach 0 $disk $disk internal --size=1M
"""


def attach(rack: Rack) -> None:
    """The volume has what the shared disk has. Only n3 is a primary so far."""
    unpacked("drbd-utils")
    load_modules(rack, list(PEERS), ("drbd", "loop"))
    for node, disk in (("n2", SHARED_DISK), ("n3", "$(losetup -f --show /var/lib/replica)")):
        for program in PROGRAMS:
            shutil.copy(TREE / "build/drbd-utils" / program, Machine(FOLDER, node).share)
        rack.must(node, "sh", "-ec", ATTACH.format(disk), timeout=300)
        connect(rack, node, PEERS[node])
    rack.must("n2", "drbdsetup", "primary", "0", "--force")
    await_replicas(rack)
    rack.must("n2", "drbdsetup", "secondary", "0")
    rack.must("n3", "drbdsetup", "primary", "0")


def ends(node: str, peer: str) -> list[str]:
    return [f"ipv4:{address(one)}:{PORT}" for one in (node, peer)]


def connect(rack: Rack, node: str, peer: str) -> None:
    options = ("--protocol=C", "--allow-two-primaries", "--ping-timeout=100", "--ko-count=0")
    rack.must(node, "drbdsetup", "connect", "r0", *ends(node, peer), *options)


def change_peer(rack: Rack, node: str, old: str, new: str) -> None:
    rack.must(node, "drbdsetup", "disconnect", *ends(node, old))
    connect(rack, node, new)


def await_state(rack: Rack, state: str) -> None:
    def shown() -> list[str]:
        return [rack.must(node, "cat", "/proc/drbd").out for node in PEERS]

    eventually(lambda: all(state in one for one in shown()), state, 180, shown, pause=1)


def await_replicas(rack: Rack) -> None:
    await_state(rack, "ds:UpToDate/UpToDate C r")


@contextlib.contextmanager
def suspended(rack: Rack) -> Iterator[None]:
    """The peers lose each other, and hold all writes until they meet again."""

    def set_fencing(policy: str) -> None:
        for node in PEERS:
            rack.must(node, "drbdsetup", "disk-options", "0", f"--fencing={policy}")

    set_fencing("resource-and-stonith")
    with contextlib.ExitStack() as filters:
        for node, peer in PEERS.items():
            filters.enter_context(unreachable(rack, node, PORT, [address(peer)], both_ways=True))
        await_state(rack, "ds:UpToDate/DUnknown C s")
        yield
    await_replicas(rack)
    set_fencing("dont-care")
