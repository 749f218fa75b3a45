"""Guests that fail while their host is well: health checks, panics, watchdogs and silent QEMUs."""

from __future__ import annotations

import hypervisor
from check import eventually, expect, needs
from chores import await_findings, must, shown
from guests import await_boot, expect_no_twins
from laboratory import Lab

CHECK = "/etc/inquest/check"
SICK = "/run/sick"
# What a guest's kernel writes to its panic device, and to start an ib700 watchdog of 2 s.
PANIC = "o /b 0x505 1"
START_WATCHDOG = "o /b 0x443 14"


def guard_at_terminal(lab: Lab, name: str, *options: str) -> str:
    """Answers yes, and returns the screen."""
    command = " ".join(["inquest vm guard", name, *options])
    return lab.must("n1", "script", "-qec", command, "/dev/null", text="y\n").out


def write_check(lab: Lab) -> None:
    lab.write("n1", "check", f"#!/bin/sh\ntouch /run/checked\ntest ! -e {SICK}\n")
    lab.must("n1", "chmod", "700", CHECK)


def await_failure(lab: Lab, name: str, what: str, why: str = "") -> str:
    def reason() -> list[str]:
        failures = shown(lab, "n2", name)["failures"]
        return [one["why"] for one in failures if one["what"] == what and why in (one["why"] or "")]

    return eventually(reason, f"{name}: {what} {why}", 120, lambda: shown(lab, "n2", name))[0]


def await_check(lab: Lab) -> None:
    eventually(lambda: lab.run("n1", "rm", "/run/checked").code == 0, "the check has run")


def fail_check(lab: Lab, name: str) -> None:
    await_check(lab)
    await_check(lab)
    lab.must("n1", "touch", SICK)
    why = await_failure(lab, name, "unhealthy", f"{CHECK} exited with 1; screenshot in /")
    lab.must("n1", "rm", SICK)
    head = lab.must("n1", "head", "-c", "4", why.rpartition(" ")[2]).out
    expect(head.startswith("P6") or head.endswith("PNG"), f"the screenshot is an image: {head}")


def signal_qemu(lab: Lab, pid_file: str, signal: str) -> None:
    lab.must("n1", "sh", "-c", f"kill -{signal} $(cat {pid_file})")


def expect_silence_is_reported(lab: Lab, name: str, pid_file: str) -> None:
    await_findings(lab, "n2", name, "qemu-silent")
    eventually(lambda: shown(lab, "n2", name)["state"] == "unknown", f"{name} is unknown")
    signal_qemu(lab, pid_file, "CONT")
    await_findings(lab, "n2", name)
    eventually(lambda: shown(lab, "n2", name)["state"] == "running", f"{name} runs")
    await_boot(lab, "vm2", 1)


@needs(nodes=2, vms=2, members="ledger", bound=420.0)
def test_failing_guests_on_libvirt(lab):
    devices = "<video><model type='vga'/></video><watchdog model='ib700'/></devices>"
    xml = hypervisor.domain_xml("vm1").replace("</devices>", devices)
    lab.must("n1", "virsh", "define", "/dev/stdin", text=xml)
    must(lab, "n1", "define", "/etc/libvirt/vm2.xml")
    for guest in ("vm1", "vm2"):
        must(lab, "n1", "start", guest)
        await_boot(lab, guest, 1)
    write_check(lab)
    screen = guard_at_terminal(lab, "vm1", "--nodes n1 --health", CHECK, "--health-timeout 10s")
    expect("Add a panic device to" in screen and "next start" in screen, screen)
    screen = lab.must("n1", "inquest", "vm", "guard", "vm2", text="y\n").err
    expect("panic" not in screen, f"nothing is offered without a terminal: {screen}")
    signal_qemu(lab, "/run/libvirt/qemu/vm2.pid", "STOP")

    fail_check(lab, "vm1")
    await_boot(lab, "vm1", 2)
    must(lab, "n1", "qemu-monitor-command", "vm1", "--hmp", PANIC)
    await_failure(lab, "vm1", "crashed", "its guest panicked")
    await_boot(lab, "vm1", 3)
    must(lab, "n1", "qemu-monitor-command", "vm1", "--hmp", START_WATCHDOG)
    await_failure(lab, "vm1", "watchdog-reset")
    await_boot(lab, "vm1", 4)
    expect_silence_is_reported(lab, "vm2", "/run/libvirt/qemu/vm2.pid")
    expect_no_twins(lab)


@needs(nodes=2, vms=2, proxmox=True, members="ledger", bound=420.0)
def test_failing_guests_on_proxmox(lab):
    lab.must("n1", "qm", "set", "101", "--vga", "std", "--watchdog", "model=ib700,action=pause")
    for vm, guest in (("101", "vm1"), ("102", "vm2")):
        lab.must("n1", "qm", "start", vm)
        await_boot(lab, guest, 1)
    write_check(lab)
    options = "--nodes n1 --max-restarts 5/1h --health-timeout 10s --health"
    screen = guard_at_terminal(lab, "101", options, CHECK)
    expect("Add a panic device to" in screen, screen)
    guard_at_terminal(lab, "102")
    settings = lab.must("n1", "cat", "/etc/pve/qemu-server/102.conf").out
    expect("pvpanic" in settings and "i6300esb,action=pause" in settings, settings)
    signal_qemu(lab, "/run/qemu-server/102.pid", "STOP")

    fail_check(lab, "101")
    for boot, command, why in ((2, PANIC, "panicked"), (3, START_WATCHDOG, "watchdog expired")):
        await_boot(lab, "vm1", boot)
        lab.must("n1", "qm", "monitor", "101", text=command)
        await_failure(lab, "101", "crashed", why)
    await_boot(lab, "vm1", 4)
    expect_silence_is_reported(lab, "102", "/run/qemu-server/102.pid")
    expect_no_twins(lab)
