"""Inquest changes the legs of a real bond, and announces the guests (docs/reference/paths.md)."""

from __future__ import annotations

import time

import pytest

import daemons
import founding
import silent_guests
from check import eventually, expect
from evidence import expect_nobody_condemned
from layout import BOND, address
from leg_faults import FAULTS, PROOF_SECONDS, active_card, await_all_paths, await_item
from legs import await_log
from rack import Rack
from service_cluster import powered_off_afterwards
from silent_guests import HOST, MACVTAP, Outages
from stage import on

ARP_MONITOR = f"arp_interval 200 arp_validate all arp_ip_target {address('n2')},{address('n3')}"


def found_mending(rack: Rack, timing: dict[str, str]) -> None:
    founding.found(rack, {}, timing=timing)
    founding.agree_on(rack, HOST, lambda shown: f"{shown}\n[recovery]\nmend_bonds = true\n")


def restore_and_prove(rack: Rack) -> None:
    silent_guests.restore(rack)
    await_all_paths(rack)
    time.sleep(PROOF_SECONDS)


def mend(rack: Rack, fault: str) -> None:
    restore_and_prove(rack)
    outages = Outages(rack)
    FAULTS[fault](rack, HOST, "leg-a")
    print(f"      {fault}: {outages.expect_over()}", flush=True)
    expect(active_card(rack, HOST) == "eth1", f"{HOST} has changed legs")
    eventually(lambda: [MACVTAP, HOST] in rack.learnt_by_switches()["sw-b"], "a macvtap is known")
    expect(active_card(rack, "n3") == "eth0", "a healthy node keeps its leg")


def lose_trunk(rack: Rack) -> None:
    """n2 joins its peers on sw-a. Then n3 tries sw-b in vain."""
    restore_and_prove(rack)
    rack.cut_trunk()
    eventually(lambda: active_card(rack, "n2") == "eth0", "n2 joins its peers")
    await_all_paths(rack)
    rack.deafen("n3", "leg-a")
    await_log(rack, "n3", "the change to eth1 did not help")
    eventually(lambda: active_card(rack, "n3") == "eth0", "n3 goes back")
    await_item(rack, "n3", "bond-on-bad-leg", "trunk")
    expect(rack.log("n3").count("state=chosen") == 2, "n3 rests after one attempt")


def observe(rack: Rack) -> None:
    restore_and_prove(rack)
    rack.must(HOST, "inquest", "disarm")
    changes = rack.log("n2").count("state=chosen")
    rack.cut_trunk()
    await_item(rack, "n2", "bond-no-trunk", "trunk")
    rack.deafen("n2", "leg-b")
    await_item(rack, "n2", "bond-on-bad-leg", "active_slave eth0")
    expect(rack.log("n2").count("state=chosen") == changes, "an observing cluster changes nothing")


@on(daemons.make_bare)
def test_a_mended_bond_brings_silent_guests_back(rack: Rack) -> None:
    with powered_off_afterwards(rack):
        silent_guests.build(rack)
        found_mending(rack, founding.SETUP_TIMING)
        silent_guests.start_client(rack, 1)
        for fault in ("no carrier", "deaf", "held queue", "small MTU"):
            mend(rack, fault)
        lose_trunk(rack)
        observe(rack)
        expect_nobody_condemned(rack, HOST)


def leave_lossy_leg(rack: Rack, way: str) -> None:
    """The loss goes on for a minute after the change, which is longer than its trial."""
    restore_and_prove(rack)
    nodes = rack.state().node_names()

    def changes() -> dict[str, int]:
        return {node: rack.log(node).count("state=chosen") for node in nodes}

    wanted = changes()
    wanted[HOST] += 1
    began = time.monotonic()
    rack.roughen(HOST, "leg-a", 20, ways=(way,))
    eventually(lambda: active_card(rack, HOST) == "eth1", f"{HOST} changes legs", 180, pause=1)
    print(f"      20 % loss, {way}: left after {time.monotonic() - began:.0f} s", flush=True)
    await_log(rack, HOST, "eth0 keeps losing frames")
    Outages(rack).expect_over()
    time.sleep(60)
    expect(changes() == wanted, f"only {HOST} has changed legs, and only once: {changes()}")


@pytest.mark.parametrize("way", ["in", "out"])
@on(daemons.make_bare)
def test_a_bond_leaves_a_lossy_leg(rack: Rack, way: str) -> None:
    with powered_off_afterwards(rack):
        silent_guests.build(rack)
        found_mending(rack, founding.HARDWARE_TIMING)
        silent_guests.start_client(rack, 1)
        leave_lossy_leg(rack, way)
        expect_nobody_condemned(rack, HOST)


@pytest.mark.parametrize("monitor", ["miimon", "arp", "inquest"])
@on(daemons.make_bare)
def test_outages_beside_the_kernel(rack: Rack, monitor: str) -> None:
    """Prints the seconds without an answer, or None for more than 20."""
    with powered_off_afterwards(rack):
        silent_guests.build(rack)
        if monitor == "arp":
            rack.must(HOST, "ip", "link", "set", BOND, "type", "bond", *ARP_MONITOR.split())
        if monitor == "inquest":
            found_mending(rack, founding.HARDWARE_TIMING)
        silent_guests.start_client(rack, 0.2)
        for name, fault in FAULTS.items():
            (restore_and_prove if monitor == "inquest" else silent_guests.restore)(rack)
            outages = Outages(rack)
            fault(rack, HOST, "leg-a")
            found = outages.expect_over() if monitor == "inquest" else outages.longest(20)
            print(f"      {monitor}, {name}: {found}", flush=True)
            expect(name != "no carrier" or found["host"], "every monitor sees a lost carrier")
