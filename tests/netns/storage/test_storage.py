"""Storage that fails one node: its guests are paused, people are told, and nobody is fenced."""

from __future__ import annotations

import guarding
from check import await_all, await_verdict, eventually, events, expect, needs, status, stays
from fault_points import Point, admit
from guests import await_boot, expect_no_twins, hosts, start_guarded, ticks
from laboratory import Lab
from ticker import last_tick

OTHERS = {"n1": ["n2", "n3"], "n2": ["n1", "n3"], "n3": ["n1", "n2"]}


def reason(lab: Lab, observer: str, node: str) -> str:
    return next(peer["reason"] for peer in status(lab, observer)["peers"] if peer["name"] == node)


@needs(nodes=3, vms=1, members="ledger", bound=600.0)
def test_a_node_whose_storage_fails_is_degraded(lab: Lab) -> None:
    admit(lab, ["n1", "n2", "n3"])
    start_guarded(lab, "n3", "vm1")
    # From now on it runs as Inquest starts it: who says nothing of errors is paused at one.
    lab.must("n1", "inquest", "vm", "stop", "vm1")
    lab.must("n1", "inquest", "vm", "start", "vm1")
    before = await_boot(lab, "vm1", 2)
    (host,) = hosts(lab, "vm1")
    others = OTHERS[host]

    Point(lab, host, "qemu-system-x86_64", "EIO before read disks").set()
    await_verdict(lab, others, host, "degraded")

    def unaware() -> list[str]:
        """What is said by those who do not say why."""
        said = [reason(lab, other, host) for other in others]
        return [why for why in said if not why.startswith("storage: disk vda of vm1 does not")]

    eventually(lambda: not unaware(), "they say why", seen=unaware)
    # It is tried again and again meanwhile.
    stays(lab, 25.0, unaware, "it is no better and no worse")
    explained = lab.run(others[0], "inquest", "explain", host).out
    expect(f"inquest maintenance on {host}" in explained, f"and what to do: {explained}")
    told = [e for e in events(lab, others[0]) if e["peer"] == host and "storage=" in e["facts"]]
    expect([e["to"] for e in told] == ["degraded"], f"it was told once: {told}")
    expect(not guarding.switched_off(lab.name), "nobody is fenced for it")

    Point(lab, host, "qemu-system-x86_64", "EIO before read no-disk").set()
    await_all(lab, "alive")
    expect(ticks(lab, "vm1"), "the guest goes on")
    expect(last_tick(lab.name, "vm1").nonce == before.nonce, "as it was")

    Point(lab, host, "qemu-system-x86_64", "EIO before read disks").set()
    await_verdict(lab, others, host, "degraded")
    lab.must(others[0], "inquest", "maintenance", "on", host, "--restart")
    await_boot(lab, "vm1", 3)
    expect(hosts(lab, "vm1") != [host], "whoever follows the advice has it run elsewhere")
    expect(not guarding.switched_off(lab.name), "and still nobody is fenced")
    expect_no_twins(lab)
