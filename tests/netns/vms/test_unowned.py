"""With a real libvirt: no unguarded copy runs beside a guarded VM, and saved memory is kept."""

from __future__ import annotations

import signal
from typing import Any

from check import ask, eventually, expect, needs, stays
from chores import must, shown
from guardd import Guardd
from guests import await_boot, expect_no_twins, hosts, start_guarded, ticks, virsh
from lab_steps.condemnations import cut_off
from lab_steps.output import await_words, said
from laboratory import Lab

CLUSTER: dict[str, Any] = {"nodes": 3, "members": "ledger", "bound": 600.0}
LOCAL = """<domain type='qemu'><name>local</name><memory unit='MiB'>16</memory>
<os><type>hvm</type></os><devices><disk type='file'><source file='/tmp/local.raw'/>
<target dev='vda'/></disk></devices></domain>"""


def define(lab: Lab, node: str, guest: str) -> None:
    must(lab, node, "define", f"/etc/libvirt/{guest}.xml")


def await_ready(lab: Lab, node: str) -> None:
    def is_ready() -> bool:
        return any(r["node"] == node and r["ready"] for r in ask(lab, "n2", "vm", "list")["rooms"])

    eventually(is_ready, f"{node} is ready", 90)


def shut_down(lab: Lab, node: str) -> None:
    """In the order of systemd."""
    lab.write(node, "systemctl", "#!/bin/sh\necho stopping\n")
    lab.must(node, "install", "/etc/inquest/systemctl", "/usr/sbin")
    lab.must(node, "mkdir", "-p", "/run/systemd/system")
    guard = Guardd(lab, node)
    guard.kill(signal.SIGTERM)
    eventually(lambda: not guard.ids(), "the guard has ended", 90)
    lab.stop_daemon(node)
    lab.kill(node)


def await_hibernated(lab: Lab) -> None:
    await_words(lab, "n2", "inquest vm list", "paused", "memory was saved")
    stays(lab, 2, lambda: hosts(lab, "vm1"), "it stays hibernated")


@needs(**CLUSTER, vms=2)
def test_a_booted_node_holds_shared_domains_until_it_has_caught_up(lab: Lab) -> None:
    for guest in ("vm1", "vm2"):
        define(lab, "n3", guest)
    must(lab, "n3", "autostart", "vm1")
    lab.kill("n3")
    start_guarded(lab, "n1", "vm1")
    cut_off(lab, "n3")
    lab.start("n3")
    await_words(lab, "n3", "ls /run/inquest/held | wc -l", "1")
    refusal = virsh(lab, "n3", "start", "vm2")
    expect(refusal.code != 0 and "allow-starts" in refusal.err, f"it says why: {refusal}")
    lab.must("n3", "truncate", "-s", "1M", "/tmp/local.raw")
    lab.must("n3", "virsh", "create", "/dev/stdin", text=LOCAL)
    expect(not hosts(lab, "vm2"), "vm2 waits, and the local domain has not")
    lab.heal_all()
    await_boot(lab, "vm2", 1)
    expect(hosts(lab, "vm1") == ["n1"], "the guarded VM has not started there")

    must(lab, "n3", "autostart", "vm2")
    lab.kill("n3")
    cut_off(lab, "n3")
    lab.start("n3")
    await_words(lab, "n3", "ls /run/inquest/held | wc -l", "1")
    lab.must("n3", "touch", "/run/inquest/allow-starts")
    await_boot(lab, "vm2", 2)
    expect_no_twins(lab)


@needs(**CLUSTER, vms=2)
def test_a_stopped_vm_is_guarded_only_if_every_host_has_answered(lab: Lab) -> None:
    for node in ("n1", "n3"):
        define(lab, node, "vm1")
    must(lab, "n3", "start", "vm1")
    await_boot(lab, "vm1", 1)
    eventually(lambda: ask(lab, "n1", "vm", "list")["rooms"][2]["unguarded_vms"], "n3 reports it")
    guard = "env INQUEST_FORWARDED=1 inquest vm guard"
    await_words(lab, "n1", f"{guard} vm1", "is not guarded", "it runs on n3")
    define(lab, "n1", "vm2")
    lab.must("n1", "inquest", "vm", "guard", "vm2")

    lab.stop_daemon("n3")
    await_words(lab, "n1", f"{guard} vm1", "is not guarded", "n3 does not report")
    lab.must("n1", "inquest", "fence", "off", "n3", "--yes")
    lab.must("n1", "inquest", "vm", "guard", "vm1")
    lab.must("n1", "inquest", "vm", "start", "vm1")
    await_boot(lab, "vm1", 2)
    expect_no_twins(lab)


@needs(**CLUSTER, vms=1)
def test_a_hibernated_vm_keeps_its_memory(lab: Lab) -> None:
    start_guarded(lab, "n1", "vm1")
    must(lab, "n1", "managedsave", "vm1")
    await_hibernated(lab)
    health = said(lab, "n2", "inquest health --all")
    expect("virsh resume" not in health, f"no advice resumes a saved VM: {health}")
    refusal = said(lab, "n2", "inquest vm move vm1 n2")
    expect("hibernated" in refusal and "--restart" in refusal, f"it does not move: {refusal}")

    lab.must("n2", "inquest", "maintenance", "on", "n1")
    await_words(lab, "n2", "inquest vm list", "waits for n1, which has its saved memory")
    lab.must("n2", "inquest", "maintenance", "off", "n1")
    await_hibernated(lab)

    shut_down(lab, "n1")
    stays(lab, 5, lambda: hosts(lab, "vm1"), "no other node boots it")
    lab.start("n1")
    await_ready(lab, "n1")
    await_hibernated(lab)
    eventually(lambda: virsh(lab, "n1", "start", "vm1").code == 0, "virsh restores it")
    expect(ticks(lab, "vm1", 20), "it goes on")
    await_boot(lab, "vm1", 1)
    await_words(lab, "n2", "inquest events", "no longer hibernated")

    for command in ("vm {} vm1", "cluster {}"):
        must(lab, "n1", "managedsave", "vm1")
        await_hibernated(lab)
        for verb in ("stop", "start"):
            lab.must("n2", "inquest", *command.format(verb).split())
        expect(ticks(lab, "vm1", 20), f"it goes on after {command}")
        await_boot(lab, "vm1", 1)
    expect("given up" not in said(lab, "n2", "inquest events"), "nothing was given up so far")


@needs(**CLUSTER, vms=1)
def test_only_a_restart_or_a_lost_node_gives_saved_memory_up(lab: Lab) -> None:
    start_guarded(lab, "n1", "vm1")
    must(lab, "n1", "managedsave", "vm1")
    await_hibernated(lab)
    lab.must("n2", "inquest", "vm", "move", "vm1", "n3", "--restart")
    await_boot(lab, "vm1", 2)
    await_words(lab, "n2", "inquest events", "its saved memory on n1 is given up")

    must(lab, "n3", "managedsave", "vm1")
    await_hibernated(lab)
    lab.kill("n3")
    await_boot(lab, "vm1", 3, 120)
    await_words(lab, "n2", "inquest events", "its saved memory on n3 is given up")
    expect(shown(lab, "n2", "vm1")["owner"] != "n3", "it has left the lost node")
    expect_no_twins(lab)
