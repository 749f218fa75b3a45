"""Proxmox's own settings for a guarded guest, on the stand-in."""

from __future__ import annotations

import power
import proxmox
from check import ask, eventually, expect, needs
from guests import await_boot, hosts, start_guarded
from lab_steps.output import await_words, said
from lab_steps.proxmox import FILE, await_fit, expect_no_failure, expect_stays_off, guard, settled
from laboratory import Lab


def shutdown_seconds(lab: Lab) -> int:
    return int(ask(lab, "n2", "vm", "show", "101")["shutdown_time_ms"]) // 1000


@needs(nodes=3, vms=1, proxmox=True, members="ledger", bound=300)
def test_edits_bulk_actions_and_node_maintenance(lab: Lab) -> None:
    guard(lab, "n1")
    expect(shutdown_seconds(lab) == 180, "it has Proxmox's default")
    lab.must("n1", "qm", "set", "101", "--onboot", "1", "--startup", "order=1,up=0,down=600")
    eventually(lambda: shutdown_seconds(lab) == 600, "the edit counts")
    await_words(lab, "n1", "cat /var/log/pve-tasks", "inquest-onboot")
    lab.must("n1", "sh", "-ec", "pvenode stopall; pvenode startall")
    expect(settled(lab, 2) == "n1", "startall has found it")
    await_words(lab, "n1", FILE.format(101), "onboot: 0")

    await_fit(lab, "n2")
    power.launch(lab.record(), "n1", "pve-ha-lrm", "/var/log/pve-ha-lrm.log")
    lab.must("n2", "ha-manager", "crm-command", "node-maintenance", "enable", "n1")
    await_words(lab, "n1", "cat /var/log/pve-tasks", "inquest-maintenance")
    expect(settled(lab, 2) != "n1", "it has migrated away")
    lab.must("n2", "ha-manager", "crm-command", "node-maintenance", "disable", "n1")
    eventually(lambda: hosts(lab, "vm1") == ["n1"], "it returns", 120)
    settled(lab, 2)
    expect_no_failure(lab)


@needs(nodes=3, vms=2, proxmox=True, members="ledger", slow=True, bound=400)
def test_a_boot_starts_only_what_bulk_shutdown_has_stopped(lab: Lab) -> None:
    proxmox.make_container(lab.name, "vm2")
    for guest, tool in (("vm1", "qm"), ("vm2", "pct")):
        proxmox.place(lab.name, guest, "n1")
        lab.must("n1", tool, "set", proxmox.vm_id(guest), "--onboot", "1")
        start_guarded(lab, "n1", guest)
    lab.must("n1", "qm", "shutdown", "101")
    lab.must("n1", "pvenode", "stopall")
    await_words(lab, "n2", "inquest events", "102 was stopped")
    lab.kill("n1")
    lab.start("n1")
    await_boot(lab, "vm2", 2, bound=180)
    await_words(lab, "n1", "cat /etc/pve/lxc/102.conf", "onboot: 0")
    expect_stays_off(lab)


@needs(nodes=3, vms=2, proxmox=True, members="ledger", slow=True, bound=400)
def test_the_guard_leaves_the_start_at_boot_to_pve_guests(lab: Lab) -> None:
    """An unguarded guest with a delay holds pve-guests until the node has its lease."""
    lab.must("n1", "qm", "set", "102", "--onboot", "1", "--startup", "order=1,up=20")
    lab.must("n1", "qm", "set", "101", "--onboot", "1")
    guard(lab, "n1")
    lab.must("n1", "pvenode", "stopall")
    await_words(lab, "n1", FILE.format(101), "onboot: 1")
    await_words(lab, "n2", "inquest events", "101 was stopped")
    lab.kill("n1")
    lab.start("n1")
    await_boot(lab, "vm1", 2, bound=180)
    await_words(lab, "n1", "ls /run/inquest/proxmox/waiting-starts", "101")
    tasks = said(lab, "n1", "cat /var/log/pve-tasks")
    expect("already running" not in tasks, f"only one task has started it: {tasks}")


def guard_vm_and_container(lab: Lab, *vm_keys: str) -> None:
    proxmox.make_container(lab.name, "vm2")
    for guest in ("vm1", "vm2"):
        proxmox.place(lab.name, guest, "n1")
    lab.must("n1", "qm", "set", "101", *vm_keys)
    for guest in ("vm1", "vm2"):
        start_guarded(lab, "n1", guest)


@needs(nodes=3, vms=2, proxmox=True, members="ledger", slow=True, bound=300)
def test_commands_after_a_bulk_shutdown(lab: Lab) -> None:
    guard_vm_and_container(lab, "--onboot", "1", "--startup", "order=1,up=600")
    lab.must("n1", "pvenode", "stopall")
    await_words(lab, "n1", FILE.format(101), "onboot: 1")
    lab.must("n2", "inquest", "vm", "stop", "101", "102")
    await_words(lab, "n1", FILE.format(101), "onboot: 0")
    lab.must("n1", "pvenode", "startall")
    expect_stays_off(lab)

    lab.must("n1", "inquest", "vm", "start", "101")
    lab.run("n1", "inquest", "vm", "start", "102", "--timeout", "10s")
    expect(not hosts(lab, "vm2"), "the container waits for the VM's delay")
    lab.must("n1", "qm", "set", "101", "--startup", "order=1")
    eventually(lambda: hosts(lab, "vm2") == ["n1"], "then it starts on its node", 60)


@needs(nodes=3, vms=2, proxmox=True, members="ledger", slow=True, bound=300)
def test_node_maintenance_restarts_only_containers(lab: Lab) -> None:
    lab.must("n1", "truncate", "-s", "1M", "/var/lib/vz/a.iso")
    guard_vm_and_container(lab, "--ide2", "/var/lib/vz/a.iso,media=cdrom")
    await_fit(lab, "n2")
    power.launch(lab.record(), "n1", "pve-ha-lrm", "/var/log/pve-ha-lrm.log")
    lab.must("n2", "ha-manager", "crm-command", "node-maintenance", "enable", "n1")
    await_boot(lab, "vm2", 2, bound=120)
    await_words(lab, "n1", "cat /var/log/pve-tasks", "inquest-maintenance")
    expect(settled(lab, 1) == "n1", "the VM with a local medium runs on")
