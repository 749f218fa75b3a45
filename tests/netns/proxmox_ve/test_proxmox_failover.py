"""What a failover on Proxmox VE does while corosync forms its membership."""

from __future__ import annotations

import signal

import guarding
import hypervisor
import proxmox
from check import ask, eventually, expect, needs, stays
from guests import await_boot, expect_no_twins, hosts, start_guarded
from lab_steps.output import await_words, said
from lab_steps.proxmox import expect_no_failure, guard, settled
from laboratory import Lab

ENDLESS_MS = 500_000
QM_MODULE = "/etc/perl/PVE/CLI/qm.pm"


def waiting_qms(lab: Lab, node: str) -> int:
    return len(lab.run(node, "pgrep", "-f", "^perl -e use PVE::CLI::qm").out.split())


@needs(nodes=3, vms=1, proxmox=True, members="ledger", ipmi=True)
def test_the_forecast_follows_corosyncs_timers(lab: Lab) -> None:
    def seconds() -> object:
        return ask(lab, "n1", "capacity")["forecast"][0]["faults"][0]["seconds"]

    conf = proxmox.store(lab.name) / "corosync.conf"
    before = conf.read_text()
    eventually(lambda: seconds() == 8.5, "it knows the defaults without a VM", seen=seconds)
    advice = [one["change"] for one in ask(lab, "n1", "capacity")["advice"]]
    expect("corosync" in advice and conf.read_text() == before, f"it only advises: {advice}")
    proxmox.set_corosync_timers(lab.name, token=10_000, token_coefficient=0)
    eventually(lambda: seconds() == 22.5, "it follows an edit", seen=seconds)


@needs(nodes=3, vms=6, proxmox=True, members="ledger")
def test_each_vm_has_its_qm_before_corosync_drops_the_node(lab: Lab) -> None:
    guests = lab.record().plan.guest_names()
    for guest in guests:
        start_guarded(lab, "n3", guest, "--nodes", "n1,n3")
    expect(waiting_qms(lab, "n1") == 0, "none waits while all is well")
    proxmox.set_corosync_timers(lab.name, token=ENDLESS_MS)
    lab.kill("n3")
    eventually(lambda: waiting_qms(lab, "n1") == len(guests), "all wait side by side")
    stays(lab, 13, lambda: "/etc/pve" in said(lab, "n1", "inquest status"), "it is no hang")
    expect(not any(hosts(lab, guest) for guest in guests), "none starts without its file")
    proxmox.set_corosync_timers(lab.name)
    for guest in guests:
        await_boot(lab, guest, 2)
    eventually(lambda: waiting_qms(lab, "n1") + waiting_qms(lab, "n2") == 0, "none is left")
    expect_no_failure(lab)
    expect_no_twins(lab)


@needs(nodes=3, vms=3, proxmox=True, members="ledger")
def test_max_workers_limits_the_starts_of_a_node(lab: Lab) -> None:
    def reasons() -> list[str]:
        return [str(vm["why"]) for vm in ask(lab, "n1", "vm", "list")["vms"]]

    (proxmox.store(lab.name) / "datacenter.cfg").write_text("max_workers: 1\n")
    guests = lab.record().plan.guest_names()
    for guest in guests:
        start_guarded(lab, "n3", guest, "--nodes", "n1,n3")
    proxmox.set_corosync_timers(lab.name, token=ENDLESS_MS)
    lab.kill("n3")
    waits = "it waits until others have started"
    eventually(lambda: reasons().count(waits) == 2, "two wait for the first", seen=reasons)
    proxmox.set_corosync_timers(lab.name)
    for guest in guests:
        await_boot(lab, guest, 2)
    expect_no_failure(lab)
    expect_no_twins(lab)


@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_a_waiting_qm_ends_with_its_guard(lab: Lab) -> None:
    guard(lab, "n3", "--nodes", "n1,n3")
    proxmox.set_corosync_timers(lab.name, token=ENDLESS_MS)
    lab.kill("n3")
    eventually(lambda: waiting_qms(lab, "n1") == 1, "it waits")
    hypervisor.send(lab.record(), "n1", "inquest-guardd", signal.SIGKILL)
    proxmox.set_corosync_timers(lab.name, token=1000)
    eventually(lambda: waiting_qms(lab, "n1") == 0, "it has ended")
    stays(lab, 1, lambda: hosts(lab, "vm1"), "it has started nothing")
    guarding.start_services(lab.record(), "n1")
    settled(lab, 2)


@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_plain_qm_starts_a_vm_if_its_module_does_not_load(lab: Lab) -> None:
    guard(lab, "n3", "--nodes", "n1,n3")
    broken = """echo 'mkdir "/run/qm-was-tried"; die' >"$0" """
    lab.must("n1", "sh", "-ec", f'rm "$0"; {broken}', QM_MODULE)
    lab.kill("n3")
    settled(lab, 2)
    await_words(lab, "n1", "ls /run", "qm-was-tried")
    expect_no_failure(lab)
