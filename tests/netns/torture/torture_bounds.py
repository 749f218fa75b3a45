"""The times, in seconds, that the judges of the torture grant."""

from __future__ import annotations

from torture_history import Settings

STEP = 0.25
#: An election, a guard's restart, two rounds of reports, and the start itself.
STARTING_TAKES = 15.0
#: The manual grants this beyond a device's timeout, and to a node that reports on itself.
ANSWERING_TAKES = 5.0
SWITCHING_TAKES = 1.0
PAUSE_AFTER_FAILED_FENCE = 10.0
#: The manual's wait for the guard or hypervisor of a node that a guest has migrated to.
TARGET_AWAITED = 60.0
#: The manual's wait, on Proxmox VE, for the last of a migrated guest's memory.
MEMORY_AWAITED = 30.0
#: A listing counts for 3 s and a member's report for 5 s; each is made once a second.
MAY_LAG = 10.0
#: The torture knows the time of a fault or of a last tick no better than this.
PRECISION = 2.0
#: The cluster dates the begin or the end of a downtime no better than this, with PRECISION.
DATING_TAKES = 4.0
#: A node notes so often that it lives. Without a quorum nothing else dates its failure.
SIGN_OF_LIFE_EVERY = 10.0
#: A loaded machine can hold a node's heartbeats back for so long.
STALL_MAX = 5.0
#: An order that was given for a good reason may take effect so long after the reason has ended.
ORDER_TAKES = 15.0
#: From the start of a QEMU to its guest's first tick.
BIOS_TAKES = 10.0
#: A slowed migration of a lab's guest, with the reports before it.
MIGRATION_TAKES = 20.0
#: A node reads its storages every 2 s, and a read is late after 2 s more.
PROBING_TAKES = 4.0
#: A passed health check is repeated after 5 s, and a failed one after 2 s.
CHECKING_TAKES = 7.0
SCREENSHOT_TAKES = 5.0
#: At its default timers Ceph elects for 15 s, misses an OSD after 26 s, and awaits its read lease
#: for 16 s. A client leaves a dead monitor within 40 s, and a dead client's watch lasts up to 60 s.
CEPH_SETTLES = 60.0
CEPH_READ_LEASE = 16.0
#: Ceph drops the watch of a killed client after this time.
WATCH_LASTS = 30.0
#: A guard lists a QEMU, and asks Ceph for its client or evicts that.
ASKING_CEPH_TAKES = 5.0
#: TCP retransmits the data of a closed socket for so long.
ORPHAN_LASTS = 105.0
#: A container that Proxmox's Migrate has stopped in vain starts on its source after this time.
CONTAINER_RETURNS = 30.0
#: Writes pause for so long when a network dies and its traffic goes round.
DETOUR_TAKES = 3.0
# The rest is from docs/reference/service.md.
UPLINK_TIMEOUT = 5.0
UPLINK_RESTART_AFTER = 30.0
QEMU_SILENT_AFTER = 15.0
SHUTDOWN_TIMEOUT = 180.0
MOVES_MAX = 3
MOVE_WINDOW = 3600.0
MOVE_PAUSE = 30.0
POWER_ON_PAUSE = 15.0
# Storage may need time to reconnect after a network outage of at least this length.
OUTAGE_MIN = 5.0
RETRANSMISSION_MAX = 120.0
# After a longer loss of quorum a missing node gets boot_grace.
SWITCH_REBOOT_MIN = 10.0


def alert_bound(settings: Settings) -> float:
    """The manual's bound for all fence levels, and the time in which a node learns of an outage."""
    detection = settings.condemn_after + max(settings.boot_grace, settings.lease + ANSWERING_TAKES)
    return detection + settings.levels_take + 60 + MAY_LAG + PRECISION
