"""The whole chassis goes down and comes back, with a guarded VM beside its unguarded twin.

Both have "Start at boot" and the same shutdown time, and run on the last node. A guest's disk shows
whether it has finished its shutdown.
"""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Callable
from typing import Any

import ceph_lab
import ceph_line
import guarding
import proxmox
import ticker
from ceph_fencing import await_ready, fence_by
from check import await_all, expect, needs, up_nodes
from guests import await_boot, expect_no_twins, hosts, start_guarded
from host_shutdown import shut_down
from lab_steps.output import said
from laboratory import Lab, each

GUARDED, TWIN = "vm1", "vm2"
CHASSIS: dict[str, Any] = {"members": "ledger", "proxmox": True}
LEVELS = ("strip+ceph", "strip", "ceph", "self")
LONGER_THAN_A_LEASE = 350  # ticks


def nodes(lab: Lab) -> list[str]:
    return lab.record().plan.node_names()


def start_pair(lab: Lab) -> None:
    home = nodes(lab)[-1]
    # A guest on a busy machine ticks several times slower.
    down = 30 + lab.record().plan.shutdown_ticks // 3
    for guest in (GUARDED, TWIN):
        with proxmox.file_of(lab.name, guest).open("a") as file:
            file.write(f"startup: order=1,up=1,down={down}\n")
        proxmox.place(lab.name, guest, home)
        lab.must(home, "qm", "set", proxmox.vm_id(guest), "--onboot", "1")
    lab.must(home, "qm", "start", proxmox.vm_id(TWIN))
    start_guarded(lab, home, GUARDED)
    await_boot(lab, TWIN, 1)


def one_after_another(lab: Lab) -> None:
    for node in nodes(lab):
        shut_down(lab, node)


def all_at_once(lab: Lab) -> None:
    each(nodes(lab), lambda node: shut_down(lab, node))


def by_a_ups(lab: Lab) -> None:
    """The guests' node has the UPS's cable, and so goes 15 s after the others."""

    def obey(node: str) -> None:
        time.sleep(15 if node == nodes(lab)[-1] else 0)
        shut_down(lab, node)

    each(nodes(lab), obey)


def by_bulk_shutdown(lab: Lab) -> None:
    each(nodes(lab), lambda node: lab.must(node, "pvenode", "stopall"))
    expect(not hosts(lab, GUARDED) and not hosts(lab, TWIN), "both guests are off")
    all_at_once(lab)


def power_cut(lab: Lab) -> None:
    for node in up_nodes(lab):
        lab.kill(node)


def come_back(lab: Lab, boot: int) -> None:
    for node in reversed(nodes(lab)):
        lab.start(node)
    await_all(lab, "alive")
    # This read returns when the storage does, and the minute counts from then.
    ticker.last_tick(lab.name, GUARDED)
    await_boot(lab, GUARDED, boot, bound=60)
    # Proxmox VE does not repeat a start that a late Ceph has failed.
    if lab.record().plan.ceph == "nodes" and not hosts(lab, TWIN):
        lab.run(nodes(lab)[-1], "qm", "start", proxmox.vm_id(TWIN))
    await_boot(lab, TWIN, boot)
    where = hosts(lab, GUARDED)
    expect(where == hosts(lab, TWIN), f"the guarded VM is beside its twin, not on {where}")
    expect(not guarding.resets(lab.name), "no watchdog has reset a node")
    expect(not ticker.twins(lab.name, GUARDED), "the guarded VM has never run twice")


def down_and_back(lab: Lab, *ways: Callable[[Lab], None]) -> None:
    """The twin may lose its storage first. The guarded VM must finish in any case."""
    needed = lab.record().plan.shutdown_ticks
    for boot, way in enumerate(ways, 2):
        await_ready(lab)
        way(lab)
        come_back(lab, boot)
        written = {guest: ticker.last_shutdown(lab.name, guest) for guest in (GUARDED, TWIN)}
        print(f"{way.__name__}: ticks after the button: {written}")
        expect(written[GUARDED] == needed, f"{way.__name__}: it has shut down: {written}")
        expect(not guarding.switched_off(lab.name), f"{way.__name__}: no node was fenced")


@needs(**CHASSIS, nodes=3, vms=2, shutdown_ticks=10)
def test_a_guest_is_shut_down_before_the_quorum_ends(lab):
    start_pair(lab)
    shut_down(lab, "n1")
    shut_down(lab, "n2")
    expect(not hosts(lab, GUARDED), "n2 has stayed until the guarded VM was off")
    expect(hosts(lab, TWIN) == ["n3"], "the twin runs on")
    shut_down(lab, "n3")
    come_back(lab, 2)
    written = [ticker.last_shutdown(lab.name, guest) for guest in (GUARDED, TWIN)]
    expect(written == [10, 10], f"both have finished their shutdown: {written}")


@needs(**CHASSIS, nodes=3, vms=2, ceph="nodes", shutdown_ticks=LONGER_THAN_A_LEASE, slow=True,
       bound=1800)
def test_four_ways_down_and_a_power_cut(lab):
    fence_by(lab, *LEVELS)
    start_pair(lab)
    down_and_back(lab, all_at_once, by_a_ups, by_bulk_shutdown, one_after_another)
    power_cut(lab)
    come_back(lab, 6)
    expect(ticker.last_shutdown(lab.name, GUARDED) == 0, "the disk tells a power cut apart")


@needs(**CHASSIS, nodes=4, vms=2, ceph="nodes", shutdown_ticks=50, slow=True, bound=900)
def test_ceph_ends_before_the_quorum_of_four_nodes(lab):
    fence_by(lab, *LEVELS)
    start_pair(lab)
    await_ready(lab)
    shut_down(lab, "n1")
    shut_down(lab, "n2")
    expect(not hosts(lab, GUARDED), "n2 has kept Ceph up until the guarded VM was off")
    shut_down(lab, "n3")
    shut_down(lab, "n4")
    come_back(lab, 2)
    expect(ticker.last_shutdown(lab.name, GUARDED) == 50, "it has finished its shutdown")


@needs(**CHASSIS, nodes=3, vms=3, ceph="apart", slow=True, bound=600)
def test_a_start_without_ceph_holds_only_its_users(lab):
    for guest in (GUARDED, TWIN):
        file = proxmox.file_of(lab.name, guest)
        file.write_text(file.read_text().replace("pool:", "san:"))
        (ceph_line.folder(lab.name) / f"{guest}.object").unlink()
    fence_by(lab, *LEVELS)
    start_pair(lab)
    start_guarded(lab, "n2", "vm3")
    power_cut(lab)
    monitor = ceph_lab.monitor_id(lab.name)
    os.kill(monitor, signal.SIGSTOP)
    try:
        come_back(lab, 2)
        listed = said(lab, "n1", "inquest vm list")
        expect(not hosts(lab, "vm3"), f"the VM on Ceph waits: {listed}")
        expect("cut off" not in listed and "lease" not in listed, f"its reason is true: {listed}")
    finally:
        os.kill(monitor, signal.SIGCONT)
    await_boot(lab, "vm3", 2, bound=180)
    expect(hosts(lab, "vm3") == ["n2"], f"it returns to n2, not to {hosts(lab, 'vm3')}")
    expect_no_twins(lab)
