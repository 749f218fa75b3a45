"""A VM that is no longer guarded has one definition left, on the node that keeps it."""

from __future__ import annotations

import signal

import hypervisor
from check import ask, eventually, expect, needs
from chores import shown
from guests import await_boot, expect_no_twins, hosts, start_guarded, virsh
from laboratory import Lab

SAVED = "/var/lib/libvirt/inquest/undefined"


def defining(lab: Lab, guest: str) -> list[str]:
    return [node for node in ("n1", "n2", "n3") if virsh(lab, node, "domstate", guest).code == 0]


def restart_on(lab: Lab, guest: str, node: str) -> None:
    eventually(lambda: node in shown(lab, "n1", guest)["fits"], f"{node} takes VMs")
    lab.must("n1", "inquest", "vm", "stop", guest)
    lab.must("n1", "inquest", "vm", "move", guest, node, "--restart")


@needs(nodes=3, vms=1, members="ledger", bound=400.0)
def test_unguard_removes_the_other_definitions_also_on_a_node_that_is_away(lab: Lab) -> None:
    start_guarded(lab, "n1", "vm1")
    restart_on(lab, "vm1", "n2")
    restart_on(lab, "vm1", "n3")
    expect(defining(lab, "vm1") == ["n1", "n2", "n3"], "each node that has run it defines it")
    refused = lab.run("n3", "inquest", "vm", "unguard", "vm1", "--keep-on", "n1")
    expect(refused.code == 1 and "vm1 runs on n3" in refused.err, f"{refused}")

    hypervisor.send(lab.record(), "n2", "inquest-guardd", signal.SIGSTOP)
    said = lab.must("n3", "inquest", "vm", "unguard", "vm1").out
    expect("n3 keeps the definition of vm1" in said and "Not done yet on n2" in said, said)
    expect(defining(lab, "vm1") == ["n2", "n3"], f"n1's is gone: {defining(lab, 'vm1')}")
    expect(virsh(lab, "n2", "start", "vm1").code != 0, "the hook of n2 refuses its copy")
    doctor = lab.run("n1", "inquest", "--json", "doctor").out
    expect("n2 may still define or run a copy" in doctor, doctor)
    hypervisor.send(lab.record(), "n2", "inquest-guardd", signal.SIGCONT)
    eventually(lambda: not ask(lab, "n1", "vm", "list")["unguarded"], "n2 catches up")
    expect(defining(lab, "vm1") == ["n3"], f"one is left: {defining(lab, 'vm1')}")
    for node in ("n1", "n2"):
        saved = lab.must(node, "sh", "-c", f"cat {SAVED}/vm1.*/domain.xml").out
        expect("<name>vm1</name>" in saved, f"{node} has saved its XML")
    expect(hosts(lab, "vm1") == ["n3"], "it runs on")
    expect_no_twins(lab)


@needs(nodes=3, vms=1, members="ledger")
def test_unguard_gives_a_stopped_vm_to_a_node_that_never_ran_it(lab: Lab) -> None:
    start_guarded(lab, "n1", "vm1")
    lab.must("n1", "inquest", "vm", "stop", "vm1")
    said = ask(lab, "n1", "vm", "unguard", "vm1", "--keep-on", "n2")
    expect(said == {"unguarded": "vm1", "keeper": "n2", "pending": []}, f"{said}")
    expect(defining(lab, "vm1") == ["n2"], f"only n2 defines it: {defining(lab, 'vm1')}")
    started = virsh(lab, "n2", "start", "vm1")
    expect(started.code == 0, f"and starts it at once: {started.err}")
    await_boot(lab, "vm1", 2)
