"""A guest that has lost its storage and its cluster stands still, and survives a switch reboot."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import ceph_fencing
from check import eventually, expect, needs, stays
from chores import copy_disk, must, shown
from guests import await_boot, expect_no_twins, hosts, start_guarded, ticks
from lab_steps.output import said
from laboratory import Lab
from service_lab import on_switch
from ticker import last_tick, shared_folder

ON_CEPH: dict[str, Any] = {"nodes": 3, "paths": 1, "vms": 1, "members": "ledger", "ceph": "apart"}


def set_ports(lab: Lab, state: str) -> None:
    plan = lab.record().plan
    (path,) = plan.path_list()
    on_switch(lab, *(f"link set {plan.port(node, path)} {state}" for node in plan.node_names()))


def switch_then_cut(lab: Lab, status: str) -> None:
    """`status`: the hypervisor's own command that says whether the guest is paused."""
    ceph_fencing.fence_by(lab, "ceph", "self")
    agreed = lab.must("n1", "inquest", "config", "show").out
    lab.write("n1", "long.toml", re.sub("(?m)^lease = .*", 'lease = "4m"', agreed))
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/long.toml")
    start_guarded(lab, "n1", "vm1")

    set_ports(lab, "down")
    log = "cat /var/log/inquest-guardd.log"
    eventually(lambda: "action=pause" in said(lab, "n1", log), "the guard pauses it")
    stays(lab, 15, lambda: "action=resume" in said(lab, "n1", log), "while the switch is away")
    set_ports(lab, "up")
    eventually(lambda: "action=resume" in said(lab, "n1", log), "the guard resumes it", 120)
    eventually(lambda: ticks(lab, "vm1"), "it writes again", 120)
    tick = last_tick(lab.name, "vm1")
    expect(tick and tick.boot == 1 and hosts(lab, "vm1") == ["n1"], f"with its memory: {tick}")

    lab.cut("n1", "lan-*")
    eventually(lambda: set(hosts(lab, "vm1")) - {"n1"}, "a successor starts", 120)
    eventually(lambda: "paused" in said(lab, "n1", status), "the old guest stands still", 5)
    stays(lab, 15, lambda: "paused" not in said(lab, "n1", status), "and is not tried again")
    lab.heal_all()
    eventually(lambda: "n1" not in hosts(lab, "vm1"), "it is ended once n1 learns of its loss")
    expect_no_twins(lab)


@needs(**ON_CEPH, bound=600)
def test_on_libvirt(lab: Lab) -> None:
    switch_then_cut(lab, "virsh domstate vm1")


@needs(**ON_CEPH, proxmox=True, bound=600)
def test_on_proxmox(lab: Lab) -> None:
    switch_then_cut(lab, "echo info status | qm monitor 101")


@needs(**ON_CEPH, bound=600)
def test_a_pivot_beyond_the_cut_is_adopted_only_once_its_node_is_off(lab: Lab) -> None:
    def notes() -> list[Path]:
        return [note for note in (shared_folder(lab.name) / ".inquest").glob("*.xml")
                if len(note.read_text().split("?>")[0].split()) > 3]

    for node in ("n1", "n2", "n3"):
        lab.must(node, "mkdir", "-p", "/srv/state", "/var/lib/libvirt/inquest")
        lab.must(node, "ln", "-s", "/srv/state", "/var/lib/libvirt/inquest/shared")
    ceph_fencing.fence_by(lab, "ceph")
    start_guarded(lab, "n1", "vm1", "--nodes", "n1,n2")
    eventually(lambda: "n2" in shown(lab, "n1", "vm1")["fits"], "another node can take it")
    for peer in ("n2", "n3"):
        lab.cut("n1", "lan-*", peer=peer)
    copy_disk(lab, "vm1", "/srv/vm1.moved", "--pivot")
    eventually(notes, "the note names the new disk")
    eventually(lambda: "must be off" in shown(lab, "n2", "vm1")["why"], "it waits on n2", 60)
    must(lab, "n2", "define", f"/srv/.inquest/{notes()[0].name}")
    refusal = lab.run("n2", "inquest", "vm", "guard", "vm1")
    expect(refusal.code != 0 and "n1 may still run vm1" in refusal.err, f"refused: {refusal}")
    stays(lab, 5, lambda: "n2" in hosts(lab, "vm1"), "n2 does not start it")
    lab.kill("n1")
    lab.must("n2", "inquest", "confirm-off", "n1", "--confirm", "n1")
    await_boot(lab, "vm1", 2)
    expect_no_twins(lab)
