"""A node that was cut off from its storage is let in again by its next boot, and runs nothing
before."""

from __future__ import annotations

import shutil
import signal
from datetime import datetime
from pathlib import Path

import guarding
import hypervisor
import power
from agreed import member_of
from check import ask, await_all, await_verdict, eventually, events, expect, needs, stays
from chores import shown
from fencing import push
from guests import await_boot, expect_no_twins, hosts, start_guarded, ticks
from lab_steps.condemnations import condemned
from laboratory import Lab

DEVICE = """
[[fence.device]]
name = "zone"
agent = "fence_zone"
proves = "storage"
plugs = {n3 = "n3"}
covers = ["STORAGE"]
"""


def zone(lab: Lab) -> Path:
    return guarding.strip(lab.name) / "zone"


def asked(lab: Lab) -> list[list[str]]:
    """Each order to the storage switch: when, what, for whom, from where, and its end."""
    notes = zone(lab) / "asked"
    return [line.split() for line in notes.read_text().splitlines()] if notes.exists() else []


def let_in(lab: Lab) -> list[str]:
    """How n3 has fared each time that somebody wanted it let in."""
    return [end for _, action, _, _, end in asked(lab) if action == "on"]


def cut_off_by_the_switch(lab: Lab) -> None:
    """From now on a lost n3 is cut off from the storage of vm1, and keeps its power."""
    (storage,) = eventually(lambda: shown(lab, "n1", "vm1")["storages"], "its storage is known")
    device = DEVICE.replace("STORAGE", storage)
    head, *nodes = lab.must("n1", "inquest", "config", "show").out.split("\n[[node]]\n")
    nodes = [node.replace('"strip"', '"zone"') if 'name = "n3"' in node else node for node in nodes]
    lab.write("n1", "wanted.toml", "\n[[node]]\n".join([head + device, *nodes]))
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")


def move_to_n3(lab: Lab) -> None:
    """n3 refuses the VM until the new device has unfenced it."""
    lab.must("n1", "inquest", "vm", "stop", "vm1")
    move = ("inquest", "vm", "move", "vm1", "n3", "--restart")
    eventually(lambda: lab.run("n1", *move).code == 0, "n3 takes it")
    await_boot(lab, "vm1", 2)


def room(lab: Lab, observer: str, node: str) -> dict:
    return next(one for one in ask(lab, observer, "capacity")["rooms"] if one["node"] == node)


def boot_was_agreed_on(lab: Lab, incarnation: int) -> float:
    begun = f"n3 began incarnation {incarnation}"
    told = next(e for e in events(lab, "n1") if e["reason"].startswith(begun))
    return datetime.fromisoformat(told["time"].replace("Z", "+00:00")).timestamp()


@needs(nodes=3, vms=1, members="ledger", bound=600.0)
def test_unfencing_a_node_that_was_cut_off_is_let_in_by_its_next_boot(lab: Lab) -> None:
    start_guarded(lab, "n1", "vm1")
    cut_off_by_the_switch(lab)
    eventually(lambda: let_in(lab) == ["done"], "a device that is new to the plan lets it in")
    eventually(lambda: room(lab, "n1", "n3")["ready"], "after which it takes VMs")
    move_to_n3(lab)

    (zone(lab) / "refusals").write_text("2")
    lab.kill("n3")
    await_verdict(lab, ["n1", "n2"], "n3", "fenced")
    receipt = (condemned(lab, "n1", "n3") or {}).get("receipt")
    expect(receipt == "storage_cut", f"by its storage alone: {receipt}")
    await_boot(lab, "vm1", 3)
    expect((zone(lab) / "n3").exists(), "it is cut off")
    expect(let_in(lab) == ["done"], f"and nobody lets it in: {asked(lab)}")

    lab.start("n3")
    why = eventually(
        lambda: (told := room(lab, "n1", "n3"))["trouble"].startswith("its storage access")
        and "exit code" in told["trouble"]
        and told,
        "n1 knows why n3 takes no VM",
        bound=120.0,
        seen=lambda: (room(lab, "n1", "n3"), asked(lab)),
    )
    cause = "zone: on ended with exit code 1: the switch is busy"
    expect(cause in why["trouble"], f"in full: {why}")
    expect(not why["ready"], "and that it takes none")
    found = lab.run("n3", "inquest", "doctor").out
    expect("storage access is not confirmed" in found, f"its own doctor says so: {found}")

    eventually(lambda: room(lab, "n1", "n3")["ready"], "it takes VMs again", bound=120.0)
    expect(let_in(lab) == ["done", "refused", "refused", "done"], f"once let in: {asked(lab)}")
    expect(not (zone(lab) / "n3").exists(), "it is not cut off any more")
    boot = member_of(lab, "n1", "n3")["incarnation"]
    first = next(float(when) for when, action, _, _, end in asked(lab) if end == "refused")
    expect(first > boot_was_agreed_on(lab, boot), "nobody was asked before the boot was agreed on")
    whence = {origin for _, action, _, origin, _ in asked(lab) if action == "on"}
    expect(whence == {"n3"}, f"it sees to it itself: {whence}")

    lab.must("n1", "inquest", "vm", "move", "vm1", "n3", "--restart")
    expect(hosts(lab, "vm1") == ["n3"], f"its guest is back: {hosts(lab, 'vm1')}")
    hypervisor.send(lab.record(), "n3", "inquestd", signal.SIGKILL)
    eventually(lambda: lab.run("n3", "inquest", "status").code in (0, 3), "it answers again")
    await_all(lab, "alive")
    expect(ticks(lab, "vm1"), "and goes on without inquestd")
    eventually(lambda: room(lab, "n1", "n3")["ready"], "whose next run knows that it was let in")
    expect(len(let_in(lab)) == 4, f"and asks nobody again: {asked(lab)}")
    expect_no_twins(lab)


@needs(nodes=3, vms=1, members="ledger", bound=300.0)
def test_the_cut_of_a_removed_node_stays_until_it_is_proven_off(lab: Lab) -> None:
    start_guarded(lab, "n1", "vm1")
    cut_off_by_the_switch(lab)
    move_to_n3(lab)
    lab.kill("n3")
    await_boot(lab, "vm1", 3)
    removed = lab.must("n1", "inquest", "remove", "n3")
    expect("n3 is only cut off from its storage" in removed.err, f"it warns: {removed}")
    expect("The fence device zone stays" in removed.err, f"and names the device: {removed}")

    lifts = len(let_in(lab))
    for part in ("etc", "state"):
        folder = power.home(lab.record(), "n3") / part
        shutil.rmtree(folder)
        folder.mkdir()
    (power.home(lab.record(), "n3") / "etc/machine-marks").write_text("another-mainboard\n")
    lab.start("n3")
    token = lab.must("n1", "inquest", "invite", "n3", *lab.record().plan.placed("n3")).out
    lab.must("n3", "inquest", "join", "-", text=token)
    agreed = lab.must("n1", "inquest", "config", "show").out
    agreed = agreed.replace('"fence_zone"', '"fence_zone"\nplugs = {n3 = "n3"}')
    push(lab, agreed + '[node.fence]\nlevels = ["zone"]\n')
    stays(lab, 8, lambda: len(let_in(lab)) > lifts, "the successor lifts no cut")
    said = " ".join(lab.run("n1", "inquest", "fence", "status").out.split())
    expect("its successor n3 takes no VM there" in said, f"and the cluster says why: {said}")
    confirm = ("inquest", "confirm-off", "n3", "--confirm", "n3")
    unclear = lab.run("n1", *confirm)
    expect(unclear.code == 1 and "add --removed" in unclear.err, f"it does not guess: {unclear}")
    lab.must("n1", *confirm, "--removed")
    eventually(lambda: not (zone(lab) / "n3").exists(), "now it unfences itself")


@needs(nodes=3, vms=2, members="ledger")
def test_a_storage_cut_frees_only_what_it_covers(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    start_guarded(lab, "n3", "vm2")
    cut_off_by_the_switch(lab)
    lab.kill("n3")
    await_boot(lab, "vm1", 2)
    stays(lab, 3, lambda: hosts(lab, "vm2"), "the VM on another storage waits")
    (zone(lab) / "n3").unlink()
    eventually((zone(lab) / "n3").exists, "a cut that was lifted is made again", bound=120.0)
    eventually(
        lambda: any(e["to"] == "cut-again" for node in ("n1", "n2") for e in events(lab, node)),
        "with an alert",
    )
    lab.must("n1", "inquest", "confirm-off", "n3", "--confirm", "n3")
    await_boot(lab, "vm2", 2)


@needs(nodes=3, vms=1, members="ledger")
def test_a_node_that_is_cut_and_not_condemned_lifts_the_cut_beside_its_vm(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    cut_off_by_the_switch(lab)
    eventually(lambda: "ready" in lab.run("n1", "inquest", "fence", "status").out, "it is probed")
    stays(lab, 3, lambda: let_in(lab), "a device that is new beside a VM is not ordered on")
    (zone(lab) / "n3").touch()
    eventually(lambda: let_in(lab) == ["done"], "n3 lifts the cut", bound=90.0)

    def alerts() -> list[str]:
        return [e["to"] for e in events(lab, "n3") if "cut-off" in (e["from"], e["to"])]

    eventually(lambda: alerts() == ["cut-off", "connected"], "with an alert", seen=alerts)
    committed = [e["reason"] for e in events(lab, "n1") if "storage access" in e["reason"]]
    expect(committed[0] == "n3 orders zone to restore its storage access", f"first: {committed}")
    expect(hosts(lab, "vm1") == ["n3"], "its VM has stayed")
