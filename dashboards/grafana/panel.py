"""Describes a panel without Grafana's terms.

A panel is made of: kind, title, width, what it shows, and its queries by legend (in a table: by
column, and one without a name is hidden). `words` names the values 0, 1, 2 and so on, each with its
colour; `steps` colours numbers from a limit on. `empty` says what it means when there is nothing to
show; a panel without it always has data.
"""

from __future__ import annotations

from dataclasses import dataclass, field


@dataclass(frozen=True)
class Panel:
    kind: str
    title: str
    width: int  # of 24
    about: str
    queries: dict[str, str]
    height: int = 8
    unit: str = "short"
    words: dict[str, str] = field(default_factory=dict)
    columns: dict[str, dict[str, str]] = field(default_factory=dict)  # their words; {}: no colour
    steps: dict[str, float | None] = field(default_factory=dict)
    units: dict[str, str] = field(default_factory=dict)  # of columns that differ from `unit`
    sort: str = ""  # a table's column; with "-" before it, the greatest value comes first
    axis: tuple[float | None, float | None] = (0, None)
    empty: str = ""
    for_each: str = ""  # a variable: one such panel for each of its values
