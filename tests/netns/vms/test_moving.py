"""Guests that move as they run, and whoever dies over it: in the end one of each runs, and at no
time two."""

from __future__ import annotations

import signal
import time
from collections.abc import Callable

import pytest

from check import await_all, eventually, expect, needs, stays
from fault_points import Running
from guardd import Guardd
from guests import expect_no_twins, hosts, ticks, virsh
from lab_steps.guardd import restart_libvirtd
from lab_steps.keeper import agree_on
from lab_steps.moving import GUEST, TRICKLE, begin, half_way, let_move, runs_once, start_guard
from laboratory import Lab
from ticker import last_tick

CLUSTER = {"nodes": 3, "vms": 1, "members": "ledger"}


def survives(lab: Lab, what: str, fault: Callable[[str, str], None]) -> None:
    """`fault` gets the node that the guest leaves and the one that it comes to, half-way. Whatever
    it stops is there again afterwards."""
    source = runs_once(lab)
    target, witness = (node for node in lab.record().plan.node_names() if node != source)
    command = half_way(lab, source, target, witness)
    fault(source, target)
    if lab.record().nodes[target].running():
        lab.must(target, "nft", "delete table inet trickle")
    runs_once(lab)
    answer = command.ended()
    host = runs_once(lab)
    print(f"{what}: from {source} to {target}: runs on {host}: {answer.out}{answer.err}")
    for node in (source, target):
        if not lab.record().nodes[node].running():
            lab.start(node)
            let_move(lab, node)
    await_all(lab, "alive")


def at_switchover(lab: Lab, debugger_command: str) -> None:
    """Lets the migration from n3 to n1 go on, and stops QEMU as it leaves the state `active`."""
    qemu = lab.must("n3", "cat", f"/run/libvirt/qemu/{GUEST}.pid").out.strip()
    lab.must("n3", "rm", "-f", "/run/gdb-attached")
    steps = (
        "handle all nostop noprint pass",
        "break *migrate_set_state if $esi == 4",
        "shell touch /run/gdb-attached",
        "continue",
        debugger_command,
    )
    options = [word for step in steps for word in ("-ex", step)]
    debugger = Running(lab, "n3", ("gdb", "-nx", "-batch", "-p", qemu, *options))
    eventually(lambda: lab.run("n3", "test", "-e", "/run/gdb-attached").code == 0, "gdb waits")
    lab.must("n1", "nft", "delete table inet trickle")
    hit = debugger.ended()
    expect("Breakpoint 1," in hit.out, f"QEMU has come to the switchover: {hit}")


@pytest.mark.smoke
@needs(**CLUSTER, bound=420.0)
def test_a_guest_moves_as_it_runs(lab: Lab) -> None:
    """Where libvirt cannot reach the other node, as in most other tests, it begins anew there."""
    begin(lab)
    before = last_tick(lab.name, GUEST)
    lab.must("n2", "inquest", "vm", "move", GUEST, "n1")
    expect(hosts(lab, GUEST) == ["n1"], f"it is there alone: {hosts(lab, GUEST)}")
    expect(ticks(lab, GUEST), "and goes on")
    expect(last_tick(lab.name, GUEST).nonce == before.nonce, "as it was")
    expect_no_twins(lab)


@needs(**CLUSTER, bound=420.0)
def test_an_abort_that_qemu_misses_resumes_the_guest(lab: Lab) -> None:
    """An abort can set QEMU's state to `cancelling` (2) just before the migration thread leaves
    `active` (4) to wait for the switchover. The debugger does that on cue."""
    begin(lab)
    before = last_tick(lab.name, GUEST)
    move = half_way(lab, "n3", "n1", "n2")
    at_switchover(lab, "set *(int *)$rdi = 2")
    stays(lab, 3.0, lambda: "running" in virsh(lab, "n3", "domstate", GUEST).out, "and hangs")
    lab.must("n2", "inquest", "vm", "move", GUEST, "--cancel")
    move.ended()
    expect(runs_once(lab) == "n3", "the guest runs on where it was")
    expect(last_tick(lab.name, GUEST).nonce == before.nonce, "as it was")


@needs(**CLUSTER, bound=900.0, on_request=True)
def test_a_job_that_libvirt_never_ends_is_woken(lab: Lab) -> None:
    """An abort waits in QEMU's monitor as the switchover begins. libvirt sticks only if the guest
    resumes at once, so the test tries until it does."""

    def has_job() -> bool:
        return "Unbounded" in virsh(lab, "n3", "domjobinfo", GUEST).out

    begin(lab)
    before = last_tick(lab.name, GUEST)
    abort = f"shell virsh -c qemu:///system domjobabort {GUEST} >/dev/null 2>&1 & sleep 4"
    for _ in range(12):
        move = half_way(lab, "n3", "n1", "n2")
        at_switchover(lab, abort)
        time.sleep(5)
        is_stuck = has_job() and "running" in virsh(lab, "n3", "domstate", GUEST).out
        lab.run("n2", "inquest", "vm", "move", GUEST, "--cancel", "--timeout", "1s")
        eventually(lambda: not has_job(), "the guard ends the job", 60.0)
        move.ended()
        if is_stuck:
            break
        lab.must("n2", "inquest", "vm", "move", GUEST, "n3")
    else:
        pytest.skip("this libvirt has ended every aborted job")
    lab.must("n2", "inquest", "vm", "move", GUEST, "n1")
    expect(runs_once(lab) == "n1", "the guest can move again")
    expect(last_tick(lab.name, GUEST).nonce == before.nonce, "as it was")


@needs(**CLUSTER, bound=420.0)
def test_unguard_waits_for_a_move(lab: Lab) -> None:
    begin(lab)
    move = half_way(lab, "n3", "n1", "n2")
    refused = lab.run("n3", "inquest", "vm", "unguard", GUEST, "--timeout", "1s")
    expect(refused.code == 1 and "is moving to n1" in refused.err, f"{refused}")
    unguard = Running(lab, "n1", ("inquest", "vm", "unguard", GUEST))
    lab.must("n1", "nft", "delete table inet trickle")
    move.ended()
    answer = unguard.ended()
    expect(answer.code == 0 and "n1 keeps the definition" in answer.out, f"{answer}")
    expect(hosts(lab, GUEST) == ["n1"] and ticks(lab, GUEST), "it runs on the target")
    expect(virsh(lab, "n3", "start", GUEST).code != 0, "the source has no copy to start")


@needs(**CLUSTER, bound=420.0)
def test_a_drain_whose_target_dies_takes_another(lab: Lab) -> None:
    begin(lab)
    agree_on(lab, {"path_limit": "5s"})  # the migration must fail before its target is suspect
    before = last_tick(lab.name, GUEST)
    for node in ("n1", "n2"):
        lab.must(node, "nft", TRICKLE)
    drain = Running(lab, "n3", ("inquest", "maintenance", "on"))
    eventually(lambda: len(hosts(lab, GUEST)) == 2, f"{GUEST} is on its way")
    target, other = ("n1", "n2") if "n1" in hosts(lab, GUEST) else ("n2", "n1")
    lab.must(other, "nft", "delete table inet trickle")
    lab.kill(target)
    answer = drain.ended()
    expect(answer.code == 0 and hosts(lab, GUEST) == [other], f"it is on {other}: {answer}")
    expect(ticks(lab, GUEST) and last_tick(lab.name, GUEST).nonce == before.nonce, "as it was")


@needs(**CLUSTER, bound=420.0, on_request=True)
def test_each_try_of_a_drain_has_the_whole_timeout(lab: Lab) -> None:
    """The timeout allows for the last move, which migrates twice and restarts, and not for all."""
    begin(lab)
    limits = ("--migration-timeout", "15s", "--shutdown-timeout", "5s")
    lab.must("n3", "inquest", "vm", "guard", GUEST, *limits)
    for node in ("n1", "n2"):
        lab.must(node, "nft", TRICKLE)
    drain = ("inquest", "maintenance", "on", "--restart", "--timeout", "59s")
    answer = lab.run("n3", *drain, timeout=180)
    expect(answer.code == 0 and "; trying n" in answer.err, f"it tries both nodes: {answer}")
    expect(runs_once(lab) != "n3", "and then restarts the VM")


@needs(**CLUSTER, bound=420.0, on_request=True)
def test_a_drain_forgets_an_earlier_failed_move(lab: Lab) -> None:
    begin(lab)
    lab.must("n3", "inquest", "vm", "guard", GUEST, "--prefer", "n1")
    move = half_way(lab, "n3", "n1", "n2")
    virsh(lab, "n1", "destroy", GUEST)
    lab.must("n1", "nft", "delete table inet trickle")
    expect(move.ended().code != 0 and runs_once(lab) == "n3", "the move to n1 fails")
    lab.must("n3", "inquest", "maintenance", "on")
    expect(hosts(lab, GUEST) == ["n1"], f"it is on its preferred node: {hosts(lab, GUEST)}")


@needs(**CLUSTER, bound=420.0)
def test_a_drain_says_that_its_node_was_lost(lab: Lab) -> None:
    begin(lab)
    for node in ("n1", "n2"):
        lab.must(node, "nft", TRICKLE)
    drain = Running(lab, "n1", ("inquest", "maintenance", "on", "n3"))
    eventually(lambda: len(hosts(lab, GUEST)) == 2, f"{GUEST} is on its way")
    lab.kill("n3")
    answer = drain.ended()
    said = answer.out + answer.err
    expect("n3 was lost during the drain" in said and "has handed over" not in said, f"{answer}")
    expect(answer.code == 3, f"the exit code says so: {answer}")
    expect(runs_once(lab) != "n3", "the VM is recovered")


@needs(**CLUSTER, bound=900.0)
def test_a_move_outlives_the_power_of_either_node(lab: Lab) -> None:
    begin(lab)
    survives(lab, "the node that it leaves", lambda source, _: lab.kill(source))
    expect(last_tick(lab.name, GUEST).boot == 2, "its memory is lost, and it was started once")
    shown = lab.must("n1", "inquest", "vm", "show", GUEST).out
    expect("by hand" not in shown.partition("Actions by hand")[0], f"no person ended it: {shown}")
    before = last_tick(lab.name, GUEST)
    survives(lab, "the node that it comes to", lambda _, target: lab.kill(target))
    expect(last_tick(lab.name, GUEST).nonce == before.nonce, "it runs on where it was")


@needs(**CLUSTER, bound=900.0)
def test_a_move_outlives_whoever_is_at_work_on_it(lab: Lab) -> None:
    begin(lab)

    def guard(node: str) -> None:
        Guardd(lab, node).kill(signal.SIGKILL)
        eventually(lambda: not Guardd(lab, node).ids(), f"{node}: the guard has gone")
        start_guard(lab, node)

    def libvirtd(node: str) -> None:
        restart_libvirtd(lab, node)

    survives(lab, "the guard where it leaves", lambda source, _: guard(source))
    survives(lab, "the guard where it comes to", lambda _, target: guard(target))
    survives(lab, "libvirtd where it leaves", lambda source, _: libvirtd(source))
    survives(lab, "libvirtd where it comes to", lambda _, target: libvirtd(target))


@needs(**CLUSTER, bound=420.0)
def test_a_restarted_guard_resumes_the_guest_that_has_arrived(lab: Lab) -> None:
    begin(lab)
    before = last_tick(lab.name, GUEST)
    move = half_way(lab, "n3", "n1", "n2")
    Guardd(lab, "n1").kill(signal.SIGKILL)
    lab.must("n1", "nft", "delete table inet trickle")
    eventually(lambda: hosts(lab, GUEST) == ["n1"], "the migration completes")
    expect("paused" in virsh(lab, "n1", "domstate", GUEST).out, "the guest waits for a guard")
    start_guard(lab, "n1")
    expect(runs_once(lab) == "n1", "which resumes it")
    expect(last_tick(lab.name, GUEST).nonce == before.nonce, "as it was")
    move.ended()
