"""Reads the table of docs/reference/limits.md."""

from __future__ import annotations

import re
from pathlib import Path as FilePath

PAGE = FilePath(__file__).resolve().parents[2] / "docs/reference/limits.md"
ROW = re.compile(r"^\| ([^|]+) \| [a-z ]*([\d,]+) (KiB|MiB|)", re.M)
UNITS = {"": 1, "KiB": 1 << 10, "MiB": 1 << 20}


def documented_limits() -> dict[str, int]:
    """By the first column; sizes in bytes."""
    rows = ROW.findall(PAGE.read_text())
    return {what: int(number.replace(",", "")) * UNITS[unit] for what, number, unit in rows}
