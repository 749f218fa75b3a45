"""Guests that move as they run, and whoever dies over it: in the end one of each runs, and at no
time two."""

from __future__ import annotations

import re
import signal
from collections.abc import Callable

from check import await_all, eventually, expect, needs, stays
from fault_points import Running
from guardd import Guardd
from guests import expect_no_twins, hosts, start_guarded, ticks, virsh
from laboratory import Lab
from test_guardd import restart_libvirtd
from test_keeper import agree_on
from ticker import last_tick, twins

CLUSTER = {"nodes": 3, "vms": 1, "members": "ledger"}
GUEST = "vm1"
BOUND = 240.0
# A guest's memory trickles into a node as long as this holds, and nothing else is slower for it.
TRICKLE = """
add table inet trickle
add chain inet trickle in { type filter hook input priority 0; }
add rule inet trickle in tcp dport 49152-49215 limit rate over 20 kbytes/second drop
"""


def let_move(lab: Lab, node: str) -> None:
    """Its libvirt answers other nodes from now on, and its guard knows how theirs are reached."""
    guardd = Guardd(lab, node)
    guardd.kill(signal.SIGKILL)
    eventually(lambda: not guardd.ids(), f"{node}: the guard has gone")
    restart_libvirtd(lab, node)
    start_guard(lab, node)


def start_guard(lab: Lab, node: str) -> None:
    Guardd(lab, node).start("--move", "qemu+tcp://{}/system")


def come_in(lab: Lab, node: str) -> float:
    """So much of the guest's memory has left this node, in MiB."""
    said = virsh(lab, node, "domjobinfo", GUEST).out
    found = re.search(r"Memory processed:\s+([\d.]+) (\w+)", said)
    return float(found[1]) * {"B": 2**-20, "KiB": 2**-10}.get(found[2], 1.0) if found else 0.0


def half_way(lab: Lab, source: str, target: str, witness: str) -> Running:
    """The guest moves, and is held up on its way."""
    lab.must(target, "nft", TRICKLE)
    command = Running(lab, witness, ("inquest", "vm", "move", GUEST, target))
    eventually(
        lambda: len(hosts(lab, GUEST)) == 2 and come_in(lab, source) > 0,
        f"{GUEST} is on its way from {source} to {target}",
        seen=lambda: (hosts(lab, GUEST), virsh(lab, source, "domjobinfo", GUEST)),
    )
    expect(ticks(lab, GUEST), "it runs on meanwhile")
    return command


def runs_once(lab: Lab) -> str:
    """Returns where."""

    def alone() -> list[str]:
        where = hosts(lab, GUEST)
        return where if len(where) == 1 and ticks(lab, GUEST) else []

    seen = lambda: (hosts(lab, GUEST), last_tick(lab.name, GUEST))  # noqa: E731
    eventually(alone, f"{GUEST} runs on one node", BOUND, seen)
    # A second one may come in meanwhile, paused, as the move is tried once more.
    stays(lab, 5.0, lambda: twins(lab.name, GUEST), "and nowhere else")
    (host,) = eventually(alone, f"{GUEST} stays", BOUND, seen)
    return host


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


def begin(lab: Lab) -> None:
    for node in lab.record().plan.node_names():
        let_move(lab, node)
    start_guarded(lab, "n3", GUEST)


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
    qemu = lab.must("n3", "cat", f"/run/libvirt/qemu/{GUEST}.pid").out.strip()
    steps = (
        "handle all nostop noprint pass",
        "break *migrate_set_state if $esi == 4",
        "shell touch /run/gdb-attached",
        "continue",
        "set *(int *)$rdi = 2",
    )
    options = [word for step in steps for word in ("-ex", step)]
    debugger = Running(lab, "n3", ("gdb", "-nx", "-batch", "-p", qemu, *options))
    eventually(lambda: lab.run("n3", "test", "-e", "/run/gdb-attached").code == 0, "gdb waits")
    lab.must("n1", "nft", "delete table inet trickle")
    hit = debugger.ended()
    expect("Breakpoint 1," in hit.out, f"QEMU has come to the switchover: {hit}")
    stays(lab, 3.0, lambda: "running" in virsh(lab, "n3", "domstate", GUEST).out, "and hangs")
    lab.must("n2", "inquest", "vm", "move", GUEST, "--cancel")
    move.ended()
    expect(runs_once(lab) == "n3", "the guest runs on where it was")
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
