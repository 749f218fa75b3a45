"""From a fault of a living host or of its guest until the guest works again, with the default
timeouts and the recovery policy that `inquest setup` proposes. Each trial has a lab of its own."""

from __future__ import annotations

import random
import signal
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

import hypervisor
from check import Failed, await_all, eventually
from failover import GUEST, await_next_boot
from figures import AtMost, BenchError, Figure, Report, Spread
from guests import await_boot, hosts, start_guarded, ticks
from laboratory import Lab
from pair import LAB
from plan import Plan
from service_lab import guard_on_share, on_switch, set_recovery, start_on_bridge
from ticker import last_tick

TRIALS = 3
POLICY = 'on_storage_loss = "recover"\non_network_loss = "recover"'
#: The other nodes need a few reads, and the guest one good health check.
SETTLE_SECONDS = 10


def lose_storage(sign: int, lab: Lab) -> float:
    guard_on_share(lab, "n1", GUEST)
    settle()
    before, since = last_tick(lab.name, GUEST), time.time()
    hypervisor.send(lab.record(), "n1", "bindfs", sign)
    return await_next_boot(lab, before) - since


def lose_uplink(lab: Lab) -> float:
    start_on_bridge(lab)
    settle()
    since = time.time()
    on_switch(lab, "link set to-n1 down")
    eventually(
        lambda: hosts(lab, GUEST) in (["n2"], ["n3"]) and ticks(lab, GUEST), "it runs elsewhere"
    )
    took = time.time() - since
    await_boot(lab, GUEST, 1)
    return took


def fail_health_check(lab: Lab) -> float:
    lab.write("n1", "check", "#!/bin/sh\ntest ! -e /run/is-down\n")
    lab.must("n1", "chmod", "755", "/etc/inquest/check")
    start_guarded(lab, "n1", GUEST, "--health", "/etc/inquest/check")
    settle()
    before, since = last_tick(lab.name, GUEST), time.time()
    lab.must("n1", "touch", "/run/is-down")
    return await_next_boot(lab, before) - since


def settle() -> None:
    time.sleep(SETTLE_SECONDS + 2 * random.random())


@dataclass(frozen=True)
class Case:
    name: str
    trial: Callable[[Lab], float]
    target: float  # seconds, for the median


CASES = {
    "storage-fails": Case("its storage fails", partial(lose_storage, signal.SIGKILL), 70.0),
    "storage-hangs": Case("its storage hangs", partial(lose_storage, signal.SIGSTOP), 70.0),
    "uplink": Case("its uplink is lost", lose_uplink, 12.0),
    "health": Case("its health check fails", fail_health_check, 70.0),
}
NAMES = tuple(CASES)


def parts(report: Report, binaries: str, quick: bool) -> dict[str, Callable[[], None]]:
    trials = 1 if quick else TRIALS
    return {name: partial(measure, report, binaries, case, trials) for name, case in CASES.items()}


def one_trial(binaries: str, case: Case) -> float:
    lab = Lab(LAB)
    lab.down()
    lab.up(Plan(nodes=3, vms=1, members="ledger", live_moves=True, binaries=binaries))
    try:
        await_all(lab, "alive")
        set_recovery(lab, POLICY)
        return case.trial(lab)
    except Failed as failure:
        raise BenchError(str(failure)) from None


def measure(report: Report, binaries: str, case: Case, trials: int) -> None:
    taken = [one_trial(binaries, case) for _ in range(trials)]
    title, target = f"{case.name} -> the guest works again", AtMost(case.target, share="p50")
    report.add(Figure(title, "s", Spread.of(taken), target=target, note=f"{trials} trials"))
