"""Faults in a cluster of three. Each scene leaves the cluster whole for the next one."""

from __future__ import annotations

import pytest

from check import eventually, expect
from cluster import Cluster
from debian_node import PATIENCE, Node
from installing import await_tick, configure_network
from server_room import DISKS, GUESTS, on_all, power_on
from shell import run
from ticker import last_tick

pytestmark = pytest.mark.slowdown(2)

FIREWALL = """table inet host {
  chain in { type filter hook input priority 0; udp dport 7740 drop; }
  chain out { type filter hook output priority 0; udp dport 7740 drop; }
}
"""
# For the switches, since the machines lack the module nft_limit.
TRICKLE = """table bridge stall {
  chain pass {
    type filter hook forward priority 0
    tcp dport 49152-49215 limit rate over 20 kbytes/second drop
  }
}
"""
CLIENT_CERTIFICATE = "/etc/pki/libvirt/clientcert.pem"


def await_restart(cluster: Cluster, guest: str, boot: int) -> None:
    def has_restarted() -> bool:
        tick = last_tick(DISKS, guest)
        return tick is not None and tick.boot > boot

    clock = cluster.nodes[0].clock
    began = clock.elapsed()
    eventually(has_restarted, f"{guest} starts again", PATIENCE)
    print(f"  {guest} runs again after {clock.elapsed() - began:.0f} s")


def test_a_migration_stalls_at_the_switchover(cluster):
    """The guard reaches QEMU's stream from its sandbox, although AppArmor confines QEMU."""
    node = cluster.owner("vm1")
    target = cluster.other_than(node)
    boot = await_tick("vm1").boot
    buffers = node.must("cat /proc/sys/net/ipv4/tcp_wmem").split()
    node.must("echo 4096 16384 16384 >/proc/sys/net/ipv4/tcp_wmem")
    run(["nft", "-f", "-"], stdin=TRICKLE)
    # QEMU then pauses the guest at once, and sends all that is left.
    node.must("virsh migrate-setmaxdowntime vm1 2000000")
    node.must(f"(inquest vm move vm1 {target.name} --timeout 5m </dev/null >moved 2>&1 &)")
    eventually(lambda: "paused" in node.must("virsh domstate vm1"), "the guest pauses", PATIENCE)
    run(["nft", "insert rule bridge stall pass tcp dport 49152-49215 drop"])
    eventually(lambda: "has stalled" in node.must("cat moved"), "the move fails", PATIENCE,
               seen=lambda: node.must("cat moved"))
    expect(await_tick("vm1").boot == boot and cluster.owner("vm1") is node, "the guest runs on")
    run(["nft", "delete table bridge stall"])
    node.must(f"echo {' '.join(buffers)} >/proc/sys/net/ipv4/tcp_wmem")
    node.must("virsh migrate-setmaxdowntime vm1 300")


def test_an_expired_certificate_is_named_before_the_guest_goes_down(cluster):
    node = cluster.owner("vm1")
    node.must(f"cp /media/expired.pem {CLIENT_CERTIFICATE}")
    target = cluster.other_than(node)
    said = target.must(f"inquest vm move vm1 {target.name} --restart --timeout 5m")
    node.must(f"cp /media/node.pem {CLIENT_CERTIFICATE}")
    before, _, after = said.partition("vm1 runs on")
    expect("will restart" in before and "expired" in before, f"it warns in time: {said}")
    expect("live migration failed" in after, f"it says that the move was a restart: {said}")


def test_a_ups_shuts_all_down_and_the_addresses_come_late(cluster):
    boots = {guest: await_tick(guest).boot for guest in GUESTS}
    on_all(cluster.nodes, lambda node: configure_network(node, start="allow-late"))
    on_all(cluster.nodes, Node.shut_down)
    power_on(cluster.nodes)
    cluster.nodes[0].clock.sleep(30)
    on_all(cluster.nodes, configure_network)
    on_all(cluster.nodes, lambda node: node.must("ifup -a"))
    for guest, boot in boots.items():
        await_restart(cluster, guest, boot)
    for vm in cluster.nodes[0].ask("vm list")["vms"]:
        expect(not vm["failures"] and "power" not in vm["last_stop"], f"it ended in order: {vm}")
    expect(not any(bmc.switched for bmc in cluster.bmcs), "no BMC has switched")


def test_a_firewall_drops_the_heartbeats_of_the_coordinator(cluster):
    node = cluster.named(cluster.nodes[0].ask("status")["coordinator"])
    cluster.move("vm1", node)
    boot = await_tick("vm1").boot
    node.write("firewall", FIREWALL)
    node.must("nft -f firewall")
    await_restart(cluster, "vm1", boot)
    expect(not node.has_power(), "its BMC has switched it off")
    node.power_on()


def test_a_bmc_without_an_identity_ends_no_wait(cluster):
    """The machine reads no GUID from the BMC that QEMU emulates."""
    node = cluster.owner("vm1")
    other = cluster.other_than(node)
    boot = await_tick("vm1").boot
    node.power_off()
    await_restart(cluster, "vm1", boot)
    (peer,) = (peer for peer in other.ask("status")["peers"] if peer["name"] == node.name)
    expect(peer["condemned"]["cause"] == "silence", f"the cluster has waited: {peer['condemned']}")
    node.power_on()
