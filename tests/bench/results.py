"""The samples of one run of `./dev bench peers`, `quick` or `targets`, and which program leads."""

from __future__ import annotations

import json
import random
import statistics
from collections.abc import Sequence
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path as FilePath

from figures import BenchError, quantile

OURS = "Inquest"
OURS_SHORT = f"{OURS}, short lease"
LEVEL = "level"
SAME_DATAGRAMS = "the same datagrams alone"
HEARTBEATS_ALONE = "the heartbeats alone"
KNET_ALONE = "libknet alone"
#: Bare programs. They watch no node, so they are no peers and never lead.
FLOORS = (SAME_DATAGRAMS, HEARTBEATS_ALONE, KNET_ALONE)
#: A lead counts from this ratio of the medians on.
CLEAR = 1.5
#: Of sums, the other side must have twice as much and this much more; by unit.
SUM_MARGINS = {"s": 1, "times": 2, "events": 10}
RESAMPLES = 2000


@dataclass
class Series:
    """The trials of one program. A trial is discarded if the program was unwell before it."""

    values: list[float] = field(default_factory=list)
    discarded: int = 0
    release: str = ""  #: of Inquest, in the run that took them

    def median(self) -> float:
        return quantile(self.values, 0.5)


@dataclass
class Row:
    """One measurement; less is better. Where `counted`, the sum of the values is what counts."""

    key: str
    title: str
    unit: str
    counted: bool = False
    series: dict[str, Series] = field(default_factory=dict)

    def add(self, program: str, value: float | None) -> None:
        series = self.series.setdefault(program, Series())
        if value is None:
            series.discarded += 1
        else:
            series.values.append(round(value, 4))

    def figure(self, program: str) -> float:
        series = self.series[program]
        return sum(series.values) if self.counted else series.median()

    def measured(self) -> list[str]:
        return [program for program, series in self.series.items() if series.values]

    def is_clearly_less(self, one_sum: float, other_sum: float) -> bool:
        return other_sum >= 2 * one_sum + SUM_MARGINS[self.unit]

    def leads(self, one: str, other: str) -> bool:
        if self.counted:
            return self.is_clearly_less(self.figure(one), self.figure(other))
        low, _ = ratio_interval(self.series[other].values, self.series[one].values)
        return self.figure(other) > CLEAR * self.figure(one) and low > 1

    def ahead(self) -> str:
        """Inquest, the best peer, or LEVEL; empty where Inquest has no peer."""
        ours = next((name for name in self.measured() if name.startswith(OURS)), None)
        peers = [name for name in self.measured() if not name.startswith((OURS, *FLOORS))]
        if ours is None or not peers:
            return ""
        best = min(peers, key=self.figure)
        if self.leads(ours, best):
            return OURS
        return best if self.leads(best, ours) else LEVEL


@dataclass
class Target:
    """`value` is to stay at or below `limit`; where `at_least`, at or above."""

    name: str
    unit: str
    value: float
    limit: float
    at_least: bool = False
    trials: int = 0

    def met(self) -> bool:
        return self.value >= self.limit if self.at_least else self.value <= self.limit


@dataclass
class Results:
    time: str = ""
    machine: str = ""
    release: str = ""  #: of Inquest, in the latest run
    parts: dict[str, str] = field(default_factory=dict)  #: when each ran, and how busy it was
    settings: dict[str, str] = field(default_factory=dict)
    rows: list[Row] = field(default_factory=list)
    targets: list[Target] = field(default_factory=list)
    not_measured: list[str] = field(default_factory=list)

    def find(self, key: str) -> Row | None:
        return next((row for row in self.rows if row.key == key), None)

    def row(self, key: str, title: str, unit: str, counted: bool = False) -> Row:
        """Adds it where it is not there yet."""
        row = self.find(key)
        if row is None:
            row = Row(key, title, unit, counted)
            self.rows.append(row)
        return row

    def has_whole(self, part: str) -> bool:
        failed = any(line.startswith(f"{part}: ") for line in self.not_measured)
        return part in self.parts and not failed

    def merge(self, part: str, conditions: str, measured: Results) -> None:
        """The samples of a part replace those of an earlier try of it."""
        self.parts[part] = conditions
        self.settings.update(measured.settings)
        for row in measured.rows:
            kept = self.row(row.key, row.title, row.unit, row.counted)
            kept.title = row.title
            for program, series in row.series.items():
                kept.series[program] = replace(series, release=self.release)
        names = {target.name for target in measured.targets}
        self.targets = [old for old in self.targets if old.name not in names] + measured.targets
        self.not_measured = [old for old in self.not_measured if not old.startswith(f"{part}: ")]
        self.not_measured += measured.not_measured

    def write(self, file: FilePath) -> None:
        """One line for each row and target."""
        parts = []
        for name, value in asdict(self).items():
            text = json.dumps(value)
            if isinstance(value, list) and value:
                text = "[\n" + ",\n".join(json.dumps(item) for item in value) + "\n]"
            parts.append(f'"{name}": {text}')
        file.parent.mkdir(parents=True, exist_ok=True)
        # An interrupted run must leave a whole file.
        fresh = file.with_name(f"{file.name}.new")
        fresh.write_text("{\n" + ",\n".join(parts) + "\n}\n")
        fresh.replace(file)


def read(file: FilePath) -> Results:
    try:
        content = json.loads(file.read_text(encoding="utf-8-sig"))
        if "figures" in content:
            return of_figures(content)
        results = Results(**content)
        results.targets = [Target(**target) for target in content["targets"]]
        for row in content["rows"]:
            row.pop("load", None)  # of release 0.3
        results.rows = [Row(**row) for row in content["rows"]]
        for row, stored in zip(results.rows, content["rows"]):
            row.series = {program: Series(**one) for program, one in stored["series"].items()}
        return results
    except OSError as failure:
        raise BenchError(f"{file}: {failure.strerror}: name a file of ./dev bench") from None
    except (ValueError, TypeError, KeyError, AttributeError):
        raise BenchError(f"{file}: not a result: name a JSON file of ./dev bench") from None


def of_figures(content: dict) -> Results:
    """Of the `--json` of a bench with one subject."""
    results = Results(time=content["time"])
    for place, figure in enumerate(content["figures"]):
        ours = figure["ours"]
        values = ours.get("values", [ours["p50"]]) if isinstance(ours, dict) else [ours]
        name = figure["name"].strip()
        for value in values:
            results.row(f"{place} {name}", name, figure["unit"]).add(OURS, value)
    return results


def ratio_interval(over: Sequence[float], under: Sequence[float]) -> tuple[float, float]:
    """The 95 % bootstrap interval of the ratio of the medians; the same samples give the same."""
    chance = random.Random(0)

    def drawn(values: Sequence[float]) -> float:
        return max(statistics.median(chance.choices(values, k=len(values))), 1e-9)

    ratios = [drawn(over) / drawn(under) for _ in range(RESAMPLES)]
    return quantile(ratios, 0.025), quantile(ratios, 0.975)
