"""Waits for leases to begin and to end."""

from __future__ import annotations

from check import events, eventually, expect, status
from laboratory import Lab

ALL = ["n1", "n2", "n3"]


def remaining(lab: Lab, node: str) -> int:
    left = status(lab, node)["lease_remaining_ms"]
    expect(isinstance(left, int), f"{node} has a ledger, so it knows of a lease: {left!r}")
    return left


def await_leases(lab: Lab, *nodes: str) -> None:
    for node in nodes:
        eventually(lambda: remaining(lab, node) > 0, f"{node} holds a lease")


def await_none(lab: Lab, *nodes: str) -> None:
    for node in nodes:
        eventually(lambda: remaining(lab, node) == 0, f"{node} holds no lease any more")


def lease_changes(lab: Lab, node: str) -> list[dict]:
    return [event for event in events(lab, node) if event["event"] == "lease"]


def both_switches_hang(lab: Lab) -> None:
    for switch in ("sw-a", "sw-b"):
        lab.cut_switch(switch, silent=True)


def both_switches_forward(lab: Lab) -> None:
    for switch in ("sw-a", "sw-b"):
        lab.heal_switch(switch)
