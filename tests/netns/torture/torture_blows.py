"""The faults that `./dev torture` draws: how each begins, and how all are repaired."""

from __future__ import annotations

import contextlib
import math
import os
import signal
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass
from enum import Enum, auto
from functools import partial

import guarding
import hypervisor
import power
import proxmox
import torture_ceph
from check import eventually
from guests import hosts
from lab_steps.notify import start_notifier
from laboratory import Lab
from service_lab import fail_reads, mend_reads, on_switch
from shell import LabError
from torture_circumstances import Circumstances
from torture_history import CLUSTER, NO_STORAGE, By, Fault, Kind, PowerLoss
from torture_observer import Observer, process_ids
from torture_stage import containers

# The guest sleeps until its timer's interrupt, which the mask of the first controller holds back.
MASK_INTERRUPTS = "o /b 0x21 0xff"
UNMASK_INTERRUPTS = "o /b 0x21 0xb8"
MONITOR_LIMIT = 10.0


class Hits(Enum):
    NODE = auto()
    ALL_NODES = auto()
    SWITCH = auto()
    FIRST_SWITCH = auto()
    GUEST = auto()


@dataclass(frozen=True)
class Blow:
    """`begin` gets the name of a node, a switch or a guest; `mend` ends all of them."""

    name: str
    kind: Kind
    begin: Callable[[Lab, str], object]
    hits: Hits = Hits.NODE
    takes_bmc: bool = False


def killed(program: str, sign: int = signal.SIGKILL) -> Callable[[Lab, str], None]:
    def begin(lab: Lab, node: str) -> None:
        def running() -> set[int]:
            return set(power.program_ids(lab.record(), node, program))

        victims = running()
        hypervisor.send(lab.record(), node, program, sign)
        # `mend` would take a dying daemon for a live one.
        if sign == signal.SIGKILL:
            eventually(lambda: not victims & running(), f"{program} has ended")

    return begin


def hypervisor_gets(sign: int) -> Callable[[Lab, str], None]:
    return lambda lab, node: killed(hypervisor.daemon(lab.record()), sign)(lab, node)


def lose_half(lab: Lab, node: str) -> None:
    lab.loss(node, "lan-*", 50, "out")


def jam_last_card(lab: Lab, node: str, queue: str) -> None:
    lab.jam(node, lab.record().plan.path_list()[-1].name, queue)


def cut_uplink(lab: Lab, node: str) -> None:
    on_switch(lab, f"link set to-{node} down")


def tell_monitor(lab: Lab, guest: str, command: str) -> None:
    """Each QEMU of the guest gets it, if its hypervisor answers."""
    if lab.record().plan.proxmox:
        argv = ["qm", "monitor", proxmox.vm_id(guest)]
    else:
        argv = ["virsh", "qemu-monitor-command", guest, "--hmp", command]
    # A client that outlived its limit would deliver the command after the repair.
    argv = ["timeout", "--signal=KILL", f"{MONITOR_LIMIT:g}", *argv]
    for node in hosts(lab, guest):
        with contextlib.suppress(LabError):
            lab.run(node, *argv, text=command, timeout=MONITOR_LIMIT + 1)


def signal_guest(lab: Lab, guest: str, sign: int) -> None:
    for node in hosts(lab, guest):
        for pid in process_ids(lab.record(), node, guest):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, sign)


def hang_guest(lab: Lab, guest: str) -> None:
    if guest in containers(lab.record().plan):
        signal_guest(lab, guest, signal.SIGSTOP)
    else:
        tell_monitor(lab, guest, MASK_INTERRUPTS)


def kill_guests(lab: Lab, node: str) -> None:
    for program in (hypervisor.QEMU, proxmox.CONTAINER_INIT):
        hypervisor.send(lab.record(), node, program, signal.SIGKILL)


def cut_off(lab: Lab, node: str) -> None:
    lab.cut(node, "lan-*")


stop_qemu = partial(signal_guest, sign=signal.SIGSTOP)
cut_ceph = partial(torture_ceph.set_rules, rules=torture_ceph.CUT)
hang_share = killed("bindfs", signal.SIGSTOP)
refuse_share = partial(fail_reads, error="ESTALE")
break_share = partial(fail_reads, error="EIO")

#: By the names that --focus takes.
BLOWS = {
    "host": (
        Blow("loses power", Kind.OFF, Lab.kill),
        Blow("loses power", Kind.OFF, Lab.kill, Hits.ALL_NODES),
        Blow("stands still", Kind.PAUSED, Lab.pause),
    ),
    "network": (
        Blow("is cut off", Kind.UNHEARD, cut_off),
        Blow("is deaf", Kind.DEAF, lambda lab, node: lab.cut(node, "lan-*", "in")),
        Blow("is mute", Kind.UNHEARD, lambda lab, node: lab.cut(node, "lan-*", "out")),
        Blow("loses half of what it sends", Kind.LOSSY, lose_half),
        Blow("has a full transmit queue", Kind.CARD_STUCK, partial(jam_last_card, queue="full")),
        Blow("has a held transmit queue", Kind.CARD_STUCK, partial(jam_last_card, queue="held")),
        Blow("dies", Kind.SWITCH_DEAD, Lab.cut_switch, Hits.SWITCH),
        Blow("hangs", Kind.SWITCH_DEAD, partial(Lab.cut_switch, silent=True), Hits.SWITCH),
    ),
    "daemons": (
        Blow("loses its inquestd", Kind.DAEMON_KILLED, killed("inquestd")),
        Blow("loses its inquest-guardd", Kind.NO_GUARD, killed("inquest-guardd")),
        Blow("loses its libvirtd or pmxcfs", Kind.NO_HYPERVISOR, hypervisor_gets(signal.SIGKILL)),
        Blow("has a hung libvirtd or pmxcfs", Kind.NO_HYPERVISOR, hypervisor_gets(signal.SIGSTOP)),
        Blow("loses its guests", Kind.GUESTS_KILLED, kill_guests),
    ),
    "storage": (
        Blow("is refused by its storage", Kind.STORAGE_FAILS, refuse_share),
        Blow("is refused by its storage", Kind.STORAGE_FAILS, refuse_share, Hits.ALL_NODES),
        Blow("gets I/O errors from its storage", Kind.STORAGE_HANGS, break_share),
        Blow("has a hung storage", Kind.STORAGE_HANGS, hang_share),
        Blow("has a hung storage", Kind.STORAGE_HANGS, hang_share, Hits.ALL_NODES),
    ),
    "uplink": (
        Blow("loses its uplink", Kind.NO_UPLINK, cut_uplink),
        Blow("loses its uplink", Kind.NO_UPLINK, cut_uplink, Hits.ALL_NODES),
    ),
    "guest": (
        Blow("hangs", Kind.GUEST_HUNG, hang_guest, Hits.GUEST),
        Blow("has a QEMU that stands still", Kind.QEMU_STOPPED, stop_qemu, Hits.GUEST),
    ),
    "ceph": (
        *3 * [Blow("loses Ceph", Kind.NO_CEPH, cut_ceph)],
        Blow("loses Ceph", Kind.NO_CEPH, cut_ceph, Hits.ALL_NODES),
        Blow("loses power, with its BMC", Kind.OFF, Lab.kill, takes_bmc=True),
        Blow("is cut off, with its BMC", Kind.UNHEARD, cut_off, takes_bmc=True),
        Blow("stands still, with its BMC", Kind.PAUSED, Lab.pause, takes_bmc=True),
    ),
    "detours": (
        Blow("dies", Kind.SWITCH_DEAD, Lab.cut_switch, Hits.FIRST_SWITCH),
        Blow("hangs", Kind.SWITCH_DEAD, partial(Lab.cut_switch, silent=True), Hits.FIRST_SWITCH),
    ),
}
NEED_CEPH = ("ceph", "detours")


def disarm(lab: Lab, observer: Observer) -> None:
    """A command that fails may still have been committed."""
    quorum = Circumstances(observer.snapshot()).quorum(observer.now())
    for node in quorum[:1]:
        span = Fault(Kind.DISARMED, CLUSTER, observer.now())
        observer.history.faults.append(span)
        print(f"; disarmed at {span.begin:.0f} s", end="", flush=True)
        with unless_off(lab, node):
            if lab.run(node, "inquest", "disarm").code == 0:
                span.victims = tuple(quorum)


def arm(lab: Lab, observer: Observer) -> None:
    if any(f.kind is Kind.DISARMED and f.end == math.inf for f in observer.history.faults):
        lab.must("n1", "inquest", "arm", "--anyway")
        note_ended(observer, Kind.DISARMED)


def strike(lab: Lab, blow: Blow, subjects: list[str], observer: Observer) -> None:
    begin = observer.now()
    for subject in subjects:
        if blow.hits is Hits.GUEST:
            strike_guest(lab, blow, subject, observer)
            continue
        entry = lab.record().nodes.get(subject)
        is_idle = entry and (entry.paused or not entry.running())
        # A storage or a switch port fails also for a node that does not notice it now.
        if is_idle and blow.kind not in (Kind.NO_UPLINK, Kind.NO_CEPH):
            if blow.kind not in NO_STORAGE or not (entry and entry.running()):
                continue
        if blow.takes_bmc:
            observer.history.faults.append(Fault(Kind.NO_BMC, subject, begin))
            guarding.bmc_is_gone(lab.name, subject).touch()
        fault = Fault(blow.kind, subject, begin)
        if blow.kind is Kind.GUESTS_KILLED:
            copies = hypervisor.copies(lab.record())
            fault.victims = tuple(guest for guest in copies if copies[guest] == (subject,))
        if blow.kind is Kind.OFF:
            observer.history.power_losses.append(PowerLoss(begin, subject, By.TORTURE))
        else:
            observer.history.faults.append(fault)
        with unless_off(lab, subject) if entry else nullcontext():
            blow.begin(lab, subject)
        if blow.kind in (Kind.DAEMON_KILLED, Kind.GUESTS_KILLED):
            fault.end = observer.now()


def strike_guest(lab: Lab, blow: Blow, guest: str, observer: Observer) -> None:
    """A monitor command may be refused, so the fault counts only if it has ended the ticks. It
    begins with the last of them."""
    if not observer.ticks(guest):
        return
    asked = observer.now()
    blow.begin(lab, guest)
    time.sleep(0.3)
    # A slow look may still bring the last tick from before the fault.
    if not all(observer.ticks(guest) for _ in range(2)):
        looks = observer.history.looks_between(guest, asked, math.inf)
        last = next(look for look in looks if look.count == looks[-1].count)
        kind = Kind.GUEST_HUNG if guest in observer.history.containers else blow.kind
        observer.history.faults.append(Fault(kind, guest, last.time))


def note_ended(observer: Observer, *kinds: Kind) -> None:
    now = observer.now()
    for fault in observer.history.faults:
        if fault.end == math.inf and fault.kind in kinds:
            fault.end = now


@contextmanager
def unless_off(lab: Lab, node: str) -> Iterator[None]:
    """A node may be switched off at any time, for what befell it before: then whatever is done to
    it fails, and is no longer needed."""
    try:
        yield
    except (LabError, OSError):
        eventually(lambda: not lab.record().nodes[node].running(), f"{node} is off", bound=5.0)


def mend(lab: Lab, observer: Observer) -> None:
    """All is whole again, and every daemon is there. A node that is off is booted when all is
    looked at."""
    mend_services(lab, observer)
    lab.heal_all()
    for node, entry in lab.record().nodes.items():
        with unless_off(lab, node):
            if entry.paused and entry.running():
                lab.resume(node)
            if lab.record().nodes[node].running():
                start_all(lab, node)
    of_chores = {Kind.MOVE, Kind.DISK_WORK, Kind.MAINTENANCE}
    note_ended(observer, *{*Kind} - of_chores - {Kind.GUEST_HUNG, Kind.BLOCKLISTED, Kind.DISARMED})


def mend_services(lab: Lab, observer: Observer) -> None:
    """On all nodes at once, so that none is better off than another meanwhile."""
    record = lab.record()
    on_switch(lab, *(f"link set to-{node} up" for node in record.nodes))
    note_ended(observer, Kind.NO_UPLINK)
    for node in record.nodes if record.plan.ceph else ():
        torture_ceph.set_rules(lab, node, torture_ceph.MENDED)
        guarding.bmc_is_gone(lab.name, node).unlink(missing_ok=True)
    note_ended(observer, Kind.NO_CEPH, Kind.NO_BMC)
    stopped = [
        pid
        for program in ("bindfs", hypervisor.QEMU, proxmox.CONTAINER_INIT)
        for node in record.nodes
        for pid in power.program_ids(record, node, program)
    ]
    for node in record.nodes:
        with unless_off(lab, node):
            mend_reads(lab, node)
    for pid in stopped:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGCONT)
    note_ended(observer, Kind.QEMU_STOPPED, *NO_STORAGE)


def wake_guests(lab: Lab, observer: Observer) -> None:
    """Needs the hypervisor, and may have to wait for a migration: call it until the guests tick."""
    for fault in observer.history.faults:
        if fault.kind is Kind.GUEST_HUNG and fault.end == math.inf:
            if not observer.ticks(fault.subject):
                tell_monitor(lab, fault.subject, UNMASK_INTERRUPTS)
            if observer.ticks(fault.subject):
                fault.end = observer.now()


def switch_off_blocked_nodes(lab: Lab, observer: Observer) -> None:
    """Only its next boot takes a node off Ceph's blocklist. One that has booted since its fault
    must do that without help."""
    truth, now = Circumstances(observer.snapshot()), observer.now()
    for cut in observer.standing_cuts():
        node, since = cut.subject, max(truth.history.ceph_whole, default=0.0)
        if not any(fault.kind is Kind.OFF for fault in truth.between([node], since, now)):
            observer.history.power_losses.append(PowerLoss(now, node, By.TORTURE))
            with unless_off(lab, node):
                lab.kill(node)


def start_notifiers(lab: Lab) -> None:
    """The boot of a lab's node starts none."""
    record = lab.record()
    for node in record.nodes:
        if not power.program_ids(record, node, "inquest-notifyd"):
            start_notifier(lab, node)


def start_all(lab: Lab, node: str) -> None:
    record = lab.record()
    hypervisor.send(record, node, hypervisor.daemon(record), signal.SIGCONT)
    if not power.program_ids(record, node, hypervisor.daemon(record)):
        hypervisor.start(record, node)
    guarding.start_services(record, node)
