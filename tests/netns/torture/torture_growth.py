"""The judge `bounded`: no daemon and no state file of the torture keeps growing. Pure.

The torture restarts daemons, so each life of a process is judged by itself. Its growth is the
highest level that it has held for a whole minute, less the peak of its first minute.
"""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, field
from typing import NamedTuple

SAMPLE_EVERY = 5.0
#: A minute of samples.
WINDOW = 12


class Usage(NamedTuple):
    memory_kib: int
    descriptors: int
    threads: int


class Life(NamedTuple):
    program: str
    node: str
    pid: int
    start: int


UNITS = ("KiB of memory", "descriptors", "threads")
#: By the 15 letters that the kernel keeps of a name. inquestd fills its log and its caches. The
#: guard opens each of its 11 connections to libvirt, with two descriptors, when it first needs it.
ALLOWED_GROWTH = {
    "inquestd": Usage(3072, 4, 1),
    "inquest-keeper": Usage(256, 2, 0),
    "inquest-holder": Usage(256, 2, 0),
    "inquest-fenced": Usage(512, 4, 0),
    "inquest-guardd": Usage(6144, 24, 8),
    "inquest-notifyd": Usage(2048, 4, 2),
    "inquest-webd": Usage(2048, 4, 0),
}
FILE_KIB_MAX = {"ledger.db": 8192, "ledger.db-wal": 5120, "events.db": 49152, "events.db-wal": 5120}


def growth_of(samples: list[Usage]) -> Usage | None:
    """None: the life was too short to tell."""
    starts = range(WINDOW, len(samples) - WINDOW + 1)
    if not starts:
        return None
    return Usage._make(
        max(0, max(min(series[at:][:WINDOW]) for at in starts) - max(series[:WINDOW]))
        for series in zip(*samples)
    )


def highest(usages: list[Usage]) -> str:
    return " / ".join(str(max(series)) for series in zip(*usages)) or "not judged"


@dataclass
class Growth:
    lives: dict[Life, list[Usage]] = field(default_factory=lambda: defaultdict(list))
    #: The largest size of each file, with its node.
    files: dict[str, tuple[int, str]] = field(default_factory=dict)

    def add_file(self, node: str, name: str, kib: int) -> None:
        self.files[name] = max(self.files.get(name, (0, "")), (kib, node))

    def violations(self) -> list[str]:
        found = [
            f"bounded: {life.program} on {life.node} grew by {grown} {unit}; {allowed} are allowed"
            for life, samples in self.lives.items()
            for grown, allowed, unit in zip(
                growth_of(samples) or (), ALLOWED_GROWTH[life.program], UNITS
            )
            if grown > allowed
        ]
        found += [
            f"bounded: {name} on {node} had {kib} KiB; {FILE_KIB_MAX[name]} are allowed"
            for name, (kib, node) in self.files.items()
            if kib > FILE_KIB_MAX[name]
        ]
        sampled = {*self.files, *(life.program for life in self.lives)}
        unseen = {*FILE_KIB_MAX, "inquestd", "inquest-guardd"} - sampled
        return found + [f"bounded: {name} was never sampled" for name in sorted(unseen)]

    def text(self) -> str:
        row = "  {:16}{:>6}{:>8}{:>9}{:>19}{:>16}{:>16}".format
        lines = [" / ".join(UNITS)]
        lines.append(row("program", "lives", "judged", "longest", "peak", "growth", "allowed"))
        for program, allowed in ALLOWED_GROWTH.items():
            lives = [samples for life, samples in self.lives.items() if life.program == program]
            if not lives:
                lines.append(f"  {program:16} did not run")
                continue
            grown = [usage for usage in map(growth_of, lives) if usage]
            longest = f"{max(map(len, lives)) * SAMPLE_EVERY / 60:.0f} min"
            peak = highest([usage for samples in lives for usage in samples])
            figures = peak, highest(grown), highest([allowed])
            lines.append(row(program, len(lives), len(grown), longest, *figures))
        lines.append("largest state files")
        for name, (kib, node) in self.files.items():
            lines.append(f"  {name:16}{kib:6} of {FILE_KIB_MAX[name]} KiB, on {node}")
        return "\n".join(lines)
