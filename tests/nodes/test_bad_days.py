"""Faults in a cluster of three. Each scene leaves the cluster whole for the next one."""

from __future__ import annotations

import time

from check import eventually, expect
from debian_node import PATIENCE, Node
from installing import await_tick, configure_network
from server_room import DISKS, GUESTS, on_all, power_on
from ticker import last_tick

FIREWALL = """table inet host {
  chain in { type filter hook input priority 0; udp dport 7740 drop; }
  chain out { type filter hook output priority 0; udp dport 7740 drop; }
}
"""
CLIENT_CERTIFICATE = "/etc/pki/libvirt/clientcert.pem"


def await_restart(guest: str, boot: int) -> None:
    def has_restarted() -> bool:
        tick = last_tick(DISKS, guest)
        return tick is not None and tick.boot > boot

    began = time.monotonic()
    eventually(has_restarted, f"{guest} starts again", PATIENCE)
    print(f"  {guest} runs again after {time.monotonic() - began:.0f} s")


def test_an_expired_certificate_is_named_before_the_guest_goes_down(cluster):
    node = cluster.owner("vm1")
    node.must(f"cp /media/expired.pem {CLIENT_CERTIFICATE}")
    said = cluster.move("vm1", cluster.other_than(node))
    node.must(f"cp /media/node.pem {CLIENT_CERTIFICATE}")
    before, _, after = said.partition("vm1 runs on")
    expect("will restart" in before and "expired" in before, f"it warns in time: {said}")
    expect("live migration failed" in after, f"it says that the move was a restart: {said}")


def test_a_ups_shuts_all_down_and_the_addresses_come_late(cluster):
    boots = {guest: await_tick(guest).boot for guest in GUESTS}
    on_all(cluster.nodes, lambda node: configure_network(node, start="allow-late"))
    on_all(cluster.nodes, Node.shut_down)
    power_on(cluster.nodes)
    time.sleep(30)
    on_all(cluster.nodes, configure_network)
    on_all(cluster.nodes, lambda node: node.must("ifup -a"))
    for guest, boot in boots.items():
        await_restart(guest, boot)
    for vm in cluster.nodes[0].ask("vm list")["vms"]:
        expect(not vm["failures"] and "power" not in vm["last_stop"], f"it ended in order: {vm}")
    expect(not any(bmc.switched for bmc in cluster.bmcs), "no BMC has switched")


def test_a_firewall_drops_the_heartbeats_of_the_coordinator(cluster):
    node = cluster.named(cluster.nodes[0].ask("status")["coordinator"])
    cluster.move("vm1", node)
    boot = await_tick("vm1").boot
    node.write("firewall", FIREWALL)
    node.must("nft -f firewall")
    await_restart("vm1", boot)
    expect(not node.has_power(), "its BMC has switched it off")
    node.power_on()


def test_the_bmc_witnesses_a_power_cut(cluster):
    node = cluster.owner("vm1")
    other = cluster.other_than(node)
    boot = await_tick("vm1").boot
    node.power_off()
    await_restart("vm1", boot)
    (peer,) = (peer for peer in other.ask("status")["peers"] if peer["name"] == node.name)
    expect(peer["condemned"]["cause"] == "power-off", f"the BMC has testified: {peer['condemned']}")
    node.power_on()
