"""What happened in one run of `./dev torture`.

Pure. All times are seconds of one clock. The faults are the torture's own deeds and the looks come
from the guests' disks; only the answers, accounts and messages come from Inquest.
"""

from __future__ import annotations

import bisect
import itertools
import math
from dataclasses import dataclass, field, replace
from enum import Enum, auto

TICK_INTERVAL = 0.1
#: A guest that misses its ticks for longer than this has a gap.
GAP_MIN = 1.0
CLUSTER = "the cluster"


@dataclass(frozen=True)
class Settings:
    """The cluster's agreed settings, and the lab's equipment."""

    condemn_after: float
    boot_grace: float
    lease: float
    restart_grace: float
    watchdog: float
    device_timeout: float
    levels_take: float  # all fence levels of a node, if each runs into its timeout
    fence_limit: int
    fence_window: float
    restart_window: float  # of the guests' --max-restarts
    feed_limit: float  # the watchdog resets a host that does not feed it for so long
    storage_timeout: float
    health_timeout: float  # of the guests' --health
    after_timeout: float  # of the guests' --after
    cut_timeout: float = 0.0  # of the device for Ceph's blocklist
    self_wait: float = 0.0  # of the level `self`; 0: the nodes have none
    resets_sockets: bool = False  # the kernel can reset a closed one


class Kind(Enum):
    """Of a fault. Its subject is a node, unless the comment names another."""

    OFF = auto()  # for any reason; History derives it from the power losses and the boots
    PAUSED = auto()
    UNHEARD = auto()  # the other nodes receive nothing from it
    DEAF = auto()
    LOSSY = auto()
    CARD_STUCK = auto()  # its card on the last switch sends nothing
    SWITCH_DEAD = auto()  # a switch
    DAEMON_KILLED = auto()  # its keeper restarts it at once
    NO_GUARD = auto()
    NO_HYPERVISOR = auto()
    GUESTS_KILLED = auto()
    STORAGE_FAILS = auto()  # the shared folder refuses its reads
    STORAGE_HANGS = auto()  # or they end with I/O errors: only fencing ends the guests' writes
    NO_CEPH = auto()  # its clients, its monitor and its OSDs reach no other node
    BLOCKLISTED = auto()  # by the cluster; the observer reads that from Ceph
    NO_BMC = auto()  # the power strip does not answer for it
    NO_UPLINK = auto()  # of the guests' bridge
    GUEST_HUNG = auto()  # a guest: its QEMU runs
    QEMU_STOPPED = auto()  # a guest
    MOVE = auto()  # a guest: `vm move`, which is no fault
    DISK_WORK = auto()  # a guest: a snapshot or a block job, which is no fault
    REVERT = auto()  # a guest: from an internal snapshot until the revert to it; no fault either
    BUTTONS = auto()  # a guest: Proxmox's buttons stop it, and start it once
    HALT = auto()  # a guest: Pause or a backup, after which the same boot goes on
    MAINTENANCE = auto()
    DISARMED = auto()  # CLUSTER; its victims are the nodes that surely know of it


NO_STORAGE = (Kind.STORAGE_FAILS, Kind.STORAGE_HANGS)
ENDED_BY_NEXT_BOOT = (Kind.PAUSED, Kind.NO_GUARD, Kind.NO_HYPERVISOR, *NO_STORAGE)


@dataclass
class Fault:
    kind: Kind
    subject: str
    begin: float
    end: float = math.inf
    target: str = ""  # of a Kind.MOVE
    victims: tuple[str, ...] = ()  # of a Kind.GUESTS_KILLED: a QEMU may be younger than any look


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
    uses_share: bool = False  # its newest QEMU has an image of the shared folder open


def host_among(copies: tuple[str, ...], boot: int, looks: list[Look]) -> str:
    """A migration's target has a QEMU long before it runs the guest. One that could not resume it
    may still have that paused QEMU when the guest boots elsewhere."""
    if not looks or looks[-1].host not in copies:
        return "".join(copies[:1])
    last = looks[-1]
    if boot == last.boot:
        return last.host
    since_tick = itertools.takewhile(lambda look: look.count == last.count, reversed(looks))
    if not all(last.host in look.copies for look in since_tick):
        return last.host
    return next((node for node in copies if node != last.host), last.host)


@dataclass(frozen=True)
class Migration:
    """A boot has gone on on another node. The target has had a QEMU since `begin`."""

    guest: str
    begin: float
    end: float
    source: str
    target: str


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
    findings: frozenset[str] | None = None  # None: this output has no findings

    @property
    def has_unsettled_disks(self) -> bool:
        return "changing" in (self.findings or ())


@dataclass(frozen=True)
class Item:
    """Of `inquest health`, or one of its effects."""

    code: str
    subject: str
    node: str = ""
    since: float = 0.0
    impact: str = ""
    wait: float | None = None  # its countdown


@dataclass(frozen=True)
class Answer:
    """What one node said to both commands between `asked` and `time`."""

    asked: float
    time: float
    node: str
    claims: tuple[Claim, ...]
    is_well: bool = False  # `status` exited with 0
    held: frozenset[str] = frozenset()
    items: tuple[Item, ...] | None = None  # None: it was not asked for them


@dataclass(frozen=True)
class Outage:
    """A downtime that an incident or a message tells."""

    guest: str
    begin: float
    length: float | None  # None: it lasts
    is_exact: bool = True  # or it may have been shorter
    cause: str = ""


@dataclass(frozen=True)
class Incident:
    begin: float
    end: float | None
    nodes: tuple[str, ...]
    headline: str
    outages: tuple[Outage, ...] = ()


@dataclass(frozen=True)
class Account:
    """What `inquest report` and `inquest incident list` on one node said of a period."""

    node: str
    begin: float
    end: float
    down: dict[str, float]  # by guest
    incidents: tuple[Incident, ...] = ()
    has_unmeasured: bool = False  # then `down` is only a lower bound


@dataclass(frozen=True)
class Message:
    time: float
    clock: int  # the same moment as the text would give it, in seconds since midnight
    subject: str
    text: str  # in one line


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
    power_ons: list[tuple[float, str]] = field(default_factory=list)  # the cluster's among those
    releases: list[tuple[float, str]] = field(default_factory=list)
    places: float = math.inf  # so many guests fit into the memory of one node
    corosync_switch: str = ""  # carries the only link of Proxmox VE; empty: the nodes run libvirt
    after: dict[str, str] = field(default_factory=dict)  # the guest that a guest starts after
    prefer: dict[str, str] = field(default_factory=dict)  # the node that a guest prefers
    on_ceph: tuple[str, ...] = ()  # guests; Ceph runs in the nodes, over the first switch
    has_detours: bool = False  # the last switch stands in for the first
    containers: tuple[str, ...] = ()
    ceph_whole: list[float] = field(default_factory=list)  # all its daemons and guests worked
    passes: list[tuple[float, str, str]] = field(default_factory=list)  # a guest's check, on a node
    accounts: list[list[Account]] = field(default_factory=list)  # of all nodes at one time
    messages: list[Message] = field(default_factory=list)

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

    def migrations(self, guest: str) -> list[Migration]:
        """A new QEMU shows as one only when the same boot has ticked in it."""
        found: list[Migration] = []
        arrived: dict[str, float] = {}
        changes: list[Migration] = []
        for before, look in itertools.pairwise(self.looks[guest]):
            arrived = {node: arrived.get(node, look.time) for node in look.copies}
            if look.boot != before.boot:
                changes = []
            elif look.count > before.count:
                found, changes = found + changes, []
            if before.host and look.host not in ("", before.host) and look.boot == before.boot:
                begin = arrived.get(look.host, look.time)
                changes.append(Migration(guest, begin, look.time, before.host, look.host))
        return found

    def look_at(self, guest: str, time: float) -> Look:
        return self.looks_between(guest, time, time)[0]

    def looks_between(self, guest: str, begin: float, end: float) -> list[Look]:
        """With the nearest look on either side."""
        looks = self.looks[guest]
        first = max(bisect.bisect_right(looks, begin, key=lambda look: look.time) - 1, 0)
        after = bisect.bisect_left(looks, end, key=lambda look: look.time) + 1
        return looks[first:after]
