"""Gives a lab's guests what a living host can lose: a disk on the shared folder, and a bridge."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator

import hypervisor
import proxmox
import ticker
import wires
from chores import on_source
from fault_points import Point
from guests import start_guarded
from laboratory import Lab
from record import Process

CARD = (
    '<interface type="bridge"><source bridge="br0"/><model type="virtio"/>'
    '<rom enabled="no"/></interface>'
)


def put_on_share(lab: Lab, node: str, guest: str) -> None:
    """Its disk is a file of the shared folder, which each node mounts by its own process."""
    number = proxmox.vm_id(guest)
    volume = f"{number}/vm-{number}-disk-0.raw"
    image = ticker.shared_folder(lab.name) / "images" / volume
    image.parent.mkdir(parents=True)
    os.link(ticker.disk_file(lab.name, guest), image)
    if lab.record().plan.proxmox:
        nas = f"\ndir: nas\n\tpath {hypervisor.SHARED_INSIDE}\n\tshared 1\n"
        storages = proxmox.store(lab.name) / "storage.cfg"
        storages.write_text(storages.read_text().removesuffix(nas) + nas)
        file = proxmox.file_of(lab.name, guest)
        file.write_text(file.read_text().replace(f"san:vm-{number}-disk-0", f"nas:{volume}"))
    else:
        xml = on_source(guest, "file", f"file='{hypervisor.SHARED_INSIDE}/images/{volume}'")
        lab.must(node, "tee", f"/etc/libvirt/{guest}.xml", text=xml)


def guard_on_share(lab: Lab, node: str, guest: str) -> None:
    put_on_share(lab, node, guest)
    start_guarded(lab, node, guest)


def switch(lab: Lab) -> Process:
    board = lab.record().switchboard
    assert board
    return board


def on_switch(lab: Lab, *lines: str) -> None:
    wires.ip_batch(switch(lab), list(lines))


def add_guest_network(lab: Lab) -> None:
    """Each node gets a bridge br0, whose port `uplink` leads to the port to-NODE of one switch."""
    on_switch(lab, "link add guests up type bridge mcast_snooping 0")
    for node in lab.record().plan.node_names():
        anchor = lab.record().nodes[node].anchor
        assert anchor
        on_switch(
            lab,
            f"link add to-{node} type veth peer name uplink netns {anchor.pid}",
            f"link set to-{node} master guests up",
        )
        wires.ip_batch(anchor, ["link add br0 up type bridge", "link set uplink master br0 up"])


def bridge_first_card(lab: Lab, node: str) -> None:
    """As Proxmox's installer does it: br0 stands on the first card, and has its address."""
    script = """address=$(ip -o -4 addr show eth0 | awk '{ print $4 }')
        ip link add br0 address "$(ip -br link show eth0 | awk '{ print $3 }')" up type bridge
        ip link set eth0 master br0
        ip addr flush eth0
        ip addr add "$address" dev br0"""
    lab.must(node, "sh", "-ec", script)


def add_card(lab: Lab, node: str, guest: str) -> None:
    """On br0, before the guest's first start on that node."""
    if lab.record().plan.proxmox:
        with proxmox.file_of(lab.name, guest).open("a") as file:
            file.write(f"net0: virtio=02:00:00:00:00:{int(proxmox.vm_id(guest)):02x},bridge=br0\n")
    else:
        lab.must(node, "sed", "-i", f"s#</devices>#{CARD}&#", f"/etc/libvirt/{guest}.xml")


def start_on_bridge(lab: Lab, *terms: str) -> None:
    add_guest_network(lab)
    add_card(lab, "n1", "vm1")
    start_guarded(lab, "n1", "vm1", *terms)


def set_recovery(lab: Lab, settings: str) -> None:
    shown = lab.must("n1", "inquest", "config", "show").out
    shown = "\n[".join(part for part in shown.split("\n[") if not part.startswith("recovery]"))
    lab.write("n1", "wanted.toml", f"{shown}\n[recovery]\n{settings}\n")
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")


def fail_reads(lab: Lab, node: str, error: str) -> None:
    """Of the shared folder, with EIO or ESTALE. The lab needs Plan.nas."""
    Point(lab, node, "bindfs", f"{error} before read /").set()


def mend_reads(lab: Lab, node: str) -> None:
    Point(lab, node, "bindfs", "EIO before nothing /").set()


@contextlib.contextmanager
def writes_held(lab: Lab, node: str) -> Iterator[None]:
    """The shared folder still answers that node's reads. The lab needs Plan.nas."""
    point = Point(lab, node, "bindfs", "hold before write /")
    point.set()
    try:
        yield
    finally:
        if lab.record().nodes[node].init:
            mend_reads(lab, node)
