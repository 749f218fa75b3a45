"""Compares the guests with what a user of Proxmox VE expects after each habit."""

from __future__ import annotations

import time
from collections import Counter
from dataclasses import dataclass
from enum import Enum

from check import ask, eventually, expect
from ticker import Tick, lost_writes
from week_driver import Driver, Observation

SETTLING_BOUND = 240.0


class Boot(Enum):
    SAME = "run on"
    NEXT = "boot once"
    RESUMED = "resume, or boot once if its QEMU cannot save memory"
    FROM_COPY = "boot from an older copy of its disk"


@dataclass
class Expected:
    nodes: list[str]  # it runs on one of these; empty: it is off
    tick: Tick | None = None  # the last one that was judged
    boot: Boot = Boot.SAME  # since that tick
    is_guarded: bool = True


def is_as_expected(boot: Boot, before: Tick, now: Tick) -> bool:
    if now.nonce == before.nonce:
        return boot in (Boot.SAME, Boot.RESUMED)
    is_next = now.boot == before.boot + 1 and not lost_writes([before, now])
    return boot is Boot.FROM_COPY or (boot is not Boot.SAME and is_next)


class Judge:
    """Each judgement covers all guests, so a habit that harms another guest fails too."""

    def __init__(self, driver: Driver, bound: float = SETTLING_BOUND, pause: float = 0.5) -> None:
        self.driver, self.bound, self.pause = driver, bound, pause
        self.asked_node = driver.nodes[0]
        self.guests: dict[str, Expected] = {}
        self.judgements = 0
        self._known_failures = Counter(driver.failed_tasks())

    def adopt(self, guest: str) -> None:
        """As it is now."""
        seen = self.driver.observe(guest)
        self.guests[guest] = Expected(seen.hosts, seen.tick)

    def settle(self) -> None:
        eventually(
            lambda: not self._differences(), "all is as expected", self.bound, self._differences
        )
        for guest, seen in self._observe_all().items():
            expected = self.guests[guest]
            if expected.tick and seen.tick:
                expect(
                    is_as_expected(expected.boot, expected.tick, seen.tick),
                    f"{guest} was to {expected.boot.value}: {expected.tick}, then {seen.tick}",
                )
            expect(bool(seen.hosts) == bool(expected.nodes), f"{guest} has changed again: {seen}")
            self.guests[guest] = Expected(seen.hosts, seen.tick, is_guarded=expected.is_guarded)
        self.judgements += 1

    def expect_no_failed_task(self) -> None:
        """No habit gives a task a reason to fail."""
        new = Counter(self.driver.failed_tasks()) - self._known_failures
        expect(not new, f"tasks have failed: {list(new)}")

    def _observe_all(self) -> dict[str, Observation]:
        seen = {guest: self.driver.observe(guest) for guest in self.guests}
        for guest, one in seen.items():
            expect(not one.has_run_twice, f"{guest} ran twice")
        return seen

    def _differences(self) -> list[str]:
        before = self._observe_all()
        time.sleep(self.pause)
        listed = {vm["name"]: vm for vm in ask(self.driver, self.asked_node, "vm", "list")["vms"]}
        found = []
        for guest, seen in self._observe_all().items():
            expected, vm = self.guests[guest], listed.pop(guest, None)
            if why := difference(expected, before[guest], seen):
                found.append(f"{guest} {why}")
            shown = vm and (vm["state"], vm["owner"], vm["moving_to"])
            true = ("running", seen.hosts[0], None) if seen.hosts else ("stopped", None, None)
            if shown != (true if expected.is_guarded else None):
                found.append(f"{guest} is on {seen.hosts}, and `vm list` shows {vm}")
        return found + [f"{guest} is guarded, and does not exist" for guest in listed]


def difference(expected: Expected, before: Observation, now: Observation) -> str:
    if not expected.nodes:
        return f"should be off, and is on {now.hosts}" if now.hosts else ""
    if len(now.hosts) != 1 or now.hosts[0] not in expected.nodes:
        return f"should run on one of {expected.nodes}, and is on {now.hosts}"
    if not now.tick or now.tick == before.tick:
        return "does not tick"
    is_old = expected.tick and expected.tick.nonce == now.tick.nonce
    return "has not booted" if is_old and expected.boot in (Boot.NEXT, Boot.FROM_COPY) else ""
