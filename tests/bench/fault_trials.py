"""Measures one cell of the table by fault, in a lab of its own. For Inquest it also records the
forecast before each trial, and the steps after it."""

from __future__ import annotations

import itertools
import os
import random
import signal
import time
from dataclasses import replace

import ceph_failover
import netconsole
import steps
from bench_parts import report
from check import ask, eventually
from failover import GUEST
from faults import DETAILS, KILLED, POWER_AND_BMC, Fault, Trials
from guests import expect_no_twins, hosts
from laboratory import Lab, each
from managers import InquestManager, Manager
from pacemaker import PacemakerManager
from results import Results
from ticker import last_tick
from watching import wait_until


class Cell:
    """Records the trials of one program under one fault."""

    def __init__(self, fault: Fault, program: str, trials: Trials, results: Results) -> None:
        self.fault, self._program, self._trials, self.results = fault, program, trials, results
        self._seconds: list[float] = []
        self._begun = time.monotonic()

    def has_enough(self) -> bool:
        return self._trials.suffice(self.fault, self._seconds, time.monotonic() - self._begun)

    def add(self, key: str, title: str, value: float | None) -> None:
        self.results.row(key, f"{self.fault.title}{title}", "s").add(self._program, value)

    def add_failover(self, took: float) -> None:
        self._seconds.append(took)
        self.add(f"failover/{self.fault.key}", "", took)
        spent = time.monotonic() - self._begun
        report(f"  {self.fault.key}, {self._program}: {took:.1f} s ({spent:.0f} s into the part)")

    def add_details(self, **seconds: float) -> None:
        for key, value in seconds.items():
            self.add(f"{key}/{self.fault.key}", f": {DETAILS[key]}", value)

    def add_steps(self, lab: Lab, guest: str, since: float, took: float) -> None:
        for name, seconds in steps.measure(lab, guest, since, took).items():
            self.add(f"step/{self.fault.key}/{name}", f": {name}", seconds)

    def add_forecast(self, said: list[float | None]) -> None:
        """A "never" counts as discarded."""
        for seconds in said:
            self.add(f"forecast/{self.fault.key}", ": forecast", seconds)


def forecast(manager: Manager, kind: str, victim: str) -> list[float | None]:
    """Of another node, which has probed the victim's BMC. A build before 0.4 gives none."""
    asked = next(node for node in manager.nodes if node != victim)
    if manager.cluster.netconsole:
        # On a real host inquest-netconsole sends this, and the forecast relies on it.
        with netconsole.broadcaster(manager.lab.record(), victim) as send:
            send([netconsole.READY])
    return [
        one["seconds"]
        for node in ask(manager.lab, asked, "capacity").get("forecast", [])
        for one in node["faults"] + node.get("service_faults", [])
        if node["node"] == victim and one["fault"] == kind
    ]


def of_inquest(lab: str, binaries: str, cell: Cell) -> None:
    manager = InquestManager(lab, cell.fault.cluster, binaries)
    manager.set_up()
    if cell.fault.kind == KILLED:
        kill_qemus(manager, cell)
    elif manager.cluster.has_ceph:
        on_ceph(manager, cell)
    else:
        trial = lose_full_host if manager.cluster.guests > 1 else lose_host
        while not cell.has_enough():
            prepare(manager)
            trial(manager, cell)
            if cell.fault.needs_watchdog and not cell.has_enough():
                # The victim's next boot would take no VM for a minute; a new lab is quicker.
                manager.lab.down()
                manager.set_up()


def of_pacemaker(lab: str, binaries: str, cell: Cell) -> None:
    fault, cluster = cell.fault, cell.fault.cluster
    if fault.needs_watchdog:
        # Its quickest set-up for this fault: it asks no BMC first.
        cluster = replace(cluster, levels=("self",))
    manager = PacemakerManager(lab, cluster, binaries)
    manager.set_up()
    cell.results.settings[manager.name] = manager.settings()
    while not cell.has_enough():
        prepare(manager)
        cell.add_failover(manager.fail_over(fault.kind, fault.bound)[1])


def prepare(manager: Manager) -> None:
    manager.recover()
    # A fault hits at any point between two heartbeats, or two tokens.
    time.sleep(1 + random.random())


def lose_host(manager: Manager, cell: Cell) -> None:
    said = forecast(manager, cell.fault.kind, manager.host())
    since, took = manager.fail_over(cell.fault.kind, cell.fault.bound)
    cell.add_failover(took)
    cell.add_forecast(said)
    cell.add_steps(manager.lab, GUEST, since, took)


def boot_of(lab: Lab, guest: str) -> int:
    tick = last_tick(lab.name, guest)
    return tick.boot if tick else 0


def lose_full_host(manager: Manager, cell: Cell) -> None:
    """The row and its steps are those of the last guest."""
    lab, victim, guests = manager.lab, manager.host(), manager.plan.guest_names()
    away = [guest for guest in guests if hosts(lab, guest) != [victim]]
    each(away, lambda guest: ceph_failover.move_back(lab, guest, victim))
    said = forecast(manager, cell.fault.kind, victim)
    boots = {guest: boot_of(lab, guest) for guest in guests}
    others = [node for node in manager.nodes if node != victim]
    work_before = steps.hypervisor_work(lab, others)
    since, took = lab.kill(victim), dict[str, float]()

    def all_write() -> bool:
        for guest in boots.keys() - took.keys():
            if boot_of(lab, guest) > boots[guest]:
                took[guest] = time.time() - since
        return len(took) == len(guests)

    wait_until(all_write, cell.fault.bound, "all guests write again", pause=0.05)
    work = steps.hypervisor_work(lab, others) - work_before
    expect_no_twins(lab)
    first, *_, last = took
    cell.add_failover(took[last])
    assigned, started = steps.last_assigned_and_started(lab, others[0], guests, since)
    cell.add_details(first=took[first], assigned=assigned, started=started, work=work)
    cell.add_forecast(said)
    cell.add_steps(lab, last, since, took[last])


def on_ceph(manager: Manager, cell: Cell) -> None:
    lab = manager.lab
    case = ceph_failover.BMC_GONE if cell.fault.kind == POWER_AND_BMC else ceph_failover.BMC_ANSWERS
    with ceph_failover.under_load(lab.name) as writes:
        for guest, home in itertools.cycle(ceph_failover.HOMES.items()):
            said = forecast(manager, cell.fault.kind, home)
            trial = ceph_failover.one_cut(lab, case, writes, guest)
            cell.add_failover(trial.first_write)
            cell.add_forecast(said)
            cell.add_details(pause=trial.pause)
            cell.add_steps(lab, guest, trial.since, trial.first_write)
            ceph_failover.expect_no_harm(lab, writes)
            if cell.has_enough():
                return
            ceph_failover.bring_back(lab, guest)


def kill_qemus(manager: Manager, cell: Cell) -> None:
    """Each guest only once: the guard pauses before it restarts a VM that has crashed again."""
    lab = manager.lab
    with ceph_failover.under_load(lab.name) as writes:
        time.sleep(5)
        for guest, home in ceph_failover.HOMES.items():
            if cell.has_enough():
                return
            said = forecast(manager, KILLED, home)
            time.sleep(2 + random.random())
            boot, pid = boot_of(lab, guest), steps.qemu_id(lab, guest)
            since, why = time.time(), f"{guest} writes again"
            os.kill(pid, signal.SIGKILL)
            again = eventually(lambda: writes[guest].first_after(boot), why, cell.fault.bound)
            cell.add_failover(again - since)
            cell.add_forecast(said)
            ceph_failover.expect_no_harm(lab, writes)
