"""How soon a node is switched off: from the committed beginning of an attempt to the agent's first
instruction, and from the loss of a node until all know that its BMC has switched it off.

For the first a person's wish is fulfilled again and again by an agent that only notes the time and
fails, so that nobody loses their power. The second is the real fence_ipmilan against a simulated
BMC whose chassis takes the lab's node away.
"""

from __future__ import annotations

import random
import time
from collections.abc import Callable
from pathlib import Path as FilePath

import fencing
from check import await_all, eventually
from cluster import Asking, agreed_coordinator
from figures import AtMost, BenchError, Figure, Report, Spread
from laboratory import Lab
from loss import await_alive
from pair import LAB
from plan import Plan
from watchdog import inside
from watching import Follower, wait_until

NODES = 3
PATHS = 2
WISHES, WISHES_QUICK = 200, 20
LOSSES, LOSSES_QUICK = 10, 2
#: seconds that the BMC needs from its order until the power is gone
BMC_SECONDS = 3.0
BEGUN_BOUND = 20.0
FENCED_BOUND = 120.0
EXEC_P50_MS, EXEC_P99_MS = 5.0, 50.0
FENCED_SECONDS = {"fast": 5.0, "default": 15.0}


def parts(report: Report, binaries: str, quick: bool) -> dict[str, Callable[[], None]]:
    report.remarks.append(f"the BMC needs {BMC_SECONDS:g} s from its order until the power is gone")
    wishes = WISHES_QUICK if quick else WISHES
    losses = LOSSES_QUICK if quick else LOSSES
    return {
        "exec": lambda: measure_exec(report, binaries, wishes),
        **{
            profile: lambda profile=profile: measure_losses(report, binaries, profile, losses)
            for profile in FENCED_SECONDS
        },
    }


# -- from the entry to the agent


def measure_exec(report: Report, binaries: str, count: int) -> None:
    lab = Lab(LAB)
    lab.down()
    try:
        lab.up(Plan(nodes=NODES, paths=PATHS, members="ledger", binaries=binaries))
        names = lab.record().plan.node_names()
        followers = {node: Follower(lab, node) for node in names}
        await_alive(followers)
        for node in names:
            start_with_canary(lab, node)
        leading = agreed_coordinator(lab, names)
        victim = next(node for node in names if node != leading)
        asking = Asking(lab, leading)
        asking.commit({"kind": "fence-device", "name": "canary", "agent": "fence_canary",
                       "proves": "power", "options": {}, "plugs": {victim: "1"}, "secrets": "",
                       "run_by": [leading], "timeout_ns": 20_000_000_000})
        asking.commit({"kind": "fence-plan", "node": victim, "levels": ["canary"], "delay_ns": 0,
                       "priority": 0, "fate": ""})
        taken = [one_wish(lab, followers[leading], asking, victim) for _ in range(count)]
    finally:
        lab.down()
    spread = Spread.of(taken)
    name = "attempt committed -> the agent's first instruction"
    for share, limit in (("p50", EXEC_P50_MS), ("p99", EXEC_P99_MS)):
        report.add(Figure(name, "ms", spread, target=AtMost(limit, share=share)))
        name = "  the same, at worst"


def start_with_canary(lab: Lab, node: str) -> None:
    lab.must(
        node,
        *("sh", "-c"),
        "mkdir -p /run/agents && cp /run/lab/bin/inquest-bench-canary /run/agents/fence_canary && "
        "chmod 755 /run/agents/fence_canary && touch /var/log/canary && "
        "(setsid inquest-fenced --agents /run/agents </dev/null >>/var/log/fenced.log 2>&1 &) && "
        "for i in $(seq 600); do [ -S /run/inquest/fenced.sock ] && exit 0; sleep 0.1; done; "
        "exit 1",
    )


def one_wish(lab: Lab, follower: Follower, asking: Asking, victim: str) -> float:
    """Milliseconds. The wish has come to nothing when this ends, and the node is as before."""
    notes = FilePath(inside(lab, follower.node, "/var/log/canary"))
    before = len(notes.read_text().split())
    since = time.time()
    asking.commit({"kind": "switch-off", "node": victim, "person": "bench"})

    def told(begins: str) -> list[float]:
        follower.read()
        found = follower.since(since - 1.0, "agreed", "accepted")
        return [one.at for one in found if one.at > since and one.reason.startswith(begins)]

    wait_until(lambda: told(f"acquitted {victim}"), BEGUN_BOUND, "the wish comes to nothing")
    noted = notes.read_text().split()
    begun = told(f"attempt 1 to switch {victim} off begins")
    if len(noted) != before + 1 or len(begun) != 1:
        raise BenchError(f"{len(noted) - before} runs of the agent for {len(begun)} attempts")
    time.sleep(random.uniform(0, 0.1))
    return 1000 * (float(noted[-1]) - begun[0])


# -- from the loss to the receipt


def measure_losses(report: Report, binaries: str, profile: str, count: int) -> None:
    lab = Lab(LAB)
    lab.down()
    try:
        # The last one is no member: on it are the BMCs.
        lab.up(Plan(nodes=NODES + 1, paths=PATHS, members="nobody", profile=profile,
                    binaries=binaries))
        with fencing.bmcs(lab, off_takes=BMC_SECONDS) as machines:
            fencing.make_fenced_cluster(lab, machines, '["{}"]')
            names = fencing.members(lab)
            await_all(lab, "alive", names)
            # Each loss is of a living node: the limit of `inquest setup` would hold the second.
            Asking(lab, names[0]).commit(
                {"kind": "storm-guard", "limit": 32, "window_ns": 1_000_000_000}
            )
            taken = [one_loss(lab, machines, names) for _ in range(count)]
    finally:
        lab.down()
    report.add(
        Figure(
            f"a node's networks cut -> switched off, known to all, {profile}",
            "s",
            Spread.of(taken),
            target=AtMost(FENCED_SECONDS[profile], share="p50"),
            note=f"{count} losses, fence_ipmilan against ipmi_sim",
        )
    )


def one_loss(lab: Lab, machines: dict, names: list[str]) -> float:
    victim = random.choice(names)
    fencing.make_owner(lab, victim)
    await_all(lab, "alive", names)
    followers = [Follower(lab, node) for node in names if node != victim]
    time.sleep(random.uniform(0, 0.3))
    since = time.time()
    for path in lab.record().plan.path_list():
        lab.cut(victim, path.name)

    def fenced() -> list[float]:
        found = []
        for follower in followers:
            follower.read()
            told = follower.since(since, "verdict", "fenced", victim)
            found += [min(one.at for one in told)] if told else []
        return found

    wait_until(lambda: len(fenced()) == len(followers), FENCED_BOUND, f"{victim} is fenced")
    took = max(fenced()) - since
    for follower in followers:
        follower.close()
    machines[victim].power = True
    lab.heal_all()
    lab.start(victim)
    fencing.start_fenced(lab, victim)
    await_all(lab, "alive", names)
    eventually(lambda: not condemned_anywhere(lab, names), "its boot is agreed on")
    time.sleep(1)
    return took


def condemned_anywhere(lab: Lab, names: list[str]) -> bool:
    return any(
        peer["condemned"] for node in names for peer in Asking(lab, node).ask("status")["peers"]
    )
