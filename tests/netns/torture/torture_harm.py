"""The judge `no-harm`: each new boot, fence and reset has a reason in the torture's deeds."""

from __future__ import annotations

from torture_bounds import (
    CEPH_SETTLES,
    MAY_LAG,
    MEMORY_AWAITED,
    ORDER_TAKES,
    PRECISION,
    STARTING_TAKES,
    STEP,
    TARGET_AWAITED,
    UPLINK_RESTART_AFTER,
)
from torture_circumstances import Circumstances
from torture_history import By, Fault, Gap, Kind, PowerLoss
from torture_remedies import (
    can_migrate,
    health_restarts,
    hung_guests,
    is_needed,
    lost_storage_alone,
    serves,
)
from torture_report import Reason, Report


def judge_boots(truth: Circumstances, gap: Gap, report: Report) -> None:
    """Each boot needs a reason of its own, also one that ended between two looks."""
    if not gap.after or gap.after.boot == gap.before.boot:
        return
    boots = gap.after.boot - gap.before.boot
    unseen = hosts_during(truth, gap) if boots > 1 else []
    hosts = [*dict.fromkeys([gap.host, *targets_reached(truth, gap), *unseen])]
    reasons = [reason for host in hosts for reason in reasons_to_end(truth, host, gap)]
    reasons += [Reason.UNHEALTHY for _ in health_restarts(truth, gap.guest, gap.begin, gap.end)]
    habits = truth.between([gap.guest], gap.end, gap.end)
    reasons += [Reason.BUTTONS for habit in habits if habit.kind is Kind.BUTTONS]
    if gap.guest in truth.history.containers:
        reasons += [Reason.REQUESTED for habit in habits if habit.kind is Kind.MOVE]
    if not reasons and obeys_late(truth, gap):
        reasons = [Reason.UNHEALTHY]
    if not reasons and was_cut_off(truth, gap):
        reasons = [Reason.UPLINK_LOST]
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


def hosts_during(truth: Circumstances, gap: Gap) -> list[str]:
    """The nodes that have had a copy of the guest."""
    looks = truth.history.looks_between(gap.guest, gap.begin, gap.end)
    kills = truth.between(truth.history.nodes, gap.begin, gap.end)
    seen = [node for look in looks for node in look.copies]
    return seen + [kill.subject for kill in kills if gap.guest in kill.victims]


def obeys_late(truth: Circumstances, gap: Gap) -> bool:
    """The guest has woken from a long hang after its last check, or a container after the press
    of its button."""
    history = truth.history
    begin = gap.begin - (ORDER_TAKES if gap.guest in history.containers else PRECISION / 2)
    is_same = history.look_at(gap.guest, begin - PRECISION).boot == gap.before.boot
    return is_same and bool(health_restarts(truth, gap.guest, begin, gap.begin))


def was_cut_off(truth: Circumstances, gap: Gap) -> bool:
    """The guest had long served nobody and could not migrate, and another node had the uplink."""

    def is_so(time: float) -> bool:
        lacking = [node for node in truth.history.nodes if truth.has(node, time, Kind.NO_UPLINK)]
        return gap.host in lacking and lacking != truth.history.nodes

    # A hung guest ends long after its last tick.
    faults = truth.between([gap.guest], gap.begin, gap.begin + PRECISION)
    hangs = [min(fault.end, gap.end) for fault in faults if fault.kind is Kind.GUEST_HUNG]
    begin, end = gap.begin - ORDER_TAKES, max([gap.begin, *hangs])
    return (
        truth.lasted(is_so, UPLINK_RESTART_AFTER - PRECISION, begin, end)
        and not can_migrate(truth, gap.guest, gap.host, begin)
        and not truth.is_disarmed_for(gap.host, end)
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
    # judge_power_loss() judges the fence or the reset itself. A healthy guest leaves a host live
    # before that is fenced for its storage.
    reasons += [
        Reason.HOST_LOST_POWER if loss.by is By.TORTURE else Reason.HOST_ENDED
        for loss in truth.history.power_losses
        if loss.node == host and begin <= loss.time <= end
        if not is_fenced_for_storage(truth, loss)
        or gap.guest in hung_guests(truth, host, loss.time - ORDER_TAKES, loss.time - STEP)
    ]
    if reasons:
        return reasons
    is_cut = any(fault.kind is Kind.BLOCKLISTED for fault in truth.between([host], begin, end))
    if is_cut and gap.guest in truth.history.on_ceph:
        return [Reason.HOST_ENDED]
    looks = truth.history.looks_between(gap.guest, gap.begin, gap.end)
    if truth.is_disarmed_for(host, next((one.time for one in looks if one.host != host), gap.end)):
        return []
    uses_share = gap.before.uses_share
    # The QEMU of a failed disk may have ended long after its last tick.
    if uses_share and lost_storage_alone(truth, host, Kind.STORAGE_FAILS, gap.begin, gap.end):
        return [Reason.STORAGE_FAILED]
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


def judge_cut(truth: Circumstances, cut: Fault, report: Report) -> None:
    """The monitors may have to elect before they block a node."""
    reason = reason_to_fence(truth, PowerLoss(cut.begin, cut.subject, By.FENCE), CEPH_SETTLES)
    report.cuts[reason or Reason.NONE] += 1
    if not reason:
        report.violations.append(
            f"no-harm: {cut.subject} was blocklisted at {cut.begin:.0f} s without a reason"
        )


def reason_to_fence(
    truth: Circumstances, loss: PowerLoss, takes: float = ORDER_TAKES
) -> Reason | None:
    node, begin, end = loss.node, loss.time - takes, loss.time - STEP
    if truth.is_disarmed_for(node, begin + ORDER_TAKES) and truth.is_disarmed_for(node, end):
        return None
    # The order against a boot that was seen off may hit the next boot before that is heard.
    if any(fault.kind is Kind.OFF for fault in truth.between([node], begin, end)):
        losses = (one for one in truth.history.power_losses if one.node == node and one.time <= end)
        is_cut = max(losses, key=lambda one: one.time).by is By.TORTURE
        return Reason.HOST_LOST_POWER if is_cut else Reason.HOST_ENDED
    if reason := reason_to_lose_lease(truth, node, begin, end):
        return reason
    if truth.has(node, begin, Kind.BLOCKLISTED) and is_cut_off_for_good(truth, node, end):
        return Reason.HOST_ENDED
    if all(is_needed(truth, node, time) for time in (begin, end - MAY_LAG, end)):
        return None
    has_hung = hung_guests(truth, node, begin, end) & guests_of(truth, node, begin, end)
    return Reason.STORAGE_HUNG if has_hung else None


def is_cut_off_for_good(truth: Circumstances, node: str, time: float) -> bool:
    """Ceph has blocked this very boot, no guest serves there, and the other nodes are a quorum.
    judge_cut() judges the entry on the blocklist."""
    history = truth.history
    booted = max((at for at, one in history.boots if one == node and at <= time), default=0.0)
    faults = truth.between([node], time, time)
    guests = (guest for guest in history.looks if history.look_at(guest, time).host == node)
    return (
        any(fault.kind is Kind.BLOCKLISTED and fault.begin > booted for fault in faults)
        and not any(serves(truth, guest, time) for guest in guests)
        and 2 * len({*truth.quorum(time)} - {node}) > len(history.nodes)
    )


def is_fenced_for_storage(truth: Circumstances, loss: PowerLoss) -> bool:
    return loss.by is By.FENCE and reason_to_fence(truth, loss) is Reason.STORAGE_HUNG


def guests_of(truth: Circumstances, node: str, begin: float, end: float) -> set[str]:
    """Those that it ran or owned."""
    history = truth.history
    ran = {
        guest
        for guest in history.looks
        if any(look.host == node for look in history.looks_between(guest, begin, end))
    }
    answers = (answer for answer in history.answers if begin <= answer.time <= end)
    return ran | {claim.guest for one in answers for claim in one.claims if claim.owner == node}


def reason_to_reset(truth: Circumstances, loss: PowerLoss) -> Reason | None:
    history, node = truth.history, loss.node
    begin, end = loss.time - history.settings.watchdog, loss.time - STEP
    feed_limit = history.settings.feed_limit - PRECISION
    if truth.lasted(lambda time: truth.has(node, time, Kind.PAUSED), feed_limit, begin, end):
        return Reason.HOST_STOOD_STILL
    had_vm = guests_of(truth, node, begin, end) and not truth.is_disarmed_for(node, end)
    return reason_to_lose_lease(truth, node, begin, end) if had_vm else None


def is_memory_cut_off(truth: Circumstances, gap: Gap, target: str) -> bool:
    """On Proxmox VE the source ends its copy before the target has all of the guest's memory."""
    history = truth.history
    if not history.corosync_switch or target not in targets_reached(truth, gap):
        return False
    kinds = (Kind.OFF, Kind.UNHEARD, Kind.DEAF, Kind.LOSSY)
    begin, end = gap.begin - PRECISION, gap.begin + STARTING_TAKES
    if any(fault.kind in kinds for fault in truth.between([gap.host, target], begin, end)):
        return True
    switch = history.corosync_switch
    return truth.lasted(lambda time: truth.is_network_lost(switch, time), 0, begin, end)
