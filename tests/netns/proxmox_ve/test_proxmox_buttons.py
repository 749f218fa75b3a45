"""Proxmox's own buttons on a guarded VM, on the stand-in."""

from __future__ import annotations

import signal

import guarding
import hypervisor
import power
import proxmox
from check import ask, eventually, expect, needs, stays
from guests import await_boot, expect_no_twins, hosts, start_guarded
from lab_steps.condemnations import cut_off
from lab_steps.output import await_words, said
from lab_steps.proxmox import FILE, expect_no_failure, expect_stays_off, guard, settled
from laboratory import Lab

BACKUP = "vzdump 101 --mode stop; echo ended $?"
OWN_HOOK = """#!/bin/sh
echo "$@" >>/run/own-hook.log
exec /var/lib/vz/snippets/inquest "$@"
"""


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_maintenance_names_an_unguarded_guest(lab: Lab) -> None:
    lab.must("n1", "qm", "start", "101")
    await_words(lab, "n1", "inquest maintenance on", "keeps running on n1: move or stop 101 (")


@needs(nodes=2, vms=1, proxmox=True, members="ledger", bound=420)
def test_start_stop_and_reboot(lab: Lab) -> None:
    guard(lab, "n1", "--max-restarts", "1/1h")
    lab.must("n1", "qm", "shutdown", "101")
    expect_stays_off(lab)
    await_words(lab, "n2", "inquest events", "101 was stopped on n1", "qmshutdown of root@pam")

    lab.must("n1", "inquest", "maintenance", "on", "n1")
    refusal = said(lab, "n1", "qm start 101")
    expect("maintenance" in refusal and "hookscript error" in refusal, f"it says why: {refusal}")
    lab.must("n1", "inquest", "maintenance", "off", "n1")
    expect_stays_off(lab)

    lab.must("n1", "qm", "start", "101")
    expect(settled(lab, 2) == "n1", "it starts on the node of its file")
    await_words(lab, "n2", "inquest events", "101 was started on n1", "qmstart of root@pam")
    for boot in (3, 4):
        lab.must("n1", "qm", "reboot", "101")
        await_boot(lab, "vm1", boot)
    lab.must("n1", "sh", "-ec", "qm stop 101; qm start 101")
    expect(settled(lab, 5) == "n1", "a start overrides the stop before it")
    expect_no_failure(lab)

    hypervisor.send(lab.record(), "n1", "inquest-guardd", signal.SIGKILL)
    lab.must("n1", "qm", "stop", "101")
    # The new guard lists its VMs before it can read their files.
    hypervisor.send(lab.record(), "n1", "pmxcfs", signal.SIGSTOP)
    guarding.start_services(lab.record(), "n1")
    stays(lab, 3, lambda: hosts(lab, "vm1"), "it stays off without /etc/pve")
    hypervisor.send(lab.record(), "n1", "pmxcfs", signal.SIGCONT)
    expect_stays_off(lab)

    lab.must("n1", "qm", "start", "101")
    await_boot(lab, "vm1", 6)
    lab.must("n1", "qm", "suspend", "101")
    expect("got timeout" in said(lab, "n1", "qm shutdown 101 --timeout 1"), "the shutdown fails")
    await_words(lab, "n1", "ls /run/inquest/proxmox/stops | wc -l", "0")
    hypervisor.send(lab.record(), "n1", hypervisor.QEMU, signal.SIGKILL)
    settled(lab, 7)


@needs(nodes=2, vms=1, proxmox=True, members="ledger", bound=420)
def test_a_backup_a_rollback_and_hibernation(lab: Lab) -> None:
    guard(lab, "n1")
    expect(said(lab, "n1", BACKUP).endswith("ended 0"), "the backup succeeds")
    expect(settled(lab, 2) == "n1", "the backup's QEMU goes on as the guest")

    lab.must("n1", "sh", "-ec", "qm snapshot 101 before; qm rollback 101 before --start 1")
    settled(lab, 3)
    lab.must("n1", "qm", "rollback", "101", "before")
    expect_stays_off(lab)
    lab.must("n2", "inquest", "vm", "start", "101")
    expect(settled(lab, 4) == "n1", "`vm start` leaves it on the node of its file")

    for boot, resume in ((5, "qm start 101"), (6, "inquest vm start 101")):
        lab.must("n1", "qm", "suspend", "101", "--todisk", "1")
        expect_stays_off(lab)
        lab.must("n1", *resume.split())
        settled(lab, boot)
        expect("vmstate" not in said(lab, "n1", FILE.format(101)), "it has resumed from its state")
    expect_no_failure(lab)

    power.launch(lab.record(), "n1", f"sh -c '{BACKUP}'", "/tmp/backup")
    eventually(lambda: not hosts(lab, "vm1"), "the backup has shut the guest down")
    lab.must("n2", "inquest", "vm", "stop", "101")
    await_words(lab, "n1", "cat /tmp/backup", "ended")
    expect(not hosts(lab, "vm1"), "the backup has not resumed a guest without an owner")


@needs(nodes=3, vms=1, proxmox=True, members="ledger", bound=420)
def test_start_during_the_backup_of_a_stopped_vm(lab: Lab) -> None:
    guard(lab, "n1")
    lab.must("n1", "inquest", "vm", "stop", "101")
    lab.must("n1", "vzdump", "101")
    await_words(lab, "n2", "inquest events", "for a backup")
    eventually(lambda: not ask(lab, "n2", "vm", "show", "101")["owner"], "n1 releases it again")
    expect_stays_off(lab)

    power.launch(lab.record(), "n1", "sh -c 'vzdump 101; echo ended $?'", "/tmp/backup")
    eventually(lambda: hosts(lab, "vm1"), "the backup has its QEMU")
    lab.must("n1", "qm", "start", "101")
    await_words(lab, "n1", "cat /tmp/backup", "ended 0")
    expect(settled(lab, 2) == "n1", "the guest has begun in that QEMU")
    shown = ask(lab, "n2", "vm", "show", "101")
    expect((shown["owner"], shown["wanted"]) == ("n1", "running"), f"n1 owns it: {shown}")
    expect_no_failure(lab)

    cut_off(lab, "n1")
    await_boot(lab, "vm1", 3, 180)
    expect_no_twins(lab)


@needs(nodes=2, vms=2, proxmox=True, members="ledger")
def test_the_users_settings_survive_in_clones_and_after_unguard(lab: Lab) -> None:
    proxmox.file_of(lab.name, "vm2").unlink()
    install = 'printf %s "$1" >/var/lib/vz/snippets/own.sh; chmod +x /var/lib/vz/snippets/own.sh'
    for node in ("n1", "n2"):
        await_words(lab, node, "ls /var/lib/vz/snippets", "inquest")
        lab.must(node, "sh", "-ec", install, "sh", OWN_HOOK)
    own = "--hookscript local:snippets/own.sh --tags web --onboot 1"
    lab.must("n1", "qm", "set", "101", *own.split())
    before = said(lab, "n1", FILE.format(101))
    start_guarded(lab, "n1", "vm1")
    await_words(lab, "n1", FILE.format(101), "inquest+local+own.sh", "onboot: 0", "web;inquest")

    lab.must("n1", "sh", "-ec", "qm stop 101; : >/run/own-hook.log; qm start 101")
    await_words(lab, "n1", "cat /run/own-hook.log", "101 pre-start", "101 post-start")
    lab.must("n1", "sh", "-ec", "qm clone 101 102; qm start 102")
    await_boot(lab, "vm2", 1)
    await_words(lab, "n1", FILE.format(102), "hookscript: local:snippets/own.sh", "tags: web v")
    scripts = lab.must("n1", "ls", "/var/lib/vz/snippets").out
    expect("+inquest" not in scripts, f"the hook is not chained to itself: {scripts}")

    lab.must("n1", "inquest", "vm", "move", "101", "n2", "--live")
    expect(settled(lab, 2) == "n2", "the target has the chain too")
    lab.must("n2", "inquest", "vm", "unguard", "101")
    eventually(lambda: said(lab, "n2", FILE.format(101)) == before, "its file is as before")


@needs(nodes=2, vms=2, proxmox=True, members="ledger")
def test_a_destroyed_vm_is_no_longer_guarded(lab: Lab) -> None:
    files = [proxmox.file_of(lab.name, guest) for guest in ("vm1", "vm2")]
    heir = files[0].read_text() + "smbios1: uuid=3\n"
    for vm in ("101", "102"):
        lab.must("n1", "qm", "set", vm, "--smbios1", "uuid=1")
        lab.must("n1", "inquest", "vm", "guard", vm)
        await_words(lab, "n1", FILE.format(vm), "tags: inquest")

    def guarded() -> list[str]:
        return [vm["name"] for vm in ask(lab, "n2", "vm", "list")["vms"]]

    lab.must("n1", "qm", "set", "101", "--smbios1", "uuid=2")
    files[1].unlink()
    eventually(lambda: guarded() == ["101"], "only the VM without a file is dropped", seen=guarded)
    files[0].write_text(heir)
    eventually(lambda: not guarded(), "the new VM is not the guarded one", seen=guarded)
    await_words(lab, "n1", "qm start 101; qm status 101", "running")
    expect(files[0].read_text() == heir, "its file is untouched")
