"""Makes the Ceph of a lab a fence device, and looks at its blocklist."""

from __future__ import annotations

import json
import re
from datetime import datetime, timedelta, timezone

import ceph_lab
import ceph_line
import manual
from check import ask, eventually
from laboratory import Lab

BY_HAND = "docs/reference/storage.md#by-hand"
DEVICE = """
[[fence.device]]
name = "ceph"
agent = "fence_ceph"
proves = "storage"
secrets = "ceph"
timeout = "30s"
covers = ["rbd:vms"]
options = {{mon_host = "{monitors}"}}
plugs = {{{plugs}}}
"""


def addresses(lab: Lab, node: str) -> list[str]:
    plan = lab.record().plan
    return [plan.address(node, path) for path in plan.path_list()]


def make_key(lab: Lab) -> str:
    """Of client.inquest, with the caps that the manual names."""
    caps = re.findall('"(allow r,.*)"', manual.commands(BY_HAND)[-1].text)[0]
    made = ceph_line.command(
        lab.name, "auth get-or-create", entity="client.inquest", caps=["mon", caps]
    )
    return str(made[0]["key"])


def wanted(lab: Lab, levels: list[str], device: str = "") -> str:
    """The agreed configuration with the device, and with these levels for every node."""
    plan = lab.record().plan
    device = device or DEVICE.format(
        monitors=",".join(ceph_lab.monitors(plan).values()),
        plugs=", ".join(f'{n} = "{",".join(addresses(lab, n))}"' for n in plan.node_names()),
    )
    shown = lab.must("n1", "inquest", "config", "show").out
    shown = shown.replace('["strip"]', json.dumps(levels))
    return shown.replace("\n[[node]]\n", f"\n{device}\n[[node]]\n", 1)


def fence_by(lab: Lab, *levels: str, run_by: list[str] | None = None) -> None:
    """Only the nodes of `run_by` get the key; by default all."""
    key, nodes = make_key(lab), run_by or lab.record().plan.node_names()
    for node in nodes:
        lab.must(node, "install", "-d", "-m", "0700", "/etc/inquest/fence")
        lab.write(node, "fence/ceph", f"key={key}\n")
    agent = 'agent = "fence_ceph"\n'
    runners = f"run_by = {json.dumps(run_by)}\n" if run_by else ""
    lab.write("n1", "wanted.toml", wanted(lab, list(levels)).replace(agent, agent + runners))
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")
    if any("ceph" in level for level in levels):
        uses = "inquest/client.inquest/uses/"
        eventually(
            lambda: len(ceph_line.command(lab.name, "config-key dump", key=uses)) == len(nodes),
            "each node has asked the new device",
        )
    await_ready(lab)


def await_ready(lab: Lab) -> None:
    """Until every host takes VMs, which it does only once it is unfenced."""

    def rooms() -> list[dict[str, object]]:
        return [one for one in ask(lab, "n1", "capacity")["rooms"] if one["role"] != "witness"]

    eventually(lambda: all(one["ready"] for one in rooms()), "all nodes take VMs", 180, rooms)


def blocked(lab: Lab) -> dict[str, timedelta]:
    """The whole addresses on the blocklist, and the time that each has left."""
    now = datetime.now(timezone.utc)
    return {
        entry.removesuffix(":0/0").strip("[]"): datetime.fromisoformat(end) - now
        for entry, end in ceph_line.command(lab.name, "osd dump")["blocklist"].items()
        if entry.endswith(":0/0")
    }


def block(lab: Lab, address: str, seconds: float = 3600) -> None:
    entry = {"addr": f"{address}:0/0", "expire": float(seconds)}
    ceph_line.command(lab.name, "osd blocklist", "", blocklistop="add", **entry)


def unblock(lab: Lab, address: str) -> None:
    ceph_line.command(lab.name, "osd blocklist", blocklistop="rm", addr=f"{address}:0/0")
