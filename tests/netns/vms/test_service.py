"""A living host loses its storage; starts have an order; a fenced host is powered on again."""

from __future__ import annotations

import contextlib
import os
import signal
from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Any

import ceph_lab
import guarding
import hypervisor
import power
import ticker
from ceph_fencing import fence_by
from check import events, eventually, expect, needs, stays, verdicts
from chores import findings, shown
from guests import await_boot, expect_no_twins, hosts, start_guarded, ticks
from laboratory import Lab
from service_lab import fail_reads, guard_on_share, mend_reads, set_recovery, writes_held

CLUSTER: dict[str, Any] = {"nodes": 3, "members": "ledger"}
TIMEOUT = 10  # the shortest storage_timeout


def await_evidence(lab: Lab) -> None:
    """The other nodes must have read the storage for a whole timeout."""
    stays(lab, 4, lambda: guarding.switched_off(lab.name), "nothing happens")


@contextlib.contextmanager
def share_hangs(lab: Lab, *nodes: str) -> Iterator[None]:
    for node in nodes:
        hypervisor.send(lab.record(), node, "bindfs", signal.SIGSTOP)
    try:
        yield
    finally:
        for node in nodes:
            for server in power.program_ids(lab.record(), node, "bindfs"):
                os.kill(server, signal.SIGCONT)


def await_remedy(lab: Lab, guest: str, words: str) -> None:
    def said() -> str:
        return str(shown(lab, "n2", guest)["findings"])

    eventually(lambda: words in said(), f"a finding of {guest} says {words!r}", seen=said)


def alerts(lab: Lab, words: str) -> list[str]:
    return [line for line in lab.run("n2", "inquest", "events").out.splitlines() if words in line]


@needs(**CLUSTER, vms=2, live_moves=True, bound=300.0)
def test_a_hung_storage_costs_its_host_only_where_that_helps(lab: Lab) -> None:
    guard_on_share(lab, "n1", "vm1")
    start_guarded(lab, "n1", "vm2")
    set_recovery(lab, f'on_storage_loss = "recover"\nstorage_timeout = "{TIMEOUT}s"')
    expect("reads hang" in lab.must("n2", "inquest", "capacity").out, "the forecast has the case")
    await_evidence(lab)

    with share_hangs(lab, "n1", "n2", "n3"):
        await_remedy(lab, "vm1", "no other node reads all its disks")
        eventually(lambda: alerts(lab, "cannot read /srv"), "an alert names the storage")
        expect(len(alerts(lab, "cannot read /srv")) == 1, "one alert")
    eventually(lambda: not findings(lab, "n2", "vm1"), "the finding ends with the hang")
    expect(ticks(lab, "vm1", 10), "the guest goes on")
    expect([hosts(lab, "vm1"), hosts(lab, "vm2")] == [["n1"], ["n1"]], "nothing has moved")

    last = ticker.last_tick(lab.name, "vm1")
    with share_hangs(lab, "n1"):
        tick = await_boot(lab, "vm1", 2, bound=120)
    expect(last and tick.before >= last.before + last.count, "no write is lost")
    expect([node for _, node in guarding.switched_off(lab.name)] == ["n1"], "n1 is fenced")
    expect(ticks(lab, "vm2", 10), "the healthy guest runs")
    expect(await_boot(lab, "vm2", 1), "it has migrated, and was not restarted")
    explained = " ".join(lab.run("n2", "inquest", "explain", "n1").out.split())
    expect("recovery.power_on is not set" in explained, f"explain says why it is off: {explained}")
    expect_no_twins(lab)


@needs(**CLUSTER, vms=1, bound=200.0)
def test_a_spare_node_without_storage_is_a_warning(lab: Lab) -> None:
    def said() -> str:
        return " ".join(lab.run("n2", "inquest", "health").out.split())

    guard_on_share(lab, "n1", "vm1")
    set_recovery(lab, f'storage_timeout = "{TIMEOUT}s"')
    await_evidence(lab)
    with share_hangs(lab, "n3"):
        eventually(lambda: "n3 has lost a storage" in said(), "health names n3", 90, seen=said)
        expect("cannot read /srv" in said(), f"and the storage: {said()}")
    eventually(lambda: "lost a storage" not in said(), "the item ends with the hang", seen=said)
    expect(not guarding.switched_off(lab.name), "no host is fenced")


def recover_from_errors(lab: Lab, name: str) -> None:
    guard_on_share(lab, "n1", "vm1")
    set_recovery(lab, f'storage_timeout = "{TIMEOUT}s"')
    await_evidence(lab)
    hypervisor.send(lab.record(), "n1", "bindfs", signal.SIGKILL)
    await_remedy(lab, name, "it lacks `--on-storage-loss recover`")
    expect(hosts(lab, "vm1") == ["n1"], "without the option it is only reported")
    last = ticker.last_tick(lab.name, "vm1")
    lab.must("n2", "inquest", "vm", "guard", name, "--on-storage-loss", "recover")
    tick = await_boot(lab, "vm1", 2)
    expect(last and tick.before >= last.before + last.count, "no write is lost")
    expect(hosts(lab, "vm1") != ["n1"], "it runs on another node")
    expect(not guarding.switched_off(lab.name), "no host is fenced")
    expect_no_twins(lab)


@needs(**CLUSTER, vms=1)
def test_a_policy_that_acts_on_storage_alone(lab: Lab) -> None:
    guard_on_share(lab, "n1", "vm1")
    set_recovery(lab, 'on_storage_loss = "recover"\nstorage_timeout = "20s"')
    said = " ".join(lab.run("n1", "inquest", "doctor").out.split())
    expect("only reports lost uplinks;" in said, f"doctor names what is left: {said}")
    shown = lab.must("n1", "inquest", "config", "show").out
    for right, wrong, hint in (('"20s"', "40", '"90s"'), ('"recover"', "recover", "double quotes")):
        lab.write("n1", "mine.toml", wrong.join(shown.rsplit(right, 1)))
        pushed = lab.run("n1", "inquest", "config", "push", "/etc/inquest/mine.toml")
        expect(pushed.code == 1 and "mine.toml:" in pushed.err, f"the error names it: {pushed}")
        expect(hint in pushed.err, f"the remedy fits the key: {pushed}")


@needs(**CLUSTER, vms=1)
def test_a_vm_leaves_a_storage_that_fails(lab: Lab) -> None:
    recover_from_errors(lab, "vm1")


@needs(**CLUSTER, vms=1, proxmox=True)
def test_a_vm_leaves_a_storage_that_fails_on_proxmox(lab: Lab) -> None:
    recover_from_errors(lab, "101")


@needs(**CLUSTER, vms=1, nas=True)
def test_io_errors_cost_no_boot_while_the_host_cannot_be_fenced(lab: Lab) -> None:
    """After an I/O error on a shared file nothing proves that its writes have ended."""
    guard_on_share(lab, "n1", "vm1")
    set_recovery(lab, f'on_storage_loss = "recover"\nstorage_timeout = "{TIMEOUT}s"')
    lab.kill("n3")
    fail_reads(lab, "n1", "EIO")
    await_remedy(lab, "vm1", "the cluster needs the vote of n1")
    mend_reads(lab, "n1")
    eventually(lambda: ticks(lab, "vm1"), "the guest goes on")
    await_boot(lab, "vm1", 1)


def recover_from_held_writes(lab: Lab, name: str) -> None:
    guard_on_share(lab, "n1", "vm1")
    set_recovery(lab, f'on_storage_loss = "recover"\nstorage_timeout = "{TIMEOUT}s"')
    await_evidence(lab)
    with writes_held(lab, "n1"):
        eventually(lambda: "vm-storage-lost" in lab.run("n2", "inquest", "health").out,
                   "health reports the VM")
        stays(lab, TIMEOUT, lambda: guarding.switched_off(lab.name), "no other node writes there")
        guard_on_share(lab, "n2", "vm2")
        eventually(lambda: guarding.switched_off(lab.name), "a host is fenced", 120,
                   seen=lambda: findings(lab, "n2", name))
        await_boot(lab, "vm1", 2, bound=120)
        expect([node for _, node in guarding.switched_off(lab.name)] == ["n1"], "n1 is fenced")
    expect_no_twins(lab)


@needs(**CLUSTER, vms=2, nas=True, bound=300.0)
def test_held_writes_cost_their_host_once_another_writes(lab: Lab) -> None:
    recover_from_held_writes(lab, "vm1")


@needs(**CLUSTER, vms=2, nas=True, proxmox=True, bound=300.0)
def test_held_writes_cost_their_host_on_proxmox(lab: Lab) -> None:
    recover_from_held_writes(lab, "101")


@needs(**CLUSTER, vms=1, ceph="apart", bound=420.0)
def test_a_host_that_cannot_reach_ceph_is_fenced(lab: Lab) -> None:
    fence_by(lab, "strip+ceph")
    start_guarded(lab, "n1", "vm1")
    set_recovery(lab, f'on_storage_loss = "recover"\nstorage_timeout = "{TIMEOUT}s"')
    # A node's first read only logs it in.
    for _ in range(3):
        await_evidence(lab)
    last = ticker.last_tick(lab.name, "vm1")
    lab.must("n1", "ip", "route", "add", "blackhole", ceph_lab.switch_address(lab.record().plan))
    tick = await_boot(lab, "vm1", 2, bound=180)
    expect(last and tick.before >= last.before + last.count, "no write is lost")
    expect(alerts(lab, "cannot read pool vms"), "an alert names the pool")
    expect([node for _, node in guarding.switched_off(lab.name)] == ["n1"], "n1 is fenced")
    expect_no_twins(lab)


def assigned_at(lab: Lab, guest: str) -> datetime:
    times = [one["time"] for one in events(lab, "n2") if f"{guest} belongs to" in one["reason"]]
    return datetime.fromisoformat(times[-1])


@needs(**CLUSTER, vms=2, bound=300.0)
def test_vms_start_in_order_and_their_host_returns(lab: Lab) -> None:
    start_guarded(lab, "n1", "vm1", "--prefer", "n1,n3")
    start_guarded(lab, "n1", "vm2", "--after", "vm1", "--after-delay", "3s", "--prefer", "n2")
    cycle = lab.run("n1", "inquest", "vm", "guard", "vm1", "--after", "vm2")
    expect(cycle.code != 0 and "vm2" in cycle.err, f"a cycle is refused: {cycle.err}")
    set_recovery(lab, "power_on = true")

    lab.pause("n1")
    await_boot(lab, "vm1", 2)
    await_boot(lab, "vm2", 2)
    waited = assigned_at(lab, "vm2") - assigned_at(lab, "vm1")
    expect(waited >= timedelta(seconds=2), f"vm2 has waited for vm1: {waited}")
    expect([hosts(lab, "vm1"), hosts(lab, "vm2")] == [["n3"], ["n2"]], "each runs where it prefers")

    def is_back() -> bool:
        return verdicts(lab, "n2")["n1"] == "alive"

    eventually(is_back, "n1 is powered on again", 90)
    lab.must("n2", "inquest", "fence", "off", "n1", "--yes")
    stays(lab, 2, lambda: lab.record().nodes["n1"].running(), "n1 is off")
    eventually(lambda: verdicts(lab, "n2")["n1"] == "fenced", "n2 knows that it is off")
    lab.must("n2", "inquest", "fence", "on", "n1")
    eventually(is_back, "`fence on` has powered n1 on")
    expect_no_twins(lab)
