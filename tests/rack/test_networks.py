"""The usual networks of Proxmox VE, with the kernel's VLANs, bridges, dummies and Open vSwitch."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager

import daemons
import founding
from check import eventually, expect
from kernel_modules import load_modules
from laboratory import each
from layout import BOND_PATH, configuration, number
from legs import PAIR, await_log, await_state, bond_commands, local_reason
from rack import Rack
from service_cluster import powered_off_afterwards
from stage import on

VLAN_AWARE_BRIDGE = """
ip address flush dev bond0
ip link add vmbr0 up type bridge vlan_filtering 1
ip link set bond0 master vmbr0
bridge vlan add dev bond0 vid 10
bridge vlan add dev vmbr0 vid 10 self
ip link add link vmbr0 name vmbr0.10 up type vlan id 10
ip address add 192.0.2.$n/24 dev vmbr0.10
"""
FABRIC = """
ip address flush dev bond0
ip link add dummy_ceph up type dummy
ip address add 192.0.2.$n/32 dev dummy_ceph
ip route add 192.0.2.$((3 - n)) dev bond0 src 192.0.2.$n
"""
OPEN_VSWITCH = """
ip address flush dev bond0
for card in eth0 eth1; do ip link set $card nomaster; ip link set $card up; done
mkdir -p /run/openvswitch
ovsdb-tool create /run/openvswitch/db
ovsdb-server /run/openvswitch/db --remote=punix:/run/openvswitch/db.sock --pidfile --detach
ovs-vswitchd --pidfile --detach
ovs-vsctl add-br vmbr0 -- add-bond vmbr0 uplink eth0 eth1 \
    -- add-port vmbr0 vlan50 tag=50 -- set interface vlan50 type=internal
ip link set vmbr0 up
ip link set vlan50 up
ip address add 192.0.2.$n/24 dev vmbr0
ip address add 2001:db8::$n/64 dev vlan50 nodad
"""
NO_OPEN_VSWITCH = """
ovs-vsctl --timeout=60 del-br vmbr0
ovs-appctl exit --cleanup
ovs-appctl -t ovsdb-server exit
rm -r /run/openvswitch
"""


@contextmanager
def network(rack: Rack, modules: list[str], script: str, undo: str) -> Iterator[None]:
    """`script` has the node's number in $n. Afterwards the bond is as after a boot."""

    def build(node: str) -> None:
        rack.must(node, "sh", "-ec", f"n={number(node)}{script}", timeout=300)

    def restore(node: str) -> None:
        rack.run(node, "sh", "-c", undo, timeout=300)
        rack.must(node, "ip", "-batch", "-", text=bond_commands(node, "mode active-backup"))

    load_modules(rack, PAIR, modules)
    try:
        each(PAIR, build)
        yield
    finally:
        each(PAIR, restore)


def start(rack: Rack, addresses: dict[str, str]) -> None:
    """`addresses`: one for each path, with {} for the node's number."""
    text = configuration("n1", PAIR)["cluster.toml"].partition("[[path]]")[0]
    for path, address in addresses.items():
        kind = "l2" if address.startswith("dev:") else "udp"
        text += f'[[path]]\nname = "{path}"\nkind = "{kind}"\nfate = "{path}"\n'
    for node in PAIR:
        text += f'[[node]]\nname = "{node}"\nid = {number(node)}\n[node.address]\n'
        text += "".join(f'{path} = "{at.format(number(node))}"\n' for path, at in addresses.items())
    for node in PAIR:
        daemons.configure(rack, node, configuration(node, PAIR) | {"cluster.toml": text})
    each(PAIR, lambda node: daemons.start(rack, node))
    for path in addresses:
        await_state(rack, "n1", "n2", path, "fresh")
        await_state(rack, "n2", "n1", path, "fresh")


def proposals(rack: Rack) -> str:
    """The screen of setup on n1, up to the table that line 2 of the plan shows."""
    typed = ("script", "-qc", "inquest setup --this-node", "/dev/null")
    # Enter answers for the switch, if setup asks, and for the nodes. The BMC's question has no
    # proposal, so it refuses a spare Enter.
    keys = "create\n\n\nnone\nnone\n2\n\x04"
    return " ".join(rack.run("n1", *typed, text=keys, timeout=180).out.split())


def doctor(rack: Rack) -> str:
    checks = json.loads(rack.run("n1", "inquest", "doctor", "--json").out)["checks"]
    return "\n".join(check["what"] for check in checks)


def expect_all(text: str, *parts: str) -> None:
    for part in parts:
        expect(part in text, f"{part!r} is in {text!r}")


def pull_both_legs(rack: Rack) -> None:
    """The first is named and does no harm; the second makes the path blind."""
    rack.unplug("n1", "leg-a")
    await_log(rack, "n1", 'bond=bond0 leg=eth0 state=broken reason="no carrier" path=lan')
    await_state(rack, "n1", "n2", BOND_PATH, "fresh")
    rack.unplug("n1", "leg-b")
    eventually(lambda: "bond0: no carrier" in local_reason(rack, "n1", BOND_PATH), "bond0 is named")
    await_state(rack, "n1", "n2", BOND_PATH, "blind")


@on(daemons.make_bare)
def test_tagged_legs_on_cards_that_filter_vlans(rack: Rack) -> None:
    """Like igb, QEMU's virtio-net drops a VLAN that nobody has registered."""
    start(rack, {BOND_PATH: "192.0.2.{}", "leg-a": "dev:eth0:vlan7", "leg-b": "dev:eth1:vlan7"})
    daemons.stop(rack, "n1")
    eventually(
        lambda: "promiscuity 0" in rack.must("n1", "ip", "-d", "link", "show", "eth1").out,
        "the card filters again once inquestd has ended",
    )


@on(daemons.make_bare)
def test_a_vlan_aware_bridge_over_a_bond(rack: Rack) -> None:
    with network(rack, ["bridge", "8021q"], VLAN_AWARE_BRIDGE, "ip link del vmbr0"):
        expect_all(proposals(rack), "192.0.2.1 vmbr0.10 over eth0 and eth1",
                   "leg-a dev:eth0:vlan10", "leg-b dev:eth1:vlan10")
        start(rack, {BOND_PATH: "192.0.2.{}", "leg-a": "dev:eth0", "leg-b": "dev:eth1:vlan7"})
        expect("fail together" not in doctor(rack), "legs share nothing with their own bond")
        pull_both_legs(rack)


@on(daemons.make_bare)
def test_the_wizard_adds_the_legs_of_a_running_cluster(rack: Rack) -> None:
    typed = "echo mend_bonds = true >/run/answers; inquest setup --answers /run/answers"
    with powered_off_afterwards(rack):
        founding.found(rack, {}, lambda node: {f"{BOND_PATH}=192.0.2.{number(node)}": "switches"},
                       founding.RESTART_TIMING)
        for node in PAIR:
            rack.must(node, "sh", "-c", f"{typed} --timeout 30s", timeout=300)
        for leg in ("leg-a", "leg-b"):
            await_state(rack, "n1", "n2", leg, "fresh")
        expect_all(rack.must("n1", "inquest", "config", "show").out, "mend_bonds = true")


@on(daemons.make_bare)
def test_a_fabric_with_its_address_on_a_dummy(rack: Rack) -> None:
    with network(rack, ["dummy"], FABRIC, "ip link del dummy_ceph"):
        expect_all(proposals(rack), "mesh-a 192.0.2.1 dummy_ceph routed over bond0")
        start(rack, {BOND_PATH: "192.0.2.{}"})
        pull_both_legs(rack)


@on(daemons.make_bare)
def test_open_vswitch_is_one_failure_domain(rack: Rack) -> None:
    with network(rack, ["openvswitch"], OPEN_VSWITCH, NO_OPEN_VSWITCH):
        expect_all(proposals(rack), "vmbr0 cannot see below", "vlan50 cannot see below")
        start(rack, {BOND_PATH: "192.0.2.{}", "storage": "2001:db8::{}", "apart": "203.0.113.{}"})
        expect_all(doctor(rack), "cannot see below Open vSwitch", "both go over Open vSwitch")
        rack.unplug("n1", "leg-a")
        rack.unplug("n1", "leg-b")
        eventually(lambda: "on vmbr0; no heartbeats from n2" in doctor(rack),
                   "the path is silent, since the bridge keeps its carrier")
