"""When each guest was down and which parts had failed, by the disks and the torture's faults. Pure.

The manual counts a downtime from a VM's last sign of life until a node reports that it runs. So
each has two measures: the time in which the guest surely had no QEMU that worked, and the time
that a truthful cluster may count.
"""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from torture_bounds import DATING_TAKES, PRECISION, SIGN_OF_LIFE_EVERY, STEP
from torture_circumstances import Circumstances
from torture_history import NO_STORAGE, Gap, Kind

#: These keep the heartbeats of a node from some other node, on one path or on all.
SILENCING = (Kind.OFF, Kind.PAUSED, Kind.UNHEARD, Kind.DEAF, Kind.LOSSY, Kind.DAEMON_KILLED)
#: Under these a node cannot report that its guests run.
BLINDING = (Kind.LOSSY, Kind.NO_GUARD, Kind.NO_HYPERVISOR, Kind.NO_CEPH, *NO_STORAGE)


@dataclass(frozen=True)
class Span:
    begin: float
    end: float

    def overlap(self, begin: float, end: float) -> float:
        return max(min(self.end, end) - max(self.begin, begin), 0.0)

    def meets(self, begin: float, end: float) -> bool:
        return self.begin <= end and begin <= self.end


def switch_of(path: str) -> str:
    return path.replace("lan-", "sw-")


def seconds_in(length: str) -> float:
    """Of "2m09s" or "850ms"."""
    units = {"h": 3600, "m": 60, "s": 1, "ms": 1e-3, "us": 1e-6}
    return sum(float(n) * units[unit] for n, unit in re.findall(r"([\d.]+)([a-z]+)", length))


def joined(spans: Iterable[Span]) -> list[Span]:
    found: list[Span] = []
    for span in sorted(spans, key=lambda one: one.begin):
        if found and span.begin <= found[-1].end:
            found[-1] = Span(found[-1].begin, max(found[-1].end, span.end))
        else:
            found.append(span)
    return found


class Facts:
    def __init__(self, truth: Circumstances, gaps: dict[str, list[Gap]]) -> None:
        self.truth = truth
        self.gaps = gaps
        #: By guest. Both allow for the time that a cluster needs to notice a change.
        self.surely_down = {guest: [*self._find_sure_outages(guest)] for guest in gaps}
        self.maybe_down = {
            guest: joined(
                Span(span.begin - DATING_TAKES, span.end + DATING_TAKES)
                for span in self._find_possible_outages(guest)
            )
            for guest in gaps
        }

    def least(self, guest: str, begin: float, end: float) -> float:
        """Of its downtime in that period."""
        return sum(span.overlap(begin, end) for span in self.surely_down[guest])

    def most(self, guest: str, begin: float, end: float) -> float:
        return sum(span.overlap(begin, end) for span in self.maybe_down[guest])

    def may_seem_down(self, guest: str, begin: float, end: float) -> bool:
        """At some moment of that period. Nobody can see a guest on a host that is cut off."""
        looks = self.truth.history.looks_between(guest, begin, end)
        is_cut_off = any(not self.truth.is_connected(look.host, look.time) for look in looks)
        return is_cut_off or any(span.meets(begin, end) for span in self.maybe_down[guest])

    def had(self, subject: str, begin: float, end: float, *kinds: Kind) -> bool:
        return any(fault.kind in kinds for fault in self.truth.between([subject], begin, end))

    def was_silent(self, node: str, begin: float, end: float) -> bool:
        """Also by a fault of each of its paths."""
        dead = [self.had(one, begin, end, Kind.SWITCH_DEAD) for one in self.truth.history.switches]
        dead[-1] |= self.had(node, begin, end, Kind.CARD_STUCK)
        return all(dead) or self.had(node, begin, end, *SILENCING)

    def has_failed(self, node: str, begin: float, end: float) -> bool:
        """In any way that can make the cluster miss it, or fence it."""
        return self.was_silent(node, begin, end) or self.had(node, begin, end, *BLINDING)

    def was_path_down(self, path: str, node: str, begin: float, end: float) -> bool:
        """At that node; without one, at its switch. The faults of two nodes may look like that."""
        history, switch = self.truth.history, switch_of(path)
        kinds = (*SILENCING, Kind.CARD_STUCK) if switch == history.switches[-1] else SILENCING
        ends = [one for one in history.nodes if self.had(one, begin, end, *kinds)]
        if node:
            return node in ends
        return self.had(switch, begin, end, Kind.SWITCH_DEAD) or len(ends) > 1

    def lacked_quorum(self, begin: float, end: float) -> bool:
        history = self.truth.history
        faults = self.truth.between([*history.nodes, *history.switches], begin, end)
        return any(not self.truth.quorum(max(fault.begin, begin)) for fault in faults)

    def _find_sure_outages(self, guest: str) -> Iterator[Span]:
        """A stop by the buttons of Proxmox VE is no downtime, and nor is a stall that ends."""
        for gap in self.gaps[guest]:
            looks = self.truth.history.looks_between(guest, gap.begin, gap.end)
            without = [*itertools.dropwhile(lambda look: look.copies, looks)]
            without = [*itertools.takewhile(lambda look: not look.copies, without)]
            if not without or self.had(guest, gap.begin, gap.end, Kind.BUTTONS, Kind.HALT):
                continue
            begin, end = without[0].time, without[-1].time
            for fault in self.truth.between([gap.host], begin, begin):
                if fault.kind is Kind.PAUSED:
                    begin = max(fault.begin, gap.begin)
            # The last heartbeat dates the end of a host better than a listing does a guest's.
            begin += PRECISION if self.truth.has(gap.host, begin, Kind.OFF) else DATING_TAKES
            if begin < end - DATING_TAKES:
                yield Span(begin, end - DATING_TAKES)

    def _find_possible_outages(self, guest: str) -> Iterator[Span]:
        history = self.truth.history
        for gap in self.gaps[guest]:
            yield self._while_unseen(guest, gap.begin, gap.end)
            if self.lacked_quorum(gap.begin, gap.begin + SIGN_OF_LIFE_EVERY):
                yield Span(gap.begin - SIGN_OF_LIFE_EVERY, gap.begin)
        for move in history.migrations(guest):
            yield self._while_unseen(guest, move.end, move.end)
        for loss in (one for one in self.truth.faults if one.kind is Kind.NO_UPLINK):
            looks = history.looks_between(guest, loss.begin, loss.end)
            if times := [look.time for look in looks if loss.subject in look.copies]:
                yield Span(times[0], times[-1] + DATING_TAKES)

    def _while_unseen(self, guest: str, begin: float, end: float) -> Span:
        """An outage, with the time before and after it in which no sign of life could arrive."""
        truth, looks = self.truth, self.truth.history.looks[guest]

        def is_unseen(time: float) -> bool:
            host = truth.history.look_at(guest, time).host
            return not truth.is_connected(host, time) or truth.has(host, time, *BLINDING)

        while begin > looks[0].time and is_unseen(begin - STEP):
            begin -= STEP
        while end < looks[-1].time and is_unseen(end + DATING_TAKES):
            end += STEP
        return Span(begin, end)
