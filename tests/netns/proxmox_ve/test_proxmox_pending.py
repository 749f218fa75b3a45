"""A live migration applies no pending change, so it needs nothing that such a change names."""

from __future__ import annotations

import os
import signal

import power
import proxmox
from check import ask, expect, needs
from lab_steps.output import await_words
from lab_steps.proxmox import guard, settled
from laboratory import Lab

OWN_MOUNT = """mkdir -p /run/export/images/101 /run/far
truncate -s 1M /run/export/images/101/new.raw
bindfs -o attr_timeout=0,entry_timeout=0 /run/export /run/far"""


def expect_only_live_move(lab: Lab, change: str, lack: str) -> None:
    with proxmox.file_of(lab.name, "vm1").open("a") as file:
        file.write(f"\n[PENDING]\n{change}\n")
    await_words(lab, "n1", "inquest explain 101", f"after a pending change, it needs {lack}")
    expect("n2" not in ask(lab, "n1", "vm", "show", "101")["fits"], "it could not start on n2")
    lab.must("n1", "inquest", "vm", "move", "101", "n2")
    expect(settled(lab, 1) == "n2", "but it migrates there")


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_pending_huge_pages_block_no_live_move(lab: Lab) -> None:
    guard(lab, "n1")
    lab.must("n2", "mount", "-t", "tmpfs", "empty", "/sys/kernel/mm")
    expect_only_live_move(lab, "hugepages: 2", "huge pages of 2048 KiB")


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_a_pending_disk_that_hangs_blocks_no_live_move(lab: Lab) -> None:
    guard(lab, "n1")
    others = set(power.program_ids(lab.record(), "n2", "bindfs"))
    for node in ("n1", "n2"):
        lab.must(node, "sh", "-ec", OWN_MOUNT)
    with (proxmox.store(lab.name) / "storage.cfg").open("a") as storages:
        storages.write("\ndir: far\n\tpath /run/far\n\tshared 1\n")
    (server,) = set(power.program_ids(lab.record(), "n2", "bindfs")) - others
    os.kill(server, signal.SIGSTOP)
    try:
        expect_only_live_move(lab, "sata1: far:101/new.raw", "/run/far/images/101/new.raw")
    finally:
        os.kill(server, signal.SIGCONT)
