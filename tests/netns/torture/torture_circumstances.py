"""What follows from the history of a torture at a given moment. Pure."""

from __future__ import annotations

import bisect
import itertools
import math
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace

from torture_bounds import CEPH_SETTLES, ORDER_TAKES, RETRANSMISSION_MAX
from torture_history import (
    CLUSTER,
    ENDED_BY_NEXT_BOOT,
    NO_STORAGE,
    Answer,
    By,
    Claim,
    Fault,
    History,
    Kind,
    PowerLoss,
)


class Circumstances:
    """The true state of the lab at any moment of a history."""

    def __init__(self, history: History) -> None:
        self.history = history
        self.faults = [*map(self._as_it_lasted, history.faults)]
        self.faults += map(self._time_off, history.power_losses)
        edges = {time for fault in self.faults for time in (fault.begin, fault.end)}
        self._edges = sorted(edges | {-math.inf, math.inf})
        self._active = [
            {(fault.kind, fault.subject) for fault in self.faults if fault.begin <= at < fault.end}
            for at in self._edges
        ]
        self._ceph_pauses = [*self._find_ceph_pauses()] if history.on_ceph else []

    def _find_ceph_pauses(self) -> Iterator[tuple[str, float, float]]:
        """Each change of its members stalls Ceph. On a node that returns, TCP may wait as long
        again as the outage has lasted."""
        nodes, left = self.history.nodes, 0.0
        for before, at in itertools.pairwise(self._edges[:-1]):
            old, new = ({*self.ceph_members(time)} for time in (before, at))
            left = at if len(old) == len(nodes) else left
            for node in (*nodes, "") if old != new else ():
                backoff = min(at - left, RETRANSMISSION_MAX) if node in new - old else 0.0
                whole = (time for time in self.history.ceph_whole if time > at)
                yield node, at, min([at + CEPH_SETTLES + backoff, *whole])

    def _time_off(self, loss: PowerLoss) -> Fault:
        boots = (at for at, node in self.history.boots if node == loss.node and at > loss.time)
        return Fault(Kind.OFF, loss.node, loss.time, min(boots, default=math.inf))

    def _as_it_lasted(self, fault: Fault) -> Fault:
        """A fault may end before the torture repairs it: with its node's boot, or with its QEMU."""
        history, ends = self.history, []
        if fault.kind in ENDED_BY_NEXT_BOOT:
            ends = [at for at, node in history.boots if node == fault.subject and at > fault.begin]
        elif fault.kind in (Kind.GUEST_HUNG, Kind.QEMU_STOPPED):
            first, *later = history.looks_between(fault.subject, fault.begin, fault.end)
            is_bound = fault.kind is Kind.QEMU_STOPPED  # a hung guest can migrate
            ends = [
                look.time
                for look in later
                if look.boot != first.boot or not look.host or is_bound and look.host != first.host
            ]
        return replace(fault, end=min([fault.end, *ends]))

    def has(self, subject: str, time: float, *kinds: Kind) -> bool:
        active = self._active[bisect.bisect_right(self._edges, time) - 1]
        return any((kind, subject) in active for kind in kinds)

    def between(self, subjects: Iterable[str], begin: float, end: float) -> list[Fault]:
        chosen = set(subjects)
        return [f for f in self.faults if f.subject in chosen and f.begin <= end and f.end >= begin]

    def is_silent(self, node: str, time: float) -> bool:
        switches = self.history.switches
        if self.has(node, time, Kind.CARD_STUCK):
            switches = switches[:-1]
        return self.has(node, time, Kind.OFF, Kind.PAUSED, Kind.UNHEARD) or all(
            self.has(switch, time, Kind.SWITCH_DEAD) for switch in switches
        )

    def is_connected(self, node: str, time: float) -> bool:
        return not self.is_silent(node, time) and not self.has(node, time, Kind.DEAF)

    def is_network_lost(self, switch: str, time: float) -> bool:
        """The switch is dead, and its traffic does not go round. Detours need an armed cluster."""
        history = self.history
        goes_round = history.has_detours and not self.has(CLUSTER, time, Kind.DISARMED)
        goes_round &= not all(self.has(one, time, Kind.SWITCH_DEAD) for one in history.switches)
        return self.has(switch, time, Kind.SWITCH_DEAD) and not goes_round

    def can_renew_lease(self, node: str, time: float) -> bool:
        """Enough heartbeats pass a lossy link."""
        connected = [one for one in self.history.nodes if self.is_connected(one, time)]
        return node in connected and 2 * len(connected) > len(self.history.nodes)

    def quorum(self, time: float) -> list[str]:
        """The nodes that can keep a ledger together; empty if they are no majority."""
        nodes = self.history.nodes
        able = [n for n in nodes if self.is_connected(n, time)]
        able = [n for n in able if not self.has(n, time, Kind.LOSSY)]
        return able if 2 * len(able) > len(nodes) else []

    def copies(self, guest: str, time: float) -> tuple[str, ...]:
        looks = self.history.looks_between(guest, time, time)
        return looks[0].copies if looks else ()

    def is_full(self, node: str, guest: str, time: float) -> bool:
        """The QEMUs of the other guests leave too little memory for this one."""
        others = [one for one in self.history.looks if one != guest]
        return sum(node in self.copies(one, time) for one in others) >= self.history.places

    def ceph_members(self, time: float) -> list[str]:
        """Empty while Ceph serves nobody: each write needs two of its three copies, and waits for
        an OSD that loses packets."""
        nodes = self.history.nodes
        if self.is_network_lost(self.history.switches[0], time):
            return []
        away = (Kind.NO_CEPH, Kind.BLOCKLISTED)
        members = [n for n in nodes if self.is_connected(n, time) and not self.has(n, time, *away)]
        is_slow = any(self.has(node, time, Kind.LOSSY) for node in members)
        return members if len(members) >= len(nodes) - 1 and not is_slow else []

    def awaits_ceph(self, node: str, guest: str, time: float) -> bool:
        """`node` is empty for a guest without one."""
        pauses = self._ceph_pauses if guest in self.history.on_ceph else []
        return any(one == node and begin <= time < end for one, begin, end in pauses)

    def lacks_disk(self, node: str, guest: str, time: float) -> bool:
        if guest in self.history.on_ceph:
            return node not in self.ceph_members(time)
        return self.has(node, time, *NO_STORAGE) and self.history.look_at(guest, time).uses_share

    def may_lack_disk(self, node: str, guest: str, time: float) -> bool:
        return self.lacks_disk(node, guest, time) or self.awaits_ceph(node, guest, time)

    def is_disarmed_for(self, node: str, time: float) -> bool:
        """The node knows of it, and the orders from before have ended."""
        spans = self.between([CLUSTER], time, time)
        return any(node in one.victims and one.begin + ORDER_TAKES <= time for one in spans)

    def recent_fences(self, time: float) -> int:
        """How many living nodes have lost their power or Ceph within `fence.window`, or have had
        an order that their BMC did not answer."""
        ends = [(one.time, one.node) for one in self.history.power_losses if one.by is By.FENCE]
        ends += [
            (cut.begin, cut.subject)
            for cut in self.faults
            if cut.kind is Kind.BLOCKLISTED and not self.is_seen_off(cut.subject, cut.begin)
        ]
        wait = self.history.settings.condemn_after
        ends += [
            (fault.begin + wait, fault.subject)
            for fault in self.faults
            if fault.kind is Kind.NO_BMC and fault.begin + wait < fault.end
            if self.quorum(fault.begin + wait)
            if not self.has(CLUSTER, fault.begin + wait, Kind.DISARMED)
        ]
        window = self.history.settings.fence_window
        return len({node for at, node in ends if 0 <= time - at <= window})

    def is_seen_off(self, node: str, time: float) -> bool:
        return self.has(node, time, Kind.OFF) and not self.has(node, time, Kind.NO_BMC)

    def fits(self, guest: str, node: str, time: float) -> bool:
        is_closed = self.has(node, time, Kind.MAINTENANCE) or self.is_full(node, guest, time)
        is_able = self.can_start_guests(node, time) and not self.lacks_disk(node, guest, time)
        return is_able and not is_closed

    def guests_on(self, node: str, time: float) -> list[str]:
        return [guest for guest in self.history.looks if node in self.copies(guest, time)]

    def can_start_guests(self, node: str, time: float) -> bool:
        """Proxmox VE also needs corosync's quorum."""
        if self.has(node, time, Kind.NO_GUARD, Kind.NO_HYPERVISOR, Kind.BLOCKLISTED):
            return False
        switch, nodes = self.history.corosync_switch, self.history.nodes
        if not switch:
            return True
        voters = [n for n in self.quorum(time) if not self.has(n, time, Kind.NO_HYPERVISOR)]
        return 2 * len(voters) > len(nodes) and not self.is_network_lost(switch, time)

    def lasted(
        self, is_so: Callable[[float], bool], length: float, begin: float, end: float
    ) -> bool:
        """Had it been so for `length` seconds without a break, at a moment from begin to end?"""
        since = math.inf
        for at, until in itertools.pairwise(self._edges):
            since = min(since, at) if is_so(at) else math.inf
            if max(since + length, begin) <= min(until, end):
                return True
        return False

    def last_answer(self, time: float) -> Answer | None:
        """Of a node in the quorum. It stands in for the committed ledger."""
        answers = self.history.answers
        known = bisect.bisect_right(answers, time, key=lambda answer: answer.time)
        earlier = (answers[place] for place in reversed(range(known)))
        return next((one for one in earlier if one.node in self.quorum(one.time)), None)

    def ledger_claim(self, guest: str, time: float) -> Claim | None:
        answer = self.last_answer(time)
        return next((one for one in answer.claims if one.guest == guest), None) if answer else None

    def has_unsettled_disks(self, guest: str, time: float) -> bool:
        """The cluster says so, and the torture has given it a reason."""
        claim = self.ledger_claim(guest, time)
        return bool(claim and claim.has_unsettled_disks) and self.has(guest, time, Kind.DISK_WORK)

    def is_rightly_held(self, node: str, time: float) -> bool:
        """The cluster shows a hold, and one of the manual's conditions is true. Nodes that the
        power strip sees off do not count."""
        answer, settings = self.last_answer(time), self.history.settings
        if not answer or node not in answer.held or self.is_seen_off(node, time):
            return False
        missing = [
            one
            for one in self.history.nodes
            if not self.is_connected(one, time) and not self.is_seen_off(one, time)
        ]
        limit = settings.fence_limit
        return self.recent_fences(time) >= limit or len(missing) > limit
