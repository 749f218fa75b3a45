"""The proof that libvirt asks the hook, and the guarded VMs of a node that loses the hook."""

from __future__ import annotations

import json
import signal

import hypervisor
from check import ask, eventually, expect, needs
from guests import expect_no_twins, hosts, start_guarded, ticks, virsh
from lab_steps.guardd import restart_libvirtd
from laboratory import Lab, Output

HOOK = f"{hypervisor.HOOKS}/inquest"
LIST = "/var/lib/inquest/guarded"


def await_hook(lab: Lab, node: str, state: str, words: str = "") -> None:
    def found() -> list[dict[str, str]]:
        checks = json.loads(lab.run(node, "inquest", "doctor", "--json").out)["checks"]
        return [check for check in checks if check["name"] == "hook"]

    eventually(
        lambda: any(one["state"] == state and words in one["what"] for one in found()),
        f"doctor on {node} says {state}: {words}", seen=found,
    )


@needs(nodes=2, vms=2, members="ledger")
def test_a_libvirtd_that_started_before_the_hook(lab):
    await_hook(lab, "n1", "ok")
    start_guarded(lab, "n1", "vm1")
    lab.must("n1", "mv", HOOK, "/tmp")
    await_hook(lab, "n1", "failed", "is missing")
    restart_libvirtd(lab, "n1")
    lab.must("n1", "mv", "/tmp/inquest", HOOK)
    await_hook(lab, "n1", "failed", "does not ask it")

    expect(hosts(lab, "vm1") == ["n1"] and ticks(lab, "vm1"), "the guest runs on")
    eventually(lambda: "no-hook" in str(ask(lab, "n2", "vm", "list")), "n2 alerts")
    virsh(lab, "n1", "define", "/etc/libvirt/vm2.xml")
    said = lab.run("n1", "inquest", "vm", "guard", "vm2")
    expect(said.code == 1 and "reload libvirtd" in said.err, f"vm guard refuses: {said}")
    virsh(lab, "n1", "destroy", "vm1")
    eventually(lambda: hosts(lab, "vm1") == ["n2"], "its next start is on the other node")

    hypervisor.send(lab.record(), "n1", "libvirtd", signal.SIGHUP)
    await_hook(lab, "n1", "ok")
    lab.must("n1", "inquest", "vm", "guard", "vm2")
    expect_no_twins(lab)


@needs(nodes=2, vms=2, members="ledger")
def test_a_damaged_list_refuses_every_domain(lab: Lab) -> None:
    def ask_hook(guest: str) -> Output:
        asked = f"{HOOK} {guest} prepare begin - </etc/libvirt/{guest}.xml"
        return lab.run("n2", "sh", "-c", asked)

    start_guarded(lab, "n1", "vm1")
    eventually(lambda: "n1 owns it" in ask_hook("vm1").err, "n2 knows that vm1 is guarded")
    eventually(lambda: lab.run("n2", "test", "-s", LIST).code == 0, "and has written it down")
    said = lab.run("n1", "inquest", "vm", "guard", "vm1", "--nodes", "n9")
    expect(said.code != 0 and "is not guarded" not in said.err, f"a change fails: {said}")
    lab.must("n2", "truncate", "--size=0", LIST)
    expect(ask_hook("vm2").code == 0, "a guard that knows the ledger needs no list")
    hypervisor.send(lab.record(), "n2", "inquest-guardd", signal.SIGKILL)
    for guest in ("vm1", "vm2"):
        said = ask_hook(guest)
        expect(said.code == 1 and "is damaged" in said.err, f"{guest} is refused: {said}")
    lab.stop_daemon("n2")
    lab.start("n2")
    eventually(lambda: ask_hook("vm2").code == 0, "inquestd writes the list again")
    expect(ask_hook("vm1").code == 1, "with vm1 in it")
    eventually(lambda: "guarded VMs are restored" in lab.log("n2"), "and logs that")


@needs(nodes=2, vms=2, members="ledger")
def test_guarded_domains_are_undefined_before_a_removal(lab):
    start_guarded(lab, "n1", "vm1")
    virsh(lab, "n1", "define", "/etc/libvirt/vm2.xml")
    said = lab.run("n1", "inquest", "reset-node", "--yes")
    expect("watchdog would reset" in said.err, f"reset-node refuses: {said}")
    undefine = ("inquest-guardd", "--undefine-guarded", "/tmp/kept")
    hypervisor.send(lab.record(), "n1", "inquest-guardd", signal.SIGTERM)
    eventually(lambda: "vm1 runs here" in lab.run("n1", *undefine).err, "it refuses")
    virsh(lab, "n1", "destroy", "vm1")
    lab.must("n1", *undefine)
    expect(virsh(lab, "n1", "list", "--all", "--name").out.split() == ["vm2"], "vm2 stays")
    lab.must("n1", "sh", "-c", "virsh define /tmp/kept/vm1.*/domain.xml && virsh dominfo vm1")


@needs(nodes=2, vms=2, members="ledger")
def test_the_refusal_of_a_clone_names_a_remedy_that_works(lab: Lab) -> None:
    def journal() -> str:
        return lab.must("n1", "cat", "/var/log/inquest-guardd.log").out

    start_guarded(lab, "n1", "vm1")
    eventually(lambda: "vm=vm1 action=" in journal(), "actions name the VM", seen=journal)
    virsh(lab, "n1", "define", "/etc/libvirt/vm2.xml")
    mark = "urn:inquest:guarded --config --key inquest --set <guarded/>"
    expect(virsh(lab, "n1", "metadata", "vm2", *mark.split()).code == 0, "vm2 has the mark of vm1")
    refusal = virsh(lab, "n1", "start", "vm2").err
    expect("if it is a clone" in refusal and "vm2 is guarded" not in refusal, refusal)
    virsh(lab, "n1", *refusal.partition(": virsh ")[2].replace("DOMAIN", "vm2").split())
    expect(virsh(lab, "n1", "start", "vm2").code == 0, "without the mark it starts")
