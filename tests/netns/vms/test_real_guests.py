"""Real guests. Those of the first tests know of no cluster: they prove that what the others trust
in tells the truth."""

from __future__ import annotations

import signal

import pytest

import guarding
import hypervisor
import power
from check import ask, await_all, await_verdict, eventually, expect, needs, stays
from guardd import Guardd
from guests import (
    await_boot,
    create,
    expect_no_twins,
    expect_refused,
    hosts,
    start_guarded,
    ticks,
    virsh,
)
from laboratory import Lab
from ticker import last_tick, twins

CLUSTER = {"nodes": 3, "vms": 2, "members": "ledger"}


@needs(nodes=2, vms=1, bare=True)
def test_guests_that_run_twice_are_caught_on_their_disk(lab: Lab) -> None:
    expect(create(lab, "n1", "vm1").code == 0, "n1 starts it")
    await_boot(lab, "vm1", 1)
    expect(not twins(lab.name, "vm1"), "one alone is no twin")
    second = create(lab, "n2", "vm1")
    expect(second.code == 0, f"neither libvirt nor QEMU keeps n2 from it: {second.err}")
    noticed, other = eventually(lambda: twins(lab.name, "vm1"), "one of them finds the other")
    expect(noticed.nonce != other.nonce, f"two boots: {noticed} {other}")
    for node in ("n1", "n2"):
        virsh(lab, node, "destroy", "vm1")
    expect(twins(lab.name, "vm1"), "which stays known")


@needs(nodes=2, vms=2, bare=True)
def test_guests_outlive_libvirtd_and_end_with_their_node(lab: Lab) -> None:
    for node, guest in (("n1", "vm1"), ("n2", "vm2")):
        expect(create(lab, node, guest).code == 0, f"{node} starts {guest}")
        await_boot(lab, guest, 1)
    record = lab.record()
    hypervisor.send(record, "n1", "libvirtd", signal.SIGKILL)
    hypervisor.send(record, "n2", "libvirtd", signal.SIGSTOP)
    for guest in ("vm1", "vm2"):
        expect(ticks(lab, guest), f"{guest} goes on without its libvirtd")
    hypervisor.send(record, "n2", "libvirtd", signal.SIGCONT)
    hypervisor.start(record, "n1")
    for node, guest in (("n1", "vm1"), ("n2", "vm2")):
        state = virsh(lab, node, "domstate", guest)
        expect(state.out.strip() == "running", f"{node} knows {guest} again: {state}")
    lab.kill("n1")
    expect(hosts(lab, "vm1") == [], "no QEMU outlives the power of its node")
    expect(not ticks(lab, "vm1"), "so it does not tick")
    expect(create(lab, "n2", "vm1").code == 0, "n2 starts it now")
    await_boot(lab, "vm1", 2)
    expect(hosts(lab, "vm1") == ["n2"], "there it runs")
    expect(virsh(lab, "n2", "shutdown", "vm2").code == 0, "the power button is pressed")
    eventually(lambda: not hosts(lab, "vm2"), "and obeyed")
    expect_no_twins(lab)


@pytest.mark.smoke
@needs(**CLUSTER, bound=420.0)
def test_guests_of_a_lost_node_run_again_elsewhere_once(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    lab.cut_switch("sw-a")
    stays(lab, 5.0, lambda: hosts(lab, "vm1") != ["n3"], "a dead switch moves nobody")
    lab.heal_switch("sw-a")
    expect_refused(lambda: create(lab, "n1", "vm1"), owner="n3")
    lab.kill("n3")
    await_boot(lab, "vm1", 2)
    (host,) = hosts(lab, "vm1")
    expect(host in ("n1", "n2"), f"it runs on {host}")
    lab.start("n3")
    await_all(lab, "alive")
    expect_refused(lambda: virsh(lab, "n3", "start", "vm1"), owner=host)
    stays(lab, 5.0, lambda: hosts(lab, "vm1") != [host], "n3 does not take back what it lost")
    expect(last_tick(lab.name, "vm1").boot == 2, "it was started once")
    expect_no_twins(lab)


@pytest.mark.smoke
@needs(**CLUSTER, bound=420.0)
def test_guests_of_a_node_that_is_cut_off_wait_for_its_end(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    lab.cut("n3", "lan-*")
    await_verdict(lab, ["n1", "n2"], "n3", "fenced")
    off = [node for _, node in guarding.switched_off(lab.name)]
    expect(off == ["n3"], f"its power was cut, and no other's: {off}")
    await_boot(lab, "vm1", 2)
    expect_no_twins(lab)


@pytest.mark.smoke
@needs(**CLUSTER, bound=420.0)
def test_guests_outlive_all_that_guards_them(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    before = last_tick(lab.name, "vm1")
    record = lab.record()
    for program in ("inquestd", "inquest-guardd", "libvirtd"):
        hypervisor.send(record, "n3", program, signal.SIGKILL)
        expect(ticks(lab, "vm1"), f"it goes on without {program}")
        if program == "inquest-guardd":
            guarding.start_services(record, "n3")
        if program == "libvirtd":
            hypervisor.start(record, "n3")
        await_all(lab, "alive")
    stays(lab, 5.0, lambda: hosts(lab, "vm1") != ["n3"], "and stays where it is")
    expect(last_tick(lab.name, "vm1").nonce == before.nonce, "as it was")
    expect(not guarding.switched_off(lab.name), "nobody was switched off for it")
    expect_no_twins(lab)


def fitness(lab: Lab, node: str) -> list[str]:
    """What the doctor of that node says of all guarded VMs there."""
    checks = ask(lab, node, "doctor")["checks"]
    return [f"{c['state']}: {c['what']}" for c in checks if c["name"] == "guarded VMs"]


@needs(**CLUSTER, bound=420.0)
def test_a_node_knows_what_is_guarded_and_what_it_lacks_for_it(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    fit = ["ok: this node meets their requirements"]
    for node in ("n1", "n3"):
        eventually(lambda n=node: fitness(lab, n) == fit, f"{node} could run it")
    disk = f"{hypervisor.DISKS_INSIDE}/vm1"
    lab.must("n1", "mv", disk, f"{disk}.away")
    missing = f"warning: vm1 cannot run here: {disk} is missing on this node"
    eventually(
        lambda: fitness(lab, "n1") == [missing], "n1 lacks a disk", seen=lambda: fitness(lab, "n1")
    )
    expect(fitness(lab, "n3") == fit, "n3 does not")
    lab.must("n1", "mv", f"{disk}.away", disk)
    eventually(lambda: fitness(lab, "n1") == fit, "it is back")

    # Nobody has a domain of it there, so no mark tells.
    for program in ("inquest-guardd", "inquestd"):
        hypervisor.send(lab.record(), "n1", program, signal.SIGKILL)
    second = create(lab, "n1", "vm1")
    expect(second.code != 0 and "is guarded" in second.err, f"refused without a guard: {second}")
    lab.kill("n2")
    lab.start("n2")
    expect_refused(lambda: create(lab, "n2", "vm1"), owner="n3")
    expect_no_twins(lab)


@needs(**CLUSTER, bound=420.0)
def test_a_hypervisor_that_is_away_is_no_failure_of_its_guest(lab: Lab) -> None:
    """Both die together; its own node starts the guest again as soon as there is a hypervisor."""
    start_guarded(lab, "n3", "vm1")
    record = lab.record()
    log = power.home(record, "n3") / "log/inquest-guardd.log"
    hypervisor.send(record, "n3", hypervisor.QEMU, signal.SIGKILL)
    await_boot(lab, "vm1", 2)
    hypervisor.send(record, "n3", hypervisor.QEMU, signal.SIGKILL)
    # Before the second restart the guard waits for a second, and then it finds nobody.
    eventually(lambda: "->failed" in log.read_text(), "it is seen that it has crashed")
    hypervisor.send(record, "n3", "libvirtd", signal.SIGKILL)
    eventually(lambda: "action=start failed" in log.read_text(), "its start is tried in vain")
    hypervisor.start(record, "n3")
    await_boot(lab, "vm1", 3)
    expect(hosts(lab, "vm1") == ["n3"], f"it runs where it was: {hosts(lab, 'vm1')}")
    (vm,) = (vm for vm in ask(lab, "n1", "vm", "list")["vms"] if vm["name"] == "vm1")
    expect(vm["epoch"] == 1, f"which has owned it all the time: {vm}")
    told = {failure["what"] for failure in vm["failures"]}
    expect(told == {"crashed"}, f"and no start has failed: {vm}")
