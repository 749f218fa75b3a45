"""The judge `truth`: the nodes' answers agree with the disks, and due alerts are raised."""

from __future__ import annotations

import bisect
import itertools

from torture_bounds import (
    BIOS_TAKES,
    CEPH_READ_LEASE,
    MAY_LAG,
    PRECISION,
    PROBING_TAKES,
    QEMU_SILENT_AFTER,
    STARTING_TAKES,
    STEP,
    UPLINK_TIMEOUT,
    alert_bound,
)
from torture_circumstances import Circumstances
from torture_history import NO_STORAGE, Answer, Claim, Gap, Kind, Look
from torture_report import Report


def last_gap(gaps: list[Gap], time: float) -> Gap | None:
    begun = bisect.bisect_right(gaps, time, key=lambda gap: gap.begin)
    return gaps[begun - 1] if begun else None


def judge_claim(
    truth: Circumstances, answer: Answer, claim: Claim, gaps: list[Gap], report: Report
) -> None:
    history = truth.history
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
    report.unknown += claim.state in ("unknown", "stopping")
    if claim.state == "unknown":
        is_true = may_not_know(truth, answer, claim, looks)
    elif claim.state == "stopping":
        # A guest ticks on while it shuts down, and these take no time for that.
        around = history.looks_between(claim.guest, since, answer.time + MAY_LAG)
        is_true = len({(look.boot, look.copies) for look in around}) > 1
        is_true = is_true or around[-1].time < answer.time + MAY_LAG
        is_true = is_true or may_not_know(truth, answer, claim, looks)
        is_true = is_true or ignores_button(truth, claim.guest, since, answer.time)
    elif claim.state == "running":
        is_true = any(claim.owner in hosts or not claim.owner for hosts in ticked)
        gap = last_gap(gaps, answer.time)
        is_true = is_true or (gap is not None and is_booting(claim, gap, looks[-1]))
        is_true = is_true or is_boot_broken_off(truth, answer, claim, looks)
        # The guard shows no pause that libvirt makes and ends by itself.
        is_true = is_true or (is_reverted and any(claim.owner in look.copies for look in looks))
        is_true = is_true or runs_without_ticks(truth, answer, claim)
    else:
        gap = last_gap(gaps, answer.time + PRECISION)
        was_down = is_reverted or (gap is not None and gap.end >= since)
        # The new owner of a migrated guest is `starting` until it has looked.
        is_true = was_down or len({look.host for look in looks}) > 1
    if not is_true:
        report.violations.append(
            f"truth: {answer.node} showed {claim.guest} as {claim.state} on "
            f"{claim.owner or 'no node'} at {answer.time:.0f} s, and the disk has contradicted "
            f"that for {MAY_LAG:.0f} s"
        )


def ignores_button(truth: Circumstances, guest: str, begin: float, end: float) -> bool:
    """A hung container uses up its shutdown timeout."""
    faults = truth.between([guest], begin, end)
    return guest in truth.history.containers and any(f.kind is Kind.GUEST_HUNG for f in faults)


def may_not_know(truth: Circumstances, answer: Answer, claim: Claim, looks: list[Look]) -> bool:
    """The guest has just changed, or a fault has stood between it and the node that answers."""
    if len({(look.boot, look.copies) for look in looks}) > 1:
        return True
    since = answer.asked - MAY_LAG - STARTING_TAKES
    subjects = {claim.guest, answer.node, *(looks[0].copies or [claim.owner])}
    harmless = (Kind.NO_UPLINK, Kind.NO_BMC, Kind.GUEST_HUNG, Kind.MAINTENANCE, Kind.CARD_STUCK)
    if any(fault.kind not in harmless for fault in truth.between(subjects, since, answer.time)):
        return True
    return any(
        not {answer.node, *look.copies} <= {*truth.quorum(look.time)}
        or not truth.can_start_guests(look.host, look.time)
        or truth.may_lack_disk(look.host, claim.guest, look.time)
        for look in truth.history.looks_between(claim.guest, since, answer.time)
    )


def runs_without_ticks(truth: Circumstances, answer: Answer, claim: Claim) -> bool:
    """A QEMU is `running` while its guest hangs or waits for its disk; judge_findings() asks for
    the finding. A QEMU that stands still is `running` only until it counts as silent."""
    since = answer.asked - MAY_LAG
    looks = truth.history.looks_between(claim.guest, since, answer.time)
    hosts = {look.host for look in looks if look.host and claim.owner in ("", *look.copies)}
    own = truth.between([claim.guest], since, answer.time)
    stops = [fault for fault in own if fault.kind is Kind.QEMU_STOPPED]
    is_silent = any(f.begin + QEMU_SILENT_AFTER < since and f.end > answer.time for f in stops)
    if is_silent and not is_monitor_busy(truth, claim.guest, since):
        return False
    lacks_disk = any(truth.may_lack_disk(n, claim.guest, one.time) for n in hosts for one in looks)
    lacks_disk = lacks_disk and not is_paused_by_errors(truth, answer, claim)
    is_hung = any(fault.kind is Kind.GUEST_HUNG for fault in own)
    return bool(hosts) and (bool(stops) or is_hung or lacks_disk)


def is_monitor_busy(truth: Circumstances, guest: str, time: float) -> bool:
    """By a migration or a block job. The manual calls no QEMU silent during those."""
    host = truth.history.look_at(guest, time).host
    moves = truth.between([guest], time, time)
    return (
        any(move.kind is Kind.MOVE and move.target != host for move in moves)
        or truth.has(host, time, Kind.MAINTENANCE, Kind.NO_UPLINK, Kind.STORAGE_HANGS, Kind.NO_CEPH)
        or truth.has_unsettled_disks(guest, time)
    )


def is_paused_by_errors(truth: Circumstances, answer: Answer, claim: Claim) -> bool:
    """It was `paused` under the same storage fault. A try to resume it does not make it run."""
    since = answer.asked - MAY_LAG
    faults = truth.between([claim.owner], answer.time, answer.time)
    begin = min((fault.begin for fault in faults if fault.kind in NO_STORAGE), default=since)
    if truth.has(claim.guest, begin, Kind.MOVE) or truth.has(claim.owner, begin, Kind.MAINTENANCE):
        return False  # the end of a migration pauses it too
    earlier = (one for one in truth.history.answers if begin + MAY_LAG < one.time < answer.asked)
    states = {(c.guest, c.owner, c.state) for one in earlier for c in one.claims}
    return (claim.guest, claim.owner, "paused") in states


def judge_findings(truth: Circumstances, answer: Answer, claim: Claim, report: Report) -> None:
    """Reports are always on: also a fault of all nodes has its finding."""
    storage_timeout = truth.history.settings.storage_timeout + PROBING_TAKES
    is_on_ceph = claim.guest in truth.history.on_ceph
    # The node's own OSDs answer reads until their leases end.
    storage_timeout += CEPH_READ_LEASE if is_on_ceph else 0.0
    losses = (Kind.NO_CEPH,) if is_on_ceph else NO_STORAGE
    for finding, subject, kinds, timeout in (
        ("storage-lost", claim.owner, losses, storage_timeout),
        ("no-uplink", claim.owner, (Kind.NO_UPLINK,), UPLINK_TIMEOUT),
        ("qemu-silent", claim.guest, (Kind.QEMU_STOPPED,), QEMU_SILENT_AFTER),
    ):
        since = answer.asked - timeout - MAY_LAG
        faults = truth.between([subject], since, answer.time)
        until = answer.time + PRECISION
        lasts = any(f.kind in kinds and f.begin <= since and f.end > until for f in faults)
        if not lasts or claim.findings is None or not can_tell(truth, answer, claim, since):
            continue
        looks = truth.history.looks_between(claim.guest, since, answer.time)
        if finding == "storage-lost" and not all(is_on_ceph or look.uses_share for look in looks):
            continue
        if finding == "qemu-silent" and is_monitor_busy(truth, claim.guest, answer.time):
            continue
        report.findings_due[finding] += 1
        # A VM without its disk cannot migrate, so that finding takes the place of the other.
        others = {"storage-lost"} if finding == "no-uplink" else set()
        if not claim.findings & {finding, *others}:
            report.violations.append(
                f"truth: {answer.node} showed {claim.guest} on {claim.owner} without the finding "
                f"{finding} at {answer.time:.0f} s"
            )


def can_tell(truth: Circumstances, answer: Answer, claim: Claim, since: float) -> bool:
    """The guest has stayed on its owner with agreed disks, and both nodes have worked meanwhile."""
    looks = truth.history.looks_between(claim.guest, since, answer.time)
    nodes = {claim.owner, answer.node}
    faults = truth.between(nodes, since, answer.time)
    harmless = (*NO_STORAGE, Kind.NO_CEPH, Kind.NO_UPLINK, Kind.MAINTENANCE)
    return (
        all(look.copies == (claim.owner,) and nodes <= {*truth.quorum(look.time)} for look in looks)
        and all(fault.kind in harmless for fault in faults)
        and not claim.has_unsettled_disks
    )


def is_booting(claim: Claim, gap: Gap, look: Look) -> bool:
    """The owner has a QEMU, and the guest's next boot ticks soon, or may still do so."""
    is_new = gap.after is None or gap.after.boot > gap.before.boot
    # The gap's end is computed from a later count, and may lie before a look that saw no tick.
    is_open = gap.after is None or look.time <= gap.after.time
    return is_new and is_open and claim.owner in look.copies and gap.end - look.time <= BIOS_TAKES


def is_boot_broken_off(
    truth: Circumstances, answer: Answer, claim: Claim, looks: list[Look]
) -> bool:
    """A fault has ended or halted the owner's new QEMU before its first tick was due."""
    since = answer.asked - MAY_LAG
    return any(claim.owner in look.copies for look in looks) and any(
        claim.owner not in look.copies
        for fault in truth.between([claim.owner], since, answer.time + BIOS_TAKES)
        if fault.kind in (Kind.OFF, Kind.PAUSED, Kind.GUESTS_KILLED) and fault.begin >= since
        if claim.owner in truth.copies(claim.guest, fault.begin - STEP)
        for look in truth.history.looks_between(claim.guest, fault.begin - BIOS_TAKES, fault.begin)
        if look.time < fault.begin - STEP
    )


def is_alert_due(truth: Circumstances, answer: Answer, gap: Gap) -> bool:
    """A daemon measures from its own start, and not while it stands still."""
    bound = alert_bound(truth.history.settings)
    if answer.time > gap.end or answer.asked - gap.begin <= bound:
        return False
    faults = truth.between([answer.node], answer.asked - bound, answer.time)
    if any(fault.kind in (Kind.OFF, Kind.PAUSED, Kind.DAEMON_KILLED) for fault in faults):
        return False
    # The outage counts from the last report of a QEMU that runs, even without ticks.
    looks = truth.history.looks_between(gap.guest, answer.asked - bound, answer.time)
    return not any(seems_to_run(truth, gap.guest, look) for look in looks)


def seems_to_run(truth: Circumstances, guest: str, look: Look) -> bool:
    if not look.host or not truth.is_connected(look.host, look.time):
        return False
    if truth.has(guest, look.time, Kind.QEMU_STOPPED):
        is_new = not truth.has(guest, look.time - QEMU_SILENT_AFTER, Kind.QEMU_STOPPED)
        return is_new or is_monitor_busy(truth, guest, look.time)
    is_hung = truth.has(guest, look.time, Kind.GUEST_HUNG)
    return is_hung or truth.may_lack_disk(look.host, guest, look.time)


def judge_alert(answer: Answer, claim: Claim, gap: Gap, report: Report) -> None:
    fact = f"truth: {gap.guest} had been down for {answer.asked - gap.begin:.0f} s"
    if not claim.has_alerted:
        report.violations.append(f"{fact}, and {answer.node} had raised no alert")
    elif answer.is_well:
        report.violations.append(f"{fact}, and `inquest status` on {answer.node} exited with 0")
