"""The demo's story: real guests of real hypervisors, guarded by three nodes."""

from __future__ import annotations

import datetime
import re
import textwrap
import time

from check import await_all, events
from demo_stage import Stage, Step
from guarding import switched_off
from guests import await_boot, expect_refused, hosts, start_guarded, virsh
from lab_steps.bmc import await_bmc_identities
from laboratory import Lab
from ticker import twins

GUESTS = ("vm1", "vm2")


def whereabouts(lab: Lab) -> str:
    found = {guest: " ".join(hosts(lab, guest)) or "no node" for guest in GUESTS}
    return " and ".join(f"{guest} on {where}" for guest, where in found.items())


def guests_run(lab: Lab, stage: Stage) -> tuple[str, str]:
    stage.tell(
        "Each node has a libvirtd of its own; the disks of two small guests are shared. The guests "
        "write on them ten times a second. They run already, and are guarded now:"
    )
    for node, guest in (("n3", "vm1"), ("n2", "vm2")):
        start_guarded(lab, node, guest)
    stage.command("n1", "inquest", "vm", "list")
    return whereabouts(lab), ""


def switch_dies(lab: Lab, stage: Stage) -> tuple[str, str]:
    stage.tell(
        "The switch of lan-a loses power. That path is now blind: it reaches no peer, so its "
        "silence says nothing about any of them. The heartbeats on lan-b show that every node is "
        "alive, so Inquest reports the fault and does nothing else."
    )
    lab.cut_switch("sw-a")
    time.sleep(5)
    stage.command("n1", "inquest", "status")
    seen = whereabouts(lab)
    lab.heal_switch("sw-a")
    off = [node for _, node in switched_off(lab.name)]
    return f"{seen}; {len(off)} nodes switched off", ""


def times(lab: Lab, since: float, ticked: float) -> str:
    """What had to happen before the guest could run again, by the journal of n1."""
    steps = {
        "n3 is lost": lambda e: e["event"] == "verdict" and (e["peer"], e["to"]) == ("n3", "lost"),
        "a majority condemns it": lambda e: e["reason"].startswith("condemned n3,"),
        "its power is confirmed off": lambda e: e["event"] == "verdict" and e["to"] == "fenced",
        "vm1 has a new owner": lambda e: e["reason"].startswith("vm1 belongs to"),
    }
    told = [(seconds_of(event) - since, event) for event in events(lab, "n1")]
    rows = [
        (next((at for at, event in told if at > 0 and is_it(event)), float("nan")), what)
        for what, is_it in steps.items()
    ]
    return "\n".join(f"  {at:5.1f} s  {what}" for at, what in [*rows, (ticked, "vm1 ticks again")])


def seconds_of(event: dict) -> float:
    return datetime.datetime.fromisoformat(event["time"].replace("Z", "+00:00")).timestamp()


def node_dies(lab: Lab, stage: Stage) -> tuple[str, str]:
    stage.tell(
        "n3 loses power, and vm1 with it. A majority condemns n3: it agrees that n3 has failed and "
        "must be fenced. No node may start vm1 before n3 is proven off. Its BMC gives that "
        "proof at once, because it shows that it is the BMC of n3, and takes the power-off."
    )
    await_all(lab, "alive")
    await_bmc_identities(lab)
    since = lab.kill("n3")
    await_boot(lab, "vm1", 2)
    ticked = time.time() - since
    print(times(lab, since, ticked), flush=True)
    stage.command("n1", "inquest", "vm", "list")
    (host,) = hosts(lab, "vm1")
    both = "never on two" if not twins(lab.name, "vm1") else "ON TWO AT ONCE"
    where = "another node" if host in ("n1", "n2") else host
    return f"vm1 runs on {where}, started once, {both}", f"{ticked:.1f} s after the power cut"


def wrong_node(lab: Lab, stage: Stage) -> tuple[str, str]:
    stage.tell("n3 has power again, and an administrator starts vm1 there by hand:")
    lab.start("n3")
    await_all(lab, "alive")
    expect_refused(lambda: virsh(lab, "n3", "start", "vm1"), hosts(lab, "vm1")[0])
    print(stage.paint("\nn3# virsh start vm1", "1"))
    done = virsh(lab, "n3", "start", "vm1")
    print(textwrap.indent(re.sub(r"internal error: .*status 1:", "...", done.err).strip(), "  "))
    said = "refused" if done.code != 0 else "STARTED"
    where = "one node" if len(hosts(lab, "vm1")) == 1 else whereabouts(lab)
    return f"{said}; vm1 runs on {where}", ""


GUEST_STEPS: list[tuple[str, str, Step]] = [
    ("two guests run on three nodes", "vm1 on n3 and vm2 on n2", guests_run),
    (
        "a switch dies, and nothing happens",
        "vm1 on n3 and vm2 on n2; 0 nodes switched off",
        switch_dies,
    ),
    (
        "a node dies, is fenced, and its guest runs elsewhere",
        "vm1 runs on another node, started once, never on two",
        node_dies,
    ),
    ("a second start on the wrong node is refused", "refused; vm1 runs on one node", wrong_node),
]
