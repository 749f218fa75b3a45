"""What the week of Proxmox habits needs of a cluster. week_lab.py drives the stand-in; a driver for
real nodes needs nothing else."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum, auto
from typing import Protocol

from laboratory import Output
from ticker import Tick


class Button(Enum):
    """The comments name the argument."""

    START = auto()
    SHUTDOWN = auto()
    STOP = auto()
    REBOOT = auto()
    PAUSE = auto()
    RESUME = auto()
    HIBERNATE = auto()
    EDIT = auto()  # KEY=VALUE
    SNAPSHOT = auto()  # its name; it has no memory
    ROLLBACK = auto()  # the snapshot; the guest starts afterwards
    MIGRATE = auto()  # the target
    BACKUP = auto()  # the mode
    RESTORE = auto()  # the ID that gets the guest's last backup, on the guest's node
    CLONE = auto()  # the new ID
    REMOVE = auto()


@dataclass(frozen=True)
class Observation:
    """From the guest's disk and the nodes' processes, never from Inquest or Proxmox VE."""

    hosts: list[str]
    tick: Tick | None
    has_run_twice: bool


class Driver(Protocol):
    """Guests are named by their IDs. Each call returns when its work has ended."""

    nodes: list[str]
    vms: list[str]
    containers: list[str]
    without_snapshots: list[str]  # the guests whose storage has none

    def spare_id(self, guest: str) -> str:
        """A free ID for a copy of this guest."""

    def press(self, button: Button, guest: str, argument: str = "") -> Output:
        """The task's status and log."""

    def migrate_all(self, source: str, target: str) -> Output: ...

    def reboot(self, node: str) -> None: ...

    def cut_power(self, node: str) -> None: ...

    def power_on(self, node: str) -> None: ...

    def observe(self, guest: str) -> Observation: ...

    def failed_tasks(self) -> list[str]:
        """Of all nodes, also those that no button has started."""

    def run(self, node: str, *argv: str) -> Output: ...
