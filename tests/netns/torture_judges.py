"""The three judges of `./dev torture`: Runs, No harm and Truth.

Pure: a history goes in, and a report comes out. Causes, reasons and bounds are those of the
simulator's judges (tests/sim/README.md), as far as the torture's faults can bring them about.
"""

from __future__ import annotations

import bisect
import itertools
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from enum import Enum

from torture_history import (
    Answer,
    By,
    Circumstances,
    Claim,
    Gap,
    History,
    Kind,
    Look,
    PowerLoss,
    Settings,
)

STEP = 0.25
#: An election, a guard's restart, two rounds of reports, and the start itself.
STARTING_TAKES = 15.0
#: The manual grants this beyond a device's timeout, and to a node that reports on itself.
ANSWERING_TAKES = 5.0
SWITCHING_TAKES = 1.0
PAUSE_AFTER_FAILED_FENCE = 10.0
#: The manual's wait for the guard or hypervisor of a node that a guest has migrated to.
TARGET_AWAITED = 60.0
#: The manual's wait, on Proxmox VE, for the last of a migrated guest's memory.
MEMORY_AWAITED = 30.0
#: A listing counts for 3 s and a member's report for 5 s; each is made once a second.
MAY_LAG = 10.0
#: The torture knows the time of a fault or of a last tick no better than this.
PRECISION = 2.0
#: An order that was given for a good reason may take effect so long after the reason has ended.
ORDER_TAKES = 15.0
#: From the start of a QEMU to its guest's first tick.
BIOS_TAKES = 10.0


class Downtime(Enum):
    WITHIN_BOUND = "within the bound"
    NO_QUORUM = "no quorum"
    NO_NODE_FITS = "no node fits"
    PERSONS_TURN = "a person's turn"
    NO_CAUSE = "without a cause"


class Reason(Enum):
    GUEST_KILLED = "the torture killed the guest"
    HOST_LOST_POWER = "its host lost power"
    HOST_ENDED = "its host was fenced or reset"
    CONDEMNED = "the host was silent for condemn_after"
    LEASE_ENDED = "the host's lease had to end"
    HOST_STOOD_STILL = "the host stood still"
    TARGET_UNFIT = "the target of its migration could not resume it for a minute"
    MEMORY_LOST = "a fault cut off the last of its migration"
    NONE = "without a reason"


@dataclass
class Report:
    violations: list[str] = field(default_factory=list)
    downtime: dict[Downtime, float] = field(default_factory=lambda: defaultdict(float))
    gaps: int = 0
    boots: Counter[Reason] = field(default_factory=Counter)
    hosts_ended: Counter[Reason] = field(default_factory=Counter)
    claims: int = 0
    unknown: int = 0
    alerts_due: int = 0

    def text(self) -> str:
        def rows(counts: Counter[Reason]) -> list[str]:
            return [f"  {count:7}    {reason.value}" for reason, count in counts.most_common()]

        return "\n".join(
            [
                f"runs: judged {self.gaps} gaps; downtime by cause:",
                *(f"  {self.downtime[cause]:7.1f} s  {cause.value}" for cause in Downtime),
                f"no-harm: judged {self.boots.total()} new boots of guests",
                *rows(self.boots),
                f"no-harm: judged {self.hosts_ended.total()} hosts that were fenced or reset",
                *rows(self.hosts_ended),
                f"truth: judged {self.claims} claims and {self.alerts_due} due alerts; "
                f"{self.unknown} more said unknown or stopping",
            ]
        )


def judge(history: History) -> Report:
    report, truth = Report(), Circumstances(history)
    gaps = {guest: history.gaps(guest) for guest in history.looks}
    for outage in itertools.chain(*gaps.values()):
        judge_gap(truth, outage, report)
        judge_boots(truth, outage, report)
    for loss in history.power_losses:
        if loss.by is not By.TORTURE:
            judge_power_loss(truth, loss, report)
    alerts_due: set[tuple[str, Gap]] = set()
    for answer in history.answers:
        for claim in answer.claims:
            gap = last_gap(gaps[claim.guest], answer.time + PRECISION)
            judge_claim(history, answer, claim, gap, report)
            # The alert ends when QEMU runs, before the first tick; judge_claim judges that claim.
            if gap and claim.state != "running" and is_alert_due(truth, answer, gap):
                alerts_due.add((answer.node, gap))
                judge_alert(answer, claim, gap, report)
    report.alerts_due = len(alerts_due)
    return report


# -- Runs


def judge_gap(truth: Circumstances, gap: Gap, report: Report) -> None:
    """The judge restarts the bound after a cause, and after each action that changes a
    node or the quorum."""
    report.gaps += 1
    deeds = deeds_during(truth, gap)
    since, bound, is_late, time = gap.begin, 0.0, False, gap.begin
    while time < gap.end:
        claim = ledger_claim(truth, gap.guest, time)
        owner = claim.owner if claim else gap.host
        booked = cause(truth, gap.guest, owner, time)
        if booked or any(time - STEP < deed <= time for deed in deeds):
            since, bound, is_late = time, 0.0, False
        pause = restart_pause(truth, gap, time) + target_wait(truth, gap.guest, owner, time)
        pause += MEMORY_AWAITED if is_memory_cut_off(truth, gap, owner) else 0.0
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
        if fault.subject in history.nodes:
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
        and history.looks_between(gap.guest, fault.begin, fault.begin)[0].host == fault.subject
    ]
    if len(kills) < 2 or gap.begin - max(kills) > PRECISION:
        return 0.0
    return min(30.0 * 2 ** (len(kills) - 2), 300.0)


def target_wait(truth: Circumstances, guest: str, owner: str, time: float) -> float:
    """A guest that has migrated waits for its target, since a start elsewhere would boot it."""
    copies = truth.copies(guest, time)
    is_waiting = len(copies) == 1 and copies[0] != owner
    return TARGET_AWAITED if is_waiting and not truth.can_start_guests(copies[0], time) else 0.0


def ledger_claim(truth: Circumstances, guest: str, time: float) -> Claim | None:
    answer = truth.last_answer(time)
    return next((one for one in answer.claims if one.guest == guest), None) if answer else None


def is_memory_cut_off(truth: Circumstances, gap: Gap, target: str) -> bool:
    """On Proxmox VE the source ends its copy before the target has all of the guest's memory."""
    history = truth.history
    if not history.corosync_switch or target not in targets_reached(truth, gap):
        return False
    kinds = (Kind.OFF, Kind.UNHEARD, Kind.DEAF, Kind.LOSSY, Kind.SWITCH_DEAD)
    subjects = [gap.host, target, history.corosync_switch]
    faults = truth.between(subjects, gap.begin - PRECISION, gap.begin + STARTING_TAKES)
    return any(fault.kind in kinds for fault in faults)


def cause(truth: Circumstances, guest: str, owner: str, time: float) -> Downtime | None:
    """The lab's power strip always works and its cluster stays armed, so the simulator's causes
    "no level can fence" and "disarmed" are never true here."""
    # libvirt saves and loads the memory of a snapshot while the guest stands still.
    if truth.has(guest, time, Kind.REVERT):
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
    claim = ledger_claim(truth, guest, time)
    if claim and claim.has_unsettled_disks and truth.has(guest, time, Kind.DISK_WORK):
        return Downtime.PERSONS_TURN
    has_place = any(fits(truth, guest, node, time) for node in quorum)
    return None if has_place else Downtime.NO_NODE_FITS


def fits(truth: Circumstances, guest: str, node: str, time: float) -> bool:
    is_closed = truth.has(node, time, Kind.MAINTENANCE) or truth.is_full(node, guest, time)
    return truth.can_start_guests(node, time) and not is_closed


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
    bound += max(started + settings.boot_grace - since, 0)
    # A node that is heard may be asked to run the device, although it cannot follow the ledger.
    if any(not truth.is_silent(n, time) and n not in truth.quorum(time) for n in others):
        bound += settings.device_timeout + ANSWERING_TAKES + PAUSE_AFTER_FAILED_FENCE
    return bound


def daemon_started(truth: Circumstances, node: str, time: float) -> float:
    """The history begins at 0, just after all daemons have started."""
    starts = (
        fault.end
        for fault in truth.between([node], 0, time)
        if fault.kind in (Kind.OFF, Kind.DAEMON_KILLED) and fault.end <= time
    )
    return max(starts, default=0.0)


# -- No harm


def judge_boots(truth: Circumstances, gap: Gap, report: Report) -> None:
    """Each boot needs a reason of its own, also one that ended between two looks."""
    if not gap.after or gap.after.boot == gap.before.boot:
        return
    boots = gap.after.boot - gap.before.boot
    hosts = [gap.host, *targets_reached(truth, gap)] if boots == 1 else truth.history.nodes
    reasons = [reason for host in hosts for reason in reasons_to_end(truth, host, gap)]
    if not reasons and any(was_given_up(truth, node, gap) for node in targets_reached(truth, gap)):
        reasons = [Reason.TARGET_UNFIT]
    has_waited = gap.end - gap.begin >= MEMORY_AWAITED
    if not reasons and has_waited and any(is_memory_cut_off(truth, gap, node) for node in hosts):
        reasons = [Reason.MEMORY_LOST]
    report.boots.update((reasons + boots * [Reason.NONE])[:boots])
    if len(reasons) < boots:
        report.violations.append(
            f"no-harm: {gap.guest} ended on {gap.host} at {gap.begin:.0f} s, and its boot "
            f"{gap.after.boot} has no reason"
        )


def was_given_up(truth: Circumstances, target: str, gap: Gap) -> bool:
    def is_unfit(time: float) -> bool:
        return not truth.can_start_guests(target, time)

    return truth.lasted(is_unfit, TARGET_AWAITED - PRECISION, gap.begin, gap.end)


def reasons_to_end(truth: Circumstances, host: str, gap: Gap) -> list[Reason]:
    assert gap.after
    begin, end = gap.begin - PRECISION, gap.after.time
    reasons = [
        Reason.GUEST_KILLED
        for fault in truth.between([host], begin, end)
        if fault.kind is Kind.GUESTS_KILLED
    ]
    # judge_power_loss() judges the fence or the reset itself.
    reasons += [
        Reason.HOST_LOST_POWER if loss.by is By.TORTURE else Reason.HOST_ENDED
        for loss in truth.history.power_losses
        if loss.node == host and begin <= loss.time <= end
    ]
    if reasons:
        return reasons
    # A paused host ends its guests only when it goes on, so any moment of the gap counts.
    lost = reason_to_lose_lease(truth, host, gap.begin - ORDER_TAKES, end)
    return [lost] if lost else []


def reason_to_lose_lease(
    truth: Circumstances, node: str, begin: float, end: float
) -> Reason | None:
    settings = truth.history.settings

    def has_no_grants(time: float) -> bool:
        return not truth.can_renew_lease(node, time)

    def is_silent(time: float) -> bool:
        return truth.is_silent(node, time)

    def can_be_condemned(time: float) -> bool:
        return is_silent(time) and any(truth.can_renew_lease(n, time) for n in truth.history.nodes)

    if truth.lasted(can_be_condemned, 0, begin, end) and truth.lasted(
        is_silent, settings.condemn_after - PRECISION, begin, end
    ):
        return Reason.CONDEMNED
    if truth.lasted(has_no_grants, settings.lease - PRECISION, begin, end):
        return Reason.LEASE_ENDED
    return None


def targets_reached(truth: Circumstances, gap: Gap) -> list[str]:
    """The nodes to which the guest may have migrated with its last tick. A guest that has ticked on
    after its target was lost has not."""
    begin = gap.begin - PRECISION
    looks = truth.history.looks_between(gap.guest, begin, gap.begin + PRECISION)
    # Both copies may have existed only between two looks.
    targets = {
        node
        for look, following in zip(looks, [*looks[1:], looks[-1]], strict=True)
        if gap.host in look.copies
        for node in look.copies + following.copies
    }
    return [node for node in sorted(targets - {gap.host}) if truth.is_connected(node, begin)]


def judge_power_loss(truth: Circumstances, loss: PowerLoss, report: Report) -> None:
    is_fence = loss.by is By.FENCE
    reason = reason_to_fence(truth, loss) if is_fence else reason_to_reset(truth, loss)
    report.hosts_ended[reason or Reason.NONE] += 1
    if not reason:
        deed = "was switched off" if is_fence else "was reset by its watchdog"
        report.violations.append(
            f"no-harm: {loss.node} {deed} at {loss.time:.0f} s without a reason"
        )


def reason_to_fence(truth: Circumstances, loss: PowerLoss) -> Reason | None:
    begin, end = loss.time - ORDER_TAKES, loss.time - STEP
    # The order against a boot that was seen off may hit the next boot before that is heard.
    if any(fault.kind is Kind.OFF for fault in truth.between([loss.node], begin, end)):
        return Reason.HOST_LOST_POWER
    return reason_to_lose_lease(truth, loss.node, begin, end)


def reason_to_reset(truth: Circumstances, loss: PowerLoss) -> Reason | None:
    history, node = truth.history, loss.node
    begin, end = loss.time - history.settings.watchdog, loss.time - STEP
    feed_limit = history.settings.feed_limit - PRECISION
    if truth.lasted(lambda time: truth.has(node, time, Kind.PAUSED), feed_limit, begin, end):
        return Reason.HOST_STOOD_STILL
    had_vm = any(
        look.host == node for g in history.looks for look in history.looks_between(g, begin, end)
    ) or any(
        claim.owner == node
        for answer in history.answers
        if begin <= answer.time <= end
        for claim in answer.claims
    )
    return reason_to_lose_lease(truth, node, begin, end) if had_vm else None


# -- Truth


def last_gap(gaps: list[Gap], time: float) -> Gap | None:
    begun = bisect.bisect_right(gaps, time, key=lambda gap: gap.begin)
    return gaps[begun - 1] if begun else None


def judge_claim(
    history: History, answer: Answer, claim: Claim, gap: Gap | None, report: Report
) -> None:
    # A guest that is stopping may or may not tick.
    if claim.state in ("unknown", "stopping"):
        report.unknown += 1
        return
    since = answer.asked - MAY_LAG
    looks = history.looks_between(claim.guest, since, answer.time)
    if not looks or looks[0].time > since or looks[-1].time < answer.time:
        return  # the looks do not cover it yet, or began too late
    report.claims += 1
    ticked = [
        (before.host, after.host)
        for before, after in itertools.pairwise(looks)
        if (after.boot, after.count) > (before.boot, before.count)
    ]
    is_reverted = history.is_reverted(claim.guest, since, answer.time)
    if claim.state == "running":
        is_true = any(claim.owner in hosts or not claim.owner for hosts in ticked)
        is_true = is_true or (gap is not None and is_booting(claim, gap, looks[-1]))
        # The guard shows no pause that libvirt makes and ends by itself.
        is_true = is_true or (is_reverted and any(claim.owner in look.copies for look in looks))
    else:
        was_down = is_reverted or (gap is not None and gap.end >= since)
        # The new owner of a migrated guest is `starting` until it has looked.
        is_true = was_down or len({look.host for look in looks}) > 1
    if not is_true:
        report.violations.append(
            f"truth: {answer.node} showed {claim.guest} as {claim.state} on "
            f"{claim.owner or 'no node'} at {answer.time:.0f} s, and the disk has contradicted "
            f"that for {MAY_LAG:.0f} s"
        )


def is_booting(claim: Claim, gap: Gap, look: Look) -> bool:
    """The owner has a QEMU, and the guest's next boot ticks soon, or may still do so."""
    is_new = gap.after is None or gap.after.boot > gap.before.boot
    # The gap's end is computed from a later count, and may lie before a look that saw no tick.
    is_open = gap.after is None or look.time <= gap.after.time
    return is_new and is_open and claim.owner in look.copies and gap.end - look.time <= BIOS_TAKES


def alert_bound(settings: Settings) -> float:
    """The manual's bound for one fence device, and the time in which a node learns of an outage."""
    detection = settings.condemn_after + max(settings.boot_grace, settings.lease + ANSWERING_TAKES)
    return detection + settings.device_timeout + ANSWERING_TAKES + 60 + MAY_LAG + PRECISION


def is_alert_due(truth: Circumstances, answer: Answer, gap: Gap) -> bool:
    """A daemon measures from its own start, and not while it stands still."""
    bound = alert_bound(truth.history.settings)
    if answer.time > gap.end or answer.asked - gap.begin <= bound:
        return False
    faults = truth.between([answer.node], answer.asked - bound, answer.time)
    return not any(fault.kind in (Kind.OFF, Kind.PAUSED, Kind.DAEMON_KILLED) for fault in faults)


def judge_alert(answer: Answer, claim: Claim, gap: Gap, report: Report) -> None:
    fact = f"truth: {gap.guest} had been down for {answer.asked - gap.begin:.0f} s"
    if not claim.has_alerted:
        report.violations.append(f"{fact}, and {answer.node} had raised no alert")
    elif answer.is_well:
        report.violations.append(f"{fact}, and `inquest status` on {answer.node} exited with 0")
