"""From the power cut of a node to the first tick of its guest elsewhere, by how the node is proven
off: a device that answers at once, a BMC that takes three seconds, or its own watchdog.

The clock starts just before process 1 of the node is killed and stops at the instant at which the
guest's new boot is seen on its disk, which is looked at every two milliseconds.

The kills follow each other at the `fence.limit` of `inquest setup`: a node that its device reports
off is neither held nor counted. The profile `fast` is one of the things that are compared.
"""

from __future__ import annotations

import random
import re
import time
import tomllib
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from check import Failed, await_all
from figures import AtMost, BenchError, Figure, Report, Spread
from guests import hosts, start_guarded
from laboratory import Lab
from pair import LAB
from plan import Plan, seconds
from ticker import Tick, last_tick, twins
from watching import wait_until

GUEST = "vm1"
WATCHDOG = "watchdog"
KILLS = 20
KILLS_QUICK = 3
# The watchdog's time is agreed, and the same each time.
KILLS_BY_WATCHDOG = 3
TICKS_AGAIN_BOUND = 300.0
# The guest's way from the receipt to its first tick.
START_SECONDS = 2.0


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

NAMES = (*CASES, WATCHDOG)


def parts(report: Report, binaries: str, quick: bool) -> dict[str, Callable[[], None]]:
    kills = KILLS_QUICK if quick else KILLS
    by_device = {
        name: partial(measure, report, binaries, case, kills) for name, case in CASES.items()
    }
    alone = Case("its watchdog alone, default", "default", 0.0, 0.0)
    by_watchdog = partial(measure, report, binaries, alone, KILLS_BY_WATCHDOG, rely_on_watchdogs)
    return {**by_device, WATCHDOG: by_watchdog}


def rely_on_watchdogs(lab: Lab) -> float:
    """From now on no device switches a node off. Result: seconds until its guests are back."""
    shown = lab.must("n1", "inquest", "config", "show").out
    lab.write("n1", "wanted.toml", shown.replace('["strip"]', '["self"]'))
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")
    timing = tomllib.loads(shown)["timing"]
    agreed = (seconds(timing[name]) for name in ("lease", "watchdog"))
    return sum(agreed) + START_SECONDS


def allow_fences_in_a_row(lab: Lab) -> None:
    """For trials in which no power device reports the node off. With the limit of `inquest setup`
    the cluster holds each such fence that follows another within five minutes."""
    wanted = lab.must("n1", "inquest", "config", "show").out
    wanted = re.sub("^limit = .*", "limit = 32", wanted, flags=re.M)
    wanted = re.sub("^window = .*", 'window = "10s"', wanted, flags=re.M)
    lab.write("n1", "wanted.toml", wanted)
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")


def measure(
    report: Report,
    binaries: str,
    case: Case,
    kills: int,
    prepare: Callable[[Lab], float] | None = None,
) -> None:
    """`prepare` may change how a node is proven off, and returns the target that goes with it."""
    lab = Lab(LAB)
    lab.down()
    lab.up(
        Plan(
            nodes=3,
            vms=1,
            members="ledger",
            profile=case.profile,
            off_seconds=case.off_seconds,
            status_seconds=case.status_seconds,
            proxmox=case.proxmox,
            binaries=binaries,
        )
    )
    try:
        await_all(lab, "alive")
        start_guarded(lab, "n3", GUEST)
        target = prepare(lab) if prepare else case.target
        taken = [one_kill(lab) for _ in range(kills)]
    except Failed as failure:
        raise BenchError(str(failure)) from None
    report.add(
        Figure(
            f"power cut -> its guest ticks elsewhere, {case.name}",
            "s",
            Spread.of(taken),
            target=AtMost(target, share="p50"),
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


def await_next_boot(lab: Lab, before: Tick | None) -> float:
    """The instant of the guest's first tick in a later boot."""

    def ticks_again() -> bool:
        tick = last_tick(lab.name, GUEST)
        return bool(tick and before and tick.boot > before.boot)

    wait_until(ticks_again, TICKS_AGAIN_BOUND, f"{GUEST} ticks elsewhere", pause=0.002)
    instant = time.time()
    if twins(lab.name, GUEST):
        raise BenchError(f"{GUEST} has run twice at once: {twins(lab.name, GUEST)}")
    return instant
