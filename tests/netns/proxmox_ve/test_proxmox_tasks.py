"""Fencings and failovers in Proxmox's task list, on the stand-in."""

from __future__ import annotations

import signal

import guarding
import hypervisor
import power
from check import eventually, expect, needs, stays
from lab_steps.output import await_words
from lab_steps.proxmox import guard, settled
from laboratory import Lab, start_daemon_surely


def tasks(lab: Lab) -> list[str]:
    lists = (power.home(lab.record(), node) / "log/pve-tasks" for node in ("n1", "n2", "n3"))
    lines = (line for one in lists if one.exists() for line in one.read_text().splitlines())
    return sorted(line for line in lines if line.startswith("inquest-f"))


def restart_daemons(lab: Lab, node: str) -> None:
    hypervisor.send(lab.record(), node, "inquest-guardd", signal.SIGKILL)
    eventually(lambda: not power.program_ids(lab.record(), node, "inquest-guardd"), "it has ended")
    lab.stop_daemon(node)
    start_daemon_surely(lab.record(), node)
    guarding.start_services(lab.record(), node)


@needs(nodes=3, vms=1, proxmox=True, members="ledger", bound=400)
def test_each_fencing_and_failover_is_one_task(lab: Lab) -> None:
    guard(lab, "n1")
    (guarding.strip(lab.name) / "socket").rename(guarding.strip(lab.name) / "unplugged")
    lab.kill("n1")
    failure = eventually(lambda: tasks(lab), "the fencing fails", 120)[0]
    expect(failure.startswith("inquest-fence:n1: strip failed"), f"it names the device: {failure}")

    (guarding.strip(lab.name) / "unplugged").rename(guarding.strip(lab.name) / "socket")
    log = "cat /var/log/pve-task-inquest-failover-101"
    await_words(lab, settled(lab, 2), log, "condemned n1", "101 belongs to", "101 was down for")
    wanted = ["inquest-failover:101: OK", "inquest-fence:n1: OK", failure]
    eventually(lambda: tasks(lab) == wanted, "each is listed", 60, lambda: tasks(lab))

    lab.start("n1")
    await_words(lab, "n1", "inquest events", "condemned n1")
    for node in ("n2", "n3"):
        restart_daemons(lab, node)
    stays(lab, 6, lambda: tasks(lab) != wanted, "nobody lists one again")
