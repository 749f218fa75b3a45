"""Samples what the daemons of a lab use, for the judge in torture_growth.py."""

from __future__ import annotations

import contextlib
import os
from pathlib import Path

import cage
import power
from record import Record, start_time
from torture_growth import ALLOWED_GROWTH, FILE_KIB_MAX, Growth, Life, Usage


def usage_of(pid: int) -> Usage | None:
    """None: it has ended. Mapped files do not count, since the kernel drops and reloads them."""
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    status = {key: values for key, *values in map(str.split, lines)}
    if "RssAnon:" not in status:
        return None
    memory = int(status["RssAnon:"][0]) + int(status["VmSwap:"][0])
    return Usage(memory, len(os.listdir(f"/proc/{pid}/fd")), int(status["Threads:"][0]))


def sample_usage(record: Record, growth: Growth) -> None:
    for node, machine in record.nodes.items():
        for name in FILE_KIB_MAX:
            with contextlib.suppress(FileNotFoundError):
                size = (power.home(record, node) / "state" / name).stat().st_size
                growth.add_file(node, name, size // 1024)
        # A paused node would hold a passing peak, or stay in its start-up.
        for pid in cage.members(machine.init) if machine.init and not machine.paused else []:
            with contextlib.suppress(OSError):
                program = Path(f"/proc/{pid}/comm").read_text().strip()
                usage = usage_of(pid) if program in ALLOWED_GROWTH else None
                if usage and (start := start_time(pid)):
                    growth.lives[Life(program, node, pid, start)].append(usage)
