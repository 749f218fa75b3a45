"""What the wizard and `doctor` do about the firewall and the nodes of Proxmox VE."""

from __future__ import annotations

from pathlib import Path

import proxmox
from check import await_all, expect, needs, stays
from lab_steps.output import await_words, said
from lab_steps.setup import address, scripted
from laboratory import Lab
from netconsole import READY, broadcaster

ANSWERS = 'bmc.address = "none"\n'
DOCTOR = "inquest doctor --json"
HEARS = "would hear a panic of n2"


def announce(lab: Lab) -> None:
    lab.must("n1", "pve-firewall", "restart")
    with broadcaster(lab.record(), "n2") as send:
        send([READY])


def expect_ssh_and_detours(lab: Lab, rules: Path) -> None:
    def settings_after(answers: str) -> str:
        done = scripted(lab, "n1", f"{ANSWERS}firewall = true\n{answers}\n")
        expect(done.code == 0, f"{done}")
        return lab.must("n1", "inquest", "config", "show").out

    source = f"IN ACCEPT -source {address(lab, 'n2', 1)}"
    expect(f"{source} -p tcp -dport 22 " in rules.read_text(), "migrations may take lan-b")
    rules.write_text(rules.read_text() + "IN ACCEPT -i eth1 -p tcp -dport 3300\n")
    copy = f"{source} -p tcp -dport 3300 "
    expect("detour_over" not in settings_after(""), "a missing key turns nothing on")
    expect(copy not in rules.read_text(), "without detours a rule stays on its interface")
    for answers in ("detours = true", ""):
        expect('detour_over = ["lan-a", "lan-b"]' in settings_after(answers), "both stand in")
        expect(rules.read_text().count(copy) == 1, f"one copy: {rules.read_text()}")
    expect("detour_over" not in settings_after("detours = false"), "a no turns them off")


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_the_wizard_opens_the_firewall_and_doctor_names_a_stranger(lab: Lab) -> None:
    lab.listen_for_panics()
    await_all(lab, "alive")
    rules = proxmox.store(lab.name) / "firewall/cluster.fw"
    rules.parent.mkdir()
    rules.write_text("[OPTIONS]\nenable: 1\n")
    expect("IN ACCEPT" in scripted(lab, "n1", ANSWERS).out, "without a yes it only names the rules")
    announce(lab)
    stays(lab, 1, lambda: HEARS in said(lab, "n1", DOCTOR), "the firewall drops the broadcast")

    for is_first in (True, False):
        done = scripted(lab, "n1", f"{ANSWERS}firewall = true\n")
        expect(done.code == 0 and ("IN ACCEPT" in done.out) == is_first, f"it asks once: {done}")
    announce(lab)
    await_words(lab, "n1", DOCTOR, HEARS)
    expect_ssh_and_detours(lab, rules)

    expect("Proxmox nodes" not in said(lab, "n1", DOCTOR), "all nodes have Inquest")
    nodes = proxmox.store(lab.name) / "corosync.conf"
    stranger = proxmox.NODE.format("n3", 3, "127.0.0.3")
    nodes.write_text(nodes.read_text().replace("nodelist {\n", f"nodelist {{\n{stranger}"))
    await_words(lab, "n1", DOCTOR, "Inquest runs no guests on n3")

    lab.must("n1", "inquest", "invite", "n9", "--address", "lan-a=192.0.2.22", "--expires=1s")
    await_words(lab, "n1", "inquest health", "its invitation has expired")
    await_words(lab, "n1", "cat /etc/inquest/cluster.toml", "192.0.2.22")
    lab.must("n1", *"inquest setup --part member --answers -".split(), text="firewall = true")
    expect("192.0.2.22" not in rules.read_text(), "an address that has never joined gets no rule")

    survey = "PATH=/tmp:$PATH inquest setup --part survey --answers - </dev/null"
    facts = lab.must("n1", "sh", "-c", survey).out
    expect('"has_firewall_rules":true' in facts, "a plan will not ask again")
    broken = "#!/bin/sh\necho ipcc_send_rec failed >&2; exit 1\n"
    lab.must("n1", "sh", "-c", "cat >/tmp/pvesh; chmod +x /tmp/pvesh", text=broken)
    facts = lab.must("n1", "sh", "-c", survey).out
    expect("pvesh fails" in facts and "ipcc_send_rec" in facts, f"it says why: {facts}")
