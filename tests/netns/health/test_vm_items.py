"""A fault of one VM is the one item of every node, and its printed command ends it."""

from __future__ import annotations

import re
import signal

import hypervisor
from check import expect, needs
from chores import host_of, must, shown
from guests import expect_no_twins, start_guarded, ticks
from lab_steps.health import await_items, await_no_item, cure, printed
from laboratory import Lab
from service_lab import on_switch, start_on_bridge

ALL = ("n1", "n2", "n3")
ZONE = """
[[fence.device]]
name = "zone"
agent = "fence_zone"
proves = "storage"
plugs = {n1 = "n1", n2 = "n2", n3 = "n3"}
covers = ["rbd:other"]
"""


def vm(lab: Lab, words: str) -> None:
    lab.must("n1", "inquest", "vm", *words.split())


def idle_nodes(lab: Lab) -> list[str]:
    return [node for node in ALL if node != host_of(lab, "vm1")]


def two_of_a_group_share_a_node(lab: Lab) -> None:
    start_guarded(lab, "n1", "vm2", "--group", "pair")
    cure(lab, ALL, "vm-group vm1", "inquest vm move", "y\n")


def a_stopped_vm_is_edited(lab: Lab) -> None:
    vm(lab, "stop vm2")
    must(lab, "n1", "setmaxmem", "vm2", "32M", "--config")
    cure(lab, ALL, "vm-edited vm2", "inquest vm guard")
    vm(lab, "unguard vm2")


def an_old_definition_appears(lab: Lab) -> None:
    must(lab, "n3" if "n3" in idle_nodes(lab) else "n2", "define", "/etc/libvirt/vm1.xml")
    cure(lab, ALL, "vm-stray-edit vm1", "virsh undefine")


def it_runs_outside_its_nodes(lab: Lab) -> None:
    vm(lab, "guard vm1 --nodes " + ",".join(idle_nodes(lab)))
    cure(lab, ALL, "vm-outside-nodes vm1", "inquest vm move", "y\n")
    vm(lab, "guard vm1 --nodes all")


def its_uplink_is_lost(lab: Lab) -> None:
    port = "to-" + host_of(lab, "vm1")
    on_switch(lab, f"link set {port} down")
    cure(lab, ALL, "vm-no-uplink vm1", "inquest vm move")
    on_switch(lab, f"link set {port} up")


def it_is_paused(lab: Lab) -> None:
    must(lab, host_of(lab, "vm1"), "suspend", "vm1")
    cure(lab, ALL, "vm-paused vm1", "virsh resume")


def it_has_no_restart_left(lab: Lab) -> None:
    vm(lab, "guard vm1 --max-restarts 0/1h")
    hypervisor.send(lab.record(), host_of(lab, "vm1"), hypervisor.QEMU, signal.SIGKILL)
    cure(lab, ALL, "vm-down vm1", "inquest vm start")


def a_guard_is_stopped(lab: Lab) -> None:
    node = idle_nodes(lab)[0]
    hypervisor.send(lab.record(), node, "inquest-guardd", signal.SIGTERM)
    await_items(lab, ALL, f"node-takes-no-vms {node}", saying="it does not report its VMs")
    cure(lab, ALL, f"node-takes-no-vms {node}", "systemctl")


def the_cluster_only_observes(lab: Lab) -> None:
    lab.must("n1", "inquest", "disarm")
    cure(lab, ALL, "not-armed", "inquest arm")


def the_cut_misses_its_storage(lab: Lab) -> None:
    agreed = lab.must("n1", "inquest", "config", "show").out
    wanted = agreed.replace('["strip"]', '["strip", "zone"]') + ZONE
    lab.must("n1", "inquest", "config", "push", "/dev/stdin", text=wanted)
    (storage,) = shown(lab, "n1", "vm1")["storages"]
    item = await_items(lab, ALL, f"storage-uncovered {storage}")
    (quoted,) = re.findall(r'add ("[^"]+") to its `covers`', item["remedy"])
    node, command = printed(item, "inquest config push")
    lab.must(node, *command.split(), "/dev/stdin", text=wanted.replace('"rbd:other"', quoted))
    await_no_item(lab, ALL)


@needs(nodes=3, vms=2, members="ledger", live_moves=True, slow=True, bound=900)
def test_the_remedies_for_vms(lab: Lab) -> None:
    start_on_bridge(lab, "--group", "pair")
    await_no_item(lab, ALL)
    two_of_a_group_share_a_node(lab)
    a_stopped_vm_is_edited(lab)
    an_old_definition_appears(lab)
    it_runs_outside_its_nodes(lab)
    its_uplink_is_lost(lab)
    it_is_paused(lab)
    it_has_no_restart_left(lab)
    a_guard_is_stopped(lab)
    the_cluster_only_observes(lab)
    the_cut_misses_its_storage(lab)
    expect(ticks(lab, "vm1", 30), "vm1 runs")
    expect_no_twins(lab)
