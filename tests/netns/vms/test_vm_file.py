"""`inquest vm apply` and `inquest vm export`."""

from __future__ import annotations

import json
import os
import signal

import power
import proxmox
from check import ask, eventually, expect, expect_one_error, needs
from guests import await_boot, expect_no_twins, hosts, ticks
from lab_steps.vm_file import define_with_a_stale_copy, exported
from laboratory import Lab, Output

EVERY_KEY = """[vm.vm1]
state = "started"
priority = 7
group = "front"
nodes = ["n1", "n2"]
on_isolation = "stop"
max_restarts = "5/2h"
probe = ["192.0.2.80"]
shutdown_timeout = "1500ms"
on_shutdown = "stay-off"
migration_timeout = "5m"
on_storage_loss = "report"
on_network_loss = "migrate"
health = "/bin/true"
health_timeout = "90s"
after = ["vm2"]
after_delay = "1s"
after_timeout = "10m"
prefer = ["n1", "n2"]
failback = "on"
spread = "web"
together = "shop"

[vm.vm2]
state = "started"
"""


def apply(lab: Lab, node: str, text: str, *flags: str, code: int = 0) -> Output:
    done = lab.run(node, "inquest", "vm", "apply", "-", *flags, text=text, timeout=300)
    print(f"{node}: vm apply {' '.join(flags)}\n{done.err}{done.out}")
    expect(done.code == code, f"it exits with {code}: {done}")
    return done


def steps(lab: Lab, node: str, text: str, *flags: str, code: int = 0) -> list[str]:
    result = json.loads(apply(lab, node, text, "--json", *flags, code=code).out)
    expect(result["changed"] == bool(result["changes"]), f"{result}")
    return [f"{step['action']} {step['vm']}" for step in result["changes"]]


@needs(nodes=3, vms=2, members="ledger")
def test_a_leftover_definition_starts_no_second_copy(lab: Lab) -> None:
    define_with_a_stale_copy(lab)
    eventually(lambda: ask(lab, "n1", "vm", "list")["rooms"][1]["unguarded_vms"], "n2 reports it")
    refusal = lab.run("n1", "inquest", "vm", "guard", "vm2")
    expect(refusal.code == 1 and "it runs on n2" in refusal.err, f"n1 refuses: {refusal}")
    lab.must("n2", "inquest", "vm", "guard", "vm2")
    expect(hosts(lab, "vm2") == ["n2"] and await_boot(lab, "vm2", 1), "the guest has gone on")
    for pid in power.program_ids(lab.record(), "n3", "libvirtd"):
        os.kill(pid, signal.SIGKILL)
    apply(lab, "n3", "[vm.vm1]\n[vm.vm2]\n", "--timeout=10s", code=1)


@needs(nodes=3, vms=2, members="ledger", bound=400.0)
def test_one_file_converges_on_all_nodes(lab: Lab) -> None:
    define_with_a_stale_copy(lab)
    boot = await_boot(lab, "vm2", 1)
    eventually(lambda: ask(lab, "n1", "vm", "list")["rooms"][1]["unguarded_vms"], "n2 reports it")
    plan = apply(lab, "n1", EVERY_KEY, "--check", code=3).out
    expect("may run on n2" in plan, f"n1 trusts no stopped copy: {plan}")
    expect("+[vm.vm2]" in apply(lab, "n2", EVERY_KEY, "--check", code=3).out, "a diff")
    wrong = apply(lab, "n2", "[vm.vm2]\n[vm.vm1]\nnodes = ['n9']", code=1)
    expect_one_error(wrong.err, "standard input:3: vm.vm1.nodes")
    expect(exported(lab) == "[vm]\n", "nothing is guarded so far")

    expect(steps(lab, "n2", EVERY_KEY, code=3) == ["guard vm2"], "n2 guards its own")
    expect(steps(lab, "n1", EVERY_KEY) == ["guard vm1", "start vm1"], "n1 too")
    expect(exported(lab, "--with-state") == EVERY_KEY, exported(lab, "--with-state"))
    for node in ("n1", "n2", "n3"):
        expect(not steps(lab, node, EVERY_KEY) + steps(lab, node, exported(lab)), "it is settled")

    reverse = '[vm.vm1]\nstate = "stopped"\n\n[vm.vm2]\nstate = "started"\nafter = ["vm1"]\n'
    expect("-priority = 7" in apply(lab, "n3", reverse).out, "an omitted key is reset")
    expect(exported(lab, "--with-state") == reverse and not hosts(lab, "vm1"), exported(lab))

    expect_one_error(apply(lab, "n2", "", "--prune", code=1).err, "is empty")
    expect_one_error(apply(lab, "n2", "[vm.vm1]", code=1).err, "--prune")
    expect(not steps(lab, "n2", "[vm.vm1]", "--keep-unlisted"), "vm2 stays")
    expect(steps(lab, "n1", "[vm]", "--prune", code=3) == ["unguard vm1"], "vm2 is left to n2")
    expect(steps(lab, "n2", "[vm]", "--prune") == ["unguard vm2"], "n2 unguards it")
    expect(ticks(lab, "vm2", 30) and await_boot(lab, "vm2", 1).nonce == boot.nonce, "it ran on")
    expect_no_twins(lab)


@needs(nodes=3, vms=2, proxmox=True, members="ledger", slow=True, bound=400.0)
def test_a_vm_and_a_container_of_proxmox(lab: Lab) -> None:
    proxmox.make_container(lab.name, "vm2")
    proxmox.place(lab.name, "vm1", "n1")
    proxmox.place(lab.name, "vm2", "n2")
    lab.must("n2", "pct", "start", "102")
    expect_one_error(apply(lab, "n1", "[vm.999]", code=1).err, "has no guest 999")
    expect_one_error(apply(lab, "n1", "[vm.101]\n[vm.vm1]", code=1).err, "guest 101 again")
    text = "[vm.vm1]\nstate = 'started'\nafter = ['vm2']\n[vm.102]\n"
    expect("it is on n2" in apply(lab, "n1", text, code=3).out, "it names the node")
    expect(steps(lab, "n2", text) == ["guard 102", "change 101", "start 101"], "n2 completes it")
    expect(exported(lab) == '[vm.101]  # vm1\nafter = ["102"]\n\n[vm.102]  # vm2\n', exported(lab))
    expect(not steps(lab, "n3", text) + steps(lab, "n3", exported(lab)), "it is settled")
    expect(steps(lab, "n2", "[vm.101]", "--prune") == ["change 101", "unguard 102"], "one leaves")
    expect(ticks(lab, "vm2", 30), "the container runs on")
    expect_no_twins(lab)
