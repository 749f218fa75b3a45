"""What the judges of the torture have found and counted."""

from __future__ import annotations

from collections import Counter, defaultdict
from dataclasses import dataclass, field
from enum import Enum


class Downtime(Enum):
    WITHIN_BOUND = "within the bound"
    NO_QUORUM = "no quorum"
    NO_NODE_FITS = "no node fits"
    NO_BETTER_NODE = "no other node has the storage or the uplink"
    CEPH_SETTLES = "Ceph recovers from the loss or the return of a node"
    LAST_WRITES = "TCP still sends the requests of an ended QEMU to a lost OSD"
    DEAD_WATCH = "Ceph still counts a killed QEMU whose client no guard could know or evict"
    HOST_NEEDED = "a fence would cost a quorum, or a healthy guest"
    RESTART_USELESS = "a restarted guest would lack its uplink, or the guest that it needs"
    CHECK_UNPROVEN = "the health check has not passed for this boot on this host"
    LIMIT = "fence.limit is reached, or the guest has moved three times in an hour"
    DISARMED = "the cluster is disarmed"
    PERSONS_TURN = "a person's turn"
    NO_CAUSE = "without a cause"


class Reason(Enum):
    GUEST_KILLED = "the torture killed the guest"
    BUTTONS = "a user of Proxmox VE restarted it"
    HOST_LOST_POWER = "its host lost power"
    HOST_ENDED = "its host was fenced or reset"
    CONDEMNED = "the host was silent for condemn_after"
    LEASE_ENDED = "the host's lease had to end"
    HOST_STOOD_STILL = "the host stood still"
    TARGET_UNFIT = "the target of its migration could not resume it for a minute"
    MEMORY_LOST = "a fault cut off the last of its migration"
    STORAGE_FAILED = "its storage failed on its host, and not on another"
    STORAGE_HUNG = "the storage hung on the host, and not on another"
    UNHEALTHY = "the guest hung for its health timeout"
    REQUESTED = "the torture moved it, or drained its host"
    UPLINK_LOST = "its host lost the uplink, and the target had it"
    NONE = "without a reason"


@dataclass
class Report:
    violations: list[str] = field(default_factory=list)
    downtime: dict[Downtime, float] = field(default_factory=lambda: defaultdict(float))
    gaps: int = 0
    boots: Counter[Reason] = field(default_factory=Counter)
    hosts_ended: Counter[Reason] = field(default_factory=Counter)
    cuts: Counter[Reason] = field(default_factory=Counter)
    migrations: Counter[Reason] = field(default_factory=Counter)
    power_ons: int = 0
    ordered_starts: int = 0
    preferred_starts: int = 0
    findings_due: Counter[str] = field(default_factory=Counter)
    claims: int = 0
    unknown: int = 0
    alerts_due: int = 0
    statements: Counter[str] = field(default_factory=Counter)  # by what they are about

    def check(self, sort: str, is_true: bool, objection: str) -> None:
        """One statement for the judge `account`."""
        self.statements[sort] += 1
        if not is_true:
            self.violations.append(f"account: {objection}")

    def text(self) -> str:
        def rows(counts: Counter[Reason]) -> list[str]:
            return [f"  {count:7}    {reason.value}" for reason, count in counts.most_common()]

        return "\n".join(
            [
                f"runs: judged {self.gaps} gaps; downtime by cause:",
                *(f"  {self.downtime[cause]:7.1f} s  {cause.value}" for cause in Downtime),
                f"no-harm: judged {self.boots.total()} new boots of guests",
                *rows(self.boots),
                f"no-harm: judged {self.hosts_ended.total()} hosts that were fenced or reset",
                *rows(self.hosts_ended),
                f"no-harm: judged {self.cuts.total()} hosts on Ceph's blocklist",
                *rows(self.cuts),
                f"acts-where-it-helps: judged {self.power_ons} power-ons and "
                f"{self.migrations.total()} live migrations",
                *rows(self.migrations),
                f"wishes: judged {self.ordered_starts} failovers with --after and "
                f"{self.preferred_starts} with --prefer",
                f"truth: judged {self.claims} claims and {self.alerts_due} due alerts; "
                f"{self.unknown} of the claims said unknown or stopping",
                *(f"  {n:7}    were due to show {kind}" for kind, n in self.findings_due.items()),
                f"account: judged {self.statements.total()} statements",
                *(f"  {n:7}    {sort}" for sort, n in sorted(self.statements.items())),
            ]
        )
