"""The everyday work that `./dev torture` does to a guest before the faults of a round."""

from __future__ import annotations

import random
import time
from collections.abc import Callable

import chores
import power
import proxmox
from check import eventually, expect
from guests import virsh
from hypervisor import SHARED_INSIDE
from laboratory import Lab
from torture_history import Fault, Kind, Move
from torture_observer import Observer


def new_image(guest: str, kind: str) -> str:
    return f"{SHARED_INSIDE}/{guest}.{time.time_ns()}.{kind}"


def back_up(lab: Lab, guest: str, chance: random.Random) -> str:
    if chores.disks_of(lab, guest)["vda"].endswith(".qcow2") and chance.random() < 0.7:
        chores.commit(lab, guest)
        return "has its snapshots committed"
    chores.snapshot(lab, guest, new_image(guest, "qcow2"))
    return "gets a snapshot"


def move_disk(lab: Lab, guest: str, chance: random.Random) -> str:
    if chance.random() < 0.4:
        chores.copy_disk(lab, guest, new_image(guest, "raw"))
        return "has a block job running"
    chores.copy_disk(lab, guest, new_image(guest, "raw"), "--pivot")
    return "is pivoted"


class Chores:
    def __init__(self, lab: Lab, chance: random.Random, observer: Observer) -> None:
        self.lab, self.chance, self.observer = lab, chance, observer
        self.memory_mib = dict.fromkeys(lab.record().plan.guest_names(), 16)

    def do_one(self, guest: str) -> str:
        """Returns at the first sign that the cluster knows of it: docs/internals/safety.md names
        the second before that as one in which a node must not die."""
        lab, node = self.lab, chores.host_of(self.lab, guest)
        work: list[Callable[[Lab, str, random.Random], str]] = [back_up, back_up, move_disk]
        before = chores.shown(lab, node, guest)["domain"]
        chore = self.chance.choice([*work, self.edit])
        if chore in work:
            self.observer.history.faults.append(Fault(Kind.DISK_WORK, guest, self.observer.now()))
        told = chore(lab, guest, self.chance)
        eventually(
            lambda: "changing" in chores.findings(lab, node, guest)
            or chores.shown(lab, node, guest)["domain"] != before,
            f"the cluster knows that {guest} {told}",
        )
        return f"{guest} {told}"

    def edit(self, lab: Lab, guest: str, _: random.Random) -> str:
        self.memory_mib[guest] += 1
        size = f"{self.memory_mib[guest]}M"
        chores.must(lab, chores.host_of(lab, guest), "setmaxmem", guest, size, "--config")
        return "is edited"

    def start_copy(self, guest: str) -> str:
        node = self.chance.choice(self.lab.record().plan.node_names())
        source = chores.source_of(chores.disks_of(self.lab, guest)["vda"])
        said = chores.start_copy(self.lab, node, *source).err
        expect("the same disk" in said, f"{node} refuses a copy of {guest}: {said}")
        return f"{guest} is copied on {node}"

    def finish(self, guest: str) -> None:
        """Pivots a block job that has outlived the faults, and sees that no edit is lost."""
        lab, node = self.lab, chores.host_of(self.lab, guest)

        def is_settled() -> bool:
            vm = chores.shown(lab, node, guest)
            expect(vm["memory_mib"] == self.memory_mib[guest], f"an edit is lost: {vm}")
            if "changing" not in [finding["kind"] for finding in vm["findings"]]:
                return bool(vm["state"] == "running")
            virsh(lab, node, "blockjob", guest, "vda", "--pivot")
            return False

        eventually(is_settled, f"{guest} is agreed", seen=lambda: chores.shown(lab, node, guest))


class ProxmoxChores(Chores):
    """Edits, moves that the faults interrupt, and starts on the wrong node."""

    def other_node(self, guest: str) -> str:
        host = chores.host_of(self.lab, guest)
        return self.chance.choice([n for n in self.lab.record().plan.node_names() if n != host])

    def do_one(self, guest: str) -> str:
        node, vm = chores.host_of(self.lab, guest), proxmox.vm_id(guest)
        if self.chance.random() < 0.3:
            self.memory_mib[guest] += 1
            self.lab.must(node, "qm", "set", vm, "--memory", str(self.memory_mib[guest]))
            return f"{guest} is edited"
        target = self.other_node(guest)
        command = f"inquest vm move {vm} {target} --timeout 5s"
        self.observer.history.moves.append(Move(self.observer.now(), guest, node, target))
        power.launch(self.lab.record(), node, command, "/dev/null")
        time.sleep(self.chance.uniform(0.5, 4))
        return f"{guest} moves from {node} to {target}"

    def start_copy(self, guest: str) -> str:
        node = self.other_node(guest)
        source = ("--migratedfrom", chores.host_of(self.lab, guest))
        said = self.lab.run(node, "qm", "start", proxmox.vm_id(guest), *source)
        expect(said.code != 0, f"{node} refuses {guest}: {said}")
        return f"{guest} is started on {node}"

    def finish(self, guest: str) -> None:
        def shown() -> dict:
            return chores.shown(self.lab, "n1", proxmox.vm_id(guest))

        def is_settled() -> bool:
            vm = shown()
            if vm["state"] != "running" or vm["why"] or vm["findings"]:
                return False
            file = self.lab.run(vm["owner"], "cat", f"/etc/pve/qemu-server/{vm['name']}.conf")
            is_filed = file.code == 0 and "lock:" not in file.out
            return is_filed and bool(vm["memory_mib"] == self.memory_mib[guest])

        eventually(is_settled, f"{guest} runs, unlocked, where its file is", seen=shown)
