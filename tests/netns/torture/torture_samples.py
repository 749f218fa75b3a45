"""Made-up histories for the tests of the judges."""

from __future__ import annotations

import math
from dataclasses import replace
from typing import Any

from torture_history import Answer, By, Claim, Fault, History, Kind, Look, PowerLoss, Settings
from torture_judges import judge

SETTINGS = Settings(
    condemn_after=10,
    boot_grace=30,
    lease=30,
    restart_grace=3,
    watchdog=60,
    device_timeout=60,
    levels_take=65,
    fence_limit=1,
    fence_window=300,
    restart_window=60,
    feed_limit=20,
    storage_timeout=20,
    health_timeout=15,
    after_timeout=40,
)
LENGTH = 600
NODES = ("n1", "n2", "n3")


def history_of(*boots: tuple[str, float, float]) -> History:
    """vm1 ticks on each host from one second to the other, in a boot of its own."""
    looks, boot, count = [], 0, 0
    for second in range(LENGTH):
        host = ""
        for number, (node, begin, end) in enumerate(boots, start=1):
            if begin <= second <= end:
                boot, count, host = number, 1 + int(10 * (second - begin)), node
        looks.append(Look(second, boot, count, host, (host,) if host else ()))
    passes = [(begin + 1, "vm1", node) for node, begin, _ in boots]
    return History(SETTINGS, [*NODES], ["sw-a", "sw-b"], {"vm1": looks}, passes=passes)


def failover(took: float) -> History:
    """vm1 ends on n1 at 100 s, and runs on n2 so much later."""
    return history_of(("n1", 0, 100), ("n2", 100 + took, math.inf))


def power_cut(took: float) -> History:
    return replace(failover(took), power_losses=[PowerLoss(100, "n1", By.TORTURE)])


def answered(history: History, time: float, claim: Claim, **more: Any) -> History:
    answer = replace(Answer(time, time, "n3", (claim,)), **more)
    return replace(history, answers=[*history.answers, answer])


def with_faults(history: History, *faults: Fault) -> History:
    return replace(history, faults=[*history.faults, *faults])


def broken(history: History) -> list[str]:
    return [violation.partition(":")[0] for violation in judge(history).violations]


def on_share(history: History) -> History:
    history.looks["vm1"] = [replace(look, uses_share=True) for look in history.looks["vm1"]]
    return history


def with_qemu(history: History, begin: int, end: int) -> History:
    """The QEMU of vm1 stays on n1 in this time, although it does not tick."""
    looks = history.looks["vm1"]
    looks[begin:end] = [replace(look, host="n1", copies=("n1",)) for look in looks[begin:end]]
    return history


def restarted(took: int, *faults: Fault) -> History:
    """vm1 stops ticking on n1 at 100 s. Its QEMU ends 2 s before its next boot."""
    return with_faults(on_share(with_qemu(failover(took), 100, 98 + took)), *faults)


def stalled(seconds: int, *faults: Fault) -> History:
    """vm1 stops ticking on n1 at 100 s, and the same boot goes on there."""
    history = history_of(("n1", 0, math.inf))
    history.looks["vm1"] = [
        replace(look, count=look.count - 10 * min(max(int(look.time) - 100, 0), seconds))
        for look in history.looks["vm1"]
    ]
    return with_faults(on_share(history), *faults)


def migrated(*moves: tuple[int, str]) -> History:
    """One boot of vm1 begins on n1, and reaches each node at that second."""
    history = history_of(("n1", 0, math.inf))
    looks = history.looks["vm1"]
    for time, node in moves:
        looks[time:] = [replace(look, host=node, copies=(node,)) for look in looks[time:]]
    return history


def everywhere(kind: Kind, begin: float, end: float) -> list[Fault]:
    return [Fault(kind, node, begin, end) for node in NODES]


def fenced(history: History, *losses: tuple[float, str]) -> History:
    return replace(history, power_losses=[PowerLoss(at, node, By.FENCE) for at, node in losses])


def power_cycled(history: History, at: float, node: str) -> History:
    """The cluster fences the host, and powers it on again."""
    ons = [(at + 25, node)]
    return replace(fenced(history, (at, node)), power_ons=ons, boots=ons)
