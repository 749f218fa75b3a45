"""What goes wrong below a bond, and whether the right leg of the right node is named for it."""

from __future__ import annotations

from check import (
    await_all,
    await_verdict,
    eventually,
    expect,
    status,
    tell,
    verdict_changes,
    verdicts,
)
from evidence import expect_no_harm, explained
from layout import BOND_PATH, LEGS
from legs import await_log, await_state, local_reason
from rack import Rack
from stage import on
from talk import Talk


def expect_no_accusation(rack: Rack, node: str) -> None:
    """A node that hears nobody may find them suspect, never more."""
    accused = [tell(e) for e in verdict_changes(rack, node) if e["to"] in ("lost", "partitioned")]
    expect(not accused, f"{node} hears nobody, and accused all the same: {accused}")


def expect_side(rack: Rack, observer: str, node: str, leg: str) -> None:
    """The observer says that the fault is the node's, and on which leg."""
    said = explained(rack, observer, node)
    expect(f"{node} is disconnected" in said and leg in said, f"{observer} names both: {said}")
    expect("state=broken" not in rack.log(observer), f"{observer} finds no fault in itself")


@on(smoke=True)
def test_the_leg_in_use_is_unplugged(rack: Rack) -> None:
    rack.unplug("n1", "leg-a")
    await_log(rack, "n1", 'bond=bond0 leg=eth0 state=broken reason="no carrier" path=lan')
    await_log(rack, "n1", "bond=bond0 leg=eth1 state=in-use")
    reason = "eth0: no carrier, bond0 runs on eth1"
    eventually(
        lambda: local_reason(rack, "n1", "leg-a") == reason,
        f"inquest paths says: {reason}",
        seen=lambda: local_reason(rack, "n1", "leg-a"),
    )
    expect(f"leg-a: {reason}" in explained(rack, "n1", "n1"), "and so does inquest explain")

    await_verdict(rack, ["n2", "n3"], "n1", "degraded")
    for other in ("n2", "n3"):
        await_state(rack, other, "n1", "leg-a", "silent")
        expect_side(rack, other, "n1", "leg-a")
    expect_no_harm(rack)
    rack.plug("n1", "leg-a")
    await_all(rack, "alive", rack.state().node_names())


def test_the_idle_leg_is_dead_and_looks_well(rack: Rack) -> None:
    """A switch port that forwards nothing keeps its carrier, so the bond knows of no fault."""
    rack.deafen("n1", "leg-b")
    for node, peer in (("n1", "n2"), ("n1", "n3"), ("n2", "n1"), ("n3", "n1")):
        await_state(rack, node, peer, "leg-b", "silent")
    await_verdict(rack, ["n2", "n3"], "n1", "degraded")
    for other in ("n2", "n3"):
        expect_side(rack, other, "n1", "leg-b")
    expect("leg=eth1 state=broken" not in rack.log("n1"), "the bond finds its idle leg ready")
    expect_no_harm(rack)

    # What was told in time: the bond now changes over to a leg that leads nowhere.
    rack.unplug("n1", "leg-a")
    await_log(rack, "n1", "bond=bond0 leg=eth1 state=in-use")
    await_state(rack, "n2", "n1", BOND_PATH, "silent")
    expect_no_accusation(rack, "n1")


def test_both_legs_are_unplugged(rack: Rack) -> None:
    rack.unplug("n1", "leg-a")
    rack.unplug("n1", "leg-b")
    for path in (BOND_PATH, "leg-a", "leg-b"):
        await_state(rack, "n1", "n2", path, "blind")
    eventually(lambda: status(rack, "n1")["isolated"], "n1 knows that it is isolated")
    await_verdict(rack, ["n2", "n3"], "n1", "lost")
    expect(verdicts(rack, "n2")["n3"] != "lost", "the others still have each other")
    expect_no_accusation(rack, "n1")


def test_a_switch_dies_and_comes_back(rack: Rack) -> None:
    """First the one that all bonds use, then the one that they have changed over to."""
    nodes = rack.state().node_names()
    talk = Talk(rack, "n1", "n2")
    for switch, leg, other in (("sw-a", "leg-a", "leg-b"), ("sw-b", "leg-b", "leg-a")):
        rack.cut(switch)
        for node in nodes:
            await_log(rack, node, f"bond=bond0 leg={LEGS[other]} state=in-use")
            expect(local_reason(rack, node, leg), f"{node} knows that its {leg} is broken")
        expect(talk.goes_on(), f"n1 and n2 still talk without {switch}")
        rack.heal()
        await_all(rack, "alive", nodes)
    talk.expect_few_losses()
    expect_no_harm(rack)
