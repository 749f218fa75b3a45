"""Guarded VMs on the stand-in for Proxmox VE."""

from __future__ import annotations

import signal

import pytest

import guarding
import hypervisor
import manual
import power
import proxmox
from check import ask, await_all, eventually, expect, needs, stays
from chores import shown
from guests import await_boot, hosts, start_guarded, ticks
from lab_steps.health import expect_sound
from lab_steps.manual import run, shell
from lab_steps.moving import TRICKLE
from lab_steps.output import await_words, said
from lab_steps.proxmox import HOLD, allow, await_fit, guard, settled
from lab_steps.setup import bmcs, logins, set_up_all
from laboratory import Lab
from sshd import Sshd

BY_HAND = "qm start 101 --skiplock 1 --migratedfrom n1"
DROP_SSH = """add table inet lose
add chain inet lose in { type filter hook input priority 0; }
add rule inet lose in tcp dport 22 drop
"""
DROP_MEMORY = """add table inet lose
add chain inet lose in { type filter hook input priority 0; }
add rule inet lose in tcp dport 60100-60999 meta length > 200 drop
"""


@pytest.mark.smoke
@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_no_start_slips_past(lab):
    guard(lab, "n3")
    stray = "qm start 101 --skiplock 1 --migratedfrom n3 --stateuri tcp:127.0.0.1:60101"
    await_words(lab, "n1", stray, "no task of Proxmox VE migrates it")
    proxmox.place(lab.name, "vm1", "n1")
    await_words(lab, "n1", "qm start 101", "n3 owns it")
    await_words(lab, "n2", "inquest vm show 101", "its file is in the folder of n1")
    hypervisor.send(lab.record(), "n1", "inquest-guardd", signal.SIGKILL)
    await_words(lab, "n1", "qm start 101", "does not answer")
    await_words(lab, "n1", "qm set 101 --delete hookscript; qm start 101", "systemd job failed")
    guarding.start_services(lab.record(), "n1")
    lab.must("n1", "ha-manager", "add", "vm:101")
    await_words(lab, "n2", "inquest doctor", "ha-manager remove vm:101", "has one link")
    await_words(lab, "n3", "ls /etc/pve/qemu-server/", "101.conf")
    lab.must("n1", "ha-manager", "remove", "vm:101")
    expect(settled(lab, 1) == "n3", "the HA has moved its file round, and started nothing")

    lab.must("n3", "qm", "set", "101", "--lock", "backup")
    lab.kill("n3")
    settled(lab, 2)


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_unfit_vms_and_a_backup(lab):
    folder = proxmox.file_of(lab.name, "vm1").parent
    (folder.parent / "lxc/200.conf").write_text("rootfs: san:vm-200-disk-0\nmp0: /srv,mp=/srv\n")
    (folder / "201.conf").write_text("scsi0: local:201/a.raw\nscsi1: san:b,cache=writeback\n")
    await_words(lab, "n1", "inquest vm guard 200", "mp0 (/srv) is a folder of this node")
    await_words(lab, "n1", "inquest vm guard 201", "not on shared storage", "set cache=none")
    await_words(lab, "n2", "inquest vm guard vm1", "it is on n1")
    lab.must("n1", "qm", "set", "101", "--onboot", "1", "--net0", "virtio,bridge=vmbr7")
    lab.must("n1", "inquest", "vm", "guard", "vm1")
    await_words(lab, "n1", "cat /etc/pve/qemu-server/101.conf", "onboot: 0")
    await_words(lab, "n1", "inquest doctor", "vmbr7")
    refusal = said(lab, "n1", "qm set 101 --lock backup; qm start 101 --skiplock 1; qm unlock 101")
    expect("n1 could not take it" in refusal, f"a lock alone is no backup: {refusal}")
    expect("take it now: no bridge" in refusal, f"the cause follows at once: {refusal}")
    await_words(lab, "n1", "qm start 101", "no other node fits either")
    power.launch(lab.record(), "n1", "sh -c 'vzdump 101; echo ended $?'", "/tmp/backup")
    eventually(lambda: hosts(lab, "vm1"), "the backup of the stopped VM runs")
    lab.must("n2", "inquest", "vm", "start", "101")
    await_words(lab, "n1", "cat /tmp/backup", "ended 0")
    settled(lab, 1)
    await_words(lab, "n2", "inquest doctor", "vmbr7")


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_a_target_admits_only_the_migration_past_a_foreign_hook_script(lab: Lab) -> None:
    with proxmox.file_of(lab.name, "vm1").open("a") as file:
        file.write("hookscript: /bin/true\n")
    start_guarded(lab, "n1", "vm1")
    await_fit(lab, "n2")
    # n2 expects the VM while the move waits for the guard to clear this stale lock.
    lab.must("n1", "qm", "set", "101", "--lock", "migrate")
    lab.run("n2", "inquest", "vm", "move", "101", "n2", "--live", "--timeout", "1s")
    by_hand = said(lab, "n2", BY_HAND)
    expect("systemd job failed" in by_hand, f"a start by hand is refused: {by_hand}")
    eventually(lambda: hosts(lab, "vm1") == ["n2"], "the migration is admitted")
    settled(lab, 1)
    await_words(lab, "n2", "ls /run/inquest/starts | wc -l", "0")


# It lets the first start go on only when the migration's qm has begun.
WAITS_FOR_MIGRATION = """#!/bin/sh
mkdir /run/first-start 2>/dev/null || exit 0
until grep -qsa -e '--state[u]ri' /proc/[0-9]*/cmdline; do sleep 0.05; done
"""


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_a_start_through_the_api_cannot_use_the_permit_of_a_migration(lab: Lab) -> None:
    install = 'printf %s "$1" >/run/own-hook; chmod +x /run/own-hook'
    lab.must("n1", "ln", "-s", "/bin/true", "/run/own-hook")
    lab.must("n2", "sh", "-ec", install, "sh", WAITS_FOR_MIGRATION)
    with proxmox.file_of(lab.name, "vm1").open("a") as file:
        file.write("hookscript: /run/own-hook\n")
    start_guarded(lab, "n1", "vm1")
    eventually(lambda: "n2" in ask(lab, "n2", "vm", "show", "101")["fits"], "n2 is ready")
    # A worker of pvedaemon calls vm_start, and is no `qm start`.
    worker = "sh -c 'qm vm_start 101 --skiplock 1 --migratedfrom n1; echo ended'"
    power.launch(lab.record(), "n2", worker, "/tmp/api")
    await_words(lab, "n2", "ls /run", "first-start")
    lab.run("n2", "inquest", "vm", "move", "101", "n2", "--timeout", "2s")
    await_words(lab, "n2", "cat /tmp/api", "ended")
    expect("systemd job failed" in said(lab, "n2", "cat /tmp/api"), "the API's start is refused")
    eventually(lambda: hosts(lab, "vm1") == ["n2"], "the migration is admitted")
    settled(lab, 1)
    await_words(lab, "n2", "ls /run/inquest/starts | wc -l", "0")


@pytest.mark.smoke
@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_a_node_is_lost_while_corosync_has_no_quorum(lab):
    guard(lab, "n3")
    lab.must("n3", "qm", "set", "101", "--memory", "24")
    allow(lab, "n1", "lower_expected_votes")
    lab.cut_switch("sw-a")
    stays(lab, 2, lambda: not ticks(lab, "vm1", 5), "it runs on")
    lab.kill("n3")
    await_words(lab, "n1", "inquest explain 101", "corosync has no quorum")
    stays(lab, 4, lambda: hosts(lab, "vm1"), "n2 is missing and alive, so no votes are lowered")
    allow(lab, "n2", "start_without_quorum")
    await_boot(lab, "vm1", 2)
    await_words(lab, "n2", "inquest vm show 101", "it follows by itself")
    await_words(lab, "n2", "cat /etc/pve/nodes/n3/qemu-server/101.conf", "[PENDING]")
    lab.start("n3")
    await_words(lab, "n3", "pvecm expected 1; qm start 101", "n2 owns it")
    lab.heal_all()
    expect(settled(lab, 2) == "n2", "its file has followed")


def lose_one_of_two_nodes(lab: Lab) -> None:
    conf = proxmox.store(lab.name) / "corosync.conf"
    conf.write_text(conf.read_text().rpartition("  node {")[0] + "}\n")
    for node in ("n1", "n2", "n3"):
        hypervisor.send(lab.record(), node, "pmxcfs", signal.SIGKILL)
        eventually(lambda: not power.program_ids(lab.record(), node, "pmxcfs"), "it has ended")
    for node in ("n1", "n2"):
        proxmox.start(lab.record(), node)
    allow(lab, "n2", "lower_expected_votes")
    guard(lab, "n1")
    lab.kill("n1")


@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_two_nodes_lower_their_votes(lab):
    lose_one_of_two_nodes(lab)
    expect(settled(lab, 2) == "n2", "n3 is only Inquest's third vote")


@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_lowered_votes_start_nothing_from_an_outdated_file(lab):
    lose_one_of_two_nodes(lab)
    file = proxmox.file_of(lab.name, "vm1")
    file.write_text(file.read_text() + "scsi5: san:101/vm-101-disk-5.raw,cache=none\n")
    await_words(lab, "n2", "inquest vm show 101", "names other disks than the ledger")


def half_way(lab: Lab, source: str, target: str) -> None:
    """The memory is at the target, and the file is not."""
    lab.must(source, "touch", HOLD)
    power.launch(lab.record(), "n2", f"inquest vm move 101 {target} --live", "/dev/null")
    await_words(lab, source, "qm status 101", "postmigrate")


@needs(nodes=3, vms=1, proxmox=True, members="ledger", bound=420)
def test_moves_that_break_off(lab):
    guard(lab, "n3")
    await_fit(lab, "n1")
    half_way(lab, "n3", "n1")
    lab.kill("n1")
    expect(settled(lab, 1) == "n3", "without its target it runs on")
    lab.start("n1")
    await_all(lab, "alive")
    await_fit(lab, "n1")

    half_way(lab, "n3", "n1")
    hypervisor.send(lab.record(), "n3", "inquest-guardd", signal.SIGKILL)
    lab.must("n3", "rm", HOLD)
    await_words(lab, "n1", "qm status 101", "running")
    guarding.start_services(lab.record(), "n3")
    expect(settled(lab, 1) == "n1", "the next guard hands it over")

    half_way(lab, "n1", "n3")
    await_words(lab, "n2", "inquest vm list", "paused for the hand-over")
    lab.kill("n1")
    settled(lab, 2)


@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_a_guest_fails_over_to_a_source_whose_qm_still_waits(lab: Lab) -> None:
    guard(lab, "n3", "--nodes", "n1,n3")
    await_fit(lab, "n1")
    half_way(lab, "n3", "n1")
    (task,) = lab.must("n3", "pgrep", "-f", "^task UPID").out.split()
    lab.must("n1", "nft", DROP_SSH)
    lab.must("n3", "rm", HOLD)
    eventually(lambda: hosts(lab, "vm1") == ["n1"] and ticks(lab, "vm1"), "vm1 runs on n1")
    lab.kill("n1")
    expect(lab.run("n3", "test", "-d", f"/proc/{task}").code == 0, "qm still holds the lock")
    expect(settled(lab, 2) == "n3", "vm1 starts on its source")


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_a_guest_boots_again_if_its_memory_never_arrives(lab: Lab) -> None:
    """QEMU reports a migration as complete when its own kernel has all data."""
    guard(lab, "n1")
    await_fit(lab, "n2")
    lab.must("n1", "sh", "-c", "echo 4096 16777216 16777216 >/proc/sys/net/ipv4/tcp_wmem")
    lab.must("n2", "nft", DROP_MEMORY)
    lab.run("n1", "inquest", "vm", "move", "101", "n2", "--live", "--timeout", "5s")
    await_words(lab, "n2", "cat /var/log/inquest-guardd.log", "memory has not arrived yet")
    settled(lab, 2)


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_a_lock_ends_with_its_boot(lab: Lab) -> None:
    """n2 cannot fence alone, so n1 is online again before vm1 has a new owner."""
    guard(lab, "n1")
    lab.must("n1", "qm", "set", "101", "--lock", "snapshot")
    note = proxmox.store(lab.name) / "inquest/101.dead-lock"
    stays(lab, 2, note.exists, "the lock of a living boot is not stale")
    lab.kill("n1")
    lab.start("n1")
    settled(lab, 2)
    expect(note.exists(), "the new boot has reported the lock")


def refused_move(lab: Lab, how: str, words: str) -> None:
    done = lab.run("n1", *f"inquest vm move 101 n2 {how}".split(), timeout=90)
    expect(done.code != 0 and words in " ".join((done.out + done.err).split()), f"{words}: {done}")
    expect(hosts(lab, "vm1") == ["n1"] and ticks(lab, "vm1", 5), "it runs on")
    await_boot(lab, "vm1", 1)


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_a_move_that_proxmox_refuses_costs_nothing(lab):
    storages = proxmox.store(lab.name) / "storage.cfg"
    storages.write_text(f"{proxmox.STORAGES}\tnodes n1\n")
    guard(lab, "n1")
    refused_move(lab, "--restart", "is limited to n1")
    storages.write_text(proxmox.STORAGES)
    lab.must("n1", "qm", "set", "101", "--lock", "backup")
    await_fit(lab, "n2")
    power.launch(lab.record(), "n2", f"sh -c 'sleep 1; {BY_HAND}'", "/tmp/by-hand")
    refused_move(lab, "--restart", "it is locked (backup)")
    await_words(lab, "n2", "cat /tmp/by-hand", "hookscript error")
    lab.must("n1", "qm", "set", "101", "--skiplock", "1", "--lock", "", "--serial0", "/dev/null")
    refused_move(lab, "--live", "serial0")


@pytest.mark.smoke
@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_a_cancel_a_paused_move_and_a_shutdown_from_inside(lab):
    guard(lab, "n1", "--on-shutdown", "stay-off")
    await_fit(lab, "n2")
    lab.must("n1", "qm", "suspend", "101")
    lab.must("n2", "nft", TRICKLE.replace("49152-49215", "60101"))
    power.launch(lab.record(), "n1", "inquest vm move 101 n2 --live", "/dev/null")
    await_words(lab, "n2", "inquest vm list", "migrating to")
    await_words(lab, "n1", "echo info migrate | qm monitor 101", "active")
    lab.must("n2", "inquest", "vm", "move", "101", "--cancel")
    eventually(lambda: hosts(lab, "vm1") == ["n1"], "the copy has ended")
    lab.must("n2", "nft", "delete table inet trickle")
    expect(not ticks(lab, "vm1"), "it stays paused after the cancel")
    lab.must("n1", "inquest", "vm", "move", "101", "n2", "--live")
    expect(hosts(lab, "vm1") == ["n2"] and not ticks(lab, "vm1", 2), "it has moved paused")
    lab.must("n2", "qm", "resume", "101")
    settled(lab, 1)

    hypervisor.send(lab.record(), "n2", hypervisor.QEMU, signal.SIGKILL)
    node = settled(lab, 2)
    lab.must(node, "sh", "-c", "echo system_powerdown | qm monitor 101")
    eventually(lambda: ask(lab, "n1", "vm", "show", "101")["state"] == "stopped", "it stays off")
    await_boot(lab, "vm1", 2)


@pytest.mark.smoke
@needs(nodes=3, vms=1, proxmox=True, members="nobody", bound=420)
def test_the_page_for_proxmox_users(lab):
    install, setup, *commands = manual.commands("docs/proxmox.md")
    expect([install.text, setup.text] == [one.text for one in manual.commands("README.md")],
           "it begins with the README's commands, which tests/nodes runs")
    lab.must("n1", "qm", "start", "101")
    await_boot(lab, "vm1", 1)
    with bmcs(lab) as bmc:
        Sshd(lab)
        set_up_all(lab, "n1", logins(bmc))
        expect_sound(lab, list(bmc))
        for command in commands:
            run(lab, command, "")
        expect(hosts(lab, "vm1") == ["n2"], "it has moved")
        shell(lab, "n1", "inquest vm move 101 n1; inquest vm unguard 101; ha-manager add vm:101")
        for command in manual.commands("docs/reference/proxmox.md"):
            run(lab, command, "")
    expect(hosts(lab, "vm1") == ["n2"] and await_boot(lab, "vm1", 1), "it has moved live")
    expect("hookscript" not in proxmox.file_of(lab.name, "vm1").read_text(), "the key is gone")
    for node in bmc:
        expect(not said(lab, node, "ls /etc/systemd/system"), f"{node} has no assertion")


@needs(nodes=3, vms=2, proxmox=True, members="ledger")
def test_after_takes_the_name_of_a_guest(lab: Lab) -> None:
    def awaited() -> list[str]:
        return list(shown(lab, "n1", "102")["service"]["after"])

    guard(lab, "n1")
    start_guarded(lab, "n1", "vm2", "--after", "vm1")
    expect(awaited() == ["101"], f"102 starts after 101: {awaited()}")
    lab.must("n1", "inquest", "vm", "guard", "vm2", "--after", "none")
    expect(not awaited(), "`none` is no name")
