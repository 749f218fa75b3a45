"""Installs Inquest, founds a cluster and guards VMs, with the commands that users type."""

from __future__ import annotations

import uuid
from typing import Any

from check import eventually, expect
from console import answer_wizard
from debian_node import PATIENCE, PROMPT, Node
from hypervisor import DOMAIN
from plan import SLOW_TIMING
from server_room import DISKS
from ticker import Tick, last_tick

WATCHDOG_TOML = r'[watchdog]\ndevice = "/dev/watchdog"\ntrusted_because = "only tests run here"\n'
MEDIUM = "/dev/disk/by-id/virtio-medium /media ext4 ro 0 0"


def configure_network(node: Node, start: str = "auto") -> None:
    stanzas = (
        f"{start} {card.name}\niface {card.name} inet static\n  address {card.address}/24\n"
        for card in node.cards.values()
    )
    node.write("/etc/network/interfaces", "auto lo\niface lo inet loopback\n" + "".join(stanzas))


def plug_in(node: Node) -> None:
    configure_network(node)
    node.must(f"ifup -a && echo {MEDIUM} >>/etc/fstab && mount /media")


def type_in(node: Node, command: str) -> str:
    """A command of the manual. apt asks no questions."""
    return node.must(f"DEBIAN_FRONTEND=noninteractive {command} </dev/null")


def wizard(
    node: Node, answers: dict[str, str | list[str]], typed: str = "inquest setup --this-node"
) -> str:
    node.console.send(f"{typed}; echo END=$?")
    # Between two questions it may install and set up all machines.
    screen = answer_wizard(node.console, answers, rf"END=\d+\n.*{PROMPT}", 6 * PATIENCE)
    expect("END=0" in screen, f"the wizard ends well:\n{screen}")
    return screen


def addresses(node: Node) -> str:
    return " ".join(f"--address {path}={card.address}" for path, card in node.cards.items())


def start(node: Node) -> None:
    node.must(f"printf '{WATCHDOG_TOML}' >>/etc/inquest/node.toml")
    node.must("systemctl enable --now inquestd")


def initialise(node: Node, timeout: int, **others: str) -> None:
    """`timeout`: the seconds to which inquestd will set the watchdog. The slow timing makes that
    20; a scene that waits for a reset, or for none, chooses a time that suits its wait."""
    node.must(f"inquest init --no-start --cluster nodes --node {node.name} {addresses(node)}")
    # A fenced node stays off until its test powers it on.
    node.must("sed -i /^power_on/d /etc/inquest/cluster.toml")
    start(node)
    eventually(lambda: node.ask("status")["coordinator"], "it is a cluster of one")
    timing = SLOW_TIMING | {"watchdog": f"{2 * timeout + 1}s"} | others
    edits = ";".join(f's/^{key} *=.*/{key} = "{value}"/' for key, value in timing.items())
    node.must(f"inquest config show | sed '{edits}' >wanted && inquest config push wanted && sync")


def found(node: Node, timeout: int = 10, **timing: str) -> None:
    plug_in(node)
    node.must("dpkg -i /media/now/inquest_*.deb")
    initialise(node, timeout, **timing)


def load_watchdog(node: Node) -> None:
    """At every boot."""
    node.must("sed -i /i6300esb/d /etc/modprobe.d/watchdogs.conf && modprobe i6300esb")


def become_hypervisor(node: Node) -> None:
    load_watchdog(node)
    node.must("dpkg -i /media/now/inquest-guardd_*.deb")


def await_tick(guest: str) -> Tick:
    """Waits until the guest writes to its disk."""
    before = last_tick(DISKS, guest)
    eventually(lambda: last_tick(DISKS, guest) != before, f"{guest} runs", PATIENCE)
    tick = last_tick(DISKS, guest)
    assert tick
    return tick


def run_guest(node: Node, guest: str) -> None:
    disk = f"/dev/disk/by-id/virtio-{guest}"
    node.write("vm.xml", DOMAIN.format(name=guest, uuid=uuid.uuid4(), disk=disk))
    node.must(f"virsh define vm.xml && virsh start {guest}")


def guard(node: Node, guest: str) -> Tick:
    run_guest(node, guest)
    node.must(f"inquest vm guard {guest} </dev/null")  # at a terminal it offers devices
    return await_tick(guest)


def arm(node: Node) -> None:
    node.must("inquest arm --anyway")


def await_watchdog(node: Node) -> float:
    """Returns the seconds within which the node's committed terms promise a reset."""
    eventually(lambda: node.ask("status")["watchdog"]["open"], "inquestd opens the watchdog")
    terms = eventually(lambda: node.ask("status")["terms"], "the cluster agrees on its terms")
    return float(terms["reset_within_ms"]) / 1000


def await_trouble(node: Node, words: str) -> None:
    def trouble() -> str:
        return str(node.ask("status")["watchdog"]["trouble"])

    eventually(lambda: words in trouble(), f"the status says {words!r}", seen=trouble)


def let_guests_be_unknown(node: Node) -> None:
    """A guard without libvirt cannot rule guests out, so inquestd keeps the watchdog armed."""
    node.must("systemctl mask --runtime --now libvirtd{,-ro,-admin}.socket libvirtd")
    node.must("dpkg -i /media/now/inquest-guardd_*.deb && systemctl restart inquest-guardd")
    eventually(lambda: node.ask("status")["guests"] == "unknown", "guests may run")


def doctor(node: Node, name: str) -> Any:
    return {check["name"]: check for check in node.ask("doctor")["checks"]}[name]
