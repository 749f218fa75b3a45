"""Compares what a job costs at sizes that differ by a factor of ten."""

from __future__ import annotations

from dataclasses import dataclass
from itertools import pairwise

from figures import short
from results import Results, Target
from tables import table

#: Ten times the job may cost ten times as much, and a fifth more for caches and noise.
RATIO_MAX = 12


@dataclass(frozen=True)
class Cost:
    processor_seconds: float
    peak_mb: float


def add_ratios(results: Results, things: str, costs: dict[int, dict[str, Cost]]) -> None:
    """`costs` has the same jobs for each size. A job's target is its steepest step."""
    for job in costs[min(costs)]:
        for size, jobs in costs.items():
            column, cost = f"{size:,} {things}", jobs[job]
            results.row(f"growth/{things}/{job}", job, "s").add(column, cost.processor_seconds)
            results.row(f"peak/{things}/{job}", job, "MB").add(column, cost.peak_mb)
        steepest = max(
            max(large.processor_seconds / small.processor_seconds, large.peak_mb / small.peak_mb)
            for small, large in pairwise(jobs[job] for jobs in costs.values())
        )
        results.targets.append(Target(f"{job}, ten times the {things}", "×", steepest, RATIO_MAX))


def costs_table(run: Results, things: str) -> str:
    times = [row for row in run.rows if row.key.startswith(f"growth/{things}/")]
    peaks = [row for row in run.rows if row.key.startswith(f"peak/{things}/")]
    if not times:
        return "Not measured."
    sizes = list(times[0].series)
    lines = [
        [time.title, *(f"{short(time.figure(n))} s, {peak.figure(n):.0f} MB" for n in sizes)]
        for time, peak in zip(times, peaks)
    ]
    return table(["", *sizes], lines)
