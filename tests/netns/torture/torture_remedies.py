"""When docs/guides/service.md allows a remedy on a living host, when it promises one, and how soon.

Pure. The judges `runs`, `no-harm` and `acts-where-it-helps` share these answers.
"""

from __future__ import annotations

from torture_bounds import (
    ANSWERING_TAKES,
    CHECKING_TAKES,
    MAY_LAG,
    MIGRATION_TAKES,
    MOVE_PAUSE,
    MOVE_WINDOW,
    MOVES_MAX,
    OUTAGE_MIN,
    PRECISION,
    PROBING_TAKES,
    RETRANSMISSION_MAX,
    SCREENSHOT_TAKES,
    STORAGE_FENCE_PAUSE,
    SWITCHING_TAKES,
    UPLINK_TIMEOUT,
)
from torture_circumstances import Circumstances
from torture_history import NO_STORAGE, By, Kind
from torture_report import Downtime

# -- What allows a remedy


def lost_storage_alone(
    truth: Circumstances, host: str, kind: Kind, begin: float, end: float
) -> bool:
    """At a moment from begin to end the host had lacked its storage for the timeout, and one other
    node had read it throughout."""
    timeout = truth.history.settings.storage_timeout - PRECISION

    def is_better(other: str) -> bool:
        def is_so(time: float) -> bool:
            is_blind = truth.has(other, time, Kind.OFF, Kind.PAUSED, Kind.NO_GUARD, *NO_STORAGE)
            return truth.has(host, time, kind) and not is_blind

        return truth.lasted(is_so, timeout, begin, end)

    return any(map(is_better, truth.history.nodes))


def health_restarts(truth: Circumstances, guest: str, begin: float, end: float) -> list[float]:
    """The ends of the hangs that have outlasted the health timeout. Trouble with the guest's disk
    or uplink voids its check."""
    timeout = truth.history.settings.health_timeout - PRECISION
    return [
        hang.end
        for hang in truth.between([guest], begin, end)
        if hang.kind is Kind.GUEST_HUNG and hang.begin + timeout <= hang.end <= end + PRECISION
        if not all(is_check_void(truth, guest, hang.end - ago) for ago in (PRECISION, MAY_LAG))
    ]


def is_check_void(truth: Circumstances, guest: str, time: float) -> bool:
    host = truth.history.look_at(guest, time).host
    return truth.has(host, time, Kind.NO_UPLINK) or truth.lacks_disk(host, guest, time)


# -- What the manual promises


def has_move_left(truth: Circumstances, guest: str, kind: Kind, time: float) -> bool:
    """Only the ledger knows the failed moves. So each earlier fault of this kind counts with all
    the orders that it can have caused."""
    history = truth.history
    timeout = UPLINK_TIMEOUT if kind is Kind.NO_UPLINK else history.settings.storage_timeout
    orders = 0
    for fault in truth.between(history.nodes, time - MOVE_WINDOW, time):
        if fault.kind is not kind or fault.end > time:
            continue
        could_leave = [
            look.time
            for look in history.looks_between(guest, fault.begin + timeout - PRECISION, fault.end)
            if look.host == fault.subject and fault.end - fault.begin >= timeout - PRECISION
            if not all(truth.has(node, look.time, kind) for node in history.nodes)
            if fault.begin <= look.time < fault.end
        ]
        orders += 1 + int((could_leave[-1] - could_leave[0]) / MOVE_PAUSE) if could_leave else 0
    return orders < MOVES_MAX


def can_migrate(truth: Circumstances, guest: str, host: str, time: float) -> bool:
    """Its memory travels over the first switch."""
    return (
        truth.can_start_guests(host, time)
        and not truth.has(truth.history.switches[0], time, Kind.SWITCH_DEAD)
        and not truth.has(guest, time, Kind.QEMU_STOPPED)
        and not truth.lacks_disk(host, guest, time)
        and not truth.has_unsettled_disks(guest, time)
    )


def is_uplink_move_due(truth: Circumstances, guest: str, time: float) -> bool:
    host, quorum = truth.history.look_at(guest, time).host, truth.quorum(time)
    if host not in quorum or not truth.has(host, time, Kind.NO_UPLINK):
        return False
    better = [node for node in quorum if not truth.has(node, time, Kind.NO_UPLINK)]
    return (
        any(truth.fits(guest, node, time) for node in better)
        and can_migrate(truth, guest, host, time)
        and has_move_left(truth, guest, Kind.NO_UPLINK, time)
    )


def why_no_remedy(truth: Circumstances, guest: str, owner: str, time: float) -> Downtime | None:
    """Why a guest may stay down on an owner that is in the quorum."""
    if truth.lacks_disk(owner, guest, time):
        return why_storage_stays_lost(truth, guest, owner, time)
    if truth.has(guest, time, Kind.QEMU_STOPPED):
        return Downtime.PERSONS_TURN
    if truth.has(guest, time, Kind.GUEST_HUNG) and not is_watched(truth, guest, owner, time):
        return Downtime.LIMIT
    return None


def is_watched(truth: Circumstances, guest: str, owner: str, time: float) -> bool:
    """The guest has passed its check on this node before it hung, and the check counts now."""
    hang = next(f for f in truth.between([guest], time, time) if f.kind is Kind.GUEST_HUNG)
    since = hang.begin - CHECKING_TAKES
    looks = truth.history.looks_between(guest, since, time)
    has_stayed = all((look.host, look.boot) == (owner, looks[0].boot) for look in looks)
    could_pass = not is_check_void(truth, guest, since) and truth.can_start_guests(owner, since)
    is_busy = len(looks[-1].copies) > 1 or truth.has_unsettled_disks(guest, time)
    return has_stayed and could_pass and not is_busy and not is_check_void(truth, guest, time)


def why_storage_stays_lost(
    truth: Circumstances, guest: str, owner: str, time: float
) -> Downtime | None:
    if all(truth.has(node, time, *NO_STORAGE) for node in truth.quorum(time)):
        return Downtime.NO_BETTER_NODE
    if not has_move_left(truth, guest, Kind.STORAGE_FAILS, time):
        return Downtime.LIMIT
    if truth.has(owner, time, Kind.STORAGE_HANGS) and not must_be_fenced(truth, owner, time):
        return Downtime.LIMIT
    return None


def must_be_fenced(truth: Circumstances, host: str, time: float) -> bool:
    """Its storage hangs, and none of the manual's conditions for a mere alert is true."""
    history, settings = truth.history, truth.history.settings
    others = [node for node in truth.quorum(time) if node != host]
    ago = [(loss, time - loss.time) for loss in history.power_losses if loss.time <= time]
    fences = sum(loss.by is By.FENCE and age <= settings.fence_window for loss, age in ago)
    # The order may come long after a power cut.
    pause = STORAGE_FENCE_PAUSE + settings.condemn_after + settings.boot_grace
    had_order = any(loss.node == host and age <= pause for loss, age in ago)
    if 2 * len(others) <= len(history.nodes) or fences >= settings.fence_limit or had_order:
        return False
    guests = truth.guests_on(host, time)
    if any(truth.has_unsettled_disks(guest, time) for guest in guests):
        return False
    healthy = [guest for guest in guests if not truth.lacks_disk(host, guest, time)]
    closing = (Kind.MAINTENANCE, *NO_STORAGE, *((Kind.NO_UPLINK,) if healthy else ()))
    room = sum(
        history.places - len({*truth.guests_on(node, time)} - {*guests})
        for node in others
        if truth.can_start_guests(node, time) and not truth.has(node, time, *closing)
    )
    return len(guests) <= room and all(
        can_migrate(truth, guest, host, time)
        and has_move_left(truth, guest, Kind.STORAGE_HANGS, time)
        if guest in healthy
        else has_move_left(truth, guest, Kind.STORAGE_FAILS, time)
        for guest in guests
    )


def reconnected(truth: Circumstances, time: float) -> float:
    """Until then no host is fenced for its storage, because a network has returned."""
    history = truth.history
    outages = (Kind.PAUSED, Kind.UNHEARD, Kind.DEAF, Kind.CARD_STUCK, Kind.SWITCH_DEAD)
    ends = (
        fault.end + min(fault.end - fault.begin, RETRANSMISSION_MAX) + history.settings.boot_grace
        for fault in truth.between([*history.nodes, *history.switches], 0, time)
        if fault.kind in outages and fault.begin + OUTAGE_MIN - PRECISION <= fault.end <= time
    )
    return max(ends, default=0.0)


def remedy_takes(truth: Circumstances, guest: str, owner: str, since: float, time: float) -> float:
    """What a fault on a living host adds to the bound of a start."""
    settings = truth.history.settings
    if truth.lacks_disk(owner, guest, time):
        takes = settings.storage_timeout + PROBING_TAKES
        if truth.has(owner, time, Kind.STORAGE_FAILS):
            return takes
        takes = max(takes, reconnected(truth, time) - since)
        healthy = [g for g in truth.guests_on(owner, since) if not truth.lacks_disk(owner, g, time)]
        fencing = ANSWERING_TAKES + SWITCHING_TAKES + settings.restart_grace
        return takes + MIGRATION_TAKES * len(healthy) + fencing
    if truth.has(guest, time, Kind.GUEST_HUNG):
        return settings.health_timeout + CHECKING_TAKES + SCREENSHOT_TAKES
    return 0.0
