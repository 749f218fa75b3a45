"""Turns panels into the JSON of a Grafana dashboard."""

from __future__ import annotations

from panel import Panel
from queries import HERE, OUTAGES, WAS_HERE, added
from words import GRAY

SOURCE = {"type": "prometheus", "uid": "${datasource}"}
LEGEND = {"displayMode": "list", "placement": "bottom", "showLegend": True, "calcs": []}
GRAPH = {"legend": LEGEND, "tooltip": {"mode": "multi", "sort": "desc"}}
BLOCKS_MAX = 100  # Grafana refuses a history of more blocks than fit
BLOCKS = {"fillOpacity": 85, "lineWidth": 0}
ROWS = {"showValue": "auto", "rowHeight": 0.9, "legend": LEGEND,
        "tooltip": {"mode": "single", "sort": "none"}}
NOW = {"reduceOptions": {"calcs": ["lastNotNull"], "fields": "", "values": False}}
CELL = {"align": "left", "cellOptions": {"type": "color-background", "mode": "basic"},
        "inspect": False, "minWidth": 60}
# Without these, a cell without a value shows the text that is meant for an empty panel.
EMPTY_CELLS = [{"type": "special", "options": {
    "match": match, "result": {"text": "-", "color": "transparent"}}}
    for match in ("empty", "null")]
FIGURE = {"colorMode": "background", "graphMode": "none", "justifyMode": "center",
          "textMode": "value", "orientation": "auto", "wideLayout": True,
          "showPercentChange": False, "percentChangeColorMode": "standard"}
TABLE = {"showHeader": True, "frameIndex": 0}
HEAT = {"calculate": False, "yAxis": {"unit": "s"}, "showValue": "auto", "legend": {"show": True},
        "tooltip": {"mode": "single"}, "exemplars": {"color": "rgba(255,0,255,0.7)"},
        "color": {"mode": "scheme", "scheme": "Oranges", "steps": 64, "fill": "dark-orange",
                  "exponent": 0.5, "reverse": False}}
GAUGE = {"orientation": "horizontal", "displayMode": "basic", "valueMode": "color",
         "namePlacement": "auto", "showUnfilled": True, "sizing": "auto", "minVizWidth": 8,
         "minVizHeight": 16, "maxVizHeight": 300, "legend": LEGEND | {"showLegend": False}}
# kind: Grafana's panel type, its options, and what it wants of each field
KINDS: dict[str, tuple[str, dict, dict]] = {
    "lines": ("timeseries", GRAPH, {"fillOpacity": 5, "lineInterpolation": "stepAfter"}),
    "bars": ("timeseries", GRAPH,
             {"drawStyle": "bars", "fillOpacity": 80, "stacking": {"mode": "normal"}}),
    "timeline": ("state-timeline", ROWS | {"mergeValues": True}, BLOCKS),
    "history": ("status-history", ROWS, BLOCKS),
    "heat": ("heatmap", HEAT, {}),
    "bars of now": ("bargauge", NOW | GAUGE, {}),
    "figure": ("stat", NOW | FIGURE, {}),
    "table": ("table", TABLE, CELL),
    "matrix": ("table", TABLE, CELL),
}


def mappings(words: dict[str, str]) -> list[dict]:
    options = {str(n): {"index": n, "text": word, "color": colour}
               for n, (word, colour) in enumerate(words.items())}
    return [{"type": "value", "options": options}] if words else []


def has_empty_row(panel: Panel) -> bool:
    """Older timelines ignore `noValue`, so an empty one gets a row of that name, at -1."""
    return panel.kind == "timeline" and bool(panel.empty)


def default_mappings(panel: Panel) -> list[dict]:
    made = mappings(panel.words)
    if has_empty_row(panel):
        made[0]["options"]["-1"] = {"index": len(panel.words), "text": "", "color": "transparent"}
    return made + EMPTY_CELLS if panel.kind in ("table", "matrix") else made


def targets(panel: Panel) -> list[dict]:
    now = panel.kind in ("table", "matrix", "bars of now", "figure")
    form = {"table": "table", "matrix": "table", "heat": "heatmap"}.get(panel.kind, "time_series")
    made = [{"refId": chr(ord("A") + n), "datasource": SOURCE, "expr": expr, "legendFormat": legend,
             "format": form, "instant": now, "range": not now}
            for n, (legend, expr) in enumerate(panel.queries.items())]
    if has_empty_row(panel):
        made.append(made[0] | {
            "refId": "empty_row", "legendFormat": panel.empty, "instant": True, "range": False,
            "expr": f"-absent_over_time(({made[0]['expr']})[$__range:$__interval])"})
    return made


def sorted_by(column: str) -> dict:
    order = {"field": column.removeprefix("-"), "desc": column.startswith("-")}
    return {"id": "sortBy", "options": {"sort": [order]}}


def transformations(panel: Panel) -> list[dict]:
    """Queries become columns of one table; or one query a matrix of two of its labels."""
    if panel.kind == "matrix":
        row, column = next(iter(panel.queries)).split()
        return [sorted_by(column),
                {"id": "groupingToMatrix",
                 "options": {"rowField": row, "columnField": column, "valueField": "Value"}},
                sorted_by(f"{row}\\{column}")]
    if panel.kind != "table":
        return []
    names = {f"Value #{chr(ord('A') + n)}": title for n, title in enumerate(panel.queries)}
    if len(names) == 1:
        names = {"Value": title for title in panel.queries}
    hidden = ["Time", "instance", "job"] + [name for name, title in names.items() if not title]
    return [{"id": "merge", "options": {}},
            {"id": "organize", "options": {"excludeByName": dict.fromkeys(hidden, True),
                                           "renameByName": names}},
            *([sorted_by(panel.sort)] if panel.sort else [])]


def override(matcher: str, chosen: str, option: str, value: object) -> dict:
    return {"matcher": {"id": matcher, "options": chosen},
            "properties": [{"id": option, "value": value}]}


def overrides(panel: Panel) -> list[dict]:
    if panel.kind not in ("table", "matrix"):
        return []
    return [
        override("byType", "string", "unit", "string"),  # or the VM 101 would read "1.68 mins"
        *(override("byName", column, "unit", unit) for column, unit in panel.units.items()),
        *(override("byName", column, "mappings", mappings(words) + EMPTY_CELLS) if words
          else override("byName", column, "custom.cellOptions", {"type": "auto"})
          for column, words in panel.columns.items()),
    ]


def panel_json(panel: Panel, number: int, x: int, y: int) -> dict:
    grafana_type, options, custom = KINDS[panel.kind]
    coloured = panel.kind in ("timeline", "history") and panel.words
    steps = panel.steps or {"transparent" if panel.kind in ("table", "matrix") else "green": None}
    if panel.kind == "lines" and panel.steps:
        custom = custom | {"thresholdsStyle": {"mode": "dashed"}}
    defaults: dict[str, object] = {
        "unit": panel.unit,
        "custom": custom,
        "mappings": default_mappings(panel),
        "color": {"mode": "fixed", "fixedColor": GRAY} if coloured
        else {"mode": "palette-classic" if panel.kind in ("lines", "bars") else "thresholds"},
        "thresholds": {"mode": "absolute", "steps": [
            {"color": colour, "value": value} for colour, value in steps.items()]},
    }
    if panel.kind in ("lines", "bars", "bars of now"):
        defaults |= {end: at for end, at in zip(("min", "max"), panel.axis) if at is not None}
    if panel.empty:
        defaults["noValue"] = panel.empty
    made = {
        "id": number, "type": grafana_type, "title": panel.title, "description": panel.about,
        "datasource": SOURCE, "gridPos": {"x": x, "y": y, "w": panel.width, "h": panel.height},
        "targets": targets(panel), "transformations": transformations(panel), "options": options,
        "fieldConfig": {"defaults": defaults, "overrides": overrides(panel)},
    }
    if panel.kind == "history":
        made["maxDataPoints"] = BLOCKS_MAX
    if panel.kind == "bars":
        made["interval"] = "1m"  # closer bars would each count the same events
    if panel.for_each:
        made |= {"repeat": panel.for_each, "repeatDirection": "h", "maxPerRow": 24 // panel.width}
    return made


def placed(panels: list[Panel]) -> list[dict]:
    """From left to right, and on below the highest of a row when it is full."""
    made, x, y, height = [], 0, 0, 0
    for number, panel in enumerate(panels, 1):
        if x + panel.width > 24:
            x, y, height = 0, y + height, 0
        made.append(panel_json(panel, number, x, y))
        x, height = x + panel.width, max(height, panel.height)
    return made


def variable(name: str, label: str, query: str, **more: object) -> dict:
    return {"name": name, "label": label, "type": "query", "datasource": SOURCE, "refresh": 2,
            "query": {"query": query, "refId": name}, "sort": 1, **more}


def outage_marks() -> dict:
    return {"name": "Outages of VMs", "datasource": SOURCE, "enable": True, "iconColor": "red",
            "expr": f"max by (vm) ({added(OUTAGES)} {HERE}) > 0", "step": "15s",
            "titleFormat": "An outage of {{vm}} ended"}


def dashboard(name: str, title: str, about: str, panels: list[Panel]) -> dict:
    variables = [
        {"name": "datasource", "label": "Prometheus", "type": "datasource", "query": "prometheus"},
        variable("cluster", "Cluster", "label_values(inquest_node_info, cluster)"),
    ]
    if any("$path" in query for panel in panels for query in panel.queries.values()):
        variables.append(variable(
            "path", "Path",
            f"query_result(group by (path) (last_over_time(inquest_path_up[$__range]) {WAS_HERE}))",
            regex='/path="([^"]+)"/', multi=True, includeAll=True,
            current={"text": ["All"], "value": ["$__all"]}))
    return {
        "id": None, "uid": f"inquest-{name}", "title": title, "description": about,
        "tags": ["inquest"], "annotations": {"list": [outage_marks()]},
        "schemaVersion": 38, "editable": True, "graphTooltip": 1,
        "refresh": "30s", "time": {"from": "now-3h", "to": "now"},
        "links": [{"type": "dashboards", "title": "Inquest", "tags": ["inquest"],
                   "asDropdown": True, "includeVars": True, "keepTime": True,
                   "icon": "dashboard", "tooltip": "", "targetBlank": False}],
        "templating": {"list": variables}, "panels": placed(panels),
    }
