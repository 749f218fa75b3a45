"""Restarts and shutdowns of a single armed node."""

from __future__ import annotations

from pathlib import Path

import pytest

from check import eventually, expect
from debian_node import Node
from installing import arm, await_tick, await_watchdog, become_hypervisor, found, guard

TIMEOUT = 12  # of the watchdog
SLOW = f"""[Unit]
Before=inquestd.service watchdog-mux.service
[Service]
RemainAfterExit=yes
ExecStart=/bin/true
ExecStop=/bin/sleep {TIMEOUT + 3}
"""
MUX = "[Service]\nExecStart=/usr/bin/python3 /root/mux.py\n"
MUX_TOML = r'device = "watchdog-mux"\nclient_timeout = "15s"\ndevice_timeout = "10s"'


def power_off_slowly(node: Node) -> None:
    """A service that stops after inquestd takes longer than an armed watchdog would wait."""
    node.write("/run/systemd/system/slow.service", SLOW)
    node.must("systemctl start slow")
    node.shut_down()
    expect(node.watchdog_resets() == 0, "the watchdog has not fired")


@pytest.mark.nodes
def test_restarts_and_a_poweroff_with_a_guest(node):
    found(node, TIMEOUT)
    become_hypervisor(node)
    arm(node)
    await_watchdog(node)
    boot = guard(node, "vm1").boot
    shown = node.must("systemctl show -p StatusText inquestd")
    expect("armed, 1 of 1 nodes alive" in shown, f"systemd shows the state: {shown}")

    node.must("systemctl restart inquestd inquest-guardd")
    await_watchdog(node)
    node.must("systemctl stop inquestd")
    expect(not node.is_reset_within(TIMEOUT + 1), "the holder feeds while the lease lasts")
    node.must("systemctl start inquestd")
    await_watchdog(node)
    expect(await_tick("vm1").boot == boot, "the guest has run on")

    power_off_slowly(node)
    node.power_on()
    expect(await_tick("vm1").boot == boot + 1, "the guest starts with the next boot")
    said = node.run("inquest why-rebooted")[1]
    expect("shut down or rebooted cleanly" in said, f"why-rebooted knows it: {said}")
    vm = node.ask("vm show vm1")
    expect(not vm["failures"] and not vm["last_stop"], f"it was shut down in order: {vm}")
    code, said = node.run("dpkg -r inquest-guardd")
    expect(code != 0 and "guarded VMs run on n1" in said, f"the removal is refused: {said}")


def test_an_idle_node_in_maintenance(node):
    found(node, TIMEOUT, lease="15s")  # it waits below until a lease has ended
    become_hypervisor(node)
    arm(node)
    await_watchdog(node)
    eventually(lambda: node.ask("status")["guests"] == "none", "the guard has reported")
    node.must("inquest maintenance on")
    node.must("chmod -x /usr/sbin/inquestd; kill -9 $(pgrep -x inquest-keeper)")
    expect(not node.is_reset_within(15 + 2 * TIMEOUT), "a dead daemon resets no idle node")
    node.must("chmod +x /usr/sbin/inquestd")
    eventually(lambda: node.run("inquest status")[0] == 0, "systemd has not given up")
    await_watchdog(node)
    power_off_slowly(node)


def test_beside_watchdog_mux(node):
    found(node, timeout=30)
    become_hypervisor(node)
    node.write("mux.py", Path(__file__).with_name("mux.py").read_text())
    node.write("/etc/systemd/system/watchdog-mux.service", MUX)
    node.must(f"sed -i 's|^device.*|{MUX_TOML}|' /etc/inquest/node.toml")
    node.must("systemctl daemon-reload && systemctl restart watchdog-mux inquestd")
    arm(node)
    await_watchdog(node)
    boot = guard(node, "vm1").boot
    node.must("systemctl restart inquestd")
    expect(not node.is_reset_within(15), "the mux keeps its client")
    expect(await_tick("vm1").boot == boot, "the guest has run on")
    power_off_slowly(node)
