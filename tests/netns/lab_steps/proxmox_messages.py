"""Installs the notifier for the stand-in for Proxmox VE, and reads what it has sent."""

from __future__ import annotations

import json

import power
import proxmox
from laboratory import Lab

PACKAGING = power.TOOLS.parents[1] / "packaging/proxmox"
PROGRAM = "/usr/sbin/inquest-notify-proxmox"


def install(lab: Lab, node: str) -> None:
    program = (PACKAGING / "inquest-notify-proxmox").read_text()
    lab.must(node, "install", "-m", "755", "/dev/stdin", PROGRAM, text=program)
    lab.must(node, "ln", "-s", f"{proxmox.INSIDE}/Notify.pm", "/etc/perl/PVE")
    folder = proxmox.store(lab.name) / "notification-templates/default"
    folder.mkdir(parents=True, exist_ok=True)
    for template in (PACKAGING / "templates").iterdir():
        (folder / template.name).write_text(template.read_text())


def sent(lab: Lab, node: str) -> list[dict]:
    lines = lab.run(node, "cat", "/var/log/notifications").out.splitlines()
    return [json.loads(line) for line in lines]
