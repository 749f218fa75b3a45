"""A real Ceph in the nodes loses its network, and its traffic goes round."""

from __future__ import annotations

import time

import ceph_line
import corosync_lab
import guarding
import power
import storage_network
from ceph_fencing import addresses, blocked, fence_by
from check import await_all, eventually, expect, needs, nobody_lost, stays
from guests import await_boot, expect_no_twins, hosts, start_guarded
from laboratory import Lab
from storage_network import await_detours, bytes_sent, ceph_epoch, detours, osds_marked_down
from ticker import last_tick
from write_pauses import WritePauses

NODES = ("n1", "n2", "n3")
#: Queues drain twenty times slower than on a gigabit link.
MEGABITS = 50
FLOOD_SECONDS = 60
FLOOD = f"rados -p vms bench {FLOOD_SECONDS + 30} write -b 262144 -t 16 --no-cleanup"
#: Writes to every placement group, and prints its own address and the errors.
WRITER = """
import errno, rados
with rados.Rados(conffile="") as ceph, ceph.open_ioctx("vms") as pool:
    ceph.wait_for_latest_osdmap()
    writes = [pool.aio_write_full(f"probe.{number}", b"x") for number in range(64)]
    for write in writes:
        write.wait_for_complete()
    print(ceph.get_addrs(), *{errno.errorcode.get(-w.get_return_value(), "ok") for w in writes})
"""


def write_from(lab: Lab, node: str) -> tuple[str, list[str]]:
    """The address of a new client, and how its writes end."""
    client, *ends = lab.must(node, "/usr/bin/python3", "-c", WRITER).out.split()
    return client.partition(":")[0], ends


def expect_no_harm(lab: Lab, pauses: WritePauses, epoch: int) -> None:
    """It needs the switch of lan-a."""
    expect(not guarding.switched_off(lab.name) + guarding.resets(lab.name), "no host is fenced")
    expect(not osds_marked_down(lab, epoch), "no OSD was marked down")
    acknowledged, stored = pauses.seen["vm1"][-1][1], last_tick(lab.name, "vm1")
    expect(stored and stored.count >= acknowledged.count, f"the image has {acknowledged}: {stored}")
    expect((hosts(lab, "vm1"), acknowledged.boot) == (["n3"], 1), "vm1 has run on, on n3")
    nobody_lost(lab)


@needs(nodes=3, vms=1, members="ledger", ceph="nodes", bound=420)
def test_a_guest_writes_on_without_its_storage_network(lab: Lab) -> None:
    storage_network.set_up(lab)
    start_guarded(lab, "n3", "vm1")
    epoch = ceph_epoch(lab)
    with WritePauses(lab) as pauses:
        lab.cut_switch("sw-a")
        await_detours(lab, "lan-a")
        pauses.await_writes()
        expect(write_from(lab, "n2") == (addresses(lab, "n2")[0], ["ok"]), "a new client writes")
        await_all(lab, "degraded")
        lab.heal_switch("sw-a")
        await_all(lab, "alive")
        pauses.await_writes()
    expect_no_harm(lab, pauses, epoch)


@needs(nodes=3, vms=1, members="ledger", ceph="nodes", bound=600)
def test_a_storage_cut_holds_through_a_detour(lab: Lab) -> None:
    def reaches_a_monitor() -> bool:
        connect = f"exec 3<>/dev/tcp/{addresses(lab, 'n1')[0]}/3300"
        return lab.run("n3", "timeout", "5", "bash", "-c", connect).code == 0

    fence_by(lab, "ceph")
    storage_network.set_up(lab)
    start_guarded(lab, "n3", "vm1")
    own = addresses(lab, "n3")
    lab.cut_switch("sw-a", silent=True)  # the test's own line to Ceph stays
    await_detours(lab, "lan-a")
    expect(write_from(lab, "n3") == (own[0], ["ok"]), "n3 writes through the detour")
    writer = power.launch(lab.record(), "n3", "rados -p vms bench 600 write -b 512 -t 1", "/tmp/io")
    eventually(lambda: "Cur ops" in lab.must("n3", "cat", "/tmp/io").out, "and keeps writing")

    fenced = lab.run("n1", *"inquest fence off n3 --yes --timeout 2m".split(), timeout=150)
    expect("ceph has cut n3 off from its storage" in fenced.out, f"{fenced}")
    expect(set(blocked(lab)) == set(own), f"every address of n3 is blocked: {blocked(lab)}")
    eventually(lambda: not power.lives(lab.record(), "n3", writer), "its open client fails")
    expect("(108)" in lab.must("n3", "cat", "/tmp/io").out, "because it is on the blocklist")
    ends = write_from(lab, "n3")
    expect(ends == (own[0], ["ESHUTDOWN"]), f"so does each write of a new one: {ends}")
    expect(("n3", "n1", "lan-a") in detours(lab) and reaches_a_monitor(), "its traffic goes round")
    await_boot(lab, "vm1", 2, bound=180)
    expect_no_twins(lab)


@needs(nodes=3, vms=1, members="ledger", ceph="nodes", bound=600)
def test_a_full_link_costs_no_node_and_no_quorum(lab: Lab) -> None:
    """Clients on all nodes fill the link, and Ceph copies the objects of one OSD meanwhile."""
    storage_network.set_up(lab)
    storage_network.slow_down(lab, "lan-b", MEGABITS)
    corosync_lab.start_on(lab, "lan-b")
    start_guarded(lab, "n3", "vm1")
    epoch, since = ceph_epoch(lab), time.time()
    lab.cut_switch("sw-a", silent=True)
    await_detours(lab, "lan-a")
    routes = detours(lab)
    with WritePauses(lab) as pauses:
        for node in NODES:
            power.launch(lab.record(), node, f"{FLOOD} --run-name {node}", "/tmp/flood")
        before, begun = {node: bytes_sent(lab, node, "lan-b") for node in NODES}, time.time()
        stays(lab, FLOOD_SECONDS / 2, lambda: detours(lab) ^ routes, "the detours stay")
        ceph_line.command(lab.name, "osd out", ids=["0"])
        stays(lab, FLOOD_SECONDS / 2, lambda: detours(lab) ^ routes, "the detours stay")
        sent = max(bytes_sent(lab, node, "lan-b") - before[node] for node in NODES)
        megabits = 8e-6 * sent / (time.time() - begun)
        pauses.await_writes()
        print(f"{megabits:.0f} Mbit/s; the guest's longest pause: {pauses.longest(begun):.1f} s")
    expect(megabits > 0.8 * MEGABITS, f"the link was full: {megabits:.0f} Mbit/s")
    expect(not corosync_lab.membership_changes(lab, since), "corosync keeps its members")
    expect_no_harm(lab, pauses, epoch)
