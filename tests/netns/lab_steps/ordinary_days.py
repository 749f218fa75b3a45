"""A cluster with guests, and where they run."""

from __future__ import annotations

from typing import Any

from check import expect
from guests import ticks
from laboratory import Lab
from ticker import last_tick

GUESTS: dict[str, Any] = {"nodes": 3, "vms": 1, "members": "ledger"}


def expect_running_on(lab: Lab, boot: int) -> None:
    expect(ticks(lab, "vm1", 30), "vm1 runs")
    tick = last_tick(lab.name, "vm1")
    expect(tick and tick.boot == boot, "vm1 has not restarted")
