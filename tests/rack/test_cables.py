"""One thing breaks below the bonds, whichever it is: nobody is accused, and what is to be mended is
named."""

from __future__ import annotations

from collections.abc import Callable

from check import await_all, eventually, expect
from evidence import expect_no_harm, expect_nobody_worse_than_degraded, explained
from layout import BOND_PATH, LEGS, SWITCHES, mac
from rack import Rack
from talk import Talk


def named(rack: Rack, observer: str, about: str, *words: str) -> None:
    """`inquest explain ABOUT` says all of this on the observer."""
    eventually(
        lambda: all(word in explained(rack, observer, about) for word in words),
        f"{observer} explains {about} with: {' and '.join(words)}",
        seen=lambda: explained(rack, observer, about),
    )


def each_leg(rack: Rack, breaks: Callable[[str, str], None], own_words: str) -> None:
    """Breaks one leg after the other; `own_words` is what its own node says of it."""
    nodes = rack.state().node_names()
    for node in nodes:
        for leg, card in LEGS.items():
            breaks(node, leg)
            for other in nodes:
                if other != node:
                    named(rack, other, node, leg, f"{node} is disconnected")
            named(rack, node, node, own_words.format(leg=leg, card=card))
            rack.heal()
            await_all(rack, "alive", nodes)


def test_any_single_cable_is_named(rack: Rack) -> None:
    each_leg(rack, rack.unplug, "{leg}: {card}: no carrier")
    expect_no_harm(rack)


def test_any_single_port_is_named(rack: Rack) -> None:
    """It drops everything and keeps its carrier. A bond does not notice that of the leg in use, so
    its own path is silent, and nothing worse comes of it."""
    each_leg(rack, rack.deafen, "{leg}")
    expect_nobody_worse_than_degraded(rack)


def test_any_single_switch_is_named(rack: Rack) -> None:
    nodes = rack.state().node_names()
    for leg, switch in SWITCHES.items():
        rack.cut(switch)
        for node in nodes:
            named(rack, node, node, f"{leg}: {LEGS[leg]}: no carrier")
            named(rack, node, nodes[0] if node != nodes[0] else nodes[1], switch)
        rack.heal()
        await_all(rack, "alive", nodes)
    expect_no_harm(rack)


def test_beats_on_an_idle_leg_disturb_nobody(rack: Rack) -> None:
    """A switch that hears the bond's address on the idle leg sends the bond's traffic there."""
    nodes = rack.state().node_names()
    rack.learnt_by_switches()
    talk = Talk(rack, "n1", "n2", per_second=10)
    eventually(lambda: talk.answers() >= 300, "300 pings are answered", bound=180)
    talk.expect_no_loss()
    learnt = rack.learnt_by_switches()
    for node in nodes:
        bond = mac(node, "leg-a")  # a bond takes the address of its first leg
        expect([bond, node] in learnt["sw-a"], f"{node} talks on its active leg: {learnt}")
        expect([bond, node] not in learnt["sw-b"], f"and never on the idle one: {learnt}")
        idle = [address for address, port in learnt["sw-b"] if port == node]
        expect(idle, f"though it beats there, from another address: {learnt}")
    expect_no_harm(rack)
