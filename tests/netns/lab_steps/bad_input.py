"""Captures heartbeats, and counts the datagrams that a node refused."""

from __future__ import annotations

import power
from check import ask, expect
from laboratory import Lab

FLOOD = f"{power.TOOLS_INSIDE}/flood.py"


def refused(lab: Lab, node: str) -> dict[str, int]:
    return ask(lab, node, "doctor")["refused"]


def capture(lab: Lab, node: str, file: str) -> None:
    done = lab.run(node, FLOOD, "capture", "eth0", f"/var/log/{file}", "16", timeout=90)
    expect(done.code == 0, f"capture on {node}: {done.err}")
