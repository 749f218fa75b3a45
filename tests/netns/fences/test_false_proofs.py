"""A device whose "off" proves nothing is refused. Where an older version agreed on one, the
cluster keeps running, shows the device as not ready, and takes no receipt from it."""

from __future__ import annotations

import json
from pathlib import Path

from agreed import ask_daemon
from check import await_all, eventually, expect, needs
from fenced import Fenced, call, device
from fencing import make_owner, start_fenced
from lab_steps.condemnations import agreed, condemned, cut_off
from lab_steps.fence_agents import SOUND, checked, says
from laboratory import Lab

NODES = ["n1", "n2", "n3"]


def commit(lab: Lab, change: dict) -> None:
    request = ask_daemon(lab, "n1", "ask", change=change)["request"]

    def handling() -> dict:
        return ask_daemon(lab, "n1", "handling", request=request)

    eventually(lambda: handling()["stage"] != "waiting", f"the ledger handles {change}")
    expect(handling()["outcome"] == "accepted", f"the ledger takes {change}: {handling()}")


def agree_unchecked(lab: Lab, node: str, agent: str, **options: str) -> None:
    """Gives the node a device as an older `inquest config push` did."""
    name = f"for-{node}"
    described = {
        "kind": "fence-device", "name": name, "agent": agent, "proves": "power",
        "options": options, "plugs": {}, "secrets": "", "run_by": [], "timeout_ns": 20 * 10**9,
    }
    plan = {
        "kind": "fence-plan", "node": node, "levels": [name], "delay_ns": 0, "priority": 0,
        "fate": "",
    }
    commit(lab, described)
    commit(lab, plan)


def await_not_ready(lab: Lab, reason: str) -> None:
    def shown() -> str:
        return " ".join(lab.run("n1", "inquest", "fence", "status").out.split())

    eventually(lambda: "NOT READY" in shown() and reason in shown(), reason, seen=shown)


@needs(nodes=3, members="ledger", bound=300.0)
def test_an_agreed_device_without_proof_yields_no_receipt(lab):
    await_all(lab, "alive", NODES)
    for node in NODES:
        start_fenced(lab, node)
    lab.must("n1", "inquest", "arm", "--anyway")
    make_owner(lab, "n3")
    agree_unchecked(lab, "n1", "fence_ipmilan", ip="127.0.0.1")
    agree_unchecked(lab, "n2", "fence_redfish", ip="127.0.0.1")
    agree_unchecked(lab, "n3", "fence_dummy", status_file="/run/inquest/dummy")
    cut_off(lab, "n3")
    ends = ("switched n3", "failed to fence n3")
    eventually(lambda: any(end in " ".join(agreed(lab, "n1")) for end in ends), "an attempt ends")
    stands = condemned(lab, "n1", "n3")
    expect(stands and not stands["receipt"], f"n3 runs, and has no receipt: {stands}")
    await_not_ready(lab, "fence_dummy proves nothing")
    await_not_ready(lab, "for-n1 switches n1 at the same address")
    armed = lab.run("n1", "inquest", "arm")
    expect(armed.code == 1 and "could not switch" in armed.err, f"arm refuses: {armed}")
    checked = lab.run("n1", "inquest", "config", "check")
    expect(checked.code == 3 and "proves nothing" in checked.out, f"the check warns: {checked}")

    edit = "inquest config show | sed s/fence_dummy/fence_sbd/ >/run/inquest/wanted"
    pushed = lab.run("n1", "sh", "-c", f"{edit}; inquest config push /run/inquest/wanted")
    for words in ("nothing is changed", "fence_sbd proves nothing", "at the same address"):
        expect(words in pushed.err, f"a push says {words!r}: {pushed.err}")


@needs(nodes=1, paths=1, bare=True)
def test_fenced_runs_no_agent_for_a_false_proof(lab):
    with Fenced(lab.record().plan.binaries) as fenced:
        line = fenced.line()
        for agent, why in (("fence_sbd", "proves nothing"), ("fence_ipmilan", "ignores its plugs")):
            fenced.agent(agent, SOUND)
            order = call(agent, plug="3")
            says(line.answer(line.send("off", look_first=False, **order)), "failed", why)


@needs(nodes=1, paths=1, bare=True)
def test_the_check_wants_one_address_for_each_machine(lab):
    plugs = {"n3": "192.0.2.103"}
    rows = [
        (checked(device("fence_ipmilan", ip="192.0.2.9"), plugs=plugs), "ignores its plugs"),
        (checked(device("fence_ipmilan")), "`ip` is missing"),
        (checked(device("fence_ipmilan", port_as_ip="1"), plugs=plugs), ""),
        (checked(device("fence_powerman", ip="192.0.2.9"), plugs=plugs), ""),
    ]
    with Fenced(lab.record().plan.binaries) as fenced:
        for one, words in rows:
            _, said = fenced.check([one], agents=Path("/usr/sbin"))
            expect(words in said if words else not json.loads(said)["complaints"], f"{one}: {said}")
        _, said = fenced.check([checked(device("fence_ipmilan"))], agents=Path("/usr/sbin"))
        severities = {one["severity"] for one in json.loads(said)["complaints"]}
        expect(severities == {"warning"}, f"release 0.1 pushed a device without `ip`: {said}")
