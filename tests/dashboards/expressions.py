#!/usr/bin/python3
"""Asks a real Prometheus every expression of every panel, as Grafana would.

    expressions.py --prometheus http://127.0.0.1:9090

Each must parse, and each must return data, but in panels that say what it means when they are empty
(`noValue`). With --all those must, too. Prints a table; exit code 1 if something is wrong.

From another test: `rows = expressions.ask_all(url)`, then `[row for row in rows if row.fault]`.
"""

from __future__ import annotations

import argparse
import json
import re
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass
from urllib.error import HTTPError
from urllib.parse import urlencode
from urllib.request import urlopen

import generated

BUILT_IN = {"__rate_interval": "1m", "__interval": "2s", "__range": "15m"}
LOOK_BACK_S, STEP_S = 900, 2


@dataclass(frozen=True)
class Row:
    dashboard: str
    panel: str
    legend: str
    series: int
    may_be_empty: bool
    error: str = ""

    @property
    def fault(self) -> str:
        return self.error or ("" if self.series or self.may_be_empty else "no data")


def get(url: str, path: str, **parameters: object) -> dict:
    """The field `data` of Prometheus's answer; ValueError says what it complains of."""
    question = f"{url.rstrip('/')}/api/v1/{path}?{urlencode(parameters)}"
    try:
        with urlopen(question, timeout=30) as reply:
            return json.load(reply)["data"]
    except HTTPError as refused:
        raise ValueError(json.load(refused).get("error", str(refused))) from None


def choices(url: str, variable: dict, variables: dict[str, str]) -> list[str]:
    """What the variable's menu offers."""
    asked = filled(variable["query"]["query"], variables)
    if listed := re.fullmatch(r"label_values\((.+), (\w+)\)", asked):
        return list(get(url, f"label/{listed[2]}/values", **{"match[]": listed[1]}))
    result = get(url, "query", query=re.fullmatch(r"query_result\((.+)\)", asked)[1])["result"]
    labels = [f'{name}="{value}"' for one in result for name, value in one["metric"].items()]
    return sorted(re.findall(variable["regex"].strip("/"), ",".join(labels)))


def values(url: str, dashboard: dict) -> dict[str, str]:
    """What Grafana would put in place of each variable: of clusters the first, of paths all."""
    found = dict(BUILT_IN)
    for variable in dashboard["templating"]["list"]:
        if variable["type"] != "query":
            continue
        known = choices(url, variable, found) or ["(none)"]
        found[variable["name"]] = f"({'|'.join(known)})" if variable.get("multi") else known[0]
    return found


def filled(expression: str, variables: dict[str, str]) -> str:
    return re.sub(r"\$(\w+)", lambda name: variables.get(name[1], name[0]), expression)


def answer(url: str, target: dict, variables: dict[str, str], now: float) -> list[dict]:
    """Each series has its labels in `metric`, and `values`."""
    query = filled(target["expr"], variables)
    if target["instant"]:
        result = get(url, "query", query=query, time=now)["result"]
        return [{"metric": one["metric"], "values": [one["value"]]} for one in result]
    end = now // STEP_S * STEP_S
    return get(url, "query_range", query=query, start=end - LOOK_BACK_S, end=end,
               step=STEP_S)["result"]


def count(result: list[dict]) -> int:
    """How many series there are with at least one number."""
    return sum(any(value != "NaN" for _, value in series["values"]) for series in result)


def ask_all(url: str, everything: bool = False) -> Iterator[Row]:
    for name, text in generated.dashboards().items():
        dashboard = json.loads(text)
        variables = values(url, dashboard)
        for panel in dashboard["panels"]:
            quiet = "noValue" in panel["fieldConfig"]["defaults"] and not everything
            for target in panel["targets"]:
                row = (name, panel["title"], target["legendFormat"])
                try:
                    found = count(answer(url, target, variables, time.time()))
                    yield Row(*row, found, quiet or target["refId"] == "empty_row")
                except ValueError as error:
                    yield Row(*row, 0, quiet, str(error))


def report(rows: Iterator[Row]) -> int:
    """Prints the table, and says what to exit with."""
    faults = 0
    for row in rows:
        faults += bool(row.fault)
        print(f"{row.dashboard:13}{row.panel[:44]:46}{row.legend[:34]:36}{row.series:4}  "
              f"{row.fault or ('' if row.series else 'empty, as it may be')}".rstrip())
    print(f"{faults} faults" if faults else "every panel is well")
    return 1 if faults else 0


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    arguments.add_argument("--prometheus", required=True, metavar="URL")
    arguments.add_argument("--all", action="store_true", help="no panel may be empty")
    chosen = arguments.parse_args()
    return report(ask_all(chosen.prometheus, chosen.all))


if __name__ == "__main__":
    sys.exit(main())
