"""Made-up histories for the tests of the judges."""

from __future__ import annotations

import math
from dataclasses import replace
from typing import Any

from torture_history import Answer, By, Claim, Fault, History, Look, PowerLoss, Settings
from torture_judges import judge

SETTINGS = Settings(
    condemn_after=10,
    boot_grace=30,
    lease=30,
    restart_grace=3,
    watchdog=60,
    device_timeout=60,
    fence_limit=1,
    fence_window=300,
    restart_window=60,
    feed_limit=20,
    storage_timeout=20,
    health_timeout=15,
    after_timeout=40,
)
LENGTH = 600


def history_of(*boots: tuple[str, float, float]) -> History:
    """vm1 ticks on each host from one second to the other, in a boot of its own."""
    looks, boot, count = [], 0, 0
    for second in range(LENGTH):
        host = ""
        for number, (node, begin, end) in enumerate(boots, start=1):
            if begin <= second <= end:
                boot, count, host = number, 1 + int(10 * (second - begin)), node
        looks.append(Look(second, boot, count, host, (host,) if host else ()))
    return History(SETTINGS, ["n1", "n2", "n3"], ["sw-a", "sw-b"], {"vm1": looks})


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
