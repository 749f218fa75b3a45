"""The kernel's own watchdog drivers, under inquestd and under `inquest watchdog test`."""

from __future__ import annotations

import time
from pathlib import Path

from check import expect
from debian_node import PROMPT, Node
from installing import (
    arm, await_trouble, await_watchdog, doctor, found, let_guests_be_unknown, wizard,
)

# Like the real one it loads its driver, here only after inquestd has begun to start.
LATE_MUX = """[Service]
EnvironmentFile=/etc/default/pve-ha-manager
ExecStartPre=/sbin/modprobe lpc_ich
ExecStart=/bin/sh -c 'sleep 20; modprobe $WATCHDOG_MODULE; exec python3 /root/mux.py'
[Install]
WantedBy=multi-user.target
"""


def expect_refusal(node: Node, command: str, words: str) -> None:
    code, output = node.run(command)
    expect(code == 1 and words in output, f"{command} fails with {words!r}: {output}")


def begin_test(node: Node) -> None:
    node.console.send("inquest watchdog test")
    node.console.wait_for('Type "n1"')
    node.console.send("n1")
    node.console.wait_for("should reset this machine")


def expect_result(node: Node, state: str, words: str) -> None:
    check = doctor(node, "watchdog test")
    print(f"  {check['state']}: {check['what']}")
    expect(check["state"] == state and words in check["what"], f"{state}, {words!r}: {check}")


def measure(node: Node, promised: float, timer: float) -> None:
    """Compares the record with the device's `timer`: a busy QEMU reports its reset seconds late."""
    begin_test(node)
    began = time.monotonic()
    expect(node.is_reset_within(promised), "the watchdog resets the machine")
    took = time.monotonic() - began
    node.await_boot()
    noted = int(node.must("sed -n s/took_ms=//p /var/lib/inquest/watchdog.test")) / 1000
    print(f"  reset after {took:.1f} s, noted: {noted:.1f} s")
    expect(abs(noted - timer) < 1.5, "the record has the real time")
    node.must("systemctl is-active inquestd")


def test_the_wizard_takes_itco_beside_the_mux(node):
    def await_mux() -> None:
        node.must("until [ -S /run/watchdog-mux.sock ]; do sleep 1; done")

    found(node)
    node.must("sed -i '/^.watchdog.$/,$d' /etc/inquest/node.toml")
    node.write("mux.py", Path(__file__).with_name("mux.py").read_text())
    node.write("/etc/default/pve-ha-manager", "WATCHDOG_MODULE=i6300esb\n")
    node.write("/etc/systemd/system/watchdog-mux.service", LATE_MUX)
    node.must("systemctl enable --now watchdog-mux")
    await_mux()
    wizard(node, {
        "BMC address": "none", "Apply": "4", "whose watchdog": node.name, "Watchdog of": "iTCO_wdt",
    })
    arm(node)
    expect(await_watchdog(node) == 41, "inquestd opens iTCO_wdt")
    node.reboot()
    await_mux()
    identities = node.must("cat /sys/class/watchdog/watchdog[01]/identity").split()
    expect(identities == ["i6300ESB", "timer", "iTCO_wdt"], f"the mux keeps its own: {identities}")
    expect(await_watchdog(node) == 41, "and inquestd has iTCO_wdt again, despite the blacklist")


def test_itco_counts_twice(node):
    found(node)
    node.must("modprobe -a lpc_ich iTCO_wdt")
    arm(node)
    promised = await_watchdog(node)
    expect(promised == 41, f"the terms count 10 s four times, and the reset: {promised}")
    expect_refusal(node, "inquest watchdog test --yes", "inquest maintenance on n1")
    node.must("inquest maintenance on n1")
    measure(node, promised, timer=2 * 16 * 0.6)  # two rounds of 16 ticks
    expect_result(node, "ok", "iTCO_wdt")
    let_guests_be_unknown(node)
    expect_refusal(node, "inquest watchdog test --yes", "guarded VMs may run here")


def test_ipmi_is_fed_disarmed_and_resets(node):
    found(node)
    node.must("modprobe ipmi_si && modprobe ipmi_watchdog action=none")
    arm(node)
    await_trouble(node, "action=reset")
    node.must("echo reset >/sys/module/ipmi_watchdog/parameters/action")
    node.must("systemctl restart inquestd")
    promised = await_watchdog(node)
    node.must("grep -x watchdog /proc/$(pgrep -x inquestd)/task/*/comm")
    expect(not node.is_reset_within(promised), "the thread feeds it")
    node.must("systemctl stop inquestd")
    expect(not node.is_reset_within(promised), "a stop without guests disarms it")
    measure(node, promised, timer=10)

    node.must("modprobe -a ipmi_si ipmi_watchdog && systemctl restart inquestd")
    await_watchdog(node)
    node.must("kill -STOP $(pgrep -x inquestd)")
    expect(node.is_reset_within(promised), "it resets a node whose daemon hangs")


def test_the_test_notices_a_dead_and_a_slow_watchdog(node):
    found(node, timeout=4)
    node.must("modprobe i6300esb")
    expect_refusal(node, "echo n2 | inquest watchdog test", "another word was typed")
    node.must("cp /bin/sleep qemu-system-x86 && { ./qemu-system-x86 600 & } && sleep 1")
    expect_refusal(node, "inquest watchdog test --yes", "a VM runs here")
    node.run("kill $!; wait")

    begin_test(node)
    time.sleep(1)
    node.console.ours.sendall(b"\x03")
    node.console.wait_for(f"(?s)cancelled.*{PROMPT}")
    expect(not node.is_reset_within(9), "Ctrl-C disarms the watchdog")
    expect_result(node, "ok", "not run yet")

    node.order("watchdog-set-action", action="none")
    expect_refusal(node, "inquest watchdog test --yes", "this machine still runs")
    expect_result(node, "failed", "did not reset")

    begin_test(node)
    time.sleep(8)
    node.order("system_reset")
    node.await_boot()
    expect_result(node, "failed", "a VM may run twice")
