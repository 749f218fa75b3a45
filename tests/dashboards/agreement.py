#!/usr/bin/python3
"""Do alerts, their tests, the dashboards and the documentation speak of the same things?

* each alert says what, why and where to read on; it has a test in which it fires, one in which it
  is silent, and a section of its own in docs/reference/alerts.md; no section is without an alert
* each metric that a rule or a panel asks for is in docs/reference/metrics.md, which lists the
  same metrics as samples.txt
* each code and each alert that a rule names exists
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator
from pathlib import Path

import generated

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
RULES = ROOT / "dashboards" / "prometheus"
METRIC = re.compile(r"(?<![\w:])inquest_[a-z0-9_]+")
PARTS_OF_HISTOGRAM = re.compile(r"_(bucket|sum|count)$")


def after(text: str, mark: str) -> dict[str, str]:
    """What follows each word behind `mark`, up to the next one."""
    parts = re.split(rf"^ *{mark}(\w+)$", text, flags=re.MULTILINE)
    return dict(zip(parts[1::2], parts[2::2], strict=True))


def tests() -> Iterator[tuple[str, str, bool]]:
    """Alert, what its test is named for, and whether the alert is expected there."""
    for file in RULES.glob("tests/*.yml"):
        for case in file.read_text().split("- name: ")[1:]:
            if named := re.match(r'"(\w+) (fires|is silent): ', case):
                yield named[1], named[2], f'alertname="{named[1]}"' in case


def alert_faults() -> Iterator[str]:
    alerts = after((RULES / "inquest.alerts.yml").read_text(), "- alert: ")
    sections = after((ROOT / "docs/reference/alerts.md").read_text(), "#+ ")
    tested = set(tests())
    for name, rule in alerts.items():
        for line in ("severity: ", "summary: ", "description: ",
                     f"runbook_url: docs/reference/alerts.md#{name.lower()}\n"):
            if line not in rule:
                yield f"{name} has no `{line.strip()}`"
        for kind, expected in (("fires", True), ("is silent", False)):
            if (name, kind, expected) not in tested:
                yield f"{name} has no test in which it {kind}"
        if len(sections.get(name, "").split()) < 10:
            yield f"{name} has no section in docs/reference/alerts.md"
    for name in sections.keys() - alerts.keys():
        if name.startswith("Inquest"):
            yield f"docs/reference/alerts.md has a section for {name}, which is no alert"


def name_faults() -> Iterator[str]:
    rules = (RULES / "inquest.alerts.yml").read_text()
    catalogue = (ROOT / "heartbeat/health/catalogue.hpp").read_text()
    known = {"code": re.findall(r'\.code = "(.+?)"', catalogue),
             "alertname": list(after(rules, "- alert: "))}
    for label, pattern in re.findall(r'\b(code|alertname)=~?"(.+?)"', rules):
        prefix, _, choices = pattern.removesuffix(")").rpartition("(")
        for choice in choices.split("|"):
            if prefix + choice not in known[label]:
                yield f"a rule names the {label} {prefix}{choice}, which does not exist"


def metrics(text: str) -> set[str]:
    return {PARTS_OF_HISTOGRAM.sub("", name) for name in METRIC.findall(text)}


def metric_faults() -> Iterator[str]:
    documented = metrics((ROOT / "docs/reference/metrics.md").read_text())
    rules = {file.name: file.read_text() for file in RULES.glob("*.yml")}
    for source, text in (rules | generated.dashboards()).items():
        for name in sorted(metrics(text) - documented):
            yield f"{source} asks for {name}, which is not in docs/reference/metrics.md"
    for name in sorted(documented ^ metrics((HERE / "samples.txt").read_text())):
        yield f"{name} is in only one of docs/reference/metrics.md and samples.txt"


def main() -> int:
    faults = [*alert_faults(), *name_faults(), *metric_faults()]
    print("\n".join(faults) or "alerts, tests, dashboards and documentation agree")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
