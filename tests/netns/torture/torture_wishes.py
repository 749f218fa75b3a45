"""The judge `wishes`: a failover obeys --after and --prefer."""

from __future__ import annotations

from torture_bounds import CHECKING_TAKES, MAY_LAG, PRECISION, STARTING_TAKES
from torture_circumstances import Circumstances
from torture_history import Gap, Kind
from torture_report import Report


def order_wait(truth: Circumstances, guest: str, since: float, time: float) -> float:
    """How long a start may have waited since then for the guest of its --after to pass a check."""
    history, needed = truth.history, truth.history.after.get(guest)
    if not needed:
        return 0.0
    looks = history.looks_between(needed, since - CHECKING_TAKES, time)
    # Ticks are ten times a second, so two looks without one show a guest that is down.
    for look, before in zip(reversed(looks), reversed(looks[:-1]), strict=False):
        is_checked = look.host in truth.quorum(look.time) and not truth.has(
            look.host, look.time, Kind.NO_GUARD, Kind.NO_HYPERVISOR, Kind.NO_UPLINK
        )
        if not is_checked or (look.boot, look.count) == (before.boot, before.count):
            return min(max(look.time + CHECKING_TAKES - since, 0), history.settings.after_timeout)
    return 0.0


def judge_wishes(truth: Circumstances, gap: Gap, report: Report) -> None:
    """Only of a guest whose host has lost its power: the cluster then chooses its node."""
    is_new = gap.after and gap.after.boot == gap.before.boot + 1
    faults = truth.between([gap.host], gap.begin - PRECISION, gap.end)
    if is_new and any(fault.kind is Kind.OFF for fault in faults):
        judge_order(truth, gap, report)
        judge_preference(truth, gap, report)


def judge_order(truth: Circumstances, gap: Gap, report: Report) -> None:
    history, needed = truth.history, truth.history.after.get(gap.guest)
    if not needed:
        return
    report.ordered_starts += 1
    took = gap.end - gap.begin
    # The cluster may believe for that long that the other guest is still up.
    if not MAY_LAG + PRECISION <= took < history.settings.after_timeout:
        return
    # Nothing is gained by a wait for a guest that no node can start.
    asked = gap.end - PRECISION
    if not any(truth.fits(needed, node, asked) for node in truth.quorum(asked)):
        return
    first, last = (history.look_at(needed, at) for at in (gap.begin + PRECISION, gap.end))
    if (first.boot, first.count) == (last.boot, last.count) and first.host in ("", gap.host):
        report.violations.append(
            f"wishes: {gap.guest} started at {gap.end:.0f} s, while {needed} was down"
        )


def judge_preference(truth: Circumstances, gap: Gap, report: Report) -> None:
    assert gap.after
    history, node = truth.history, truth.history.prefer.get(gap.guest)
    if not node or truth.between([node], gap.begin - STARTING_TAKES, gap.end):
        return
    # A move that was requested, and has not ended, outranks a preference.
    moves = truth.between([gap.guest], gap.end, gap.end)
    if any(move.kind is Kind.MOVE and move.target == gap.after.host != gap.host for move in moves):
        return
    # Another guest's start or move may have reserved the memory before it has a QEMU.
    looks = history.looks_between(gap.guest, gap.begin, gap.end + STARTING_TAKES)
    if not all(truth.fits(gap.guest, node, look.time) for look in looks):
        return
    report.preferred_starts += 1
    if gap.after.host != node:
        report.violations.append(
            f"wishes: {gap.guest} started on {gap.after.host} at {gap.end:.0f} s, although it "
            f"prefers {node}"
        )
