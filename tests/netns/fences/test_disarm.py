"""A lease ends a VM only when it must: not in a disarmed cluster, not for a restarted daemon."""

from __future__ import annotations

import os
import signal
import time
from typing import Any

import power
from agreed import member_of
from check import ask, await_all, eventually, expect, needs, status, stays
from guests import await_boot, expect_no_twins, hosts, start_guarded
from lab_steps.ordinary_days import expect_running_on
from laboratory import Lab
from plan import WATCHDOG_CLIENT, WATCHDOG_DEVICE

GUESTS: dict[str, Any] = {"nodes": 3, "vms": 1, "members": "ledger"}
DROP_BUS = """add table inet host
add chain inet host in { type filter hook input priority 0; }
add rule inet host in udp dport 7741 drop
"""


def shorten_lease(lab: Lab) -> None:
    """The test waits for the end of a lease twice, and the default is 30 s."""
    shown = lab.must("n1", "inquest", "config", "show").out
    lab.write("n1", "short.toml", shown.replace('lease = "30s"', 'lease = "12s"'))
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/short.toml")
    eventually(lambda: status(lab, "n3")["lease_remaining_ms"] <= 12000, "n3 has a short lease")


@needs(**GUESTS, bound=420.0)
def test_a_vm_outlives_all_networks_when_disarmed_and_a_lost_bus_when_armed(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    shorten_lease(lab)
    expect(ask(lab, "n1", "disarm")["enforcing"] == [], "every node has stopped enforcing")
    for switch in ("sw-a", "sw-b"):
        lab.cut_switch(switch, silent=True)
    eventually(lambda: not status(lab, "n3")["lease_remaining_ms"], "the lease ends")
    lab.stop_daemon("n3")
    lab.start("n3")
    stays(lab, 4, lambda: hosts(lab, "vm1") != ["n3"], "vm1 runs on")
    expect(status(lab, "n3")["watchdog"]["fed"], "the new daemon feeds without a lease")
    lab.heal_all()
    await_all(lab, "alive")
    lab.must("n1", "inquest", "arm")
    eventually(lambda: member_of(lab, "n1", "n3")["enforcement"] == "on", "n3 enforces again")

    lab.must("n3", "nft", DROP_BUS)
    lab.stop_daemon("n3")
    lab.start("n3")
    stays(lab, 16, lambda: hosts(lab, "vm1") != ["n3"], "vm1 outlasts the old daemon's lease")
    expect_running_on(lab, boot=1)

    away = lab.must("n1", "inquest", "disarm")
    expect("still enforced on n3," in away.err, f"disarm names the node that is away: {away}")
    lab.must("n1", "inquest", "arm")
    lab.must("n1", "inquest", "maintenance", "on", "n3", "--keep-vms")
    lab.kill("n3")
    eventually(
        lambda: lab.run("n1", "inquest", "confirm-off", "n3", "--confirm", "n3").code == 0,
        "a person confirms that the node in maintenance is off",
    )
    await_boot(lab, "vm1", 2)
    expect_no_twins(lab)


@needs(**GUESTS, bound=420.0)
def test_a_daemon_that_stands_still_resets_only_a_host_with_a_vm(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    (idle,) = power.daemon_ids(lab.record(), "n2")
    (owner,) = power.daemon_ids(lab.record(), "n3")
    os.kill(idle, signal.SIGSTOP)
    time.sleep(WATCHDOG_DEVICE)
    # Its holder would replace the daemon.
    for process in (*power.program_ids(lab.record(), "n3", "inquest-holder"), owner):
        os.kill(process, signal.SIGSTOP)
    bound = 3 * (WATCHDOG_CLIENT + WATCHDOG_DEVICE)
    eventually(lambda: not power.daemon_ids(lab.record(), "n3"), "n3 is reset", bound=bound)
    expect(power.daemon_ids(lab.record(), "n2") == [idle], "n2 has stood still longer, and is up")
    os.kill(idle, signal.SIGCONT)
