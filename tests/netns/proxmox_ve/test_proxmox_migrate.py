"""Proxmox's Migrate button on guarded VMs, on the stand-in."""

from __future__ import annotations

import signal

import guarding
import hypervisor
import power
from check import ask, eventually, expect, needs, stays
from guests import await_boot, hosts, start_guarded, ticks
from lab_steps.output import await_words, said
from lab_steps.proxmox import HOLD, await_fit, expect_no_failure, guard, settled
from laboratory import Lab


def press(lab: Lab, source: str, target: str, vm: str = "101") -> None:
    command = f"sh -c 'qm migrate {vm} {target} --online; echo ended $?'"
    lab.must(source, "rm", "-f", f"/tmp/task-{vm}")
    power.launch(lab.record(), source, command, f"/tmp/task-{vm}")


def halt_at(lab: Lab, hold: str, source: str, target: str) -> None:
    await_fit(lab, target)
    lab.must(source, "touch", hold)
    press(lab, source, target)
    await_words(lab, source, "qm status 101", "postmigrate")
    expect(ask(lab, source, "vm", "show", "101")["co_owner"] == target, "both own it")


def signal_task(lab: Lab, node: str, name: str) -> None:
    (task,) = lab.must(node, "pgrep", "-f", "^task UPID.*qmigrate").out.split()
    lab.must(node, "sh", "-c", f"kill -s {name} {task}")


@needs(nodes=2, vms=3, proxmox=True, members="ledger")
def test_bulk_migration_and_a_refusal(lab: Lab) -> None:
    vms = {"101": "vm1", "102": "vm2", "103": "vm3"}
    for vm, name in vms.items():
        start_guarded(lab, "n1", name)
        await_words(lab, "n1", f"cat /etc/pve/qemu-server/{vm}.conf", "snippets/inquest")
    await_fit(lab, "n2")
    lab.must("n1", "touch", HOLD)
    for vm in vms:
        press(lab, "n1", "n2", vm)
    for vm in vms:
        await_words(lab, "n1", f"qm status {vm}", "postmigrate")
    lab.must("n1", "rm", HOLD)
    for vm, name in vms.items():
        await_words(lab, "n1", f"cat /tmp/task-{vm}", "ended 0")
        expect(hosts(lab, name) == ["n2"] and await_boot(lab, name, 1), f"{name} has moved live")
    await_words(lab, "n1", "inquest events", "from n1 to n2: the task qmigrate of root@pam")

    lab.must("n1", "inquest", "maintenance", "on", "n1")
    refusal = said(lab, "n2", "qm migrate 101 n1 --online")
    expect("maintenance" in refusal, f"the task's log has the reason: {refusal}")
    expect(settled(lab, 1) == "n2", "it runs on")
    expect_no_failure(lab)


@needs(nodes=3, vms=1, proxmox=True, members="ledger", bound=420)
def test_tasks_and_guards_that_die(lab: Lab) -> None:
    guard(lab, "n1")
    halt_at(lab, "/run/hold-after-copy", "n1", "n3")
    signal_task(lab, "n1", "TERM")
    await_words(lab, "n1", "cat /tmp/task-101", "interrupted by signal", "ended")
    lab.must("n1", "rm", "/run/hold-after-copy")
    expect(settled(lab, 1) == "n1", "the task has rolled back")

    halt_at(lab, HOLD, "n1", "n3")
    hypervisor.send(lab.record(), "n3", "inquest-guardd", signal.SIGKILL)
    signal_task(lab, "n1", "KILL")
    await_words(lab, "n2", "inquest vm list", "n3 may have a copy")
    stays(lab, 1, lambda: ticks(lab, "vm1"), "n1 does not resume it without the release of n3")
    guarding.start_services(lab.record(), "n3")
    expect(settled(lab, 1) == "n1", "it goes on where it was")

    halt_at(lab, HOLD, "n1", "n3")
    for node in ("n1", "n3"):
        hypervisor.send(lab.record(), node, "inquest-guardd", signal.SIGKILL)
    lab.must("n1", "rm", HOLD)
    await_words(lab, "n1", "cat /tmp/task-101", "ended 0")
    guarding.start_services(lab.record(), "n3")
    await_words(lab, "n2", "inquest vm list", "running", "takes it over from n1")
    lab.kill("n1")
    eventually(lambda: ask(lab, "n2", "vm", "show", "101")["owner"] == "n3", "n3 inherits it")
    expect(settled(lab, 1) == "n3", "the guest has outlived its source")
    expect_no_failure(lab)


@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_a_source_that_dies_early_and_a_stop(lab: Lab) -> None:
    guard(lab, "n3")
    await_fit(lab, "n1")
    hypervisor.send(lab.record(), "n3", "inquest-guardd", signal.SIGSTOP)
    press(lab, "n3", "n1")
    eventually(lambda: ask(lab, "n2", "vm", "show", "101")["moving_to"], "the hook of n1 waits")
    lab.kill("n3")
    expect(settled(lab, 2) == "n1", "it fails over to the target")
    log = said(lab, "n1", "cat /var/log/inquest-guardd.log")
    expect("can't lock file" not in log, f"the hook has given up its lock: {log}")

    halt_at(lab, HOLD, "n1", "n2")
    lab.must("n2", "inquest", "vm", "stop", "101")
    log = said(lab, "n1", "cat /var/log/inquest-guardd.log")
    expect("action=shut-down" in log and "action=destroy" not in log, f"a clean stop: {log}")
    file = "cat /etc/pve/qemu-server/101.conf"
    eventually(lambda: "lock" not in said(lab, "n1", file), "the killed task leaves no lock")
