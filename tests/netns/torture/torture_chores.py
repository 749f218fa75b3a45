"""The everyday work that `./dev torture` does before the faults of a round."""

from __future__ import annotations

import random
import shlex
import time
from collections.abc import Callable
from functools import partial
from typing import Any

import chores
import hypervisor
import power
import proxmox
from check import ask, eventually, expect
from guests import ticks, virsh
from laboratory import Lab
from ticker import last_tick
from torture_bounds import RETRANSMISSION_MAX, TARGET_AWAITED
from torture_history import Fault, Kind
from torture_observer import GUEST_MIB, Observer
from torture_stage import guests_on_share
from week_habits import Habits
from week_lab import LabDriver

#: Takes a guest, and returns what it has done.
Chore = Callable[[str], str]
SMALLEST_MIB = 16
COMMANDS_LOG = "/var/log/torture-commands.log"
#: A migration then takes some seconds, so that faults and cancels meet it.
SLOW_MIGRATIONS = """
add table inet slow
add chain inet slow in { type filter hook input priority 0; }
add rule inet slow in tcp dport { 49152-49215, 60100-60999 } limit rate over 150 kbytes/second drop
"""
FAST_MIGRATIONS = "add table inet slow; delete table inet slow"


class Chores:
    """Those of both back ends: moves that the faults interrupt, cancels and drains."""

    def __init__(self, lab: Lab, chance: random.Random, observer: Observer) -> None:
        self.lab, self.chance, self.observer = lab, chance, observer
        self.nodes = observer.history.nodes
        self.memory_mib = dict.fromkeys(observer.history.looks, SMALLEST_MIB)
        self.containers = observer.history.containers
        self.drained = ""
        self.is_slow = False

    def own_chores(self, guest: str) -> list[Chore]:
        raise NotImplementedError

    def name(self, guest: str) -> str:
        """By which Inquest knows it."""
        return guest

    def is_settled(self, guest: str, vm: dict[str, Any]) -> bool:
        """Of a guest that runs, and does not move."""
        raise NotImplementedError

    def do_one(self, guest: str) -> str:
        moves: list[Chore] = [self.move, self.move, self.cancel, self.drain]
        return self.chance.choice(self.chance.choice((moves, self.own_chores(guest))))(guest)

    def note(self, kind: Kind, subject: str) -> Fault:
        fault = Fault(kind, subject, self.observer.now())
        self.observer.history.faults.append(fault)
        return fault

    def next_size(self, guest: str) -> int:
        size = self.memory_mib[guest] + 1
        self.memory_mib[guest] = size if size < GUEST_MIB else SMALLEST_MIB
        return self.memory_mib[guest]

    def other_node(self, guest: str) -> str:
        host = chores.host_of(self.lab, guest)
        return self.chance.choice([node for node in self.nodes if node != host])

    def begin_migration(self, node: str, command: str, how: str = "--live --timeout 5s") -> None:
        self.is_slow = self.chance.random() < 0.7
        for one in self.nodes if self.is_slow else ():
            self.lab.must(one, "nft", SLOW_MIGRATIONS)
        power.launch(self.lab.record(), node, f"{command} {how}", COMMANDS_LOG)
        time.sleep(self.chance.uniform(0.5, 5))

    def move(self, guest: str) -> str:
        """A target that is full refuses it."""
        node, target = chores.host_of(self.lab, guest), self.other_node(guest)
        self.note(Kind.MOVE, guest).target = target
        how = f"{'--restart' if guest in self.containers else '--live'} --timeout 5s"
        self.begin_migration(node, f"inquest vm move {self.name(guest)} {target}", how)
        return f"{guest} moves from {node} to {target}"

    def cancel(self, guest: str) -> str:
        told = self.move(guest)
        command = f"inquest vm move {self.name(guest)} --cancel --timeout 5s"
        power.launch(self.lab.record(), self.chance.choice(self.nodes), command, COMMANDS_LOG)
        time.sleep(self.chance.uniform(0.2, 2))
        return f"{told}, which is cancelled"

    def drain(self, guest: str) -> str:
        self.drained = chores.host_of(self.lab, guest)
        self.note(Kind.MAINTENANCE, self.drained)
        self.begin_migration(self.drained, f"inquest maintenance on {self.drained}")
        return f"{self.drained} is drained"

    def finish_all(self) -> None:
        """Ends what has outlived the faults, and sees that no edit is lost."""
        for node in self.nodes if self.is_slow else ():
            self.lab.must(node, "nft", FAST_MIGRATIONS)
        self.is_slow = False
        self.await_settled()
        if self.drained:
            words = ("inquest", "maintenance", "off", self.drained, "--live")
            off = self.lab.run("n1", *words, timeout=180)
            names = map(self.name, self.memory_mib)
            stayers = [name for name in names if f"vm move {shlex.quote(name)} " in off.err]
            expect(off.code == (3 if stayers else 0), f"maintenance mode ends: {off}")
            expect(all(map(self.cannot_return, stayers)), f"each VM that can returns: {off}")
            self.drained = ""
            self.await_settled()

    def cannot_return(self, name: str) -> bool:
        vm = chores.shown(self.lab, "n1", name)
        cause = (vm["failed_move"] or {}).get("cause")
        return self.drained not in {*vm["fits"]} - {*vm["unsound"]} or cause == "needs-restart"

    def await_settled(self) -> None:
        def shown() -> dict[str, dict[str, Any]]:
            listed = {vm["name"]: vm for vm in ask(self.lab, "n1", "vm", "list")["vms"]}
            return {guest: listed[self.name(guest)] for guest in self.memory_mib}

        def are_settled() -> bool:
            vms, copies = shown(), hypervisor.copies(self.lab.record())
            return all(
                (vm["state"], vm["moving_to"], (vm["owner"],)) == ("running", None, copies[guest])
                and self.is_settled(guest, vm)
                and vm["memory_mib"] == self.memory_mib[guest]
                for guest, vm in vms.items()
            )

        # A migration that a fault has stalled goes on only with TCP's next retransmission.
        bound = RETRANSMISSION_MAX + TARGET_AWAITED
        why = "each guest runs on its owner, as last edited"
        eventually(are_settled, why, bound, shown, pause=0.5)


def new_image(guest: str, kind: str) -> str:
    return f"{hypervisor.SHARED_INSIDE}/{guest}.{time.time_ns()}.{kind}"


class LibvirtChores(Chores):
    def own_chores(self, guest: str) -> list[Chore]:
        return [self.back_up, self.move_disk, self.edit, self.start_copy, self.revert, self.revert]

    def finish_all(self) -> None:
        """A guest with a device returns to it, so that some guests outlive the shared folder."""
        super().finish_all()
        lab, plan = self.lab, self.lab.record().plan
        for guest in sorted({*plan.guest_names()} - {*guests_on_share(plan)}):
            device = f"{hypervisor.DISKS_INSIDE}/{guest}"
            while (disk := chores.disks_of(lab, guest)["vda"]) != device:
                self.note(Kind.DISK_WORK, guest)
                if disk.endswith(".qcow2"):
                    self.change(guest, partial(chores.commit, lab, guest), "is committed")
                else:
                    back = (device, "--blockdev", "--reuse-external", "--pivot")
                    self.change(guest, partial(chores.copy_disk, lab, guest, *back), "returns")
                self.await_settled()

    def change(self, guest: str, work: Callable[[], object], told: str) -> str:
        """Returns at the first sign that the cluster knows of it: docs/internals/safety.md names
        the second before that as one in which a node must not die."""
        lab, node = self.lab, chores.host_of(self.lab, guest)
        before = chores.shown(lab, node, guest)["domain"]
        work()
        eventually(
            lambda: "changing" in chores.findings(lab, node, guest)
            or chores.shown(lab, node, guest)["domain"] != before,
            f"the cluster knows that {guest} {told}",
        )
        return f"{guest} {told}"

    def has_overlay(self, guest: str) -> bool:
        return chores.disks_of(self.lab, guest)["vda"].endswith(".qcow2")

    def back_up(self, guest: str) -> str:
        lab, image = self.lab, new_image(guest, "qcow2")
        self.note(Kind.DISK_WORK, guest)
        if self.has_overlay(guest) and self.chance.random() < 0.7:
            told = "has its snapshots committed"
            return self.change(guest, lambda: chores.commit(lab, guest), told)
        return self.change(guest, lambda: chores.snapshot(lab, guest, image), "gets a snapshot")

    def move_disk(self, guest: str) -> str:
        lab, image = self.lab, new_image(guest, "raw")
        self.note(Kind.DISK_WORK, guest)
        pivot = () if self.chance.random() < 0.4 else ("--pivot",)
        told = "is pivoted" if pivot else "has a block job running"
        return self.change(guest, lambda: chores.copy_disk(lab, guest, image, *pivot), told)

    def edit(self, guest: str) -> str:
        words = ("setmaxmem", guest, f"{self.next_size(guest)}M", "--config")
        node = chores.host_of(self.lab, guest)
        return self.change(guest, lambda: chores.must(self.lab, node, *words), "is edited")

    def revert(self, guest: str) -> str:
        """To a snapshot with memory, so the same boot ticks on from an earlier count."""
        lab, node = self.lab, chores.host_of(self.lab, guest)
        if not self.has_overlay(guest):
            self.back_up(guest)
            self.await_settled()
        span = self.note(Kind.REVERT, guest)
        chores.must(lab, node, "snapshot-create-as", guest, "before")
        time.sleep(self.chance.uniform(0.5, 2))
        chores.must(lab, node, "snapshot-revert", guest, "before", "--force")
        expect(ticks(lab, guest, 10), f"{guest} runs from its snapshot")
        chores.must(lab, node, "snapshot-delete", guest, "before")
        time.sleep(1)  # for the observer's next look
        span.end = self.observer.now()
        return f"{guest} is reverted"

    def start_copy(self, guest: str) -> str:
        node = self.chance.choice(self.nodes)
        source = chores.source_of(chores.disks_of(self.lab, guest)["vda"])
        said = chores.start_copy(self.lab, node, *source).err
        expect("the same disk" in said, f"{node} refuses a copy of {guest}: {said}")
        return f"{guest} is copied on {node}"

    def is_settled(self, guest: str, vm: dict[str, Any]) -> bool:
        """Pivots a block job that has outlived the faults."""
        if "changing" not in [finding["kind"] for finding in vm["findings"]]:
            return True
        virsh(self.lab, vm["owner"], "blockjob", guest, "vda", "--pivot")
        return False


HABITS: list[tuple[Kind, Callable[..., None], list[str]]] = [
    (Kind.BUTTONS, Habits.shut_down_and_start, []),
    (Kind.BUTTONS, Habits.stop_and_start_at_once, []),
    (Kind.BUTTONS, Habits.reboot, []),
    (Kind.BUTTONS, Habits.hibernate, []),
    (Kind.BUTTONS, Habits.roll_back, []),
    (Kind.BUTTONS, Habits.restore, []),
    (Kind.BUTTONS, Habits.back_up, ["stop"]),
    (Kind.HALT, Habits.back_up, ["suspend"]),
    (Kind.HALT, Habits.back_up, ["snapshot"]),
    (Kind.HALT, Habits.pause_and_resume, []),
]


class ProxmoxChores(Chores):
    def own_chores(self, guest: str) -> list[Chore]:
        if guest in self.containers:
            return [self.migrate, self.draw_habit]
        return [self.edit, self.start_copy, self.migrate, self.migrate, *4 * [self.draw_habit]]

    def name(self, guest: str) -> str:
        return proxmox.vm_id(guest)

    def play(self, guest: str, kind: Kind, habit: Callable[..., None], *arguments: object) -> str:
        """The judge of the week watches all guests meanwhile."""
        vms = [self.name(one) for one in self.memory_mib if one not in self.containers]
        habits = Habits(LabDriver(self.lab, vms, [*map(self.name, self.containers)]))
        span = self.note(kind, guest)
        habit(habits, self.name(guest), *arguments)
        # The next fault could end the habit's boot before the observer has seen it.
        tick, looks = last_tick(self.lab.name, guest), self.observer.history.looks[guest]
        eventually(lambda: tick and looks[-1].boot >= tick.boot, f"the observer sees {guest} tick")
        span.end = self.observer.now()
        return " ".join([f"{guest}:", habit.__name__.replace("_", " "), *map(str, arguments)])

    def draw_habit(self, guest: str) -> str:
        lacking = (Habits.hibernate, Habits.pause_and_resume) if guest in self.containers else ()
        kind, habit, arguments = self.chance.choice([h for h in HABITS if h[1] not in lacking])
        return self.play(guest, kind, habit, *arguments)

    def edit(self, guest: str) -> str:
        size = self.next_size(guest)
        return self.play(guest, Kind.BUTTONS, Habits.reboot_with_pending_change, size)

    def migrate(self, guest: str) -> str:
        """Proxmox's own Migrate, which the faults interrupt."""
        node, target = chores.host_of(self.lab, guest), self.other_node(guest)
        self.note(Kind.MOVE, guest).target = target
        tool, how = ("pct", "--restart 1") if guest in self.containers else ("qm", "--online 1")
        self.begin_migration(node, f"{tool} migrate {self.name(guest)} {target}", how)
        return f"{guest}: Migrate from {node} to {target}"

    def start_copy(self, guest: str) -> str:
        node = self.other_node(guest)
        source = ("--migratedfrom", chores.host_of(self.lab, guest))
        said = self.lab.run(node, "qm", "start", self.name(guest), *source)
        expect(said.code != 0, f"{node} refuses {guest}: {said}")
        return f"{guest} is started on {node}"

    def is_settled(self, guest: str, vm: dict[str, Any]) -> bool:
        folder = "lxc" if guest in self.containers else "qemu-server"
        file = self.lab.run(vm["owner"], "cat", f"/etc/pve/{folder}/{vm['name']}.conf")
        return file.code == 0 and "lock:" not in file.out and not vm["findings"]
