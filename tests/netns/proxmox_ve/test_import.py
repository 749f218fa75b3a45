"""`inquest import proxmox` on the stand-in for Proxmox VE."""

from __future__ import annotations

import signal
from typing import Any

import hypervisor
import manual
import power
import proxmox
from check import ask, eventually, expect, needs, stays
from guests import await_boot, expect_no_twins, hosts, ticks
from lab_steps.output import await_words, said
from laboratory import Lab
from sshd import Sshd

PAGE = "docs/reference/import.md#from-ha-manager"
IMPORT = ("import", "proxmox")
RESOURCES = """vm: 101
\tgroup front
\tmax_restart 2

# It has a local disk.
vm: 201
\tstate stopped

vm: 102

vm: 103
\tstate disabled

ct: 200
\tstate stopped
"""
GROUPS = "group: front\n\tnodes n1:2,n3\n\trestricted 1\n"
RULES = "resource-affinity: apart\n\taffinity negative\n\tresources vm:102,vm:103\n"


def by_resource(report: Any, field: str) -> dict[str, Any]:
    return {one["resource"]: one[field] for one in report["resources"]}


def plan(lab: Lab, *words: str) -> Any:
    return ask(lab, "n3", *IMPORT, *words)


def is_guarded(lab: Lab, vm: str) -> bool:
    return any(one["name"] == vm for one in ask(lab, "n1", "vm", "list")["vms"])


def give_to_ha_manager(lab: Lab) -> None:
    files = proxmox.store(lab.name)
    proxmox.place(lab.name, "vm2", "n2")
    for guest, keys in (("vm1", "startup: order=2\n"), ("vm2", "startup: 1,up=5\nonboot: 1\n")):
        with proxmox.file_of(lab.name, guest).open("a") as file:
            file.write(keys)
    (files / "nodes/n3/lxc/200.conf").write_text("rootfs: local:200/a.raw\n")
    (files / "nodes/n3/qemu-server/201.conf").write_text("scsi0: local:201/a.raw\n")
    for name, text in (("groups", GROUPS), ("rules", RULES), ("resources", RESOURCES)):
        (files / f"ha/{name}.cfg").write_text(text)
    for guest in ("vm1", "vm2"):
        await_boot(lab, guest, 1)


def freeze_lrm_between_rounds(lab: Lab) -> None:
    """An LRM that is frozen within a round carries out its old orders when it goes on."""
    status = proxmox.store(lab.name) / "nodes/n1/lrm_status"
    written = status.stat().st_mtime_ns
    eventually(lambda: status.stat().st_mtime_ns != written, "the LRM ends a round")
    hypervisor.send(lab.record(), "n1", "pve-ha-lrm", signal.SIGSTOP)


def begin_import(lab: Lab) -> int:
    """Returns while the import of vm:101 waits for the frozen LRM of n1."""
    freeze_lrm_between_rounds(lab)
    lab.must("n1", "rm", "-f", "/tmp/import")
    pid = power.launch(lab.record(), "n1", "inquest import proxmox 101 --for-real", "/tmp/import")
    await_words(lab, "n1", "cat /tmp/import", "waiting for pve-ha-")
    stays(lab, 2, lambda: is_guarded(lab, "101"), "it is guarded before ha-manager has let go")
    return pid


def expect_refused_vm_to_return(lab: Lab) -> None:
    begin_import(lab)
    lab.must("n1", "qm", "set", "101", "--lock", "backup")
    hypervisor.send(lab.record(), "n1", "pve-ha-lrm", signal.SIGCONT)
    await_words(lab, "n1", "cat /tmp/import", "ha-manager blocked", "it is locked (backup)")
    expect("ignored" not in said(lab, "n2", "cat /etc/pve/ha/resources.cfg"), "it is back")
    lab.must("n1", "qm", "unlock", "101")
    eventually(lambda: by_resource(plan(lab), "action")["vm:101"] == "guard", "it is at rest again")


def interrupt_import(lab: Lab) -> None:
    lab.must("n1", "sh", "-c", f"kill -KILL {begin_import(lab)}")
    hypervisor.send(lab.record(), "n1", "pve-ha-lrm", signal.SIGCONT)
    expect(by_resource(plan(lab), "managed_by")["vm:101"] == "nobody", "the plan shows the gap")
    await_words(lab, "n2", "inquest doctor", "nobody restarts 101")


def expect_lock_to_hold_up_no_other_vm(lab: Lab) -> None:
    """The guard cannot take its hook script from the locked vm:101."""
    lab.must("n1", "qm", "set", "101", "--lock", "snapshot")
    lab.must("n1", "inquest", "vm", "unguard", "101")
    command = "inquest import proxmox 101 103 --undo --for-real"
    power.launch(lab.record(), "n1", command, "/tmp/undo")
    await_words(lab, "n2", "cat /etc/pve/ha/resources.cfg", "vm: 103 state started")
    expect(by_resource(plan(lab, "--undo"), "managed_by")["vm:101"] == "nobody", "vm:101 waits")
    lab.must("n1", "qm", "unlock", "101")
    await_words(lab, "n1", "cat /tmp/undo", "given back")
    expect("blocked" not in (text := said(lab, "n1", "cat /tmp/undo")), text)


def expect_crashed_guest_to_start(lab: Lab) -> None:
    eventually(lambda: by_resource(plan(lab), "action")["vm:101"] == "guard", "it is at rest again")
    begin_import(lab)
    lab.must("n1", "qm", "stop", "101")
    hypervisor.send(lab.record(), "n1", "pve-ha-lrm", signal.SIGCONT)
    await_words(lab, "n1", "cat /tmp/import", "starting 101", "inquest guarded")
    await_boot(lab, "vm1", 3)


def follow(lab: Lab, commands: list[manual.Command], *codes: int) -> None:
    for command, code in zip(commands, codes, strict=True):
        done = lab.run(command.node, *command.text.split(), timeout=240)
        print(command.text, done.out, done.err, sep="\n")
        expect(done.code == code, f"{command}: {done}")


@needs(nodes=3, vms=3, proxmox=True, members="ledger", bound=420)
def test_from_ha_manager_and_back(lab: Lab) -> None:
    give_to_ha_manager(lab)
    ssh = Sshd(lab)
    ssh.stop("n2")
    await_words(lab, "n1", "inquest import proxmox 102", "n2 gave no result over ssh")
    ssh.start("n2")
    actions = {"vm:101": "guard", "vm:102": "guard", "vm:103": "guard", "ct:200": "blocked",
               "vm:201": "blocked"}
    eventually(lambda: by_resource(plan(lab), "action") == actions, "ha-manager is at rest",
               seen=lambda: plan(lab))
    commands = manual.commands(PAGE)
    follow(lab, commands[:1], 3)
    expect(said(lab, "n1", "cat /etc/pve/ha/resources.cfg") == " ".join(RESOURCES.split()),
           "a plan changes nothing")

    expect_refused_vm_to_return(lab)
    interrupt_import(lab)
    follow(lab, commands[1:4], 0, 3, 3)
    managers = {"vm:101": "inquest", "vm:102": "inquest", "vm:103": "inquest", "ct:200": "other",
                "vm:201": "other"}
    after = plan(lab)
    expect(by_resource(after, "managed_by") == managers, f"the fit VMs are guarded: {after}")
    expect("guard" not in by_resource(after, "action").values(), f"nothing is left to do: {after}")
    web = ask(lab, "n2", "vm", "show", "101")
    options = [web[key] for key in ("nodes", "priority", "restarts")]
    options += [web["service"][key] for key in ("prefer", "failback", "after")]
    expect(options == [["n1", "n3"], 0, 5, ["n1"], True, []], f"{web}")
    await_words(lab, "n2", "inquest vm show 102", "order=1,up=5")
    expect(ask(lab, "n2", "vm", "show", "102")["group"] == "ha-apart", "the rule is a group")
    expect(not hosts(lab, "vm3"), "the disabled VM stays stopped")

    await_words(lab, "n2", "cat /etc/pve/qemu-server/102.conf", "onboot: 0")
    lab.must("n1", "inquest", "vm", "start", "103")
    expect_lock_to_hold_up_no_other_vm(lab)
    follow(lab, commands[4:], 0, 0)
    expect(not ask(lab, "n1", "vm", "list")["vms"], "nothing is guarded")
    files = proxmox.store(lab.name)
    expect("ignored" not in (files / "ha/resources.cfg").read_text(), "ha-manager has all again")
    expect((files / "ha/rules.cfg").read_text() == RULES, "its rules are untouched")
    expect("onboot: 1" in proxmox.file_of(lab.name, "vm2").read_text(), "onboot is restored")
    expect(not list(files.glob("inquest/import/*")), "no record is left")
    for guest in ("vm1", "vm2", "vm3"):
        expect(await_boot(lab, guest, 1) and ticks(lab, guest), f"{guest} has never stopped")
    lab.must("n1", "qm", "stop", "101")
    await_boot(lab, "vm1", 2)
    expect_crashed_guest_to_start(lab)
    expect_no_twins(lab)
