#!/usr/bin/python3
"""Can each dashboard be imported anywhere, and read by somebody who has not made it?"""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator
from itertools import combinations

import generated

SOURCE = {"type": "prometheus", "uid": "${datasource}"}


def overlap(one: dict, other: dict) -> bool:
    a, b = one["gridPos"], other["gridPos"]
    return (a["x"] < b["x"] + b["w"] and b["x"] < a["x"] + a["w"]
            and a["y"] < b["y"] + b["h"] and b["y"] < a["y"] + a["h"])


def panel_faults(panel: dict) -> Iterator[str]:
    defaults = panel["fieldConfig"]["defaults"]
    if not panel.get("description"):
        yield "no description"
    if not defaults.get("unit"):
        yield "no unit"
    if not defaults["thresholds"]["steps"]:
        yield "no thresholds"
    if defaults["custom"].get("drawStyle") == "bars" and "stacking" not in defaults["custom"]:
        yield "bars that hide each other"
    if panel["type"] == "bargauge" and not {"min", "max"} <= defaults.keys():
        yield "a gauge without a scale"
    if any(source != SOURCE for source in
           (panel["datasource"], *(target["datasource"] for target in panel["targets"]))):
        yield "a data source other than the variable"
    if panel["gridPos"]["x"] + panel["gridPos"]["w"] > 24:
        yield "wider than the page"


def faults(name: str, dashboard: dict) -> Iterator[str]:
    if dashboard["id"] is not None:
        yield "an id of the Grafana that it was made in"
    if dashboard.get("uid") != f"inquest-{name}":
        yield f"its uid is not inquest-{name}, which links to it use"
    if "inquest" not in dashboard["tags"] or not dashboard["description"]:
        yield "no tag `inquest`, or no description"
    if dashboard["templating"]["list"][0]["type"] != "datasource":
        yield "no variable for the data source"
    for panel in dashboard["panels"]:
        yield from (f"{panel['title']}: {fault}" for fault in panel_faults(panel))
    for one, other in combinations(dashboard["panels"], 2):
        if overlap(one, other):
            yield f"{one['title']} lies upon {other['title']}"
        if one["title"] == other["title"]:
            yield f"two panels are called {one['title']}"


def main() -> int:
    texts = generated.dashboards()
    found = [f"{name}.json: {fault}"
             for name, text in texts.items() for fault in faults(name, json.loads(text))]
    print("\n".join(found) or f"{len(texts)} dashboards are sound")
    return 1 if found or not texts else 0


if __name__ == "__main__":
    sys.exit(main())
