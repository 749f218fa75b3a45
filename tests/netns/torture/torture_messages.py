"""The judge `account`, for the messages. It knows only those sentences that it counts."""

from __future__ import annotations

import re

from torture_account import judge_outage
from torture_bounds import MAY_LAG
from torture_facts import Facts, seconds_in
from torture_health import PROMISE, guests_called_down
from torture_history import Kind, Message, Outage
from torture_report import Report

STAMP = r"\w{3} \d\d (\d\d:\d\d:\d\d)"
DOWNTIME = rf"(vm\d+) was down for (up to )?(\S+) from {STAMP}"
OPEN_PATH = r"Still open: the path (lan-\w) is down(?: for (?:ports? [^.]*? of )?(n\d+))?"
ALARM = rf"(?:is|are) (?:presumed )?down|not been seen|is not fenced|{PROMISE}|needs a person"


def judge_message(facts: Facts, message: Message, report: Report) -> None:
    who = f"the message '{message.subject}' at {message.time:.0f} s"
    judge_past(facts, message, who, report)
    # The sections between these titles tell things as they were then.
    present = re.sub(r"What failed .*?(?=What is left to do|$)", "", message.text)
    judge_present(facts, present, message.time, who, report)
    if "Resolved:" in message.subject:
        alarms = re.findall(ALARM, present.partition("Still open")[0])
        report.check("messages: resolved, without an alarm", not alarms, f"{who} said {alarms}")
    else:
        judge_present(facts, message.subject, message.time, who, report)


def judge_past(facts: Facts, message: Message, who: str, report: Report) -> None:
    for guest, bound, length, stamp in re.findall(DOWNTIME, message.text):
        outage = Outage(guest, time_of(message, stamp), seconds_in(length), is_exact=not bound)
        judge_outage(facts, "messages", who, outage, message.time, report)
    times = (time_of(message, stamp) for stamp in re.findall(STAMP, message.text))
    period = min(times, default=message.time) - MAY_LAG, message.time
    sort = "messages: the part that failed"
    for node in sorted({*re.findall(r"\b(n\d+) failed", message.subject)}):
        report.check(sort, facts.has_failed(node, *period), f"{who} names the sound {node}")
    # A notifier tells of a boot when it starts, which in a lab may be long after it.
    booted = re.findall(r"\b(n\d+) booted after", message.subject)
    for node in facts.truth.history.nodes if "whole cluster" in message.subject else booted:
        was_off = facts.had(node, 0.0, message.time, Kind.OFF)
        report.check(sort, was_off, f"{who} names {node}, which had power")


def judge_present(facts: Facts, text: str, time: float, who: str, report: Report) -> None:
    period, history = (time - MAY_LAG, time), facts.truth.history
    for guest in sorted({*guests_called_down(text), *re.findall(r"(vm\d+) has not been", text)}):
        is_true = facts.may_seem_down(guest, *period)
        report.check("messages: a VM is down", is_true, f"{who} called {guest} down, which ran")
    for path, node in re.findall(OPEN_PATH, text):
        is_true = facts.was_path_down(path, node, *period)
        report.check("messages: the part that failed", is_true, f"{who} names the sound {path}")
    for count in re.findall(r"VMs that run now: (\d+) of", text):
        most = sum(any(one.host for one in history.looks_between(g, *period)) for g in facts.gaps)
        report.check("messages: VMs that run", int(count) <= most, f"{who} had {count} that run")


def time_of(message: Message, stamp: str) -> float:
    hours, minutes, seconds = map(int, stamp.split(":"))
    return message.time - (message.clock - 3600 * hours - 60 * minutes - seconds) % 86400
