"""Machines with their switches, BMCs and shared disks, in a network namespace of their own."""

from __future__ import annotations

import contextlib
import ctypes
import os
import shutil
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import ticker
from bmc import Bmc
from clock import Clock
from debian_node import Card, Node
from media import NETWORKS
from shell import LabError, run

GUESTS = ("vm1", "vm2")
DISKS = f"nodes{os.getpid()}"  # the name under which ticker.py finds the guests' disks
BMC_ADDRESS = f"{NETWORKS['lan-b']}.254"
CLONE_NEWNET = 0x40000000


class NodeBmc(Bmc):
    """Reports the true power state, also after a `poweroff`."""

    def __init__(self, node: Node) -> None:
        super().__init__(BMC_ADDRESS, 9600 + node.number, on_off=node.power_off)
        self.node = node

    def _switch(self, asked: list[str]) -> str:
        self.power = self.node.has_power()
        return super()._switch(asked)


def leave_the_network() -> None:
    """Moves this process into an empty network namespace, with a bridge for each path."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise LabError(f"no network namespace: {os.strerror(ctypes.get_errno())}")
    lines = ["link set lo up"]
    for path in NETWORKS:
        lines.append(f"link add {path} up type bridge")
        for tap in (f"n{number}{path}" for number in (1, 2, 3)):
            lines += [f"tuntap add {tap} mode tap", f"link set {tap} master {path} up"]
    lines.append(f"address add {BMC_ADDRESS}/24 dev lan-b")
    run(["ip", "-batch", "-"], stdin="\n".join(lines) + "\n")


@contextlib.contextmanager
def own_network() -> Iterator[None]:
    """Returns to this machine's network at the end."""
    with open("/proc/thread-self/ns/net") as home:
        try:
            leave_the_network()
            yield
        finally:
            if ctypes.CDLL(None, use_errno=True).setns(home.fileno(), CLONE_NEWNET) != 0:
                raise LabError(f"no way back to the network: {os.strerror(ctypes.get_errno())}")


def make_disks() -> dict[str, Path]:
    """A disk for each guest, and a blank one for a snapshot."""
    disks = {guest: ticker.disk_file(DISKS, guest) for guest in GUESTS}
    # A guest is emulated inside an emulator, where ten ticks a second take the whole processor.
    sector = ticker.assemble(ticks_per_second=1)
    for file in disks.values():
        file.write_bytes(sector.ljust(ticker.DISK_BYTES, b"\0"))
    ticker.shared_folder(DISKS).mkdir()
    disks["overlay"] = ticker.shared_folder(DISKS) / "vm1.overlay"
    disks["overlay"].write_bytes(bytes(4 * ticker.DISK_BYTES))
    return disks


def on_all(nodes: list[Node], work: Callable[[Node], object]) -> None:
    with ThreadPoolExecutor() as pool:
        list(pool.map(work, nodes))


def power_on(nodes: list[Node]) -> None:
    for node in nodes:
        node.switch_on()
    on_all(nodes, Node.await_boot)


@contextlib.contextmanager
def machines(
    folder: Path, image: Path, medium: Path, count: int, clock: Clock
) -> Iterator[list[Node]]:
    """Freshly booted, without Inquest."""
    shutil.rmtree(folder, ignore_errors=True)
    nodes = [Node(folder / f"n{number}", image, number) for number in range(1, count + 1)]
    try:
        disks = make_disks() | {"medium": medium}
        for node in nodes:
            node.disks, node.clock = disks, clock
            for slot, (path, network) in enumerate(NETWORKS.items(), start=20):
                node.cards[path] = Card(node.name + path, slot, f"{network}.{node.number}")
        power_on(nodes)
        clock.verify(uptime=float(nodes[0].must("cat /proc/uptime").split()[0]))
        yield nodes
    finally:
        for node in nodes:
            node.power_off()
        ticker.remove_disks(DISKS)


def save_journals(nodes: list[Node]) -> None:
    """After a failure: the last lines of the daemons, beside each console's log."""
    for node in filter(Node.has_power, nodes):
        with contextlib.suppress(OSError, LabError):
            _, lines = node.run("journalctl -n 400 -u 'inquest*' -u libvirtd | cat")
            (node.folder / "journal.log").write_text(lines)
