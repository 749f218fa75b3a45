"""The cluster of a torture: its [recovery] table, and its guests with their options."""

from __future__ import annotations

from pathlib import Path

import guarding
import proxmox
import torture_ceph
from check import await_all
from guests import start_guarded
from laboratory import Lab
from plan import Plan
from service_lab import add_card, add_guest_network, put_on_share, set_recovery

RESTART_WINDOW = 60
HEALTH_TIMEOUT = 15
AFTER_TIMEOUT = 40
#: What `inquest setup` proposes, with a shorter storage_timeout.
RECOVERY = """on_storage_loss = "recover"
storage_timeout = "20s"
on_network_loss = "recover"
power_on = true"""
CHECK = "/etc/inquest/check"
#: It fails whenever the guest does not tick, so Inquest has to find out whose fault that is.
CHECK_TEXT = f"""#!/bin/sh
test ! -e "{guarding.STRIP_INSIDE}/$INQUEST_VM.still" || exit 1
echo "$(date +%s.%N) $(uname -n)" >>"{guarding.STRIP_INSIDE}/$INQUEST_VM.passed"
"""


def vm_name(plan: Plan, guest: str) -> str:
    return proxmox.vm_id(guest) if plan.proxmox else guest


def stillness_file(lab: str, name: str) -> Path:
    """The VM of that name fails its health check while this exists."""
    return guarding.strip(lab) / f"{name}.still"


def guests_on_share(plan: Plan) -> list[str]:
    """The others stay healthy when the shared folder is lost."""
    return plan.guest_names()[-2:-1] if plan.ceph else plan.guest_names()[::2]


def guests_on_ceph(plan: Plan) -> list[str]:
    return plan.guest_names()[:-2] if plan.ceph else []


def containers(plan: Plan) -> list[str]:
    """A container has a device: the kernel would map an RBD image for all nodes at once."""
    return plan.guest_names()[-1:] if plan.ceph else []


def start_order(plan: Plan) -> dict[str, str]:
    return {"vm2": "vm1"} if plan.vms > 1 else {}


def preferences(plan: Plan) -> dict[str, str]:
    """Both prefer one node, so that they often share a host and its faults."""
    return dict.fromkeys(plan.guest_names()[:2], plan.node_names()[-1])


def options(plan: Plan, guest: str) -> list[str]:
    # Guests are killed again and again here: none is given up for that.
    words = ["--max-restarts", f"15/{RESTART_WINDOW}s"]
    words += ["--health", CHECK, "--health-timeout", f"{HEALTH_TIMEOUT}s"]
    if needed := start_order(plan).get(guest):
        words += ["--after", vm_name(plan, needed), "--after-timeout", f"{AFTER_TIMEOUT}s"]
    if node := preferences(plan).get(guest):
        words += ["--prefer", node]
    return words


def start_guests(lab: Lab) -> None:
    plan = lab.record().plan
    nodes = plan.node_names()
    await_all(lab, "alive")
    add_guest_network(lab)
    if plan.ceph:
        torture_ceph.set_up(lab)
    else:
        set_recovery(lab, RECOVERY)
    for node in nodes:
        lab.write(node, "check", CHECK_TEXT)
        lab.must(node, "chmod", "700", CHECK)
    for place, guest in enumerate(plan.guest_names()):
        node = nodes[place // 2 % len(nodes)]
        if plan.ceph and guest not in guests_on_ceph(plan):
            torture_ceph.take_off_pool(lab, guest)
        if guest in guests_on_share(plan):
            put_on_share(lab, node, guest)
        if guest in containers(plan):
            proxmox.make_container(lab.name, guest)
            with proxmox.file_of(lab.name, guest).open("a") as file:
                file.write("net0: name=eth0,bridge=br0,type=veth\n")
        else:
            add_card(lab, node, guest)
        start_guarded(lab, node, guest, *options(plan, guest))
