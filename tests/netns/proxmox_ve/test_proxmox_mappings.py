"""RBD images that the kernel maps, as it does a VM's TPM state."""

from __future__ import annotations

import signal

import ceph_line
import hypervisor
import power
import proxmox
from check import ask, eventually, expect, needs, stays
from guests import await_boot, expect_no_twins, hosts, start_guarded
from lab_steps.output import await_words, said
from laboratory import Lab

TPM = "vm-101-disk-9"
DRIVER = f"/usr/bin/python3 -B {proxmox.INSIDE}/rbd_driver.py"
LOG = "grep unmap= /var/log/inquest-guardd.log"
DESTROYS = "grep action=destroy /var/log/inquest-guardd.log"
SILENCE_OSDS = """add table inet lose
add chain inet lose out { type filter hook output priority 0; }
add rule inet lose out tcp dport 6800-7568 drop
"""
KILL_TASK = "kill -KILL $(ps -eo pid,args | awk '$2 == \"task\" && /:101:/ { print $1 }')"


def guard_with_tpm(lab: Lab) -> None:
    lab.must("n1", "rbd", "create", "-s", "4", f"vms/{TPM}")
    with proxmox.file_of(lab.name, "vm1").open("a") as file:
        file.write(f"tpmstate0: pool:{TPM},size=4M,version=v2.0\n")
    start_guarded(lab, "n1", "vm1")
    await_words(lab, "n1", "cat /etc/pve/qemu-server/101.conf", "snippets/inquest")


def is_mapped(lab: Lab, node: str) -> bool:
    return TPM in said(lab, node, "cat /sys/bus/rbd/devices/*/name")


def migrate_until_mapped(lab: Lab, source: str, target: str) -> None:
    lab.must(target, "touch", "/run/hold-swtpm")
    power.launch(lab.record(), source, f"qm migrate 101 {target} --online 1", "/var/log/moves.log")
    eventually(lambda: is_mapped(lab, target), "the target maps the TPM state", 120,
               seen=lambda: said(lab, source, "cat /var/log/moves.log"))


def await_long(lab: Lab, node: str, command: str, words: str) -> None:
    """The guard examines the images once a minute."""
    eventually(lambda: words in said(lab, node, command), f"{node}: `{command}` says {words}", 200,
               seen=lambda: said(lab, node, command))


@needs(nodes=3, vms=1, members="ledger", ceph="apart", proxmox=True, slow=True, bound=600)
def test_what_a_broken_migration_has_mapped_is_unmapped(lab: Lab) -> None:
    guard_with_tpm(lab)
    migrate_until_mapped(lab, "n1", "n2")
    stays(lab, 15, lambda: not is_mapped(lab, "n2"), "a slow arrival keeps its mapping")
    lab.must("n2", "rm", "/run/hold-swtpm")
    await_words(lab, "n1", "cat /var/log/moves.log", "finished successfully")
    eventually(lambda: ask(lab, "n3", "vm", "show", "101")["owner"] == "n2", "n2 owns it")

    migrate_until_mapped(lab, "n2", "n3")
    lab.must("n3", "nft", SILENCE_OSDS)
    lab.must("n2", "sh", "-c", KILL_TASK)
    await_long(lab, "n3", DESTROYS, "destroy")
    stays(lab, 5, lambda: said(lab, "n3", DESTROYS).count("\n") > 2, "it waits for the start")
    lab.must("n3", "sh", "-c", KILL_TASK)
    lab.must("n3", "rm", "/run/hold-swtpm")
    await_words(lab, "n3", LOG, 'unmap=failed why="Ceph does not answer"')
    expect(is_mapped(lab, "n3"), "nothing is unmapped while Ceph is silent")
    lab.must("n3", "nft", "delete table inet lose")
    await_long(lab, "n3", LOG, "unmap=done")
    expect(not is_mapped(lab, "n3") and is_mapped(lab, "n2"), "only its owner has it mapped")
    hypervisor.send(lab.record(), "n2", hypervisor.QEMU, signal.SIGKILL)
    await_boot(lab, "vm1", 2, bound=180)
    expect_no_twins(lab)


@needs(nodes=3, vms=1, members="ledger", ceph="apart", proxmox=True, slow=True, bound=600)
def test_a_blocklisted_kernel_and_a_foreign_watcher_are_reported(lab: Lab) -> None:
    guard_with_tpm(lab)
    power.launch(lab.record(), "n3", f"sh -c 'sleep 600 | qemu-io -f raw rbd:vms/{TPM}'", "/tmp/io")
    lab.must("n2", "sh", "-ec", f"rbd create -s 4 vms/other; {DRIVER} map other")
    client = said(lab, "n2", "cat /sys/bus/rbd/devices/0/client_addr")
    ceph_line.command(lab.name, "osd blocklist", blocklistop="add", addr=client)
    await_long(lab, "n1", "inquest health", f"client {client}; reboot this node")
    await_words(lab, "n1", "inquest explain 101", "blocklisted this kernel's client")
    refusal = said(lab, "n1", "inquest vm move 101 n2")
    expect("blocklisted" in refusal and hosts(lab, "vm1") == ["n1"], f"n2 is refused: {refusal}")

    await_long(lab, "n1", "inquest doctor", f"has vms/{TPM} open, which vetoes its next start")
    hypervisor.send(lab.record(), "n3", "qemu-io", signal.SIGKILL)
    lab.must("n2", "sh", "-c", f"{DRIVER} unmap /dev/rbd0")
    eventually(lambda: "blocklisted" not in said(lab, "n1", "inquest health; inquest explain 101"),
               "the client has ended with its last mapping", 120)
    answer = said(lab, "n1", "inquest vm move 101 n2")
    expect(hosts(lab, "vm1") == ["n2"], f"n2 takes the VM again: {answer}")
