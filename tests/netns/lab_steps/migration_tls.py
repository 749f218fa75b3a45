"""Lets the wizard set up live migration over TLS."""

from __future__ import annotations

import hypervisor
import power
from check import expect
from lab_steps.setup import scripted
from laboratory import Lab

OLD_ANSWERS = "watchdog = 'none'\ntiming = 'default'\n"
# Without the tunnel, the memory would arrive unencrypted on these ports.
NO_PLAIN_STREAM = """
add table inet plain
add chain inet plain in { type filter hook input priority 0; }
add rule inet plain in tcp dport 49152-49215 tcp flags == syn reject
"""


def wizard(lab: Lab, node: str, more: str = "live_migration = true") -> str:
    said = scripted(lab, node, OLD_ANSWERS + more)
    expect(said.code == 0, f"the wizard ends well: {said}")
    return " ".join(said.out.split())


def set_up(lab: Lab, node: str) -> None:
    wizard(lab, node)
    start_services(lab, node)


def start_services(lab: Lab, node: str) -> None:
    """What systemd does on a real host."""
    hypervisor.end(lab.record(), node)
    hypervisor.start(lab.record(), node, "--listen")
    power.launch(lab.record(), node, "inquest-migration", "/var/log/inquest-migration.log")
    lab.must(node, "nft", NO_PLAIN_STREAM)
