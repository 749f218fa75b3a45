"""Backups, restores and clones of guarded guests, on the stand-in for Proxmox VE."""

from __future__ import annotations

import power
from check import needs
from guests import await_boot
from lab_steps.output import await_words
from lab_steps.proxmox import expect_no_failure, expect_stays_off, guard, settled
from laboratory import Lab


def power_off_during_backup(lab: Lab) -> None:
    lab.must("n1", "sh", "-ec", "touch /run/hold-backup; : >/tmp/backup")
    power.launch(lab.record(), "n1", "sh -c 'vzdump 101; echo ended $?'", "/tmp/backup")
    await_words(lab, "n1", "flock -n /run/qemu-server/101.backup true || echo held", "held")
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
