"""Alerts through the notification system of the stand-in for Proxmox VE."""

from __future__ import annotations

import json

import power
import proxmox
from check import await_all, eventually, expect, needs
from laboratory import Lab
from test_setup import scripted

PACKAGING = power.TOOLS.parents[1] / "packaging/proxmox"
PROGRAM = "/usr/sbin/inquest-notify-proxmox"
# What the real one does with the environment: the unit gets only the variables that are named.
SYSTEMD_RUN = """#!/bin/bash
kept=()
while [[ $1 == --* ]]; do
    [[ $1 == --setenv=* ]] && name=${1#*=} && kept+=("$name=${!name}")
    shift
done
exec env -i "${kept[@]}" "$@"
"""


def install(lab: Lab, node: str) -> None:
    program = (PACKAGING / "inquest-notify-proxmox").read_text()
    for place, text in ((PROGRAM, program), ("/usr/sbin/systemd-run", SYSTEMD_RUN)):
        lab.must(node, "install", "-m", "755", "/dev/stdin", place, text=text)
    modules = [f"{proxmox.INSIDE}/{name}.pm" for name in ("Cluster", "Notify")]
    lab.must(node, "ln", "-s", *modules, "/etc/perl/PVE")
    folder = proxmox.store(lab.name) / "notification-templates/default"
    folder.mkdir(parents=True)
    for template in (PACKAGING / "templates").iterdir():
        (folder / template.name).write_text(template.read_text())


def sent(lab: Lab, node: str) -> list[dict]:
    lines = lab.run(node, "cat", "/var/log/notifications").out.splitlines()
    return [json.loads(line) for line in lines]


def alert(lab: Lab, event: str, to: str, facts: str, reason: str) -> dict:
    text = f'peer=n2 {facts} reason="{reason}"'
    parts = {"EVENT": event, "TO": to, "TEXT": text, "REASON": reason, "PEER": "n2"}
    lab.must("n1", "env", *(f"INQUEST_{key}={value}" for key, value in parts.items()), PROGRAM)
    return sent(lab, "n1")[-1]


@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_the_wizard_turns_it_on_and_a_lost_node_is_reported(lab: Lab) -> None:
    install(lab, "n1")
    answers = 'watchdog = "none"\nbmc.address = "none"\n'
    for more, tables in (("", 0), ("notify_proxmox = true\n", 1), ("notify_proxmox = true\n", 1)):
        done = scripted(lab, "n1", answers + more)
        written = lab.must("n1", "cat", "/etc/inquest/node.toml").out
        expect(done.code == 0 and written.count(PROGRAM) == tables, f"{done}: {written}")
    await_all(lab, "alive")
    lab.kill("n3")

    def lost() -> list[dict]:
        return [one for one in sent(lab, "n1") if one["subject"] == "Inquest: n3 is lost"]

    eventually(lost, "n1 reports the loss")
    report = lost()[0]
    fields = {"event": "verdict", "state": "lost", "hostname": "n3", "observer": "n1"}
    expect(report["fields"] == {"type": "inquest", **fields}, f"for matchers: {report}")
    expect(report["severity"] == "error" and "Cluster:  lab" in report["text"], f"{report}")


@needs(nodes=1, vms=1, proxmox=True, members="nobody")
def test_severities_and_odd_text(lab: Lab) -> None:
    install(lab, "n1")
    for event, to, facts, severity, vm in (
        ("vm", "down", "finding=none->down vm=101", "error", "101"),
        ("vm", "none", "finding=down->none vm=101", "notice", "101"),
        ("verdict", "degraded", "verdict=alive->degraded storage=silent", "error", None),
        ("verdict", "degraded", "verdict=degraded->degraded storage=answers", "notice", None),
        ("space", "low", "space=enough->low", "error", None),
        ("leg", "broken", "leg=eth0", "warning", None),
    ):
        report = alert(lab, event, to, facts, "why")
        got = (report["severity"], report["fields"].get("vm"), report["subject"])
        expect(got == (severity, vm, "Inquest: n2: why"), f"{facts}: {report}")

    report = alert(lab, "calls-for-condemnation", "", "votes=2/3", "")
    expect("n2: it is still silent" in report["subject"], f"a sentence, not a log line: {report}")

    odd = "<b>Büro</b> {{peer}} $HOME %n vm=7 storage=answers " + "x" * 200
    report = alert(lab, "leg", "broken", "leg=eth0", odd)
    expect(odd in report["text"] and report["severity"] == "warning", f"text stays text: {report}")
    expect("<b>" not in report["html"] and "&lt;b&gt;Büro" in report["html"], f"escaped: {report}")
    expect("vm" not in report["fields"] and len(report["subject"]) < 130, f"{report}")

    lab.must("n1", PROGRAM, "--test")
    expect(sent(lab, "n1")[-1]["fields"]["event"] == "test", "a person can try the targets")
    expect(lab.run("n1", PROGRAM).code == 2, "without an alert it prints its usage")
