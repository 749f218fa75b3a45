"""A QEMU with io_uring is killed while its storage holds a write, which lands after its end."""

from __future__ import annotations

import contextlib
import os
import signal
from collections.abc import Iterator

import guarding
import hypervisor
import power
import ticker
from check import ask, eventually, expect, needs, stays
from guests import await_boot, expect_no_twins, hosts, start_guarded, ticks
from laboratory import Lab
from shell import run

DEVICE = f"{hypervisor.DISKS_INSIDE}/vm1"


@contextlib.contextmanager
def disk_behind_fuse(lab: Lab, node: str) -> Iterator[int]:
    """Puts a process of the node between all nodes and the disk of vm1. Yields that process."""
    os.link(ticker.disk_file(lab.name, "vm1"), ticker.shared_folder(lab.name) / "disk")
    (server,) = power.program_ids(lab.record(), node, "bindfs")
    loop = run(["losetup", "--find", "--show", f"/proc/{server}/root/srv/disk"]).strip()
    with open(loop, "rb"):
        run(["losetup", "--detach", loop])  # takes effect with its last user
        at = os.stat(loop).st_rdev
        for each in lab.record().plan.node_names():
            lab.must(each, "rm", DEVICE)
            lab.must(each, "mknod", DEVICE, "b", str(os.major(at)), str(os.minor(at)))
        try:
            yield server
        finally:
            os.kill(server, signal.SIGCONT)


def stall_a_write(lab: Lab, server: int) -> bool:
    """Fails if it has caught a flush: a thread waits for that, and would keep QEMU alive."""
    os.kill(server, signal.SIGSTOP)
    eventually(lambda: not ticks(lab, "vm1"), "the guest waits for its disk")
    (qemu,) = power.program_ids(lab.record(), "n1", hypervisor.QEMU)
    if "D" not in run(["ps", "-L", "-o", "state=", "-p", str(qemu)]):
        return True
    os.kill(server, signal.SIGCONT)
    expect(ticks(lab, "vm1", 10), "the guest goes on")
    return False


def kill_over_a_stalled_write(lab: Lab, name: str) -> None:
    def why() -> str:
        return str(ask(lab, "n2", "vm", "show", name)["why"])

    def has_moved_on() -> bool:
        return bool(hosts(lab, "vm1")) or ask(lab, "n2", "vm", "show", name)["owner"] != "n1"

    with disk_behind_fuse(lab, "n1") as server:
        start_guarded(lab, "n1", "vm1")
        eventually(lambda: lab.run("n1", "sh", "-c", "grep vm1 /run/inquest/guard.open/*").out,
                   "the guard has recorded its disk")
        eventually(lambda: stall_a_write(lab, server), "a write hangs")
        last = ticker.last_tick(lab.name, "vm1")
        hypervisor.send(lab.record(), "n1", "inquest-guardd", signal.SIGKILL)
        hypervisor.send(lab.record(), "n1", hypervisor.QEMU, signal.SIGKILL)
        eventually(lambda: not hosts(lab, "vm1"), "its process is gone")
        guarding.start_services(lab.record(), "n1")
        eventually(lambda: f"still has writes for {DEVICE}" in why(), "it says why", seen=why)
        lab.run("n2", "inquest", "vm", "move", name, "n2", "--restart", "--timeout", "1s")
        stays(lab, 3, has_moved_on, "vm1 is neither started nor released")
        expect(ticker.last_tick(lab.name, "vm1") == last, "the write has not landed yet")
        os.kill(server, signal.SIGCONT)
        tick = await_boot(lab, "vm1", 2)
    expect(last and tick.before > last.before + last.count, "the next boot finds the late write")
    expect(hosts(lab, "vm1") == ["n2"], "on the other node")
    expect_no_twins(lab)


@needs(nodes=2, vms=1, members="ledger")
def test_a_late_write_holds_its_vm(lab: Lab) -> None:
    lab.must("n1", "sed", "-i", "s/cache='none'/& io='io_uring'/", "/etc/libvirt/vm1.xml")
    kill_over_a_stalled_write(lab, "vm1")


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_a_late_write_holds_its_vm_on_proxmox(lab: Lab) -> None:
    """Its QEMU takes no image lock, so the guard has lent it one."""
    kill_over_a_stalled_write(lab, "101")
