"""Inquest as installed, beside the systemd of Debian 12."""

from __future__ import annotations

import time

from check import eventually, expect
from debian_node import Node
from installing import (
    arm, await_trouble, await_watchdog, doctor, found, let_guests_be_unknown,
)

HANG = "/usr/lib/systemd/system-shutdown/hang"
OVERRIDE = "/etc/systemd/system.conf.d/zz.conf"


def override(node: Node, setting: str) -> None:
    node.must(rf"printf '[Manager]\n{setting}\n' | install -D -m 644 /dev/stdin {OVERRIDE}")
    node.must("systemctl daemon-reload")


def hung_reboot_is_reset_in_time(node: Node) -> bool:
    """Reboots with the watchdog armed. The last stage of the shutdown hangs."""
    promised = await_watchdog(node)
    let_guests_be_unknown(node)
    script = r"#!/bin/sh\necho the shutdown hangs >/dev/console\nsleep 600\n"
    node.must(f"printf '{script}' | install -D /dev/stdin {HANG}")
    node.console.send("systemctl reboot")
    began = time.monotonic()
    node.console.wait_for("the shutdown hangs", promised)
    is_reset = node.is_reset_within(promised - (time.monotonic() - began))
    outcome = "reset" if is_reset else "no reset"
    print(f"  {outcome} after {time.monotonic() - began:.1f} s; promised: {promised:.0f} s")
    return is_reset


def await_machine_faults(node: Node, expected: list[str]) -> None:
    def faults() -> list[str]:
        return [fault["what"] for fault in node.ask("status")["machine_faults"]]

    eventually(lambda: faults() == expected, f"status reports {expected}", 60, faults, pause=1)


def test_a_reboot_leaves_the_armed_watchdog_alone(node):
    found(node, timeout=25)
    node.must("modprobe i6300esb")
    arm(node)
    expect(doctor(node, "systemd watchdog")["state"] == "ok", "the drop-in is in force")
    expect(hung_reboot_is_reset_in_time(node), "the watchdog ends a shutdown that hangs")

    node.await_boot()
    node.must("modprobe i6300esb")
    override(node, "RebootWatchdogSec=10min")
    check = doctor(node, "systemd watchdog")
    expect(check["state"] == "failed" and "10min" in check["what"], f"doctor notices: {check}")
    expect(not hung_reboot_is_reset_in_time(node), "systemd's default breaks the promise")


def test_a_watchdog_that_systemd_holds_names_the_setting(node):
    found(node)
    node.must("modprobe i6300esb")
    override(node, "RuntimeWatchdogSec=5min")
    arm(node)
    await_trouble(node, "RuntimeWatchdogSec=0")
    check = doctor(node, "systemd watchdog")
    expect("RuntimeWatchdogSec is 5min" in check["what"], f"doctor notices: {check}")
    override(node, "RuntimeWatchdogSec=0")
    await_watchdog(node)


def test_status_names_a_service_until_systemd_restarts_it(node):
    found(node)
    node.must(r"printf '\n[netconsole]\nport = 6666\n' >>/etc/inquest/node.toml")
    for unit in ("inquest-webd", "inquest-netconsole"):
        drop_in = f"/etc/systemd/system/{unit}.service.d/slow.conf"
        node.must(rf"printf '[Service]\nRestartSec=20s\n' | install -D -m 644 /dev/stdin {drop_in}")
        node.must(f"systemctl daemon-reload && systemctl restart {unit} && sleep 5")
        node.must(f"systemctl kill -s KILL {unit}")
        await_machine_faults(node, [f"{unit} has died"])
        await_machine_faults(node, [])
        node.must(f"sleep 5 && systemctl is-active {unit} && systemctl stop {unit}")
        await_machine_faults(node, [])


def test_a_system_disk_in_another_machine_starts_nothing(node):
    found(node)
    node.power_off()
    node.power_on(machine=2)
    log = node.must("journalctl -b -u inquestd -o cat")
    expect("belongs to another machine" in log, f"inquestd says why it ends: {log}")
    expect(node.run("systemctl is-active inquestd")[0] != 0, "inquestd does not run")
    expect(":7740" not in node.must("ss -Huan"), "no socket for beats is open")
    node.must("inquest confirm-machine --yes && systemctl reset-failed && systemctl start inquestd")
    expect(node.ask("status")["node"] == "n1", "it starts after a person's word")
