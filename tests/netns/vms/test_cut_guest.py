"""A guest that has lost its storage and its cluster stands still, and survives a switch's reboot."""

from __future__ import annotations

import re
from typing import Any

import ceph_fencing
import hypervisor
from check import eventually, expect, needs, stays
from guests import expect_no_twins, hosts, start_guarded, ticks
from laboratory import Lab
from ticker import last_tick

ON_CEPH: dict[str, Any] = {"nodes": 3, "paths": 1, "vms": 1, "members": "ledger", "ceph": "apart"}


def state_on(lab: Lab, node: str) -> str:
    return hypervisor.virsh(lab.record(), node, "domstate", "vm1").stdout.strip()


def with_long_lease(lab: Lab) -> None:
    ceph_fencing.fence_by(lab, "ceph", "self")
    agreed = lab.must("n1", "inquest", "config", "show").out
    lab.write("n1", "long.toml", re.sub("(?m)^lease = .*", 'lease = "4m"', agreed))
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/long.toml")


@needs(**ON_CEPH, bound=600)
def test_it_survives_a_switch_and_stands_still_beside_a_successor(lab: Lab) -> None:
    with_long_lease(lab)
    start_guarded(lab, "n1", "vm1")
    for node in ("n1", "n2", "n3"):
        lab.cut(node, "lan-*")
    eventually(lambda: state_on(lab, "n1") == "paused", "it is paused while the switch is away")
    stays(lab, 15, lambda: state_on(lab, "n1") != "paused", "and stays so")
    lab.heal_all()
    eventually(lambda: ticks(lab, "vm1"), "it writes again", 120)
    tick = last_tick(lab.name, "vm1")
    expect(tick and tick.boot == 1 and hosts(lab, "vm1") == ["n1"], f"with its memory: {tick}")

    lab.cut("n1", "lan-*")
    eventually(lambda: set(hosts(lab, "vm1")) - {"n1"}, "a successor starts", 120)
    stays(lab, 15, lambda: state_on(lab, "n1") != "paused", "the old guest stands still")
    lab.heal_all()
    eventually(lambda: "n1" not in hosts(lab, "vm1"), "and is ended once n1 learns of its loss")
    expect_no_twins(lab)
