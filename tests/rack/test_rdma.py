"""RDMA between machines, in software: what a card still tells when nothing else does."""

from __future__ import annotations

import json
import time

import founding
import hanging
import real_guests
from check import (
    ask,
    await_all,
    await_verdict,
    eventually,
    expect,
    path_states,
    stays,
    status,
)
from evidence import (
    await_next_boot,
    boot,
    condemned,
    expect_nobody_condemned,
    expect_nobody_worse_than_degraded,
    explained,
    was_reset_by_watchdog,
    worse_than_degraded,
)
from layout import IB, IB_CARD, SWITCHES, ib_address
from rack import Rack
from stage import on

MINUTE = 60.0
LONG_WAIT_SECONDS = 90
BEAT_PORT = "7740"


def expect_never_hung(rack: Rack, observer: str, node: str) -> None:
    said = [line for line in rack.log(observer).splitlines() if f"peer={node} verdict=" in line]
    expect(not any("->hung" in line for line in said), f"{observer} never calls it hung: {said}")


def await_state(rack: Rack, node: str, peer: str, state: str) -> None:
    eventually(
        lambda: path_states(rack, node, peer)[IB] == state,
        f"{node} finds {peer} {state} on {IB}",
        seen=lambda: path_states(rack, node, peer),
    )


@on(founding.begin_with_ib)
def test_who_hangs_is_told_from_who_is_off(rack: Rack) -> None:
    """Its card answers for a machine whose daemon stands still. Without VMs, it is not reset."""
    for node, peer in (("n1", "n3"), ("n3", "n1"), ("n2", "n3")):
        await_state(rack, node, peer, "fresh")
    rack.must("n3", "pkill", "-STOP", "-x", "inquestd")
    await_verdict(rack, ["n1", "n2"], "n3", "hung")
    said = explained(rack, "n1", "n3")
    expect("answers, but its software has made no progress for" in said, f"n1 says why: {said}")
    eventually(lambda: "peer=n3 last-words: " in rack.log("n1"), "its last lines are read")
    rack.must("n3", "pkill", "-CONT", "-x", "inquestd")
    await_all(rack, "alive", rack.state().node_names(), bound=180)

    rack.power_off("n3")
    await_verdict(rack, ["n1", "n2"], "n3", "lost")


def begin_with_long_wait(rack: Rack) -> None:
    longer = {"condemn_after": f"{LONG_WAIT_SECONDS}s", "boot_grace": "5m", "lease": "5m"}
    founding.found(rack, {}, hanging.paths, founding.RESTART_TIMING | longer)
    # A boot that is younger than condemn_after is not condemned for its silence.
    time.sleep(LONG_WAIT_SECONDS)


@on(begin_with_long_wait)
def test_a_hung_owner_is_condemned_once_its_watchdog_is_due(rack: Rack) -> None:
    """Long before condemn_after, although its card falls silent at the reset."""
    founding.own_vm(rack, "n3")
    first, timeout = boot(rack, "n3"), hanging.watchdog_timeout(rack, "n3")
    took = hanging.time_hang(rack, "n1", "n3", bound=LONG_WAIT_SECONDS - 10).condemned
    # Its last heartbeat may be as old as path_limit when it hangs.
    expect(took > timeout - 3, f"it had its watchdog's {timeout} s to recover, not {took:.1f}")
    stands = condemned(rack, "n1", "n3")
    expect(stands and not stands["receipt"], f"a hang is no proof: {stands}")
    await_next_boot(rack, "n3", first)
    expect(was_reset_by_watchdog(rack, "n3"), "its watchdog has reset it")


@on(founding.begin_with_ib)
def test_without_ethernet_the_cluster_goes_on(rack: Rack) -> None:
    """And so does a guest, in the very process that it was in before."""
    nodes = rack.state().node_names()
    real_guests.begin(rack, "n2", "vm1")
    guest = real_guests.process(rack, "n2")
    for switch in SWITCHES.values():
        rack.cut(switch)
    for node in nodes:
        others = [other for other in nodes if other != node]
        await_verdict(rack, [node], others[0], "degraded")
    stays(rack, MINUTE, lambda: worse_than_degraded(rack, "n1"), "nobody is accused")
    for node in nodes:
        expect(status(rack, node)["lease_remaining_ms"] > 0, f"{node} keeps its lease")
        expect_nobody_condemned(rack, node)
    expect(real_guests.process(rack, "n2") == guest, "vm1 was not started anew")
    expect(real_guests.runs_on(rack, "vm1") == "n2", "and runs where it ran")

    rack.power_off("n3")
    await_verdict(rack, ["n1", "n2"], "n3", "lost")
    eventually(lambda: condemned(rack, "n1", "n3"), "and the two that are left agree on that")


@on(founding.begin_with_ib)
def test_a_dead_card_is_no_dead_node(rack: Rack) -> None:
    rack.unplug("n3", IB)
    await_state(rack, "n3", "n1", "blind")
    await_state(rack, "n1", "n3", "silent")
    await_verdict(rack, ["n1", "n2"], "n3", "degraded")
    expect_nobody_worse_than_degraded(rack)
    rack.plug("n3", IB)
    await_all(rack, "alive", rack.state().node_names())


@on(founding.begin_with_ib)
def test_the_path_binds_again_after_a_change_of_address(rack: Rack) -> None:
    """First the same address comes back, as with `ifreload`; then the card gets another one."""
    old = ib_address("n3")
    for new in (old, f"{old}0"):
        await_state(rack, "n1", "n3", "fresh")
        rack.must("n3", "ip", "address", "del", f"{old}/24", "dev", IB_CARD)
        await_state(rack, "n1", "n3", "silent")
        rack.must("n1", "inquest", "readdress", "n3", f"{IB}={new}")
        rack.must("n3", "ip", "address", "add", f"{new}/24", "dev", IB_CARD)
        await_all(rack, "alive", rack.state().node_names())
    expect_nobody_worse_than_degraded(rack)
    rack.must("n3", "ip", "address", "del", f"{old}0/24", "dev", IB_CARD)
    rack.must("n3", "ip", "address", "add", f"{old}/24", "dev", IB_CARD)


@on(founding.begin_with_ib)
def test_a_daemon_that_died_is_told_from_its_machine(rack: Rack) -> None:
    """The kernel ends the connections of a process that has ended, and goes on. Without its keeper
    the node is silent."""
    await_state(rack, "n1", "n3", "fresh")
    rack.must("n3", "pkill", "-KILL", "-x", "inquest-keeper")
    await_verdict(rack, ["n1", "n2"], "n3", "lost")
    said = explained(rack, "n1", "n3")
    expect("its inquestd ended, the machine ran on" in said, f"n1 says so: {said}")
    expect_never_hung(rack, "n1", "n3")


@on(founding.begin_with_ib)
def test_a_machine_without_a_kernel_answers_nothing(rack: Rack) -> None:
    """What stands still as a whole, or has panicked, has no card that could answer for it. A real
    card would: that is what `inquest rdma selftest` is for."""
    await_state(rack, "n1", "n3", "fresh")
    rack.freeze("n3")
    await_verdict(rack, ["n1", "n2"], "n3", "lost")
    rack.thaw("n3")
    await_all(rack, "alive", rack.state().node_names(), bound=180)
    rack.panic("n3")
    await_verdict(rack, ["n1", "n2"], "n3", "lost")
    await_all(rack, "alive", rack.state().node_names(), bound=180)
    expect_never_hung(rack, "n1", "n3")


@on(founding.begin_with_ib)
def test_a_lossy_card_accuses_nobody(rack: Rack) -> None:
    await_state(rack, "n1", "n3", "fresh")
    rack.roughen("n3", IB, loss=30, ways=("out",))
    stays(rack, MINUTE, lambda: worse_than_degraded(rack, "n1"), "nobody is accused")
    loss = next(
        peer["loss"]
        for path in ask(rack, "n1", "paths")["paths"]
        for peer in path["peers"]
        if path["name"] == IB and peer["name"] == "n3"
    )
    expect(0.1 < loss < 0.6, f"n1 counts what is lost: {loss}")
    expect_never_hung(rack, "n1", "n3")
    rack.heal()
    await_all(rack, "alive", rack.state().node_names())


@on(founding.begin_with_ib)
def test_a_stranger_may_look_and_do_nothing_else(rack: Rack) -> None:
    await_state(rack, "n1", "n3", "fresh")
    stranger = ["/programs/inquest-probe-card", ib_address("n2"), ib_address("n1")]
    said = rack.must("n2", *stranger, BEAT_PORT, "rack", "2", "20000", timeout=300).out
    results = dict(line.split(": ", 1) for line in said.splitlines())
    expect(results.pop("read") == "success", f"what all may read can be read: {said}")
    expect(results.pop("rubbish") == "20000 datagrams", f"and there was much rubbish: {said}")
    expect(
        set(results.values()) == {"remote access error"} and len(results) == 4,
        f"nothing else is allowed: {said}",
    )
    expect_nobody_worse_than_degraded(rack)
    await_all(rack, "alive", rack.state().node_names())


@on(founding.begin_with_ib)
def test_the_selftest_tells_what_a_card_can_do(rack: Rack) -> None:
    answering = "setsid inquest rdma selftest --answer n1 </dev/null >/share/selftest.log 2>&1 &"
    rack.must("n3", "sh", "-c", answering)
    report = json.loads(
        rack.must("n1", "inquest", "rdma", "selftest", "n3", "--json", timeout=180).out
    )
    expect(report["round_trips"]["came"] > 900, f"datagrams come back: {report}")
    expect(report["reads"]["came"] > 10, f"memory is read: {report}")
    expect(report["stopped_reads"] > 0, f"also while its process stands still: {report}")
    expect(report["closed_after_us"], f"and its end is told: {report}")
    await_all(rack, "alive", rack.state().node_names())
