"""The judge `account`, for `inquest health`: its parts, its outages and its countdowns."""

from __future__ import annotations

import re

from torture_bounds import MAY_LAG, PRECISION, STALL_MAX, STARTING_TAKES
from torture_facts import Facts, switch_of
from torture_history import NO_STORAGE, Answer, Item, Kind
from torture_report import Report

GUESTS = r"vm\d+(?:(?:, | and )vm\d+)*"
PROMISE = r"(?:starts by itself in|start by themselves within)"
OF_OUTAGES = ("vm-down", "vm-failed", "vm-waiting", "vm-paused")
#: A loaded machine makes these true for a moment, without a fault.
OF_HEARTBEATS = ("node-suspect", "node-lost", "path-down")
#: The torture has no fault that makes these true.
NEVER_TRUE = ("node-duplicate", "false-fence", "fence-device-wrong", "fence-device-says-off")


def guests_called_down(text: str) -> list[str]:
    called_down = re.findall(rf"({GUESTS}) (?:is|are) (?:presumed )?down", text)
    return re.findall(r"vm\d+", " ".join(called_down))


def judge_health(facts: Facts, answer: Answer, report: Report) -> None:
    if answer.items is None:
        return
    who = f"`health` on {answer.node} at {answer.time:.0f} s"
    for item in answer.items:
        if (is_true := names_failed_part(facts, answer, item)) is not None:
            said = f"{who} had {item.code} {item.subject} on {item.node or 'no node'}"
            report.check("health: the part that failed", is_true, f"{said}, without that fault")
        for guest in [item.subject] if item.code in OF_OUTAGES else guests_called_down(item.impact):
            is_true = facts.may_seem_down(guest, answer.asked - MAY_LAG, answer.time)
            report.check("health: a VM is down", is_true, f"{who} called {guest} down, which ran")
        judge_countdown(facts, answer, item, report)
    for part in parts_to_name(facts, answer):
        is_named = any(switch_of(item.subject) == part for item in answer.items)
        report.check("health: a fault has its item", is_named, f"{who} had no item for {part}")


def names_failed_part(facts: Facts, answer: Answer, item: Item) -> bool | None:
    """None: the item blames no part that the torture knows of."""
    period = answer.asked - MAY_LAG, answer.time
    if item.code in OF_HEARTBEATS and answer.asked - item.since < STALL_MAX:
        return None
    if item.code in ("node-suspect", "node-lost"):
        return any(facts.was_silent(node, *period) for node in (item.subject, answer.node))
    if item.code in ("node-failed", "node-fenced"):
        return facts.has_failed(item.subject, min(item.since, answer.asked) - MAY_LAG, answer.time)
    if item.code == "path-down":
        return facts.was_path_down(item.subject, item.node, *period)
    if item.code == "link-down":  # A dead switch takes the link of each node.
        return any(facts.was_path_down(item.subject, node, *period) for node in (item.node, ""))
    if item.code == "vm-no-uplink":
        return facts.had(item.node, *period, Kind.NO_UPLINK)
    if item.code == "vm-storage-lost" and item.subject not in facts.truth.history.on_ceph:
        return facts.had(item.node, *period, *NO_STORAGE)
    return False if item.code in NEVER_TRUE else None


def parts_to_name(facts: Facts, answer: Answer) -> list[str]:
    """The nodes and switches that have been dead for a while, as seen from a sound node."""
    since, until = answer.asked - MAY_LAG, answer.time + MAY_LAG
    if facts.was_silent(answer.node, since, until) or facts.lacked_quorum(since, until):
        return []
    dead = (Kind.OFF, Kind.PAUSED, Kind.UNHEARD, Kind.SWITCH_DEAD)
    lasting = (one for one in facts.truth.faults if one.begin < since and one.end > until)
    return [fault.subject for fault in lasting if fault.kind in dead]


def judge_countdown(facts: Facts, answer: Answer, item: Item, report: Report) -> None:
    """Only if the node's fault stays the only one: no forecast knows the next."""
    promise = re.search(rf"({GUESTS}|It|They) {PROMISE}", item.impact)
    if not promise or not item.wait:
        return
    truth, due = facts.truth, answer.time + item.wait + STARTING_TAKES
    history = truth.history
    for fault in truth.between([*history.nodes, *history.switches], answer.asked, due):
        if fault.subject != item.subject or fault.kind is Kind.NO_BMC:
            return
    for guest in re.findall(r"vm\d+", promise[1]) or guests_called_down(item.impact):
        looks = history.looks_between(guest, answer.asked, due)
        own = truth.between([guest, history.after.get(guest, "")], answer.asked, due)
        if looks[-1].time < due or any(fault.kind is not Kind.MOVE for fault in own):
            continue
        has_ticked = looks[-1].count != history.look_at(guest, due - PRECISION).count
        report.check(
            "health: a countdown",
            has_ticked or any({*look.copies} - {item.subject, *looks[0].copies} for look in looks),
            f"`health` on {answer.node} at {answer.time:.0f} s promised {guest} in "
            f"{item.wait:.0f} s, and it had not started at {due:.0f} s",
        )
