"""The judge `runs`: a guest that does not tick has a true cause, or is within its bound."""

from __future__ import annotations

from torture_bounds import (
    ANSWERING_TAKES,
    MEMORY_AWAITED,
    PAUSE_AFTER_FAILED_FENCE,
    PRECISION,
    STARTING_TAKES,
    STEP,
    SWITCH_REBOOT_MIN,
    SWITCHING_TAKES,
    TARGET_AWAITED,
)
from torture_circumstances import Circumstances
from torture_harm import is_memory_cut_off
from torture_history import By, Gap, Kind
from torture_remedies import health_restarts, remedy_takes, why_no_remedy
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
    copies = truth.copies(guest, time)
    is_waiting = len(copies) == 1 and copies[0] != owner
    return TARGET_AWAITED if is_waiting and not truth.can_start_guests(copies[0], time) else 0.0


def cause(truth: Circumstances, guest: str, owner: str, time: float) -> Downtime | None:
    """The lab's power strip always works and its cluster stays armed, so the simulator's causes
    "no level can fence" and "disarmed" are never true here."""
    # libvirt saves and loads the memory of a snapshot while the guest stands still.
    if truth.has(guest, time, Kind.REVERT):
        return Downtime.PERSONS_TURN
    # The judge of the week bounds these.
    if truth.has(guest, time, Kind.BUTTONS, Kind.HALT):
        return Downtime.PERSONS_TURN
    quorum = truth.quorum(time)
    if not quorum:
        return Downtime.NO_QUORUM
    unfit = [node for node in quorum if truth.has(node, time, Kind.NO_GUARD, Kind.NO_HYPERVISOR)]
    # Only a release or a receipt takes a VM from an owner that has its lease.
    is_stuck = owner in unfit or (owner not in quorum and truth.can_renew_lease(owner, time))
    if is_stuck or truth.is_rightly_held(owner, time):
        return Downtime.PERSONS_TURN
    # Only the node of an interrupted block job, or a person, can tell which disks are whole.
    if truth.has_unsettled_disks(guest, time):
        return Downtime.PERSONS_TURN
    if owner in quorum and (why := why_no_remedy(truth, guest, owner, time)):
        return why
    has_place = any(truth.fits(guest, node, time) for node in quorum)
    return None if has_place else Downtime.NO_NODE_FITS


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
    if not truth.has(owner, time, Kind.OFF):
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
