"""Moves on the stand-in for Proxmox VE while a path has failed."""

from __future__ import annotations

import power
import proxmox
from check import await_verdict, expect, needs
from fault_points import Running
from guests import hosts
from lab_steps.output import await_words, said
from lab_steps.proxmox import await_fit, guard, settled
from lab_steps.setup import address
from laboratory import Lab
from service_lab import set_recovery

FIREWALL = "table inet wall {{ chain in {{ type filter hook input priority 0; {}; }}; }}"


def begin(lab: Lab) -> None:
    (proxmox.store(lab.name) / "datacenter.cfg").write_text("migration: type=insecure\n")
    proxmox.add_second_link(lab.record())
    guard(lab, "n1")


def expect_migration(lab: Lab, source: str, target: str, path: int, kind: str) -> None:
    expect(settled(lab, 1) == target, "it has moved live")
    taken = said(lab, source, "cat /run/last-migration")
    expect(taken == f"{address(lab, target, path)} {kind}", f"over path {path}, {kind}: {taken}")


def move(lab: Lab, target: str, manner: str = "--live") -> None:
    await_fit(lab, target)
    done = lab.run(target, "inquest", "vm", "move", "101", target, manner, timeout=180)
    expect(done.code == 0, f"the move succeeds: {done}")


@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_moves_without_the_first_path_and_without_corosync(lab: Lab) -> None:
    begin(lab)
    lab.cut_switch("sw-a", silent=True)
    await_verdict(lab, ["n1"], "n2", "degraded")
    move(lab, "n2")
    expect_migration(lab, "n1", "n2", 1, "secure")

    lab.must("n2", "nft", FIREWALL.format("udp dport 5405 drop"))
    await_words(lab, "n2", "cat /etc/pve/.members", '"quorate": 0')
    move(lab, "n3", "--restart")
    expect(settled(lab, 2) == "n3", "it has restarted where corosync has its quorum")


@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_a_move_avoids_a_path_that_loses_only_towards_its_target(lab: Lab) -> None:
    begin(lab)
    lab.loss("n1", "lan-a", 20, "out")
    await_words(lab, "n1", "inquest health", "path-unreliable")
    move(lab, "n2")
    expect_migration(lab, "n1", "n2", 1, "secure")


@needs(nodes=3, vms=1, proxmox=True, members="ledger", bound=420, on_request=True)
def test_the_chosen_path_is_closed_or_fails(lab: Lab) -> None:
    begin(lab)
    set_recovery(lab, 'migration_path = "lan-b"')
    move(lab, "n2")
    expect_migration(lab, "n1", "n2", 1, "secure")
    lab.must("n3", "nft", FIREWALL.format("iifname eth1 tcp dport 22 reject"))
    move(lab, "n3")
    expect_migration(lab, "n2", "n3", 0, "insecure")

    lab.must("n1", "nft", FIREWALL.format("iifname eth1 tcp dport 60101 drop"))
    Running(lab, "n2", ("inquest", "vm", "move", "101", "n1", "--restart"))
    await_words(lab, "n1", "ls /run/qemu-server", "101.pid")
    lab.cut_switch("sw-b", silent=True)
    expect_migration(lab, "n3", "n1", 0, "insecure")


@needs(nodes=3, vms=1, proxmox=True, members="ledger", on_request=True)
def test_a_drain_without_corosync_restarts_only_if_it_may(lab: Lab) -> None:
    guard(lab, "n1")
    lab.cut("n1", "lan-a")
    await_words(lab, "n1", "cat /etc/pve/.members", '"quorate": 0')
    refusal = said(lab, "n1", "inquest vm move 101 n2")
    expect("no quorum" in refusal and settled(lab, 1) == "n1", f"it stays unasked: {refusal}")
    file = proxmox.file_of(lab.name, "vm1")
    file.write_text("lock: backup\n" + file.read_text())
    backup = "sh -c 'until [ -e /run/ended ]; do sleep 0.2; done' /usr/bin/vzdump"
    power.launch(lab.record(), "n1", backup, "/tmp/backup")
    refusal = said(lab, "n1", "inquest vm move 101 n2 --restart")
    expect(hosts(lab, "vm1") == ["n1"], f"a backup goes on: {refusal}")
    lab.must("n1", "touch", "/run/ended")  # The backup cannot clear its lock.
    done = lab.run("n1", "inquest", "maintenance", "on", "--restart", timeout=180)
    expect(done.code == 0 and settled(lab, 2) != "n1", f"the node is drained: {done}")


@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_a_stopped_vm_keeps_its_lock_without_corosync(lab: Lab) -> None:
    guard(lab, "n1")
    lab.must("n1", "inquest", "vm", "stop", "101")
    lab.must("n1", "qm", "set", "101", "--lock", "backup")
    await_words(lab, "n2", "cat /etc/pve/inquest/101.dead-lock", "unowned")
    lab.cut("n1", "lan-a")
    await_words(lab, "n1", "cat /etc/pve/.members", '"quorate": 0')
    Running(lab, "n2", ("inquest", "vm", "start", "101"))
    await_words(lab, "n2", "inquest vm show 101", "locked (backup)")
    expect(not hosts(lab, "vm1"), "it does not start beside the backup")
    lab.must("n2", "inquest", "fence", "off", "n1", "--yes")
    settled(lab, 2)
