"""Shows the judge `account` passing and failing. The texts are those of real runs."""

from __future__ import annotations

import json
import math
from dataclasses import replace
from typing import Any

from torture_history import (
    Account,
    Answer,
    By,
    Fault,
    History,
    Incident,
    Item,
    Kind,
    Message,
    Outage,
    PowerLoss,
)
from torture_judges import judge
from torture_samples import NODES, history_of, power_cut, with_faults
from torture_surfaces import Surfaces

LOST = Incident(100, 125, ("n1",), "n1 was lost", (Outage("vm1", 100, 20, cause="node"),))
COUNTDOWN = Item("node-lost", "n1", "n1", 100, "vm1 is down. It starts by itself in 9 s.", 9)
RESOLVED = "[lab] Resolved: vm1 was down for 20s; n1 failed and was fenced; n1 is back"
STORY = (
    "VMs - vm1 was down for 20s from Jan 10 00:01:40, and then ran on n2. What failed - Jan 10 "
    "00:01:40 n1 failed and was fenced. - Jan 10 00:01:41 vm1 is down. What is left to do - "
)


def calm(*faults: Fault) -> History:
    return with_faults(history_of(("n1", 0, math.inf)), *faults)


def objections(history: History) -> list[str]:
    """Of this judge, which must have judged something."""
    report = judge(history)
    assert report.statements
    return [one for one in report.violations if one.startswith("account:")]


def expect_objection(history: History, words: str) -> None:
    found = objections(history)
    assert found and all(words in one for one in found), found


def told(history: History, down: float, *each: Incident, **of_n3: Any) -> History:
    accounts = [Account(node, 0, 300, {"vm1": down}, each) for node in NODES]
    return replace(history, accounts=[[*accounts[:2], replace(accounts[2], **of_n3)]])


def listed(history: History, time: float, *items: Item) -> History:
    return replace(history, answers=[Answer(time, time, "n3", (), items=items)])


def sent(history: History, subject: str, text: str) -> History:
    return replace(history, messages=[Message(200, 200, subject, text)])


def test_the_report_bounds_the_true_downtime():
    assert not objections(told(power_cut(20), 20, LOST))
    for wrong in (0, 5, 40):
        expect_objection(told(power_cut(20), wrong, LOST), "`report` on")


def test_a_power_cut_of_all_nodes_is_downtime_and_an_incident():
    losses = [PowerLoss(100, node, By.TORTURE) for node in NODES]
    history = replace(power_cut(20), power_losses=losses, boots=[(115, node) for node in NODES])
    cut = replace(LOST, nodes=NODES, headline="all nodes lost power or were reset")
    assert not objections(told(history, 20, cut))
    expect_objection(told(history, 20), "no incident on")
    expect_objection(told(history, 0, cut), "`report` on")
    expect_objection(told(power_cut(20), 20, replace(cut, nodes=())), "that had power")


def test_time_without_a_quorum_is_no_downtime_of_a_guest_that_ran():
    history = calm(*(Fault(Kind.UNHEARD, node, 100, 120) for node in NODES[1:]))
    assert not objections(told(history, 0))
    expect_objection(told(history, 20), "`report` on")


def test_all_nodes_tell_the_same_incidents():
    other = replace(LOST, headline="n1 had failed, and has rejoined")
    expect_objection(told(power_cut(20), 20, LOST, incidents=(other,)), "n1 and n3 differed")


def test_an_incident_has_the_true_times_and_cause():
    for begin, length in ((110, 10), (80, 40), (100, 60), (100, 5)):
        wrong = replace(LOST, outages=(Outage("vm1", begin, length),))
        assert any("its last gaps" in one for one in objections(told(power_cut(20), 20, wrong)))
    bound = replace(LOST, outages=(Outage("vm1", 80, 40, is_exact=False),))
    assert not objections(told(power_cut(20), 20, bound))
    crash = replace(LOST, outages=(Outage("vm1", 100, 20, cause="crash"),))
    expect_objection(told(power_cut(20), 20, crash), "for the cause crash")


def test_an_incident_names_the_part_and_not_the_nodes_that_noticed():
    switch = calm(Fault(Kind.SWITCH_DEAD, "sw-b", 100, 130))
    card = calm(Fault(Kind.CARD_STUCK, "n1", 100, 130))
    of_switch = Incident(100, 130, (), "the switch of lan-b (sw-b) was down for 30s")
    of_card = Incident(100, 130, (), "lan-b at port eth1 of n1 was down for 30s")
    assert not objections(told(switch, 0, of_switch)) + objections(told(card, 0, of_card))
    expect_objection(told(switch, 0, of_card), "a sound part of lan-b")
    expect_objection(told(card, 0, of_switch), "a sound part of lan-b")
    too_long = replace(of_switch, headline=of_switch.headline.replace("30s", "1m06s"))
    expect_objection(told(switch, 0, too_long), "it was 30 s")
    expect_objection(told(switch, 0, replace(of_switch, nodes=("n2",))), "the sound n2")


def test_health_names_the_part_that_has_failed():
    history = calm(Fault(Kind.SWITCH_DEAD, "sw-a", 100, 200))
    dead = Item("path-down", "lan-a", since=100)
    assert not objections(listed(history, 150, dead))
    expect_objection(listed(history, 150), "no item for sw-a")
    expect_objection(listed(history, 250, dead), "without that fault")
    for wrong in (replace(dead, node="n2"), Item("node-fenced", "n2", "n2", 100)):
        expect_objection(listed(history, 150, dead, wrong), "without that fault")


def test_health_calls_no_guest_down_that_runs():
    history = replace(power_cut(20), boots=[(110, "n1")])
    assert not objections(listed(history, 115, Item("vm-down", "vm1")))
    expect_objection(listed(history, 150, Item("vm-down", "vm1")), "called vm1 down")


def test_a_countdown_is_not_much_too_short():
    assert not objections(listed(power_cut(20), 106, COUNTDOWN))
    expect_objection(listed(power_cut(60), 106, COUNTDOWN), "promised vm1 in 9 s")
    second_fault = Fault(Kind.NO_GUARD, "n2", 110, 155)
    assert not objections(listed(with_faults(power_cut(60), second_fault), 106, COUNTDOWN))


def test_a_message_tells_what_has_happened():
    assert not objections(sent(power_cut(20), RESOLVED, STORY))
    for true, wrong, words in (
        ("20s from", "2m09s from", "its last gaps"),
        ("n1 failed", "n3 failed", "the sound n3"),
        ("n1 is back", "the whole cluster restarted", "which had power"),
        ("to do - ", "to do - Still open: vm1 is down.", "called vm1 down"),
        ("to do - ", "to do - Still open: the path lan-a is down.", "the sound lan-a"),
        ("VMs - ", "VMs - It starts by itself in 9 s. - ", "by itself in"),
        ("VMs - ", "VMs - Guarded VMs that run now: 2 of 2. - ", "had 2 that run"),
    ):
        subject, text = RESOLVED.replace(true, wrong), STORY.replace(true, wrong)
        expect_objection(sent(power_cut(20), subject, text), words)


def test_the_output_is_read_with_the_names_and_times_of_the_torture():
    period = {"begin": "1970-01-01T00:16:40Z", "end": "1970-01-01T00:21:40.000Z"}
    report = period | {"vms": [{"name": "101", "down_ms": 20000}], "unmeasured": []}
    down = {"vm": "101", "cause": "node", "begin": period["begin"], "down_ms": 20000, "exact": True}
    incident = period | {"nodes": ["n1"], "headline": "101 (vm1) was down", "downtime": [down]}
    read = Surfaces(1000, {"101": "vm1"}).account("n1", json.dumps(report), json.dumps(incident))
    outages = (Outage("vm1", 0, 20, cause="node"),)
    incidents = (Incident(0, 300, ("n1",), "vm1 was down", outages),)
    assert read == Account("n1", 0, 300, {"vm1": 20}, incidents)
