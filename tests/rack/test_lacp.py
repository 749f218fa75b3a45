"""Bonds that speak LACP, here with each other: two machines back to back."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

import daemons
from check import ask, await_all, eventually, expect, path_states
from evidence import expect_nobody_worse_than_degraded
from laboratory import each
from layout import BOND, BOND_PATH
from legs import PAIR, bond_commands
from rack import Rack
from stage import on


@contextmanager
def back_to_back(rack: Rack, how: str) -> Iterator[None]:
    """Between these two each switch is as good as a cable then; afterwards all is as before."""

    def bond(node: str, kind: str) -> None:
        rack.must(node, "ip", "-batch", "-", text=bond_commands(node, kind))

    rack.connect_only(PAIR)
    each(PAIR, lambda node: bond(node, how))
    try:
        eventually(lambda: all(has_partner(rack, node) for node in PAIR), "LACP has come up")
        daemons.begin_with(rack, PAIR)
        yield
    finally:
        each(PAIR, lambda node: bond(node, "mode active-backup"))


def has_partner(rack: Rack, node: str) -> bool:
    """Both legs are in one aggregate with somebody on the other side."""
    said = rack.must(node, "cat", f"/proc/net/bonding/{BOND}").out
    return "Number of ports: 2" in said and "Partner Mac Address: 00:00:00:00:00:00" not in said


def unplug_pair(rack: Rack, leg: str) -> None:
    """The one cable between the two."""
    for node in PAIR:
        rack.unplug(node, leg)


def warnings(rack: Rack, node: str) -> str:
    checks = ask(rack, node, "doctor")["checks"]
    return " ".join(f"{c['name']}: {c['what']}" for c in checks if c["state"] == "warning")


@on(daemons.make_bare)
def test_a_cable_of_a_bundle_is_pulled(rack: Rack) -> None:
    with back_to_back(rack, "mode 802.3ad lacp_rate fast"):
        expect("lacp" not in warnings(rack, "n1").lower(), f"all is well: {warnings(rack, 'n1')}")
        unplug_pair(rack, "leg-b")
        broken = 'bond=bond0 leg=eth1 state=broken reason="no carrier" path=lan'
        for node, peer in (PAIR, PAIR[::-1]):
            eventually(lambda n=node: broken in rack.log(n), f"{node} reports the leg")
            expect("eth1" in warnings(rack, node), f"so does the doctor: {warnings(rack, node)}")
            fresh = path_states(rack, node, peer)[BOND_PATH]
            expect(fresh == "fresh", f"{node} hears {peer} over the other one: {fresh}")
            expect(f"path={BOND_PATH} state=fresh->silent" not in rack.log(node), "all the time")
        rack.connect_only(PAIR)
        await_all(rack, "alive", PAIR)
        expect_nobody_worse_than_degraded(rack, nodes=PAIR)


@on(daemons.make_bare)
def test_what_the_doctor_finds_wrong_with_a_bundle(rack: Rack) -> None:
    with back_to_back(rack, "mode 802.3ad lacp_rate slow"):
        eventually(
            lambda: "lacp_rate is slow" in warnings(rack, "n1"),
            "the doctor warns of slow LACP",
            seen=lambda: warnings(rack, "n1"),
        )
        advice = {one["code"]: one["remedy"] for one in ask(rack, "n1", "health")["advice"]}
        expect("bond-lacp-rate 1" in advice.get("lacp-slow", ""), f"so does health: {advice}")
        rack.must("n1", "ip", "link", "set", "eth1", "mtu", "1400")
        eventually(
            lambda: "eth1" in warnings(rack, "n1") and "1400" in warnings(rack, "n1"),
            "and of a leg whose MTU is less than the bond's",
            seen=lambda: warnings(rack, "n1"),
        )
        rack.must("n1", "ip", "link", "set", "eth1", "mtu", "1500")
