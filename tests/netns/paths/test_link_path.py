"""Beats as bare frames: a path over an interface without an address, as the idle leg of a bond is
one. This kernel has no bonds; the probe of the sockets shows that a bridge above the link takes
nothing from it."""

from __future__ import annotations

from check import accusations, await_all, await_verdict, eventually, needs, path_states, stays
from lab_steps.frame_path import LEG, found_with_frames
from laboratory import Lab


def await_state(lab: Lab, node: str, peer: str, state: str) -> None:
    eventually(
        lambda: path_states(lab, node, peer)[LEG] == state,
        f"{node} finds {peer} {state} on {LEG}",
        seen=lambda: path_states(lab, node, peer),
    )


@needs(nodes=3, paths=2, members="nobody", bound=600)
def test_frames_are_a_path_of_their_own(lab: Lab) -> None:
    names = found_with_frames(lab)
    await_all(lab, "alive", names)
    for node in names:
        for peer in names:
            if peer != node:
                await_state(lab, node, peer, "fresh")

    lab.cut_switch("sw-a")
    await_verdict(lab, ["n1", "n2"], "n3", "degraded")
    stays(lab, 8.0, lambda: accusations(lab, "n1"), "nobody is lost: the frames still come")
    lab.heal_switch("sw-a")
    await_all(lab, "alive", names)

    lab.unplug("n2", "lan-b")
    await_state(lab, "n2", "n1", "blind")
    await_state(lab, "n1", "n2", "silent")
    lab.plug("n2", "lan-b")
    await_all(lab, "alive", names)
    await_state(lab, "n1", "n2", "fresh")
