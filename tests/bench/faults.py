"""The faults of the page of benchmarks: each one's cluster, and its goal."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, replace

#: The faults themselves, by the names of `inquest capacity --json`.
POWER_OFF, PANIC, HANG, POWER_AND_BMC = "power-off", "panic", "hang", "power-and-bmc"
KILLED = "vm-crashes"
#: A HANG, until the condemnation.
HANG_IN_RACK = "hang-in-rack"
#: The figures below a fault's row, by the first part of their keys.
DETAILS = {
    "pause": "the pause of the other guests",
    "first": "the first of them",
    "assigned": "until the ledger has assigned the last",
    "started": "until libvirt has started the last",
    "work": "the work of QEMU and libvirtd, for each processor",
    "hung": "until it is seen hung",
    "overdue": "until its watchdog is overdue",
    "committed": "from then until the commit",
}
MANY_TRIALS, FEW_TRIALS, FEWEST_TRIALS = 20, 5, 3
#: A failover that takes this long gets few trials.
SLOW_SECONDS = 20.0


@dataclass(frozen=True)
class Cluster:
    """In `levels`, "bmc" is each node's own. `watchdog` is a key of plan.WATCHDOGS. A `tuned`
    cluster has short timings, and a fence device that answers at once."""

    levels: tuple[str, ...] = ("bmc", "self")
    watchdog: str = "board"
    proxmox: bool = False
    netconsole: bool = False
    tuned: bool = False
    short_lease: bool = False
    guests: int = 1
    network_loss: str = "recover"

    @property
    def has_ceph(self) -> bool:
        return "ceph" in self.levels


@dataclass(frozen=True)
class Fault:
    """`goal` is for the median, in seconds. `no_peer` stands in place of Pacemaker's figure."""

    key: str
    title: str
    kind: str
    goal: float | None
    cluster: Cluster = Cluster()
    no_peer: str = ""
    pause_goal: float | None = None

    @property
    def needs_watchdog(self) -> bool:
        return self.kind == POWER_AND_BMC and self.cluster.levels == Cluster().levels

    @property
    def bound(self) -> float:
        """A trial that takes longer has failed."""
        return 90 + (self.goal or 0)

    def has_enough(self, seconds: Sequence[float]) -> bool:
        """Are these trials all that one program needs?"""
        if len(seconds) < FEW_TRIALS:
            return False
        is_slow = max(self.goal or 0, min(seconds)) >= SLOW_SECONDS
        is_hard_to_repeat = self.kind == HANG_IN_RACK or self.cluster.guests > 1
        return is_slow or is_hard_to_repeat or len(seconds) >= MANY_TRIALS


@dataclass(frozen=True)
class Trials:
    """`count` replaces a fault's own number. After `seconds`, a cell makes do with the fewest."""

    count: int | None = None
    seconds: float = math.inf

    def suffice(self, fault: Fault, taken: Sequence[float], spent: float) -> bool:
        # The median of an even number would be the better of two.
        if spent > self.seconds and len(taken) >= FEWEST_TRIALS and len(taken) % 2:
            return True
        return len(taken) >= self.count if self.count else fault.has_enough(taken)


NO_CELL = "not measured"
WITH_STRIP = Cluster(("bmc", "outlet", "self"))
WITH_ITCO = Cluster(watchdog="itco")
PROXMOX = replace(WITH_ITCO, proxmox=True)
MUX = replace(PROXMOX, watchdog="mux")
CEPH = Cluster(("bmc+ceph", "bmc", "ceph", "self"))
PVE_CEPH = replace(PROXMOX, levels=CEPH.levels)
SHORT_LEASE = Cluster(watchdog="board-short", short_lease=True)

FAULTS = (
    Fault("pveceph", "Proxmox VE with Ceph, BMC answers", POWER_OFF, 11, PVE_CEPH, NO_CELL),
    Fault(
        "pvegone", "Proxmox VE with Ceph, power and BMC gone", POWER_AND_BMC, 17, PVE_CEPH, NO_CELL
    ),
    Fault("ceph", "libvirt with Ceph, BMC answers", POWER_OFF, 8, CEPH, NO_CELL, pause_goal=5),
    Fault("cephgone", "libvirt with Ceph, power and BMC gone", POWER_AND_BMC, 18, CEPH, NO_CELL),
    Fault("killed", "a QEMU on RBD is killed", KILLED, 5, CEPH, NO_CELL),
    Fault("bmc", "host off, BMC answers", POWER_OFF, 2),
    Fault("twenty", "the same, the last of 20 VMs", POWER_OFF, None, Cluster(guests=20), NO_CELL),
    Fault("panic", "kernel panic, BMC says on", PANIC, 5, Cluster(netconsole=True), "as a hang"),
    Fault("hang", "host hangs without a sign", HANG, 12),
    Fault("rdma", "host hangs, RDMA path: until condemned", HANG_IN_RACK, 6, no_peer="–"),
    Fault("strip", "power and BMC gone, a power strip is next", POWER_AND_BMC, 14, WITH_STRIP),
    Fault("watchdog", "power and BMC gone, watchdog alone", POWER_AND_BMC, 41),
    Fault("short", "watchdog alone, short lease", POWER_AND_BMC, 19.6, SHORT_LEASE, "as above"),
    Fault("itco", "watchdog alone, Intel's iTCO", POWER_AND_BMC, 49, WITH_ITCO, "as above"),
    Fault("pve", "watchdog alone, Proxmox VE, iTCO", POWER_AND_BMC, 60, PROXMOX, NO_CELL),
    Fault("mux", "watchdog alone, Proxmox VE, watchdog-mux", POWER_AND_BMC, 180, MUX, NO_CELL),
)
BY_KEY = {fault.key: fault for fault in FAULTS}
