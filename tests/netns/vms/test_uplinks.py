"""The guests' network fails while the cluster's own networks work."""

from __future__ import annotations

import subprocess
import sys
from typing import Any

import proxmox
import wires
from check import ask, events, eventually, expect, needs, stays
from guests import await_boot, expect_no_twins, hosts, start_guarded, ticks
from lab_steps.health import health, items_of
from laboratory import Lab
from service_lab import (
    add_card, add_guest_network, bridge_first_card, on_switch, set_recovery, start_on_bridge,
    switch,
)
from shell import run

NODES = ("n1", "n2", "n3")
CLUSTER: dict[str, Any] = {"nodes": 3, "vms": 1, "members": "ledger"}
# Runs on the switch: repeats one of n2's probes to n1, some hundred times a second.
REPEAT = """
import socket, time
wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
wire.bind(("to-n2", 3))
while not (frame := wire.recv(100)).startswith(bytes.fromhex("03494eff")):
    pass
print(flush=True)
while True:
    wire.sendto(frame, ("to-n1", 0))
    time.sleep(0.002)
"""

# Puts two patched bridges of Open vSwitch between br0 and its card, as an SDN zone does with one.
# The datapath in user space needs no module.
OPEN_VSWITCH = """
ip link set uplink nomaster
export OVS_LOGDIR=/run/openvswitch
mkdir -p /run/openvswitch
ovsdb-tool create /run/openvswitch/db
ovsdb-server /run/openvswitch/db --remote=punix:/run/openvswitch/db.sock --pidfile --detach
ovs-vswitchd --pidfile --detach
for bridge in inner outer; do
    ovs-vsctl add-br $bridge -- set bridge $bridge datapath_type=netdev
done
ovs-vsctl add-port outer uplink \\
    -- add-port inner to-outer -- set interface to-outer type=patch options:peer=to-inner \\
    -- add-port outer to-inner -- set interface to-inner type=patch options:peer=to-outer \\
    -- add-port inner lan -- set interface lan type=internal
ip link set lan master br0 up
"""


def drop_on_switch(lab: Lab, port: str, frames: str = "") -> None:
    """The port keeps its carrier."""
    rules = f"""table bridge trunk {{
        chain frames {{
            type filter hook forward priority 0;
            iifname "{port}" {frames} drop
            oifname "{port}" {frames} drop
        }}
    }}\n"""
    run([*wires.inside(switch(lab)), "nft", "-f", "-"], rules)


def doctor(lab: Lab) -> str:
    return " ".join(lab.run("n3", "inquest", "doctor").out.split())


def await_doctor(lab: Lab, words: str) -> None:
    eventually(lambda: words in doctor(lab), f"doctor says '{words}'", 90, lambda: doctor(lab))


def alerts(lab: Lab) -> list[str]:
    return [event["reason"] for event in events(lab, "n3") if event.get("to") == "no-uplink"]


def await_live_move(lab: Lab, target: str, nonce: str) -> None:
    eventually(
        lambda: hosts(lab, "vm1") == [target], f"vm1 is on {target}", 120, lambda: doctor(lab)
    )
    eventually(lambda: ticks(lab, "vm1"), "it runs there")
    expect(await_boot(lab, "vm1", 1).nonce == nonce, "it was not restarted")
    expect_no_twins(lab)


@needs(**CLUSTER, live_moves=True)
def test_a_lost_uplink_is_reported_and_on_request_moves_the_vm_live(lab: Lab) -> None:
    start_on_bridge(lab)
    nonce = await_boot(lab, "vm1", 1).nonce
    # On n2 the bridge belongs to a VLAN zone of Proxmox's SDN.
    lab.must("n2", "ip", "-batch", "-", text=(
        "link add zone up type bridge\nlink add ln_br0 type veth peer name pr_br0\n"
        "link set ln_br0 master br0 up\nlink set pr_br0 master zone up\n"
        "link set uplink master zone\n"
    ))
    on_switch(lab, "link set to-n1 down", "link set to-n2 down")
    await_doctor(lab, "n2 has no uplink for br0 (uplink has no carrier)")
    eventually(
        lambda: any("lacks `--on-network-loss migrate`" in text for text in alerts(lab)),
        "an alert says why vm1 stays", seen=lambda: alerts(lab),
    )
    expect(hosts(lab, "vm1") == ["n1"], "by default it stays")
    said = lab.must("n1", "inquest", "vm", "move", "vm1", "n2")
    expect("warning: a network of vm1 has no uplink on n2" in said.err, f"a move warns: {said}")
    set_recovery(lab, 'on_network_loss = "migrate"')
    await_live_move(lab, "n3", nonce)


@needs(**CLUSTER, live_moves=True)
def test_an_uplink_that_all_nodes_lose_moves_nothing(lab: Lab) -> None:
    start_on_bridge(lab, "--on-network-loss", "migrate")
    nonce = await_boot(lab, "vm1", 1).nonce
    on_switch(lab, *(f"link set to-{node} down" for node in NODES))
    eventually(lambda: alerts(lab), "an alert is raised", 90, lambda: doctor(lab))
    stays(lab, 3.0, lambda: hosts(lab, "vm1") != ["n1"], "vm1 stays")
    said = alerts(lab)
    expect(len(said) == 1 and "no other node has that uplink" in said[0], f"one alert: {said}")
    item = items_of(health(lab, "n3"))["vm-no-uplink vm1"]
    expect(not item["command"], f"`health` offers no move: {item}")
    on_switch(lab, "link set to-n2 up")
    await_live_move(lab, "n2", nonce)


def forecast(lab: Lab, fault: str) -> dict[str, Any]:
    node = next(one for one in ask(lab, "n1", "capacity")["forecast"] if one["node"] == "n1")
    return next(one for one in node["service_faults"] if one["fault"] == fault)


@needs(**CLUSTER, live_moves=True)
def test_open_vswitch_is_followed_and_what_is_not_watched_is_named(lab: Lab) -> None:
    def is_named() -> bool:
        return "vm-uplink-unwatched vm1" in items_of(health(lab, "n1"))

    add_guest_network(lab)
    for node in NODES:
        lab.must(node, "sh", "-ec", f"exec >/dev/null 2>&1\n{OPEN_VSWITCH}")
    lab.must("n1", "ovs-vsctl", "--no-wait", "add-port", "outer", "tunnel", "--", "set",
             "interface", "tunnel", "type=vxlan", "options:remote_ip=203.0.113.9")
    add_card(lab, "n1", "vm1")
    start_guarded(lab, "n1", "vm1")
    nonce = await_boot(lab, "vm1", 1).nonce
    expect(not is_named(), "a policy that only reports promises nothing")
    said = lab.must("n1", "inquest", "vm", "guard", "vm1", "--on-network-loss", "migrate")
    expect("cannot watch the uplink of tunnel" in said.err, f"`vm guard` names it: {said}")
    expect(is_named(), "`health` names it")
    expect(forecast(lab, "uplink-lost")["seconds"] is None, "no recovery is promised")
    lab.must("n1", "ovs-vsctl", "del-port", "tunnel")
    eventually(lambda: not is_named(), "without the tunnel it is watched")
    on_switch(lab, "link set to-n1 down", "link set to-n2 down")
    await_live_move(lab, "n3", nonce)


@needs(**CLUSTER, live_moves=True)
def test_a_drain_takes_no_uplink_from_a_vm(lab: Lab) -> None:
    start_on_bridge(lab, "--nodes", "n1,n2")
    nonce = await_boot(lab, "vm1", 1).nonce
    on_switch(lab, "link set to-n2 down")
    await_doctor(lab, "n2 has no uplink for br0")
    said = lab.run("n3", "inquest", "maintenance", "on", "n1")
    expect(said.code != 0 and "would lose its uplink" in said.err, f"it says why: {said}")
    expect(hosts(lab, "vm1") == ["n1"], "vm1 stays")
    on_switch(lab, "link set to-n2 up")
    eventually(lambda: "no uplink" not in doctor(lab), "the warning ends with the repair")
    lab.must("n3", "inquest", "maintenance", "on", "n1")
    await_live_move(lab, "n2", nonce)


@needs(**CLUSTER, live_moves=True, slow=True)
def test_probes_move_a_vm_from_a_switch_port_that_forwards_nothing(lab: Lab) -> None:
    start_on_bridge(lab, "--on-network-loss", "migrate", "--nodes", "n1,n2")
    nonce = await_boot(lab, "vm1", 1).nonce
    set_recovery(lab, "probe_vlans = true")
    repeat = [*wires.inside(switch(lab)), sys.executable, "-c", REPEAT]
    with subprocess.Popen(repeat, stdout=subprocess.PIPE) as flood:
        try:
            expect(flood.stdout and flood.stdout.readline(), "n2 sends probes")
            drop_on_switch(lab, "to-n1")
            stays(lab, 20.0, lambda: alerts(lab), "a flooded node draws no conclusion")
        finally:
            flood.kill()
    await_live_move(lab, "n2", nonce)
    expect(any("probes do not arrive" in text for text in alerts(lab)), f"{alerts(lab)}")


def start_on_first_card(lab: Lab) -> None:
    for node in NODES:
        bridge_first_card(lab, node)
    add_card(lab, "n1", "vm1")
    start_guarded(lab, "n1", "vm1", "--on-network-loss", "recover")
    await_boot(lab, "vm1", 1)


@needs(**CLUSTER, paths=2, proxmox=True)
def test_a_vm_restarts_elsewhere_when_the_card_of_its_bridge_and_corosync_hangs(lab: Lab) -> None:
    start_on_first_card(lab)
    eventually(
        lambda: "corosync's only link" in str(ask(lab, "n2", "capacity")),
        "the forecast promises no live move",
    )
    lab.cut("n1", "lan-a")
    await_doctor(lab, "lan-a is silent, and eth0 receives nothing")
    await_boot(lab, "vm1", 2, 150)
    expect(hosts(lab, "vm1") in (["n2"], ["n3"]), "it has left n1")
    expect_no_twins(lab)


@needs(**CLUSTER, paths=2, on_request=True)
def test_a_firewall_is_no_lost_uplink_but_a_card_that_sends_nothing_is(lab: Lab) -> None:
    start_on_first_card(lab)
    for hook, side in (("input", "iifname"), ("output", "oifname")):
        rule = f'type filter hook {hook} priority 0; {side} "br0" meta l4proto udp drop;'
        lab.must("n1", "nft", "-f", "-", text=f"table inet wall {{\nchain c {{ {rule} }}\n}}\n")
        stays(lab, 16.0, lambda: alerts(lab), f"a firewall on {hook} loses no uplink")
        lab.must("n1", "nft", "delete table inet wall")
    lab.jam("n1", "lan-a")
    await_doctor(lab, "lan-a is silent, and eth0 sends nothing")
    await_boot(lab, "vm1", 2, 150)
    expect(hosts(lab, "vm1") in (["n2"], ["n3"]), "it has left n1")
    expect_no_twins(lab)


@needs(**CLUSTER, proxmox=True)
def test_probes_find_a_vlan_that_one_switch_port_lacks(lab: Lab) -> None:
    """On Proxmox VE, because libvirt before 11.0 refuses a tag on a Linux bridge."""
    add_guest_network(lab)
    with proxmox.file_of(lab.name, "vm1").open("a") as file:
        for card, tag in enumerate((20, 30)):
            file.write(f"net{card}: virtio=02:00:00:00:00:{tag},bridge=br0,tag={tag}\n")
    start_guarded(lab, "n1", "vm1")
    set_recovery(lab, "probe_vlans = true")
    drop_on_switch(lab, "to-n2", "vlan id 20")
    await_doctor(lab, "n2 has no uplink for VLAN 20 on br0")
    said = " ".join(check["what"] for check in ask(lab, "n3", "doctor")["checks"])
    expect(said.count("has no uplink") == 1, f"only that VLAN, and only on n2: {said}")
    run([*wires.inside(switch(lab)), "nft", "delete table bridge trunk"])
    eventually(lambda: "no uplink" not in doctor(lab), "the warning ends with the repair")
