"""The row of a host that hangs beside an RDMA path. Only the rack has cards and real watchdogs."""

from __future__ import annotations

import atexit
import sys
from pathlib import Path as FilePath

sys.path.append(str(FilePath(__file__).resolve().parents[1] / "rack"))

import founding  # noqa: E402
import hanging  # noqa: E402
from check import ask  # noqa: E402
from fault_trials import Cell  # noqa: E402
from faults import HANG  # noqa: E402
from figures import BenchError  # noqa: E402
from rack import Rack  # noqa: E402

#: Emulated machines need slower heartbeats. All other timings are those of `inquest setup`.
TIMING = {"beat_interval": "250ms", "path_limit": "1500ms"}
WATCHDOG_SECONDS = 11


def forecast(rack: Rack, asked: str, victim: str) -> list[float | None]:
    said = [
        one.get("condemned_after_ms")
        for node in ask(rack, asked, "capacity")["forecast"]
        for one in node["faults"]
        if node["node"] == victim and one["fault"] == HANG
    ]
    return [None if milliseconds is None else milliseconds / 1000 for milliseconds in said]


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
            said = forecast(rack, "n1", "n3")
            hung, overdue, took = hanging.time_hang(rack, "n1", "n3", cell.fault.bound)
            cell.add_failover(took)
            cell.add_forecast(said)
            cell.add_details(hung=hung, overdue=overdue, committed=took - overdue)
    finally:
        rack.down()
        atexit.unregister(rack.down)
