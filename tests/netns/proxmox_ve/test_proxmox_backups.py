"""Backups, restores and clones of guarded guests, on the stand-in for Proxmox VE."""

from __future__ import annotations

import power
import proxmox
from check import ask, eventually, expect, needs
from guests import await_boot
from lab_steps.output import await_words, said
from lab_steps.proxmox import FILE, expect_no_failure, expect_stays_off, guard, settled
from laboratory import Lab

TASKS = "cat /var/log/pve-tasks"
ARCHIVE = "/var/lib/vz/vzdump-qemu-101"


def begin_backup(lab: Lab) -> None:
    lab.must("n1", "sh", "-ec", "touch /run/hold-backup; : >/tmp/backup")
    power.launch(lab.record(), "n1", "sh -c 'vzdump 101; echo ended $?'", "/tmp/backup")
    await_words(lab, "n1", "flock -n /run/qemu-server/101.backup true || echo held", "held")


def power_off_during_backup(lab: Lab) -> None:
    begin_backup(lab)
    lab.must("n1", "sh", "-ec", "echo system_powerdown | qm monitor 101")


def finish_backup(lab: Lab) -> None:
    lab.must("n1", "rm", "/run/hold-backup")
    await_words(lab, "n1", "cat /tmp/backup", "ended 0")


@needs(nodes=2, vms=1, proxmox=True, members="ledger", slow=True)
def test_a_guest_powers_off_during_its_backup(lab: Lab) -> None:
    guard(lab, "n1")
    power_off_during_backup(lab)
    await_boot(lab, "vm1", 2)
    await_words(lab, "n2", "inquest events", "shut down from inside")
    finish_backup(lab)
    settled(lab, 2)

    lab.must("n1", "inquest", "vm", "guard", "101", "--on-shutdown", "stay-off")
    power_off_during_backup(lab)
    await_words(lab, "n2", "inquest vm show 101", "its backup goes on")
    finish_backup(lab)
    expect_stays_off(lab)
    expect_no_failure(lab)


@needs(nodes=2, vms=1, proxmox=True, members="ledger", slow=True)
def test_a_backup_outlasts_a_panic_and_a_stop(lab: Lab) -> None:
    lab.must("n1", "qm", "set", "101", "--args", "-device pvpanic")
    guard(lab, "n1")
    begin_backup(lab)
    lab.must("n1", "qm", "monitor", "101", text="o /b 0x505 1")
    await_boot(lab, "vm1", 2)
    await_words(lab, "n2", "inquest events", "its guest panicked")
    power.launch(lab.record(), "n2", "inquest vm stop 101", "/tmp/stop")
    await_words(lab, "n2", "inquest vm show 101", "its backup goes on")
    finish_backup(lab)
    expect_stays_off(lab)


def remove(lab: Lab, node: str, tool: str) -> None:
    lab.must(node, tool, "destroy", "101")
    await_words(lab, node, "inquest vm show 101", "no VM of the name 101")


def expect_released(lab: Lab, vm: int, status: str, starts_at_boot: bool) -> None:
    await_words(lab, "n1", TASKS, f"inquest-not-guarded:{vm}: {status}")
    text = said(lab, "n1", FILE.format(vm))
    expect("inquest" not in text, f"{vm} has lost tag and hook script: {text}")
    expect(("onboot: 1" in text) == starts_at_boot, f"{vm} starts at boot: {starts_at_boot}")


@needs(nodes=2, vms=2, proxmox=True, members="ledger", slow=True, bound=420)
def test_restores_and_clones_of_a_vm(lab: Lab) -> None:
    proxmox.file_of(lab.name, "vm2").unlink()
    lab.must("n1", "qm", "set", "101", "--onboot", "1", "--smbios1", "uuid=1")
    guard(lab, "n1", "--priority", "7", "--nodes", "n1,n2", "--max-restarts", "5/2h")
    options = ask(lab, "n2", "vm", "show", "101")["options"]
    lab.must("n1", "sh", "-ec", "vzdump 101; qm clone 101 102")
    lab.must("n1", "qm", "restore", "103", "--archive", ARCHIVE)
    expect_released(lab, 102, "OK", starts_at_boot=True)
    expect_released(lab, 103, "Start at boot stays off, because 101", starts_at_boot=False)

    lab.must("n1", "sh", "-ec", "qm destroy 103; qm stop 101")
    remove(lab, "n1", "qm")
    backup = said(lab, "n1", f"cat {ARCHIVE}")
    lab.must("n2", "sh", "-ec", f'printf %s "$1" >{ARCHIVE}', "sh", backup)
    lab.must("n2", "qm", "restore", "101", "--archive", ARCHIVE)
    await_words(lab, "n2", TASKS, "inquest-guard:101: OK")
    expect_stays_off(lab)
    expect(ask(lab, "n1", "vm", "show", "101")["options"] == options, "it has its options again")
    lab.must("n2", "qm", "start", "101")
    settled(lab, 2)
    lab.must("n2", "inquest", "vm", "unguard", "101")
    await_words(lab, "n2", FILE.format(101), "onboot: 1")

    lab.must("n1", "sh", "-ec", "qm set 102 --onboot 0; inquest vm guard 102; qm clone 102 104")
    expect_released(lab, 104, "OK", starts_at_boot=False)
    lab.must("n1", "qm", "set", "102", "--onboot", "0")
    eventually(lambda: "onboot" not in said(lab, "n1", FILE.format(102)), "a later 0 goes too")


@needs(nodes=2, vms=1, proxmox=True, members="ledger", slow=True, bound=300)
def test_no_order_of_restores_lets_twins_start(lab: Lab) -> None:
    lab.must("n1", "qm", "set", "101", "--onboot", "1", "--smbios1", "uuid=1")
    lab.must("n1", "inquest", "vm", "guard", "101")
    await_words(lab, "n1", FILE.format(101), "onboot: 0")
    lab.must("n1", "vzdump", "101")
    # As the file is after a bulk shutdown.
    lab.must("n1", "sh", "-ec", f"""sed 's/"onboot": "0"/"onboot": "1"/' {ARCHIVE} >/tmp/bulk
                                    grep -q '"onboot": "1"' /tmp/bulk""")
    lab.must("n1", "qm", "restore", "103", "--archive", "/tmp/bulk")
    expect_released(lab, 103, "Start at boot stays off, because 101", starts_at_boot=False)

    lab.must("n1", "qm", "destroy", "103")
    remove(lab, "n1", "qm")
    lab.must("n1", "qm", "restore", "104", "--archive", ARCHIVE)
    expect_released(lab, 104, "OK", starts_at_boot=True)
    lab.must("n1", "qm", "restore", "101", "--archive", ARCHIVE)
    await_words(lab, "n1", TASKS, "inquest-guard:101: 104 has")
    expect_released(lab, 101, "Start at boot stays off, because 104", starts_at_boot=False)


@needs(nodes=2, vms=2, proxmox=True, members="ledger", slow=True)
def test_a_restored_container_is_guarded_again_or_starts_at_boot(lab: Lab) -> None:
    file, archive = "cat /etc/pve/lxc/101.conf", "/var/lib/vz/vzdump-lxc-101"
    proxmox.make_container(lab.name, "vm1")
    lab.must("n1", "sh", "-ec", "pct set 101 --onboot 1; inquest vm guard 102")
    lab.must("n1", "inquest", "vm", "guard", "101", "--after", "102", "--after-delay", "5s")
    await_words(lab, "n1", file, "onboot: 0")
    lab.must("n1", "vzdump", "101")
    remove(lab, "n1", "pct")
    lab.must("n1", "inquest", "vm", "unguard", "102")
    lab.must("n1", "pct", "restore", "101", archive)
    await_words(lab, "n1", TASKS, "inquest-guard:101: OK")
    expect_stays_off(lab)

    remove(lab, "n1", "pct")
    storages = proxmox.store(lab.name) / "storage.cfg"
    storages.write_text(storages.read_text().replace("\tshared 1\n", ""))
    lab.must("n1", "pct", "restore", "101", archive)
    await_words(lab, "n1", TASKS, "shared storage", "inquest-not-guarded:101: OK")
    await_words(lab, "n1", file, "onboot: 1")
