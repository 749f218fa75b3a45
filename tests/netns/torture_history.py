"""What happened in one run of `./dev torture`, and what follows from it at a given moment.

Pure. All times are seconds of one clock. The faults are the torture's own deeds and the looks come
from the guests' disks; only the answers come from Inquest.
"""

from __future__ import annotations

import bisect
import itertools
import math
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from enum import Enum, auto

TICK_INTERVAL = 0.1
#: A guest that misses its ticks for longer than this has a gap.
GAP_MIN = 1.0


@dataclass(frozen=True)
class Settings:
    """The cluster's agreed settings, and the lab's equipment."""

    condemn_after: float
    boot_grace: float
    lease: float
    restart_grace: float
    watchdog: float
    device_timeout: float
    fence_limit: int
    fence_window: float
    restart_window: float  # of the guests' --max-restarts
    feed_limit: float  # the watchdog resets a host that does not feed it for so long


class Kind(Enum):
    """Of a fault. Its subject is a node, unless the comment names another."""

    OFF = auto()  # for any reason; History derives it from the power losses and the boots
    PAUSED = auto()
    UNHEARD = auto()  # the other nodes receive nothing from it
    DEAF = auto()
    LOSSY = auto()
    SWITCH_DEAD = auto()  # a switch
    DAEMON_KILLED = auto()  # its keeper restarts it at once
    NO_GUARD = auto()
    NO_HYPERVISOR = auto()
    GUESTS_KILLED = auto()
    DISK_WORK = auto()  # a guest: a snapshot or a block job, which is no fault
    REVERT = auto()  # a guest: from an internal snapshot until the revert to it; no fault either
    MAINTENANCE = auto()


@dataclass
class Fault:
    kind: Kind
    subject: str
    begin: float
    end: float = math.inf


class By(Enum):
    TORTURE = auto()
    FENCE = auto()
    WATCHDOG = auto()


@dataclass(frozen=True)
class PowerLoss:
    time: float
    node: str
    by: By


@dataclass(frozen=True)
class Look:
    """A guest's last tick, and the node that has its QEMU: the source during a migration."""

    time: float
    boot: int
    count: int
    host: str  # empty: no node has one
    copies: tuple[str, ...] = ()  # all nodes that have one


@dataclass(frozen=True)
class Gap:
    """A guest wrote no tick. `after` is None while that lasts."""

    guest: str
    begin: float
    end: float
    host: str  # of its last tick
    before: Look
    after: Look | None


@dataclass(frozen=True)
class Claim:
    """One VM in the output of `inquest vm list` or `inquest status`."""

    guest: str
    state: str
    owner: str = ""
    has_alerted: bool = False
    has_unsettled_disks: bool = False


@dataclass(frozen=True)
class Answer:
    """What one node said to both commands between `asked` and `time`."""

    asked: float
    time: float
    node: str
    claims: tuple[Claim, ...]
    is_well: bool = False  # `status` exited with 0
    held: frozenset[str] = frozenset()


@dataclass
class History:
    settings: Settings
    nodes: list[str]
    switches: list[str]
    looks: dict[str, list[Look]]
    answers: list[Answer] = field(default_factory=list)
    faults: list[Fault] = field(default_factory=list)
    power_losses: list[PowerLoss] = field(default_factory=list)
    boots: list[tuple[float, str]] = field(default_factory=list)  # when its daemons answered
    releases: list[tuple[float, str]] = field(default_factory=list)
    places: float = math.inf  # so many guests fit into the memory of one node
    corosync_switch: str = ""  # carries the only link of Proxmox VE; empty: the nodes run libvirt

    def is_reverted(self, guest: str, begin: float, end: float) -> bool:
        reverts = (f for f in self.faults if f.kind is Kind.REVERT and f.subject == guest)
        return any(fault.begin <= end and fault.end >= begin for fault in reverts)

    def gaps(self, guest: str) -> list[Gap]:
        """Each new boot has one, however short. A late look makes none: the count shows that the
        guest ticked meanwhile."""
        found: list[Gap] = []
        if not self.looks[guest]:
            return found
        last, newest = self.looks[guest][0], self.looks[guest][-1]
        host = last.host
        for previous, look in itertools.pairwise(self.looks[guest]):
            went_back = look.boot == last.boot and look.count < last.count
            if went_back and self.is_reverted(guest, previous.time, look.time):
                last = replace(last, count=look.count)
            if (look.boot, look.count) <= (last.boot, last.count):
                continue
            is_new = look.boot != last.boot
            ticked = TICK_INTERVAL * (look.count - (0 if is_new else last.count))
            resumed = max(last.time, look.time - ticked)
            if is_new or resumed - last.time > GAP_MIN:
                found.append(Gap(guest, last.time, resumed, host, last, look))
            # The next QEMU may have started by the time that a look finds a boot's last tick.
            last, host = look, (look.host if is_new else previous.host) or host
        if newest.time - last.time > GAP_MIN:
            found.append(Gap(guest, last.time, newest.time, host, last, None))
        return found

    def looks_between(self, guest: str, begin: float, end: float) -> list[Look]:
        """With the nearest look on either side."""
        looks = self.looks[guest]
        first = max(bisect.bisect_right(looks, begin, key=lambda look: look.time) - 1, 0)
        after = bisect.bisect_left(looks, end, key=lambda look: look.time) + 1
        return looks[first:after]


class Circumstances:
    """The true state of the lab at any moment of a history."""

    def __init__(self, history: History) -> None:
        self.history = history
        self.faults = [*history.faults, *map(self._time_off, history.power_losses)]
        edges = {time for fault in self.faults for time in (fault.begin, fault.end)}
        self._edges = sorted(edges | {-math.inf, math.inf})
        self._active = [
            {(fault.kind, fault.subject) for fault in self.faults if fault.begin <= at < fault.end}
            for at in self._edges
        ]

    def _time_off(self, loss: PowerLoss) -> Fault:
        boots = (at for at, node in self.history.boots if node == loss.node and at > loss.time)
        return Fault(Kind.OFF, loss.node, loss.time, min(boots, default=math.inf))

    def has(self, subject: str, time: float, *kinds: Kind) -> bool:
        active = self._active[bisect.bisect_right(self._edges, time) - 1]
        return any((kind, subject) in active for kind in kinds)

    def between(self, subjects: Iterable[str], begin: float, end: float) -> list[Fault]:
        chosen = set(subjects)
        return [f for f in self.faults if f.subject in chosen and f.begin <= end and f.end >= begin]

    def is_silent(self, node: str, time: float) -> bool:
        return self.has(node, time, Kind.OFF, Kind.PAUSED, Kind.UNHEARD) or all(
            self.has(switch, time, Kind.SWITCH_DEAD) for switch in self.history.switches
        )

    def is_connected(self, node: str, time: float) -> bool:
        return not self.is_silent(node, time) and not self.has(node, time, Kind.DEAF)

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

    def can_start_guests(self, node: str, time: float) -> bool:
        """Proxmox VE also needs corosync's quorum."""
        if self.has(node, time, Kind.NO_GUARD, Kind.NO_HYPERVISOR):
            return False
        switch, nodes = self.history.corosync_switch, self.history.nodes
        if not switch:
            return True
        voters = [n for n in self.quorum(time) if not self.has(n, time, Kind.NO_HYPERVISOR)]
        return 2 * len(voters) > len(nodes) and not self.has(switch, time, Kind.SWITCH_DEAD)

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

    def is_rightly_held(self, node: str, time: float) -> bool:
        """The cluster shows a hold, and one of the manual's conditions is true. Nodes that the
        power strip sees off do not count."""
        answer, settings = self.last_answer(time), self.history.settings
        if not answer or node not in answer.held or self.has(node, time, Kind.OFF):
            return False
        fenced = [
            loss
            for loss in self.history.power_losses
            if loss.by is By.FENCE and 0 <= time - loss.time <= settings.fence_window
        ]
        missing = [
            one
            for one in self.history.nodes
            if not self.is_connected(one, time) and not self.has(one, time, Kind.OFF)
        ]
        return len(fenced) >= settings.fence_limit or len(missing) > settings.fence_limit
