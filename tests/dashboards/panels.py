"""What a person reads in a panel: a real Prometheus answers, and Grafana's own code displays it.

Between the two, this file stands in for Grafana's data source, which turns series into data frames
(result_transformer.ts of @grafana/prometheus).
"""

from __future__ import annotations

import json
import math
import re
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

import expressions
import generated

HERE = Path(__file__).resolve().parent
# Four scrapes, as in Grafana; the tests scrape each second.
RATE_INTERVAL_S = 4


@dataclass(frozen=True)
class Cell:
    text: str
    colour: str
    number: float
    filled: float  # its place on the axis or gauge, 0 to 1


@dataclass(frozen=True)
class Field:
    """A column of a table, or a series."""

    cells: list[Cell]
    config: dict


def texts(fields: dict[str, Field]) -> dict[str, set[str]]:
    return {name: {cell.text for cell in field.cells} for name, field in fields.items()}


def dashboard(name: str) -> dict:
    return json.loads(generated.dashboards()[name])


def legend(form: str, labels: dict[str, str]) -> str:
    return re.sub(r"\{\{(\w+)\}\}", lambda name: labels.get(name[1], ""), form)


def frame(samples: list, labels: dict[str, list[str]], value: dict) -> dict:
    numbers = [float(text) if math.isfinite(float(text)) else None for _, text in samples]
    return {"fields": [
        {"name": "Time", "type": "time", "values": [at * 1000 for at, _ in samples]},
        *({"name": name, "type": "string", "values": values} for name, values in labels.items()),
        {"name": "Value", "type": "number", "values": numbers} | value,
    ]}


def series_frame(target: dict, series: dict) -> dict:
    name = legend(target["legendFormat"], series["metric"])
    return frame(series["values"], {}, {"config": {"displayNameFromDS": name}})


def frames(panel: dict, target: dict, result: list[dict]) -> list[dict]:
    if target["format"] != "table":
        return [series_frame(target, series) for series in result]
    names = [name for series in result for name in sorted(series["metric"])]
    labels = {name: [series["metric"].get(name, "") for series in result] for name in names}
    value = {"name": f"Value #{target['refId']}"} if len(panel["targets"]) > 1 else {}
    return [frame([series["values"][0] for series in result], labels, value)]


class Grafana:
    """Keywords choose the values of a dashboard's variables."""

    def __init__(self, prometheus: str) -> None:
        self.prometheus = prometheus
        packages = subprocess.check_output([HERE.parent / "web/fetch"], text=True).strip()
        self.display = subprocess.Popen(["node", str(HERE / "display.mjs"), packages],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def __enter__(self) -> Grafana:
        return self

    def __exit__(self, *_: object) -> None:
        self.display.kill()
        self.display.communicate()

    def variables(self, name: str) -> dict[str, str]:
        found = expressions.values(self.prometheus, dashboard(name))
        return found | {"__rate_interval": f"{RATE_INTERVAL_S}s"}

    def series(self, name: str, title: str, **chosen: str) -> dict[str, Field]:
        [panel] = [one for one in dashboard(name)["panels"] if one["title"] == title]
        variables, now = self.variables(name) | chosen, time.time()
        data = []
        for target in panel["targets"]:
            result = expressions.answer(self.prometheus, target, variables, now)
            data += frames(panel, target, result)
        assert self.display.stdin and self.display.stdout
        print(json.dumps({"panel": panel, "frames": data}), file=self.display.stdin, flush=True)
        return {one["name"]: Field([Cell(**cell) for cell in one["cells"]], one["config"])
                for one in json.loads(self.display.stdout.readline())}

    def table(self, name: str, title: str, **chosen: str) -> list[list[str]]:
        """The header, then the rows."""
        columns = self.series(name, title, **chosen)
        rows = zip(*(column.cells for column in columns.values()), strict=True)
        return [list(columns), *([cell.text for cell in row] for row in rows)]

    def latest(self, name: str, title: str, **chosen: str) -> dict[str, tuple[str, str]]:
        """Text and colour at the end of each series."""
        return {label: (field.cells[-1].text, field.cells[-1].colour)
                for label, field in self.series(name, title, **chosen).items()}

    def menu(self, name: str, variable: str, **chosen: str) -> list[str]:
        [found] = [one for one in dashboard(name)["templating"]["list"] if one["name"] == variable]
        return expressions.choices(self.prometheus, found, self.variables(name) | chosen)

    def annotations(self, name: str) -> list[str]:
        [marks] = dashboard(name)["annotations"]["list"]
        target = marks | {"instant": False}
        result = expressions.answer(self.prometheus, target, self.variables(name), time.time())
        return [legend(marks["titleFormat"], series["metric"]) for series in result]
