"""Reads a guest's ticks from its memory.

A reader of an RBD image stalls with Ceph, and need not recover when the guest does. The guest's
memory shows at any time which writes Ceph has acknowledged to it.
"""

from __future__ import annotations

import contextlib
import os
from dataclasses import replace
from pathlib import Path

from ticker import TICK, Tick, as_tick

#: `mine` in ticker.S.
TICK_ADDRESS = 0x8000
MEMORY_BYTES_MIN = 16 << 20


def acknowledged_tick(qemu: int) -> Tick | None:
    """The guest counts a tick before it writes it, so only the one before is surely on its disk."""
    with contextlib.suppress(OSError), open(f"/proc/{qemu}/mem", "rb", buffering=0) as memory:
        for line in Path(f"/proc/{qemu}/maps").read_text().splitlines():
            span, rights, *_ = line.split()
            begin, end = (int(address, 16) for address in span.split("-"))
            if rights != "rw-p" or end - begin < MEMORY_BYTES_MIN:
                continue
            raw = os.pread(memory.fileno(), TICK.size, begin + TICK_ADDRESS)
            tick = as_tick(raw.ljust(TICK.size, b"\0"), b"TICK")
            if tick and tick.count > 1:
                return replace(tick, count=tick.count - 1)
    return None
