"""Compares the places that show the list of `inquest health`, and reads the messages."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass
from typing import Any

from check import eventually
from lab_steps.commands import SERVE
from lab_steps.health import LAB_ADVICE, PATIENCE, health, items_of, name_of
from lab_steps.notify import add, start_notifier
from laboratory import Lab
from record import folder

PAGER = """#!/bin/sh
echo "$(date +%s)|$INQUEST_SUBJECT|$(tr '\\n' ' ')" >>/var/log/paged
"""


@dataclass(frozen=True)
class Message:
    time: int
    subject: str
    text: str


def start_pager(lab: Lab) -> None:
    for node in lab.record().plan.node_names():
        lab.must(node, "install", "-m", "755", "/dev/stdin", "/etc/inquest/pager", text=PAGER)
        start_notifier(lab, node)
    add(lab, "pager --program /etc/inquest/pager")


def open_surfaces(lab: Lab) -> None:
    start_pager(lab)
    lab.must("n1", "sh", "-c", SERVE)


def messages(lab: Lab) -> list[Message]:
    """Those of all nodes, the oldest first."""
    files = folder(lab.name).glob("n*/log/paged")
    rows = sorted(line.split("|", 2) for file in files for line in file.read_text().splitlines())
    return [Message(int(time), subject, " ".join(text.split())) for time, subject, text in rows]


def await_subject(lab: Lab, words: str) -> Message:
    found: list[Message] = eventually(
        lambda: [one for one in messages(lab) if words in one.subject],
        f"a message says '{words}'", 300, lambda: messages(lab), 0.5,
    )
    print(found[0])
    return found[0]


def page(lab: Lab, path: str) -> str:
    return lab.run("n1", "curl", "-sf", "--noproxy", "*", f"127.0.0.1:9740/{path}").out


def outline(listed: dict[str, Any]) -> dict[str, tuple[str, str]]:
    return {name: (one["severity"], one["since"]) for name, one in items_of(listed).items()}


def metric_rows(lab: Lab) -> dict[str, str]:
    rows = {}
    for text in re.findall(r"(?m)^inquest_finding{(.*)} ", page(lab, "metrics")):
        labels = dict(re.findall(r'(\w+)="([^"]*)"', text))
        if labels["code"] not in LAB_ADVICE:
            mark = "muted " if labels["muted"] == "true" else ""
            rows[mark + name_of(labels)] = labels["severity"]
    return rows


def dissent(lab: Lab, name: str, check: int, status: int) -> str:
    """What the first surface says that differs from `inquest health`."""
    listed = health(lab, "n1")
    wanted = outline(listed)
    if name not in wanted:
        return f"health: {listed}"
    item = items_of(listed)[name]
    words = "1 muted" if item["mute"] else item["what"]
    exits = {"health": 3 if listed["findings"] else 0, "check": check, "status": status}
    for verb, code in exits.items():
        said = lab.run("n1", "inquest", verb)
        if said.code != code or words not in " ".join(said.out.split()):
            return f"{verb}: {said}"
    if not (served := page(lab, "api/health")) or outline(json.loads(served)) != wanted:
        return f"/api/health: {served}"
    if (rows := metric_rows(lab)) != {one: severity for one, (severity, _) in wanted.items()}:
        return f"inquest_finding: {rows}"
    for verb in ("status", "doctor"):
        own = json.loads(lab.run("n1", "inquest", verb, "--json", timeout=180).out)["health"]
        if outline(own) != wanted:
            return f"{verb} --json: {own}"
    return ""


def expect_one_answer(lab: Lab, name: str, check: int, status: int) -> None:
    """All surfaces of n1 have one list, with this item. `check` and `status` are exit codes."""
    said: list[str] = []

    def all_agree() -> bool:
        said.append(dissent(lab, name, check, status))
        return not said[-1]

    eventually(all_agree, f"all surfaces show {name}", PATIENCE, lambda: (said[0], said[-1]), 2)
    print(lab.run("n1", "inquest", "check").out)
