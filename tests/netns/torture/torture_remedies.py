"""When the faults justify a remedy on a living host, when none can help, and how long one takes.

Pure. The judges `runs`, `no-harm` and `acts-where-it-helps` share these answers.
"""

from __future__ import annotations

import itertools

from torture_bounds import (
    ANSWERING_TAKES,
    CHECKING_TAKES,
    MAY_LAG,
    MIGRATION_TAKES,
    MOVE_WINDOW,
    MOVES_MAX,
    OUTAGE_MIN,
    PRECISION,
    PROBING_TAKES,
    RETRANSMISSION_MAX,
    SCREENSHOT_TAKES,
    SHUTDOWN_TIMEOUT,
    SWITCHING_TAKES,
)
from torture_circumstances import Circumstances
from torture_history import CLUSTER, NO_STORAGE, Kind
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


def lost_ceph_alone(truth: Circumstances, host: str, begin: float, end: float) -> bool:
    """Ceph may or may not drop a node that loses packets."""

    def is_so(time: float) -> bool:
        members = truth.ceph_members(time)
        return truth.has(host, time, Kind.LOSSY) or (bool(members) and host not in members)

    timeout = truth.history.settings.storage_timeout - PRECISION
    return bool(truth.history.on_ceph) and truth.lasted(is_so, timeout, begin, end)


def hung_guests(truth: Circumstances, host: str, begin: float, end: float) -> set[str]:
    """All guests, on any node, of the storages that hung on this host alone."""
    history = truth.history
    guests = {*history.on_ceph} if lost_ceph_alone(truth, host, begin, end) else set()
    if lost_storage_alone(truth, host, Kind.STORAGE_HANGS, begin, end):
        guests |= {guest for guest in history.looks if history.look_at(guest, end).uses_share}
    return guests


def is_needed(truth: Circumstances, host: str, time: float) -> bool:
    """Without this host the cluster, corosync or Ceph would stop. A node in maintenance mode may
    be switched off at any time."""
    history = truth.history
    gone = (Kind.MAINTENANCE, *((Kind.NO_HYPERVISOR,) if history.corosync_switch else ()))
    others = [n for n in truth.quorum(time) if n != host and not truth.has(n, time, *gone)]
    if 2 * len(others) <= len(history.nodes):
        return True
    copies = {*truth.ceph_members(time)} & {*others}
    return bool(history.on_ceph) and len(copies) < len(history.nodes) - 1


def health_restarts(truth: Circumstances, guest: str, begin: float, end: float) -> list[float]:
    """The ends of the hangs that have outlasted the health timeout. Trouble with the guest's disk
    or uplink voids its check."""
    timeout = truth.history.settings.health_timeout - PRECISION
    return [
        hang.end
        for hang in truth.between([guest], begin, end)
        if hang.kind is Kind.GUEST_HUNG and hang.begin + timeout <= hang.end <= end + PRECISION
        if not all(is_check_void(truth, guest, hang.end - ago) for ago in (PRECISION, MAY_LAG))
        if not truth.is_disarmed_for(truth.history.look_at(guest, hang.begin).host, hang.end)
    ]


def is_check_void(truth: Circumstances, guest: str, time: float) -> bool:
    host = truth.history.look_at(guest, time).host
    return truth.has(host, time, Kind.NO_UPLINK) or truth.lacks_disk(host, guest, time)


# -- When no remedy can help


def can_migrate(truth: Circumstances, guest: str, host: str, time: float) -> bool:
    return (
        guest not in truth.history.containers
        and truth.can_start_guests(host, time)
        and not truth.has(guest, time, Kind.QEMU_STOPPED)
        and not truth.may_lack_disk(host, guest, time)
        and not truth.has_unsettled_disks(guest, time)
    )


def uplink_moves(truth: Circumstances, guest: str, time: float) -> int:
    """How often the guest has left a host without an uplink in the last hour."""
    history = truth.history
    return sum(
        before.host == loss.subject != after.host
        for loss in truth.between(history.nodes, time - MOVE_WINDOW, time)
        if loss.kind is Kind.NO_UPLINK
        for before, after in itertools.pairwise(
            history.looks_between(guest, loss.begin, min(loss.end + MIGRATION_TAKES, time))
        )
    )


def why_uplink_stays_lost(
    truth: Circumstances, guest: str, host: str, time: float
) -> Downtime | None:
    quorum = truth.quorum(time)
    better = [node for node in quorum if not truth.has(node, time, Kind.NO_UPLINK)]
    is_stuck = (
        truth.has(host, time, Kind.NO_GUARD, Kind.NO_HYPERVISOR)
        or truth.has(guest, time, Kind.QEMU_STOPPED)
        or truth.has_unsettled_disks(guest, time)
    )
    causes = {
        Downtime.NO_QUORUM: host not in quorum,
        Downtime.NO_BETTER_NODE: not better,
        Downtime.DISARMED: truth.has(CLUSTER, time, Kind.DISARMED),
        Downtime.NO_NODE_FITS: not any(truth.fits(guest, node, time) for node in better),
        Downtime.PERSONS_TURN: is_stuck,
        Downtime.LIMIT: uplink_moves(truth, guest, time) >= MOVES_MAX,
    }
    return next((cause for cause, is_true in causes.items() if is_true), None)


def is_uplink_move_due(truth: Circumstances, guest: str, time: float) -> bool:
    host = truth.history.look_at(guest, time).host
    is_lost = truth.has(host, time, Kind.NO_UPLINK) and not truth.lacks_disk(host, guest, time)
    return is_lost and not why_uplink_stays_lost(truth, guest, host, time)


def may_have_begun(truth: Circumstances, guest: str, owner: str, time: float) -> bool:
    """A node that got the guest only after its own fault, and has had no copy since, cannot write
    to its disks. So it has no reason to keep it."""
    subjects = [owner, *truth.history.switches]
    begin = max((fault.begin for fault in truth.between(subjects, time, time)), default=time)
    claim = truth.ledger_claim(guest, begin + PRECISION)
    looks = truth.history.looks_between(guest, begin - PRECISION, time)
    return bool(claim and claim.owner == owner) or any(owner in look.copies for look in looks)


def why_no_remedy(truth: Circumstances, guest: str, owner: str, time: float) -> Downtime | None:
    """Why a guest may stay down on an owner that is in the quorum."""
    if truth.lacks_disk(owner, guest, time):
        return why_storage_stays_lost(truth, guest, owner, time)
    if truth.has(guest, time, Kind.QEMU_STOPPED):
        return Downtime.PERSONS_TURN
    if not truth.has(guest, time, Kind.GUEST_HUNG):
        return None
    if not can_restart_help(truth, guest, owner, time):
        return Downtime.RESTART_USELESS
    return None if has_passed_on(truth, guest, owner, time) else Downtime.CHECK_UNPROVEN


def can_restart_help(truth: Circumstances, guest: str, host: str, time: float) -> bool:
    """The next boot would serve: it would have its uplink, and the guest that it needs."""
    needed = truth.history.after.get(guest)
    return not truth.has(host, time, Kind.NO_UPLINK) and (not needed or serves(truth, needed, time))


def has_passed_on(truth: Circumstances, guest: str, host: str, time: float) -> bool:
    """Without a pass of this boot on this host, a hang looks like a slow boot or a broken check."""
    history = truth.history
    passes = (one for one in reversed(history.passes) if one[1] == guest and one[0] <= time)
    at, _, node = next(passes, (0.0, guest, ""))
    return node == host and history.look_at(guest, at).boot == history.look_at(guest, time).boot


def serves(truth: Circumstances, guest: str, time: float) -> bool:
    """A tick shows that it executes and has its disk."""
    before, now = (truth.history.look_at(guest, at) for at in (time - PRECISION, time))
    ticks = (before.boot, before.count) != (now.boot, now.count)
    return ticks and not truth.has(now.host, time, Kind.NO_UPLINK)


def needs_fence(truth: Circumstances, guest: str, owner: str, time: float) -> bool:
    """Of a guest without its disk: only a fence ends the writes that it may have begun."""
    hangs = guest in truth.history.on_ceph or truth.has(owner, time, Kind.STORAGE_HANGS)
    return hangs and may_have_begun(truth, guest, owner, time)


def why_storage_stays_lost(
    truth: Circumstances, guest: str, owner: str, time: float
) -> Downtime | None:
    """The fence would harm somebody, would bring no guest back, or is beyond the user's limit."""
    if not needs_fence(truth, guest, owner, time):
        return None
    guests = truth.guests_on(owner, time)
    healthy = [one for one in guests if not truth.lacks_disk(owner, one, time)]
    ends_a_guest = not all(can_migrate(truth, one, owner, time) for one in healthy)
    tears_disks = any(truth.has_unsettled_disks(one, time) for one in guests)
    if ends_a_guest or tears_disks or is_needed(truth, owner, time):
        return Downtime.HOST_NEEDED
    if not has_room_for(truth, guest, healthy, owner, time):
        return Downtime.NO_NODE_FITS
    is_limited = truth.recent_fences(time) >= truth.history.settings.fence_limit
    return Downtime.LIMIT if is_limited else None


def has_room_for(
    truth: Circumstances, guest: str, healthy: list[str], owner: str, time: float
) -> bool:
    """The other nodes can take all hung guests, and the healthy ones without the loss of their
    uplink. A hung guest resumes when its storage returns; a fence would end it for nothing."""
    hung = {guest, *truth.guests_on(owner, time)} - {*healthy}
    others = [node for node in truth.quorum(time) if node != owner]
    linked = [node for node in others if not truth.has(node, time, Kind.NO_UPLINK)]
    choices = [[node for node in others if truth.fits(one, node, time)] for one in hung]
    choices += ([node for node in linked if truth.fits(one, node, time)] for one in healthy)
    taken = {node: len({*truth.guests_on(node, time)} - {*hung, *healthy}) for node in others}
    return any(
        all(taken[node] + chosen.count(node) <= truth.history.places for node in chosen)
        for chosen in itertools.product(*choices)
    )


# -- How long a remedy takes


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


def others_reconnected(truth: Circumstances, guest: str, owner: str, time: float) -> float:
    """After a hang on each node that could take the guest, its owner may only be the last to
    reconnect."""
    kind = Kind.NO_CEPH if guest in truth.history.on_ceph else Kind.STORAGE_HANGS

    def of(node: str) -> float:
        hangs = (f for f in truth.between([node], 0, time) if f.kind is kind and f.end <= time)
        return max((f.end + min(f.end - f.begin, RETRANSMISSION_MAX) for f in hangs), default=0.0)

    others = (n for n in truth.quorum(time) if n != owner and truth.fits(guest, n, time))
    return min(map(of, others), default=0.0)


def remedy_takes(truth: Circumstances, guest: str, owner: str, since: float, time: float) -> float:
    """What a fault on a living host adds to the bound of a start."""
    settings = truth.history.settings
    if truth.is_connected(owner, time) and truth.lacks_disk(owner, guest, time):
        takes = settings.storage_timeout + PROBING_TAKES
        takes += max(others_reconnected(truth, guest, owner, time) - since, 0.0)
        if not needs_fence(truth, guest, owner, time):
            return takes
        takes = max(takes, reconnected(truth, time) - since)
        healthy = [g for g in truth.guests_on(owner, since) if not truth.lacks_disk(owner, g, time)]
        fencing = ANSWERING_TAKES + SWITCHING_TAKES + settings.restart_grace
        return takes + MIGRATION_TAKES * len(healthy) + fencing
    if truth.has(guest, time, Kind.GUEST_HUNG):
        moving = MIGRATION_TAKES if len(truth.copies(guest, time)) > 1 else 0.0
        # A hung container looks like an idle one, which would shut down cleanly.
        shutdown = SHUTDOWN_TIMEOUT if guest in truth.history.containers else 0.0
        return moving + shutdown + settings.health_timeout + CHECKING_TAKES + SCREENSHOT_TAKES
    return 0.0
