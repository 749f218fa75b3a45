"""Machines that lose their power or panic, and what is known of that when they are back."""

from __future__ import annotations

import daemons
import founding
from check import ask, await_all, await_verdict, eventually, expect, status
from evidence import (
    await_next_boot,
    boot,
    condemned,
    expect_nobody_condemned,
    expect_switched_off_by_bmc,
)
from laboratory import each
from rack import Rack
from stage import on


def test_a_power_cut_and_the_way_back(rack: Rack) -> None:
    nodes = rack.state().node_names()
    rack.power_off("n3")
    await_verdict(rack, ["n1", "n2"], "n3", "lost")
    rack.power_on("n3")
    await_all(rack, "alive", nodes)
    expect("new incarnation: it has booted" in rack.log("n1"), "n1 knows why n3 was away")
    told = ask(rack, "n3", "why-rebooted")
    expect(told["boot"]["end"] == "without-a-word", f"a power cut says nothing: {told}")
    expect(told["run"]["end"] == "with-the-machine", f"and took the daemon along: {told}")


@on(founding.begin)
def test_all_lose_their_power_and_come_back(rack: Rack) -> None:
    nodes = rack.state().node_names()
    each(nodes, rack.power_off)
    each(nodes, rack.power_on)
    for node in nodes:
        eventually(lambda n=node: daemons.is_answering(rack, n), f"{node}: inquestd answers")
    await_all(rack, "alive", nodes, bound=180)
    for node in nodes:
        eventually(lambda n=node: status(rack, n)["coordinator"], f"{node} has a coordinator")
        eventually(lambda n=node: status(rack, n)["lease_remaining_ms"], f"{node} has a lease")
        expect(status(rack, node)["armed"], f"{node} knows that the cluster is armed")
        expect_nobody_condemned(rack, node)


@on(founding.begin)
def test_a_panic_ends_with_the_next_boot(rack: Rack) -> None:
    first = boot(rack, "n3")
    rack.panic("n3")
    await_next_boot(rack, "n3", first)
    eventually(lambda: condemned(rack, "n1", "n3") is None, "n3 is not condemned any more")
    await_all(rack, "alive", rack.state().node_names(), bound=120)
    expect("new incarnation: it has booted" in rack.log("n1"), "n1 knows why n3 was away")


@on(founding.begin_with_bmcs)
def test_a_panic_that_hangs_is_switched_off(rack: Rack) -> None:
    """As Debian's kernel does when nobody has told it to boot again."""
    rack.must("n3", "sh", "-c", "echo 0 >/proc/sys/kernel/panic")
    rack.panic("n3")
    await_verdict(rack, ["n1", "n2"], "n3", "fenced", bound=600)
    expect_switched_off_by_bmc(rack, "n3", "n1")
