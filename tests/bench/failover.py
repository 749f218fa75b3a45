"""From the power cut of a node to the first tick of its guest elsewhere, by how the node is proven
off: a device that answers at once, or a BMC that takes three seconds.

The clock starts just before process 1 of the node is killed and stops at the instant at which the
guest's new boot is seen on its disk, which is looked at every two milliseconds.

The kills follow each other at the `fence.limit` of `inquest setup`: a node that its device reports
off is neither held nor counted. The profile `fast` is one of the things that are compared.
"""

from __future__ import annotations

import random
import re
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from check import Failed, await_all, eventually, status, up_nodes
from figures import AtMost, BenchError, Figure, Report, Spread
from guests import hosts, start_guarded
from laboratory import Lab
from pair import LAB
from plan import Plan
from ticker import Tick, last_tick, twins

GUEST = "vm1"
KILLS = 20
KILLS_QUICK = 3
TICKS_AGAIN_BOUND = 300.0


@dataclass(frozen=True)
class Case:
    """`off_seconds` is how long the device needs to switch a node off."""

    name: str
    profile: str
    off_seconds: float
    target: float
    status_seconds: float = 0.0
    proxmox: bool = False


CASES = {
    "fast": Case("an instant device, fast", "fast", 0.0, 2.0),
    "default": Case("an instant device, default", "default", 0.0, 5.0),
    "witness": Case("a BMC that answers in 0.3 s, default", "default", 0.3, 3.0, 0.3),
    "fast-bmc": Case("a device that takes 3 s, fast", "fast", 3.0, 5.0),
    "default-bmc": Case("a device that takes 3 s, default", "default", 3.0, 8.0),
    # corosync takes 8 s to drop a dead node, and qm one to begin.
    "proxmox": Case(
        "the stand-in for Proxmox VE (whose own HA took 129 s)", "default", 0.3, 12.0, 0.3, True
    ),
}

NAMES = tuple(CASES)


def parts(report: Report, binaries: str, quick: bool) -> dict[str, Callable[[], None]]:
    kills = KILLS_QUICK if quick else KILLS
    return {name: partial(measure, report, binaries, case, kills) for name, case in CASES.items()}


def allow_fences_in_a_row(lab: Lab) -> None:
    """For trials in which no power device reports the node off. With the limit of `inquest setup`
    the cluster holds each such fence that follows another within five minutes."""
    wanted = lab.must("n1", "inquest", "config", "show").out
    wanted = re.sub("^limit = .*", "limit = 32", wanted, flags=re.M)
    wanted = re.sub("^window = .*", 'window = "10s"', wanted, flags=re.M)
    lab.write("n1", "wanted.toml", wanted)
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")


def measure(report: Report, binaries: str, case: Case, kills: int) -> None:
    lab = Lab(LAB)
    lab.down()
    lab.up(
        Plan(
            nodes=3,
            vms=1,
            members="ledger",
            profile=case.profile,
            ipmi=True,
            off_seconds=case.off_seconds,
            status_seconds=case.status_seconds,
            proxmox=case.proxmox,
            binaries=binaries,
        )
    )
    try:
        await_all(lab, "alive")
        start_guarded(lab, "n3", GUEST)
        taken = [one_kill(lab) for _ in range(kills)]
    except Failed as failure:
        raise BenchError(str(failure)) from None
    report.add(
        Figure(
            f"power cut -> its guest ticks elsewhere, {case.name}",
            "s",
            Spread.of(taken),
            target=AtMost(case.target, share="p50"),
            note=f"{kills} kills",
        )
    )


def one_kill(lab: Lab) -> float:
    """Afterwards all is well again."""
    before = last_tick(lab.name, GUEST)
    (node,) = hosts(lab, GUEST)
    time.sleep(random.uniform(0, 0.3))
    since = lab.kill(node)
    took = await_next_boot(lab, before) - since
    lab.start(node)
    await_all(lab, "alive")
    time.sleep(1)
    return took


def await_no_open_order(lab: Lab, node: str) -> None:
    """A node that boots during an order against it takes no VM for a minute."""
    observer = next(one for one in up_nodes(lab) if one != node)

    def is_open() -> bool:
        peer = next(one for one in status(lab, observer)["peers"] if one["name"] == node)
        return "may still act" in (peer["condemned"] or {}).get("fencing", "")

    eventually(lambda: not is_open(), f"the orders against {node} have ended", 120)


def await_next_boot(lab: Lab, before: Tick | None, bound: float = TICKS_AGAIN_BOUND) -> float:
    """The instant of the guest's first tick in a later boot. It looks every 2 ms, and less often in
    a long wait: the result is late by a five-hundredth at most."""

    def ticks_again() -> bool:
        tick = last_tick(lab.name, GUEST)
        return bool(tick and before and tick.boot > before.boot)

    begun = time.monotonic()
    while not ticks_again():
        waited = time.monotonic() - begun
        if waited > bound:
            raise BenchError(f"not within {bound:g} s: {GUEST} ticks elsewhere")
        time.sleep(max(0.002, waited / 500))
    instant = time.time()
    if twins(lab.name, GUEST):
        raise BenchError(f"{GUEST} has run twice at once: {twins(lab.name, GUEST)}")
    return instant
