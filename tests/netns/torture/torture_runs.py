"""The judge `runs`: a guest that does not serve has a true cause, or is within its bound.

A guest serves while it ticks, which takes its processor and its disk, and its host has the uplink.
"""

from __future__ import annotations

import itertools

from torture_bounds import (
    ANSWERING_TAKES,
    ASKING_CEPH_TAKES,
    CONTAINER_RETURNS,
    DETOUR_TAKES,
    MAY_LAG,
    MEMORY_AWAITED,
    MIGRATION_TAKES,
    MOVE_PAUSE,
    ORPHAN_LASTS,
    PAUSE_AFTER_FAILED_FENCE,
    PRECISION,
    STARTING_TAKES,
    STEP,
    SWITCH_REBOOT_MIN,
    SWITCHING_TAKES,
    TARGET_AWAITED,
    UPLINK_RESTART_AFTER,
    UPLINK_TIMEOUT,
    WATCH_LASTS,
)
from torture_circumstances import Circumstances
from torture_harm import is_memory_cut_off
from torture_history import CLUSTER, By, Fault, Gap, Kind
from torture_remedies import (
    can_migrate,
    health_restarts,
    may_have_begun,
    remedy_takes,
    why_no_remedy,
    why_uplink_stays_lost,
)
from torture_report import Downtime, Report
from torture_wishes import order_wait


def judge_gap(truth: Circumstances, gap: Gap, report: Report) -> None:
    """The judge restarts the bound after a cause, and after each action that changes a
    node or the quorum."""
    report.gaps += 1
    deeds = deeds_during(truth, gap)
    since, bound, is_late, time = gap.begin, 0.0, False, gap.begin
    while time < gap.end:
        claim = truth.ledger_claim(gap.guest, time)
        owner = claim.owner if claim else gap.host
        booked = cause(truth, gap.guest, owner, time)
        if booked or any(time - STEP < deed <= time for deed in deeds):
            since, bound, is_late = time, 0.0, False
        pause = restart_pause(truth, gap, time) + target_wait(truth, gap.guest, owner, time)
        pause += MEMORY_AWAITED if is_memory_cut_off(truth, gap, owner) else 0.0
        pause += remedy_takes(truth, gap.guest, owner, since, time)
        pause += fencing_wait(truth, gap.guest, owner, time)
        pause += order_wait(truth, gap.guest, since, time)
        bound = max(bound, pause + outage_bound(truth, owner, since, time))
        if not is_late and time - since > bound:
            is_late = True
            report.violations.append(
                f"runs: {gap.guest} was down for over {bound:.0f} s without a cause, from "
                f"{since:.0f} s on; its owner was {owner or 'no node'}"
            )
        booked = booked or (Downtime.NO_CAUSE if is_late else Downtime.WITHIN_BOUND)
        report.downtime[booked] += min(STEP, gap.end - time)
        time += STEP


def judge_detour(truth: Circumstances, gap: Gap, report: Report) -> None:
    """With detours, a dead switch that is the only fault costs a short pause at most."""
    history = truth.history
    begin = max((at for at in history.ceph_whole if at <= gap.begin), default=0.0)
    subjects = [*history.nodes, *history.switches, gap.guest, CLUSTER]
    faults = truth.between(subjects, begin, gap.end)
    if not history.has_detours or [fault.kind for fault in faults] != [Kind.SWITCH_DEAD]:
        return
    if gap.end - gap.begin > DETOUR_TAKES + PRECISION:
        report.violations.append(
            f"runs: {gap.guest} paused for {gap.end - gap.begin:.0f} s from {gap.begin:.0f} s on, "
            f"although only {faults[0].subject} had failed"
        )


def judge_lost_uplinks(truth: Circumstances, guest: str, begin: float, report: Report) -> None:
    """Books the time in which the guest ticks, and serves nobody."""
    history = truth.history
    for loss in (one for one in truth.faults if one.kind is Kind.NO_UPLINK and one.end >= begin):
        # Another fault or a cancel can make the first try fail, and the second one waits.
        others = truth.between([*history.nodes, *history.switches, guest], loss.begin, loss.end)
        live = UPLINK_TIMEOUT + MAY_LAG + MIGRATION_TAKES
        live += MOVE_PAUSE if any(fault.kind is not Kind.NO_UPLINK for fault in others) else 0
        since, bound, was_late = loss.begin, live, False
        for look, after in itertools.pairwise(history.looks_between(guest, loss.begin, loss.end)):
            if look.host != loss.subject or look.count == after.count or look.time < loss.begin:
                since = after.time
                continue
            why = why_uplink_stays_lost(truth, guest, look.host, look.time)
            since = after.time if why else since
            if not can_migrate(truth, guest, look.host, look.time):
                bound = live + UPLINK_RESTART_AFTER
            is_late = look.time - since > bound
            if is_late and not was_late:
                was_late = True
                report.violations.append(
                    f"runs: {guest} stayed on {look.host} without an uplink for over "
                    f"{bound:.0f} s, from {since:.0f} s on"
                )
            booked = why or (Downtime.NO_CAUSE if is_late else Downtime.WITHIN_BOUND)
            report.downtime[booked] += after.time - look.time


def fencing_wait(truth: Circumstances, guest: str, owner: str, time: float) -> float:
    """Without a BMC, Ceph's blocklist frees only the guests on Ceph; the watchdog frees all."""
    history = truth.history
    if not truth.has(owner, time, Kind.NO_BMC):
        return 0.0
    return ANSWERING_TAKES if guest in history.on_ceph else history.settings.self_wait


def deeds_during(truth: Circumstances, gap: Gap) -> list[float]:
    history = truth.history
    times = [time for time, _ in history.boots + history.releases]
    times += [loss.time for loss in history.power_losses if loss.by is By.TORTURE]
    for fault in history.faults:
        is_own = fault.subject == gap.guest and fault.kind in (Kind.GUEST_HUNG, Kind.QEMU_STOPPED)
        if is_own or (fault.subject in history.nodes and fault.kind is not Kind.NO_UPLINK):
            times += [fault.begin, fault.end]
    return [time for time in times if gap.begin <= time <= gap.end]


def restart_pause(truth: Circumstances, gap: Gap, time: float) -> float:
    """A guest that fails again within its window rests for 30 s, doubled with each further time.
    A guest that is killed before its first tick fails again within one gap."""
    history = truth.history
    earliest = gap.begin - history.settings.restart_window - PRECISION
    kills = [
        fault.begin
        for fault in history.faults
        if fault.kind is Kind.GUESTS_KILLED
        and earliest <= fault.begin <= max(time, gap.begin + PRECISION)
        and (
            gap.guest in fault.victims
            or history.look_at(gap.guest, fault.begin).host == fault.subject
        )
    ]
    kills += health_restarts(truth, gap.guest, earliest, time)
    if len(kills) < 2 or gap.begin - max(kills) > PRECISION:
        return 0.0
    return min(30.0 * 2 ** (len(kills) - 2), 300.0)


def target_wait(truth: Circumstances, guest: str, owner: str, time: float) -> float:
    """A guest that has migrated waits for its target, since a start elsewhere would boot it."""
    if guest in truth.history.containers:
        return CONTAINER_RETURNS if truth.has(guest, time, Kind.MOVE) else 0.0
    copies = truth.copies(guest, time)
    is_waiting = len(copies) == 1 and copies[0] != owner
    return TARGET_AWAITED if is_waiting and not truth.can_start_guests(copies[0], time) else 0.0


def cause(truth: Circumstances, guest: str, owner: str, time: float) -> Downtime | None:
    # libvirt saves and loads the memory of a snapshot while the guest stands still.
    if truth.has(guest, time, Kind.REVERT):
        return Downtime.PERSONS_TURN
    # The judge of the week bounds these.
    if truth.has(guest, time, Kind.BUTTONS, Kind.HALT):
        return Downtime.PERSONS_TURN
    quorum = truth.quorum(time)
    if not quorum:
        return Downtime.NO_QUORUM
    if all(truth.lacks_disk(node, guest, time) for node in quorum):
        return Downtime.NO_BETTER_NODE
    if truth.has(CLUSTER, time, Kind.DISARMED) and needs_recovery(truth, guest, owner, time):
        return Downtime.DISARMED
    # Only a release or a receipt takes a VM from an owner that has its lease.
    if owner not in quorum:
        is_stuck = truth.can_renew_lease(owner, time)
    else:
        is_stuck = truth.has(owner, time, Kind.NO_GUARD) or (
            truth.has(owner, time, Kind.NO_HYPERVISOR) and may_have_begun(truth, guest, owner, time)
        )
    if is_stuck or truth.is_rightly_held(owner, time):
        return Downtime.PERSONS_TURN
    # Only the node of an interrupted block job, or a person, can tell which disks are whole.
    if truth.has_unsettled_disks(guest, time):
        return Downtime.PERSONS_TURN
    if owner in quorum and (why := why_no_remedy(truth, guest, owner, time)):
        return why
    if not any(truth.fits(guest, node, time) for node in quorum):
        return Downtime.NO_NODE_FITS
    if truth.awaits_ceph(owner, guest, time):
        return Downtime.CEPH_SETTLES
    if may_still_send(truth, guest, owner, time):
        return Downtime.LAST_WRITES
    return Downtime.DEAD_WATCH if has_dead_watch(truth, guest, time) else None


def has_dead_watch(truth: Circumstances, guest: str, time: float) -> bool:
    if guest not in truth.history.on_ceph or truth.copies(guest, time):
        return False
    faults = truth.between(truth.history.nodes, time - WATCH_LASTS, time)
    return any(f.kind is Kind.GUESTS_KILLED and leaves_watch(truth, guest, f) for f in faults)


def leaves_watch(truth: Circumstances, guest: str, kill: Fault) -> bool:
    """The killed QEMU had hardly run the guest, or its node could not ask Ceph around that time."""
    node, begin, end = kill.subject, kill.begin - ASKING_CEPH_TAKES, kill.end + ASKING_CEPH_TAKES
    looks = truth.history.looks_between(guest, begin, kill.begin)
    looks = [look for look in looks if look.time <= kill.begin]
    if guest not in kill.victims and node not in truth.copies(guest, kill.begin):
        return False
    blinding = (Kind.NO_GUARD, Kind.NO_HYPERVISOR)
    return (
        any((look.host, look.boot) != (node, looks[0].boot) for look in looks)
        or any(fault.kind in blinding for fault in truth.between([node], begin, end))
        or any(truth.may_lack_disk(node, guest, time) for time in (begin, kill.begin, end))
    )


def may_still_send(truth: Circumstances, guest: str, owner: str, time: float) -> bool:
    """A QEMU of the guest has ended on this living node while an OSD was out of reach."""
    history = truth.history
    if history.settings.resets_sockets or guest not in history.on_ceph or truth.copies(guest, time):
        return False
    looks = history.looks_between(guest, time - ORPHAN_LASTS, time)
    ended = max((look.time for look in looks if owner in look.copies), default=None)
    if ended is None or any(f.kind is Kind.OFF for f in truth.between([owner], ended, time)):
        return False
    is_silent = not truth.is_connected(owner, time)
    return not is_silent and truth.ceph_members(ended) != history.nodes


def needs_recovery(truth: Circumstances, guest: str, owner: str, time: float) -> bool:
    """A disarmed cluster still restarts a guest that has crashed on a sound host."""
    is_hung = truth.has(guest, time, Kind.GUEST_HUNG)
    return is_hung or owner not in truth.quorum(time) or truth.lacks_disk(owner, guest, time)


def outage_bound(truth: Circumstances, owner: str, since: float, time: float) -> float:
    """For an outage that counts from `since`."""
    history, settings = truth.history, truth.history.settings
    if not owner or truth.is_connected(owner, time):
        return STARTING_TAKES
    bound = STARTING_TAKES + settings.condemn_after + settings.restart_grace + SWITCHING_TAKES
    # An owner that is heard is condemned only when its lease must be over.
    if not truth.is_silent(owner, time):
        bound += settings.lease + settings.watchdog + ANSWERING_TAKES
    others = [node for node in history.nodes if node != owner]
    started = max(daemon_started(truth, node, time) for node in others)
    # The strip's "off" ends the wait for a late port.
    if not truth.is_seen_off(owner, time):
        started = max(started, quorum_returned(truth, owner, time))
    bound += max(started + settings.boot_grace - since, 0)
    # A node that is heard may be asked to run the device, although it cannot follow the ledger.
    if any(not truth.is_silent(n, time) and n not in truth.quorum(time) for n in others):
        bound += settings.device_timeout + ANSWERING_TAKES + PAUSE_AFTER_FAILED_FENCE
    return bound


def quorum_returned(truth: Circumstances, owner: str, time: float) -> float:
    """When a long loss of quorum last ended without that node; 0 if none did."""
    history = truth.history
    ends = (
        fault.end
        for fault in truth.between([*history.nodes, *history.switches], 0, time)
        if fault.begin + SWITCH_REBOOT_MIN < fault.end <= time
        and not truth.quorum(fault.end - STEP)
        and not truth.is_connected(owner, fault.end + STEP)
    )
    return max(ends, default=0.0)


def daemon_started(truth: Circumstances, node: str, time: float) -> float:
    """The history begins at 0, just after all daemons have started."""
    starts = (
        fault.end
        for fault in truth.between([node], 0, time)
        if fault.kind in (Kind.OFF, Kind.DAEMON_KILLED) and fault.end <= time
    )
    return max(starts, default=0.0)
