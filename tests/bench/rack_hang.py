"""The row of a host that hangs beside an RDMA path. Only the rack has cards and real watchdogs."""

from __future__ import annotations

import atexit
import sys
from pathlib import Path as FilePath

sys.path.append(str(FilePath(__file__).resolve().parents[1] / "rack"))

import founding  # noqa: E402
import hanging  # noqa: E402
from fault_trials import Cell  # noqa: E402
from figures import BenchError  # noqa: E402
from rack import Rack  # noqa: E402

#: Emulated machines need slower heartbeats. All other timings are those of `inquest setup`.
TIMING = {"beat_interval": "250ms", "path_limit": "1500ms"}
WATCHDOG_SECONDS = 4


def measure(binaries: str, cell: Cell) -> None:
    rack = Rack()
    rack.up(3, binaries)
    # Ctrl-C does not unwind the thread of a part.
    atexit.register(rack.down)
    try:
        while not cell.has_enough():
            founding.found(rack, {}, hanging.paths, TIMING)
            founding.own_vm(rack, "n3")
            if (timeout := hanging.watchdog_timeout(rack, "n3")) != WATCHDOG_SECONDS:
                raise BenchError(f"the watchdog fires after {timeout} s, not {WATCHDOG_SECONDS}")
            cell.add_failover(hanging.seconds_until_condemned(rack, "n1", "n3", cell.fault.bound))
    finally:
        rack.down()
        atexit.unregister(rack.down)
