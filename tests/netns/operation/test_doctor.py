"""The rows of `inquest doctor` agree with the cluster's list, and reach the other nodes."""

from __future__ import annotations

import json

from check import ask, eventually, expect, needs
from lab_steps.notify import add, notify, start_notifier
from laboratory import Lab

DROP_BUS = """add table inet host
add chain inet host in { type filter hook input priority 0; }
add rule inet host in iifname eth0 udp dport 7741 drop
"""


def await_bus_row(lab: Lab, *codes: str) -> str:
    """The first whole report of n1 in which all faults of the bus have one of these codes."""

    def doctor() -> str:
        return lab.run("n1", "inquest", "doctor", "--json").out

    def report() -> str:
        text = doctor()
        rows = [row for row in json.loads(text)["checks"] if row["name"].startswith("bus on")]
        found = {row["code"] for row in rows if row["state"] != "ok"}
        return text if found and found <= set(codes) else ""

    return str(eventually(report, f"the bus has a row with {codes}", 60, doctor, 0.5))


def failing_targets(lab: Lab) -> list[dict]:
    return [one for one in ask(lab, "n2", "health")["findings"] if one["code"] == "notify-failed"]


@needs(nodes=3, members="ledger")
def test_only_a_blocked_bus_is_blamed_on_its_port(lab: Lab) -> None:
    lab.must("n3", "nft", DROP_BUS)
    expect("Allow UDP port 7741" in await_bus_row(lab, "bus-down"), "a firewall")
    lab.cut_switch("sw-a")
    expect("port 7741" not in await_bus_row(lab, "path-down"), "a dead switch")
    lab.kill("n3")
    lab.heal_switch("sw-a")
    report = await_bus_row(lab, "node-lost", "node-failed")
    expect("port 7741" not in report, report)
    expect("n3" in [one["subject"] for one in json.loads(report)["health"]["findings"]], report)

    lab.stop_daemon("n1")
    alone = lab.run("n1", "inquest", "doctor")
    expect(alone.code == 1 and "clock" in alone.out and "daemon-silent" in alone.out, f"{alone}")


@needs(nodes=3, members="ledger", slow=True, bound=300)
def test_a_fault_of_one_host_is_shared_and_checked_again(lab: Lab) -> None:
    start_notifier(lab, "n1")
    add(lab, "pager --program /usr/bin/private-name")
    expect("private-name" in lab.run("n1", "inquest", "doctor").out, "root sees the error")
    (item,) = eventually(lambda: failing_targets(lab), "n2 lists the target", 30)
    expect(item["subject"] == "n1/notify pager" and "private-name" not in str(item), f"{item}")
    expect(notify(lab, "n1", "remove pager").code == 0, "the last target is removed")
    eventually(lambda: not failing_targets(lab), "inquest-notifyd checks again", 150, pause=2)
