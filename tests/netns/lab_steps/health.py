"""Waits for the items of `inquest health`, and follows their remedies as a person does."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from typing import Any

import power
from check import eventually, expect
from laboratory import Lab
from manual import ROOT
from upgrading import SYSTEMCTL

Item = dict[str, Any]
PATIENCE = 150.0
#: `doctor` advises on the machine under the lab, and on the lab's hand-made settings.
LAB_ADVICE = ("clock-unsynchronized", "host-load", "check-advice", "config-advice")


def health(lab: Lab, node: str) -> dict[str, Any]:
    return dict(json.loads(lab.run(node, "inquest", "health", "--json").out))


def name_of(item: Item) -> str:
    return f"{item['code']} {item['subject']}".strip()


def items_of(listed: dict[str, Any]) -> dict[str, Item]:
    """By names such as "path-down lan-a" and "muted path-down lan-a"."""
    advice = [item for item in listed["advice"] if item["code"] not in LAB_ADVICE]
    muted = {"muted " + name_of(item): item for item in listed["muted"]}
    return {name_of(item): item for item in listed["findings"] + advice} | muted


def essence(items: dict[str, Item]) -> dict[str, tuple[str, ...]]:
    return {name: (one["severity"], one["since"], one["cause"]) for name, one in items.items()}


def await_items(lab: Lab, nodes: Sequence[str], *names: str, saying: str = "") -> Item:
    """Each of these nodes lists exactly these items, and all alike. Returns the first, which has
    `saying` in one of its fields."""
    seen: dict[str, dict[str, Item]] = {}

    def all_agree() -> bool:
        seen.clear()
        for node in nodes:
            own = seen[node] = items_of(health(lab, node))
            if set(own) != set(names) or essence(own) != essence(seen[nodes[0]]):
                return False
        return not saying or saying in str(seen[nodes[0]][names[0]])

    def screens() -> str:
        return "".join(f"\n{node}: {lab.run(node, 'inquest', 'health').out}" for node in seen)

    eventually(all_agree, f"{nodes} list only {names} {saying}", PATIENCE, screens, 0.7)
    if not names:
        return {}
    print(lab.run(nodes[0], "inquest", "health").out)
    return seen[nodes[0]][names[0]]


def await_no_item(lab: Lab, nodes: Sequence[str]) -> None:
    await_items(lab, nodes)


def expect_sound(lab: Lab, nodes: Sequence[str]) -> None:
    """The list is empty also with all that `doctor` finds."""
    await_no_item(lab, nodes)
    for node in nodes:
        lab.run(node, "inquest", "doctor", timeout=180)
        items = items_of(health(lab, node))
        expect(not items, f"{node} has no item after `doctor`: {items}")
    print(lab.run(nodes[0], "inquest", "health").out)
    advice = [item for item in health(lab, nodes[0])["advice"] if item["code"] == "config-advice"]
    expect(not advice, f"nothing is wrong with the settings: {advice}")


def printed(item: Item, beginning: str) -> tuple[str, str]:
    """The node that the remedy names, and its command that begins so. A command for any node
    goes to one that the item is not about."""
    remedy = item["remedy"]
    found = re.search(rf"`({re.escape(beginning)}[^`]*)`(?: on (n\d+)| (there|on it))?", remedy)
    assert found, f"the remedy has no `{beginning}`: {remedy}"
    named = [found[2]] if found[2] else re.findall(r"\bOn (n\d+)", remedy[:found.start()])
    if named or found[3]:
        return (named[-1] if named else item["node"]), found[1]
    return ("n2" if item["node"] == "n1" else "n1"), found[1]


def systemctl(lab: Lab, node: str, verb: str, unit: str) -> None:
    """A node of a lab has no systemd."""
    expect(any((ROOT / "packaging").rglob(f"*{unit}.service*")), f"a package has the unit {unit}")
    expect(verb in ("start", "restart"), f"the lab knows `systemctl {verb}`")
    if verb == "restart" or not power.program_ids(lab.record(), node, unit[:15]):
        lab.must(node, "sh", "-c", SYSTEMCTL, "systemctl", "restart", unit)


def follow(lab: Lab, item: Item, beginning: str, typed: str = "") -> str:
    """Runs the printed command, which must succeed. `typed` answers its question."""
    node, command = printed(item, beginning)
    print(f"{node}# {command}")
    if command.startswith("systemctl "):
        systemctl(lab, node, *command.split()[1:])
        return ""
    argv = ["script", "-qec", command, "/dev/null"] if typed else ["sh", "-c", command]
    done = lab.run(node, *argv, text=typed, timeout=180)
    expect(done.code == 0, f"the remedy of {name_of(item)} works: {command}: {done}")
    return done.out


def cure(lab: Lab, nodes: Sequence[str], name: str, beginning: str, typed: str = "") -> None:
    """It is the one item, and its printed command ends it."""
    follow(lab, await_items(lab, nodes, name, saying="`" + beginning), beginning, typed)
    await_no_item(lab, nodes)
