"""`inquest drill` on machines with bonds, RDMA cards, BMCs and watchdogs."""

from __future__ import annotations

from functools import partial
from typing import cast

import daemons
import founding
from check import await_all, eventually, expect
from drilling import Drill, results
from evidence import await_next_boot, boot, was_reset_by_watchdog
from laboratory import Lab
from layout import CABLES, SWITCHES, crossed
from machine import Machine
from rack import Rack, cabling
from stage import on
from state import FOLDER


def begin_with_everything(rack: Rack) -> None:
    """Only n3 has a BMC, because each probe takes an emulated processor many seconds."""
    rack.must("n1", "fence_ipmilan", "-o", "metadata", timeout=180)
    founding.found(rack, {"n3": rack.state().bmcs["n3"].port}, founding.over_bond_and_ib)
    rack.must("n1", "inquest", "disarm")


def start(rack: Rack, node: str, command: str) -> Drill:
    await_all(cast(Lab, rack), "alive", rack.state().node_names(), bound=180)
    return Drill(partial(rack.must, node), "/share", Machine(FOLDER, node).share, command)


def pull(rack: Rack, drill: Drill, node: str, switch: str, leg: str) -> None:
    cable = f"the cable between {node} and {switch}"
    drill.answer(f"Pull {cable}", lambda: rack.unplug(node, leg))
    drill.answer(f"Plug {cable} back in", lambda: rack.plug(node, leg))


def turn_off(rack: Rack, drill: Drill, switch: str) -> None:
    def turn_on() -> None:
        with cabling() as state:
            state.dead.remove(switch)

    drill.answer(f"Turn off switch {switch}", lambda: rack.cut(switch))
    drill.answer(f"Turn switch {switch} on", turn_on)


@on(begin_with_everything)
def test_the_whole_drill_passes(rack: Rack) -> None:
    first_boot = boot(rack, "n1")
    drill = start(rack, "n1", "inquest drill")
    for leg, switch in CABLES.items():
        pull(rack, drill, "n1", switch, leg)
    for switch in sorted(CABLES.values()):
        turn_off(rack, drill, switch)
    selftest = "inquest rdma selftest --answer n1"
    for peer in ("n2", "n3"):
        detached = f"setsid {selftest} </dev/null >/share/selftest.log 2>&1 &"
        drill.answer(selftest, partial(rack.must, peer, "sh", "-c", detached))
    drill.answer("proves the fencing of n3", typed="n3")
    drill.answer("Power n3 on", lambda: rack.power_on("n3"))  # fails unless it is off
    drill.answer("The watchdog will reset", typed="n1")
    await_next_boot(rack, "n1", first_boot)
    expect(was_reset_by_watchdog(rack, "n1"), "the watchdog has reset n1")
    counts = "9 proven, 0 partial, 0 failed, 2 untested"
    for words in (counts, "n2 untested it has no fence device", "n1 untested started"):
        expect(words in drill.report(), f"the report says {words!r}: {drill.report()}")

    eventually(lambda: daemons.is_answering(rack, "n1"), "inquestd runs again", bound=180)
    report = start(rack, "n1", "inquest drill --only watchdog").end(0)
    expect(results(report) == ["proven"], f"the reset is proven after the boot: {report}")


def test_two_swapped_cables_are_named(rack: Rack) -> None:
    """The trunk between the switches hides the swap while everything works."""
    rack.swap("n2")
    drill = start(rack, "n1", "inquest drill --only switches")
    for switch in SWITCHES.values():
        turn_off(rack, drill, switch)
    swap = "The cables of leg-a and leg-b are swapped on n2."
    expect(drill.end(1)["swapped"] == [swap], f"the switches show it: {drill.screen()}")

    drill = start(rack, "n2", "inquest drill --only cables")
    for leg, switch in SWITCHES.items():
        pull(rack, drill, "n2", switch, crossed(leg))
    drill.end(1)
    swap = "The cables of eth0 (leg-a) and eth1 (leg-b) are swapped on n2."
    expect(swap in drill.report(), f"so do its own cables: {drill.screen()}")
