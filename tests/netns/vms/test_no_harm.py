"""With a real libvirt: a person's action is no crash, a VM waits for what it needs, and a move
costs no guest its memory."""

from __future__ import annotations

import signal
from typing import Any

import hypervisor
import ticker
from check import eventually, events, expect, needs, stays
from chores import await_findings, must, on_source, shown
from guests import await_boot, expect_no_twins, hosts, ticks, virsh
from lab_steps.moving import begin, half_way
from laboratory import Lab

CLUSTER: dict[str, Any] = {"nodes": 3, "members": "ledger"}
LONG_NAME = "сервер бухгалтерии " + "я" * 90  # 215 bytes


def guard(lab: Lab, guest: str, xml: str, name: str = "") -> None:
    """On n1, under this name."""
    name = name or guest
    lab.must("n1", "virsh", "define", "/dev/stdin", text=xml.replace(f">{guest}<", f">{name}<"))
    must(lab, "n1", "start", name)
    await_boot(lab, guest, 1)
    lab.must("n1", "inquest", "vm", "guard", name)


def await_state(lab: Lab, name: str, state: str) -> None:
    eventually(
        lambda: shown(lab, "n2", name)["state"] == state,
        f"{name} is {state}",
        seen=lambda: shown(lab, "n2", name),
    )


def story(lab: Lab) -> str:
    return "\n".join(str(event.get("reason")) for event in events(lab, "n2"))


def await_event(lab: Lab, words: str) -> None:
    eventually(lambda: words in story(lab), f"an event says {words!r}", seen=lambda: story(lab))


def await_finding(lab: Lab, node: str, words: str) -> None:
    def said() -> str:
        return lab.run(node, "inquest", "doctor", "--json").out

    eventually(lambda: words in said(), f"the doctor of {node} says {words!r}", seen=said)


def nonce(lab: Lab, guest: str) -> str:
    tick = ticker.last_tick(lab.name, guest)
    return tick.nonce if tick else ""


@needs(**CLUSTER, vms=1, bound=420.0)
def test_what_a_person_does_is_no_crash(lab: Lab) -> None:
    lab.must("n1", "qemu-img", "convert", "-O", "qcow2", "/run/lab/disks/vm1", "/srv/vm1.qcow2")
    guard(lab, "vm1", on_source("vm1", "file", "file='/srv/vm1.qcow2'").replace("'raw'", "'qcow2'"))
    first = nonce(lab, "vm1")

    must(lab, "n1", "snapshot-create-as", "vm1", "before")
    must(lab, "n1", "snapshot-revert", "vm1", "before")
    await_event(lab, "reverted")
    expect("from snapshot" in must(lab, "n1", "domstate", "vm1", "--reason"), "no boot followed")
    await_findings(lab, "n2", "vm1", "snapshots")
    must(lab, "n1", "snapshot-delete", "vm1", "before")
    await_findings(lab, "n2", "vm1")

    for start in (("virsh", "start", "vm1"), ("inquest", "vm", "start", "vm1")):
        must(lab, "n1", "managedsave", "vm1")
        await_state(lab, "vm1", "paused")
        stays(lab, 2, lambda: hosts(lab, "vm1"), "a saved VM waits for a person")
        lab.must("n1", *start)
        await_state(lab, "vm1", "running")
        expect(ticks(lab, "vm1", 10) and nonce(lab, "vm1") == first, f"{start[0]} restores it")

    must(lab, "n1", "reset", "vm1")
    await_event(lab, "rebooted")
    await_boot(lab, "vm1", 2)
    must(lab, "n1", "undefine", "vm1")
    await_event(lab, "undefined")
    for boot in (3, 4, 5, 6):  # more than the restarts that a VM has; the first time transient
        must(lab, "n1", "destroy", "vm1")
        await_boot(lab, "vm1", boot)
        await_state(lab, "vm1", "running")
    await_event(lab, "powered off by hand")

    lab.must("n2", "inquest", "vm", "guard", "vm1", "--on-shutdown", "stay-off")
    must(lab, "n1", "shutdown", "vm1")
    await_event(lab, "shut down from inside")
    await_state(lab, "vm1", "stopped")
    stays(lab, 3, lambda: hosts(lab, "vm1"), "it stays off")
    listed = " ".join(lab.run("n2", "inquest", "vm", "list").out.split())
    expect("shut down from inside" in listed, f"vm list says why it is off: {listed}")
    expect("crashed" not in story(lab), f"nothing counts as a crash: {story(lab)}")


@needs(**CLUSTER, vms=2, bound=420.0)
def test_odd_vms_fail_over_and_wait_for_their_disks(lab: Lab) -> None:
    """vm1 is renamed. vm2 has a long name, a large definition, and a disk that only n1 has yet."""

    def log_in(node: str) -> None:
        lab.must(node, "ln", "-s", "/run/lab/disks/vm2", "/run/lab/lun2")

    guard(lab, "vm1", hypervisor.domain_xml("vm1"))
    for node in ("n2", "n3"):
        must(lab, node, "define", "/etc/libvirt/vm1.xml")
    log_in("n1")
    notes = f"<metadata><e:notes xmlns:e='urn:example'>{'x' * 300_000}</e:notes></metadata>"
    large = on_source("vm2", "block", "dev='/run/lab/lun2'").replace("<memory", notes + "<memory")
    guard(lab, "vm2", large, LONG_NAME)
    # A changed definition travels as one message of the guard.
    before = shown(lab, "n2", LONG_NAME)["domain"]
    must(lab, "n1", "desc", LONG_NAME, "--config", "edited")
    eventually(lambda: shown(lab, "n2", LONG_NAME)["domain"] != before, "the edit is agreed on")

    lab.must("n1", "inquest", "vm", "stop", "vm1")
    must(lab, "n1", "domrename", "vm1", "Windows 10")
    lab.must("n1", "inquest", "vm", "start", "vm1")
    eventually(lambda: "Windows 10" in lab.run("n2", "inquest", "vm", "list").out, "the new name")
    await_boot(lab, "vm1", 2)
    namesake = hypervisor.domain_xml("vm9").replace("<name>vm9", "<name>Windows 10")
    lab.write("n3", "namesake.xml", namesake)
    must(lab, "n3", "define", "/etc/inquest/namesake.xml")
    await_finding(lab, "n3", "has the same name")

    lab.kill("n1")
    await_boot(lab, "vm1", 3, bound=120)
    expect(hosts(lab, "Windows 10") == ["n2"], "it runs under its new name, and not on n3")
    await_finding(lab, "n2", "/run/lab/lun2")
    expect(not ticks(lab, "vm2"), "vm2 waits for its disk")
    log_in("n3")
    await_boot(lab, "vm2", 2, bound=120)
    await_state(lab, LONG_NAME, "running")
    expect("edited" in must(lab, "n3", "desc", LONG_NAME), "it has the edited definition")

    hypervisor.send(lab.record(), "n3", "libvirtd", signal.SIGSTOP)
    await_state(lab, LONG_NAME, "unknown")
    hypervisor.send(lab.record(), "n3", "libvirtd", signal.SIGCONT)
    await_state(lab, LONG_NAME, "running")
    await_boot(lab, "vm2", 2)
    expect_no_twins(lab)


@needs(**CLUSTER, vms=1, bound=420.0)
def test_a_move_costs_no_guest_its_memory(lab: Lab) -> None:
    begin(lab)
    first = nonce(lab, "vm1")

    for abort in (("virsh", "domjobabort", "vm1"), ("inquest", "vm", "move", "vm1", "--cancel")):
        move = half_way(lab, "n3", "n1", "n2")
        eventually(lambda: "migrating to" in shown(lab, "n2", "vm1")["why"], "progress shows")
        lab.must("n3", *abort)
        lab.must("n1", "nft", "delete table inet trickle")
        answer = move.ended()
        expect(answer.code != 0, f"the move has failed: {answer}")
        eventually(lambda: hosts(lab, "vm1") == ["n3"], "the target drops its copy")
        expect(ticks(lab, "vm1", 10) and nonce(lab, "vm1") == first, f"{abort}: it runs on")

    # The target still has the VM under an earlier name.
    lab.write("n1", "old.xml", hypervisor.domain_xml("vm1").replace("<name>vm1", "<name>old"))
    must(lab, "n1", "define", "/etc/inquest/old.xml")
    must(lab, "n3", "suspend", "vm1")
    await_state(lab, "vm1", "paused")
    lab.must("n2", "inquest", "vm", "move", "vm1", "n1", "--live")
    expect(hosts(lab, "vm1") == ["n1"] and not ticks(lab, "vm1", 3), "it has moved, paused")
    expect(virsh(lab, "n1", "domstate", "old").code != 0, "the earlier name is gone")
    must(lab, "n1", "resume", "vm1")
    expect(ticks(lab, "vm1", 10) and nonce(lab, "vm1") == first, "it goes on as it was")
    expect_no_twins(lab)
