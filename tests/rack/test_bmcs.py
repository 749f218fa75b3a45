"""Real fence agents, and BMCs that switch real machines."""

from __future__ import annotations

import bmcs
import founding
from check import await_all, await_verdict, eventually, expect
from evidence import condemned, expect_switched_off_by_bmc
from rack import Rack
from stage import on


def switch(rack: Rack, by: str, node: str, power: str) -> None:
    """As an administrator would, from another node."""
    options = bmcs.options(rack.state().bmcs[node].port)
    asked = [f"{key}={value}" for key, value in options.items()]
    words = "\n".join([*asked, f"password={bmcs.PASSWORD}", f"action={power}"])
    rack.must(by, "fence_ipmilan", text=words + "\n", timeout=180)


@on(founding.begin_with_bmcs, smoke=True)
def test_who_stands_still_is_switched_off(rack: Rack) -> None:
    rack.freeze("n3")
    await_verdict(rack, ["n1", "n2"], "n3", "fenced", bound=600)
    expect_switched_off_by_bmc(rack, "n3", "n2")

    switch(rack, "n1", "n3", "on")
    expect(rack.state().is_on("n3"), "its power is on again")
    rack.await_boot("n3")
    eventually(lambda: condemned(rack, "n1", "n3") is None, "its boot ends the condemnation")
    await_all(rack, "alive", rack.state().node_names(), bound=120)
