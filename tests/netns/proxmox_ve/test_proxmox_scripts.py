"""A script presses Proxmox's buttons as soon as its last command has returned."""

from __future__ import annotations

import signal

import hypervisor
import power
import proxmox
from check import ask, expect, needs, stays
from guests import expect_no_twins, hosts
from lab_steps.output import await_words, said
from lab_steps.proxmox import await_fit, expect_no_failure, guard
from laboratory import Lab

CREATE = "qm create 101 --name vm1 --memory 16 --virtio0 san:vm-101-disk-0"
LITTLE_MEMORY = """printf 'MemTotal: 1048576 kB\nMemAvailable: 5120 kB\n' >/run/meminfo
mount --bind /run/meminfo /proc/meminfo"""


def script(lab: Lab, node: str, commands: str) -> None:
    done = lab.run(node, "sh", "-exc", commands, timeout=180)
    expect(done.code == 0 and "buttons may fail" not in done.err, f"each step works: {done}")


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_buttons_work_after_guard_move_and_unguard(lab: Lab) -> None:
    script(lab, "n1", "inquest vm guard 101; qm start 101; touch /run/hold-before-unlock")
    await_fit(lab, "n2")
    move = "sh -c 'inquest vm move 101 n2 --live && qm stop 101; echo ended $?'"
    power.launch(lab.record(), "n2", move, "/tmp/move")
    await_words(lab, "n2", "cat /tmp/move", "waiting for the migration to unlock 101")
    lab.must("n1", "rm", "/run/hold-before-unlock")
    await_words(lab, "n2", "cat /tmp/move", "ended 0")
    await_words(lab, "n1", "inquest vm list", "stopped")

    script(lab, "n1", "inquest vm unguard 101")
    script(lab, "n2", "qm start 101; qm migrate 101 n1 --online 1")
    expect_no_failure(lab)
    expect_no_twins(lab)


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_a_new_vm_starts_under_the_id_of_a_destroyed_one(lab: Lab) -> None:
    script(lab, "n1", f"qm destroy 101; {CREATE}")
    for node in ("n1", "n2"):
        script(lab, "n1", "inquest vm guard 101; qm stop 101; qm destroy 101")
        script(lab, node, f"{CREATE}; qm start 101")
        expect(not ask(lab, node, "vm", "list")["vms"], "the new VM is not guarded")


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_every_node_holds_a_new_guest_back_until_it_can_start(lab: Lab) -> None:
    """The new guest's task takes its lock within a moment of the removal."""
    proxmox.make_container(lab.name, "vm1")
    script(lab, "n1", "inquest vm guard 101; sleep 2")
    power.launch(lab.record(), "n1", "pct destroy 101", "/tmp/destroy")
    script(lab, "n2", """while grep -q '"101"' /etc/pve/.vmlist; do sleep 0.02; done; sleep 0.2
           flock /run/lock/qemu-server/lock-101.conf test ! -e /etc/systemd/system/101.scope.d
           """ + f"{CREATE}; qm start 101")


@needs(bound=900, nodes=2, vms=1, proxmox=True, members="ledger", on_request=True)
def test_a_vm_is_replaced_among_many_stopped_ones(lab: Lab) -> None:
    for vm in range(200, 230):
        script(lab, "n1", f"qm create {vm} --memory 16 --virtio0 san:vm-{vm}-disk-0")
        script(lab, "n1", f"inquest vm guard {vm}")
    script(lab, "n1", f"qm destroy 101; {CREATE}")
    for _ in range(3):
        script(lab, "n1", "inquest vm guard 101; qm stop 101")
        script(lab, "n1", f"qm destroy 101; {CREATE}; qm start 101")


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_a_container_starts_on_a_full_node_and_after_unguard(lab: Lab) -> None:
    proxmox.make_container(lab.name, "vm1")
    script(lab, "n1", f"{LITTLE_MEMORY}; inquest vm guard 101")
    await_words(lab, "n1", "inquest explain 101", "n1 has 5 MiB free")
    script(lab, "n1", "pct start 101")
    expect(hosts(lab, "vm1") == ["n1"], "it starts where the button was pressed")
    script(lab, "n1", "pct stop 101; inquest vm unguard 101; pct start 101")


@needs(nodes=2, vms=1, proxmox=True, members="ledger", on_request=True)
def test_guard_outwaits_a_slow_qm(lab: Lab) -> None:
    busy = "flock /run/lock/qemu-server/lock-101.conf sleep 18"
    power.launch(lab.record(), "n1", busy, "/tmp/busy")
    script(lab, "n1", "inquest vm guard 101; qm start 101")


@needs(nodes=2, vms=1, proxmox=True, members="ledger", on_request=True)
def test_a_start_that_times_out_says_so(lab: Lab) -> None:
    guard(lab, "n1", "--nodes", "n1")
    script(lab, "n1", "mkfifo /run/silent; qm set 101 --args '-readconfig /run/silent'")
    hypervisor.send(lab.record(), "n1", hypervisor.QEMU, signal.SIGKILL)
    stays(lab, 25, lambda: "qemu-silent" in said(lab, "n2", "inquest health"), "it only starts")
    await_words(lab, "n2", "inquest events", "command 'qemu-system-x86_64' failed: got timeout")
