"""The judge `acts-where-it-helps`: live migrations and power-ons have a reason, and those that the
manual promises happen."""

from __future__ import annotations

from torture_bounds import (
    MAY_LAG,
    MOVE_WINDOW,
    MOVES_MAX,
    ORDER_TAKES,
    POWER_ON_PAUSE,
    PRECISION,
    STARTING_TAKES,
    UPLINK_TIMEOUT,
)
from torture_circumstances import Circumstances
from torture_harm import reason_to_fence
from torture_history import CLUSTER, By, Kind, Migration, PowerLoss
from torture_remedies import hung_guests
from torture_report import Reason, Report

JUDGE = "acts-where-it-helps"


def judge_migrations(truth: Circumstances, guest: str, report: Report) -> None:
    automatic: list[float] = []
    for move in truth.history.migrations(guest):
        reason = reason_to_migrate(truth, move)
        report.migrations[reason] += 1
        fact = f"{guest} migrated from {move.source} to {move.target} at {move.end:.0f} s"
        if reason is Reason.NONE:
            report.violations.append(f"{JUDGE}: {fact} without a reason")
        elif reason is Reason.UPLINK_LOST:
            automatic.append(move.end)
            recent = sum(move.end - at < MOVE_WINDOW for at in automatic)
            if recent > MOVES_MAX:
                report.violations.append(f"{JUDGE}: {fact}, beyond its {MOVES_MAX} moves an hour")


def reason_to_migrate(truth: Circumstances, move: Migration) -> Reason:
    begin, end = move.begin - ORDER_TAKES, move.begin
    # The end of maintenance mode brings the guests back.
    is_drained = any(truth.has(node, end, Kind.MAINTENANCE) for node in (move.source, move.target))
    asked = truth.between([move.guest], end, end)
    if is_drained or any(one.kind is Kind.MOVE and one.target == move.target for one in asked):
        return Reason.REQUESTED
    if truth.is_disarmed_for(move.source, move.begin):
        return Reason.NONE

    def lacks_uplink(time: float) -> bool:
        return truth.has(move.source, time, Kind.NO_UPLINK)

    def target_is_better(time: float) -> bool:
        return lacks_uplink(time) and not truth.has(move.target, time, Kind.NO_UPLINK)

    has_lasted = truth.lasted(lacks_uplink, UPLINK_TIMEOUT - PRECISION, begin, end)
    if has_lasted and truth.lasted(target_is_better, 0, begin, end):
        return Reason.UPLINK_LOST
    if hung_guests(truth, move.source, begin, end):
        return Reason.STORAGE_HUNG
    return Reason.NONE


def judge_power_ons(truth: Circumstances, report: Report) -> None:
    history = truth.history
    for time, node in history.power_ons:
        report.power_ons += 1
        losses = [loss for loss in history.power_losses if loss.node == node and loss.time < time]
        last = max(losses, key=lambda loss: loss.time, default=None)
        if not last or not may_return(truth, last) or time - last.time < POWER_ON_PAUSE:
            report.violations.append(f"{JUDGE}: {node} was powered on at {time:.0f} s unduly")
    now = max((looks[-1].time for looks in history.looks.values() if looks), default=0.0)
    for loss in history.power_losses:
        due = power_on_due(truth, loss)
        boots = (at for at, node in history.boots if node == loss.node and at > loss.time)
        if due is not None and due < min([now, *boots]):
            report.violations.append(f"{JUDGE}: {loss.node} was still off at {due:.0f} s")


def may_return(truth: Circumstances, loss: PowerLoss) -> bool:
    """It is the host's first fence, or has cut off a boot. No run lasts a day."""
    fences = [p for p in truth.history.power_losses if p.node == loss.node and p.by is By.FENCE]
    boots = (at for at, node in truth.history.boots if node == loss.node)
    # The host was off, and so condemned, before that boot.
    was_off = reason_to_fence(truth, loss) in (Reason.HOST_LOST_POWER, Reason.HOST_ENDED)
    has_hit_boot = was_off and any(0 <= loss.time - at <= ORDER_TAKES for at in boots)
    return loss in fences and (has_hit_boot or loss.time == min(fence.time for fence in fences))


def power_on_due(truth: Circumstances, loss: PowerLoss) -> float | None:
    """When the cluster must have booted the host again. None: the manual does not promise that."""
    history = truth.history
    promised = (Reason.CONDEMNED, Reason.STORAGE_HUNG)
    if not may_return(truth, loss) or reason_to_fence(truth, loss) not in promised:
        return None
    due = loss.time + history.settings.restart_grace + POWER_ON_PAUSE + MAY_LAG + STARTING_TAKES
    due += history.settings.cut_timeout
    has_failed = any(
        fault.kind in (Kind.OFF, Kind.NO_BMC) and fault.begin < loss.time
        for fault in truth.between([loss.node], 0, loss.time)
    )
    others = [node for node in history.nodes if node != loss.node]
    begin = loss.time - history.settings.condemn_after
    is_calm = not truth.between([*others, CLUSTER], begin, due) and truth.quorum(loss.time)
    is_closed = truth.has(loss.node, loss.time, Kind.MAINTENANCE)
    return due if is_calm and not has_failed and not is_closed else None
