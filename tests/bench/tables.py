"""Markdown tables of the rows of a run."""

from __future__ import annotations

from figures import Spread, short
from results import Results, Row


def table(heads: list[str], rows: list[list[str]]) -> str:
    lines = [heads, ["---"] * len(heads), *rows]
    return "\n".join(f"| {' | '.join(cells)} |".replace("|  |", "| |") for cells in lines)


def cell(row: Row, program: str, brief: bool = False) -> str:
    series = row.series.get(program)
    spread = Spread.of(series.values) if series else None
    if series is None or spread is None:
        return f"{series.discarded} discarded" if series else "–"
    discarded = f", {series.discarded} discarded" if series.discarded else ""
    if row.counted:
        trials = f" of {spread.count}" if row.unit == "times" else ""
        trials = f" s ({spread.count})" if row.unit == "s" else trials
        return f"{round(row.figure(program), 1):g}{trials}{discarded}"
    if brief or spread.count == 1:
        return short(spread.p50) + discarded
    return f"{spread.text()} ({spread.count}{discarded})"


def age(run: Results, row: Row, program: str) -> str:
    """Marks samples that the latest run has not renewed."""
    series = row.series.get(program)
    return f" *(run of {series.release})*" if series and series.release != run.release else ""


def rows_table(run: Results, *keys: str, brief: bool = False) -> str:
    rows = [row for key in keys for row in run.rows if row.key.startswith(key)]
    if not rows:
        return "Not measured."
    programs = list(dict.fromkeys(name for row in rows for name in row.series))
    contest = any(row.ahead() for row in rows)
    ages = {age(run, row, name) for row in rows for name in row.series}
    common = ages.pop() if len(ages) == 1 else ""
    lines = []
    for row in rows:
        unit = "" if row.counted else f" ({row.unit})"
        cells = [cell(row, one, brief) + ("" if common else age(run, row, one)) for one in programs]
        lines.append([row.title + unit, *cells, *[row.ahead()] * contest])
    return table([common.strip(), *programs, *["ahead"] * contest], lines)
