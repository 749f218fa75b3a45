"""Inquest and Pacemaker each guard the same guest, in labs of the same kind with the same fence
device. Two of them cannot own one VM, so each has a lab, and their trials take turns."""

from __future__ import annotations

import random
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import guarding
from failover import GUEST
from faults import POWER_OFF
from managers import Manager
from results import Results
from side_by_side import stopped
from ticker import last_tick

AWAY_SECONDS = 8.0
#: A fence that was decided during a fault is carried out within this time after it.
AFTERMATH_SECONDS = 4.0


class Race:
    def __init__(self, managers: list[Manager], results: Results) -> None:
        self.managers = managers
        self.results = results

    def _all(self, work: Callable[[Manager], None]) -> None:
        with ThreadPoolExecutor(len(self.managers)) as pool:
            list(pool.map(work, self.managers))

    def set_up(self) -> None:
        # The short timings of one must not suffer from the start of the others.
        self._all(lambda one: None if one.cluster.tuned else one.set_up())
        self._all(lambda one: one.set_up() if one.cluster.tuned else None)
        tuned = [one for one in self.managers if one.cluster.tuned]
        self.results.settings.update({one.name: one.settings() for one in tuned})

    def cut_power(self) -> None:
        """One trial for each tuned manager, while the others idle."""
        title = "power cut → the guest ticks elsewhere, an instant device"
        row = self.results.row("failover/instant", title, "s")
        time.sleep(1)
        for one in self.managers:
            if one.cluster.tuned:
                time.sleep(random.uniform(0, 0.3))
                is_whole = all(node.running() for node in one.lab.record().nodes.values())
                row.add(one.name, one.fail_over(POWER_OFF)[1] if is_whole else None)
        self._all(Manager.recover)

    def take_networks_away(self) -> None:
        def fault(one: Manager) -> None:
            one.lab.cut(one.host(), "lan-*")
            time.sleep(AWAY_SECONDS)
            one.lab.heal_all()

        title = f"all networks of the guest's host are away for {AWAY_SECONDS:g} s"
        self._count_fences("away", title, fault)

    def freeze_daemon(self) -> None:
        def fault(one: Manager) -> None:
            with stopped(one.daemons(one.host())):
                time.sleep(AWAY_SECONDS)

        title = f"its inquestd or corosync is frozen for {AWAY_SECONDS:g} s"
        self._count_fences("frozen/off", title, fault)

    def _count_fences(self, key: str, title: str, fault: Callable[[Manager], None]) -> None:
        row = self.results.row(key, f"{title}: host or guest lost", "times", True)
        before = [losses(one) for one in self.managers]
        time.sleep(random.uniform(1, 2))
        self._all(fault)
        time.sleep(AFTERMATH_SECONDS)
        self._all(Manager.recover)
        for one, earlier in zip(self.managers, before):
            row.add(one.name, int(losses(one) != earlier))


def losses(manager: Manager) -> tuple[int, int, int]:
    """How often a fence device and a watchdog have ended a node, and the guest has booted."""
    lab = manager.lab.name
    tick = last_tick(lab, GUEST)
    return len(guarding.switched_off(lab)), len(guarding.resets(lab)), tick.boot if tick else 0
