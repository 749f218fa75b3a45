"""A week of Proxmox habits: every button on guarded VMs and containers, a backup each night, a
reboot of each node and a power cut. No guest may run twice, be down, or boot without a request, and
no task may fail.

The cluster is armed, guards by tag, and runs all guests of the driver.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator

from week_driver import Driver
from week_habits import BACKUP_MODES, Habits

#: A habit, and its arguments. A day chooses each step when the one before has ended.
Step = tuple[Callable[..., None], list[str]]
Day = Callable[[Habits], Iterator[Step]]


def on_each_kind(habits: Habits, *chosen: Callable[[str], None]) -> Iterator[Step]:
    for guest in habits.driver.vms[:1] + habits.driver.containers[:1]:
        yield from ((habit, [guest]) for habit in chosen)


def busiest(habits: Habits, nodes: list[str]) -> str:
    return max(nodes, key=lambda node: len(habits.guests_on(node)))


def monday(habits: Habits) -> Iterator[Step]:
    yield from on_each_kind(habits, habits.shut_down_and_start, habits.stop_and_start_at_once)
    yield habits.pause_and_resume, habits.driver.vms[-1:]
    yield habits.hibernate, habits.driver.vms[-1:]


def tuesday(habits: Habits) -> Iterator[Step]:
    """One reboot more than a guest may crash in an hour."""
    yield from on_each_kind(habits, habits.reboot_with_pending_change, *3 * [habits.reboot])


def wednesday(habits: Habits) -> Iterator[Step]:
    yield from on_each_kind(habits, habits.roll_back, habits.clone)


def thursday(habits: Habits) -> Iterator[Step]:
    yield from on_each_kind(habits, habits.restore, habits.restore_as_copy)


def friday(habits: Habits) -> Iterator[Step]:
    yield from on_each_kind(habits, habits.migrate, habits.migrate_while_off)
    for _ in range(2):
        yield habits.migrate_all, [busiest(habits, habits.driver.nodes)]


def saturday(habits: Habits) -> Iterator[Step]:
    nodes = list(habits.driver.nodes)
    while nodes:
        yield habits.reboot_node, [nodes.pop(nodes.index(busiest(habits, nodes)))]


def sunday(habits: Habits) -> Iterator[Step]:
    """All guests gather on one node first, so that each fails over."""
    *others, last = habits.driver.nodes
    for node in others:
        if habits.guests_on(node):
            yield habits.migrate_all, [node]
    yield habits.cut_power, [last]


def night(habits: Habits, number: int) -> Iterator[Step]:
    for place, guest in enumerate(habits.driver.vms + habits.driver.containers):
        yield habits.back_up, [guest, BACKUP_MODES[(number + place) % len(BACKUP_MODES)]]


WEEK: tuple[Day, ...] = (monday, tuesday, wednesday, thursday, friday, saturday, sunday)
DAYS = [day.__name__ for day in WEEK]


def take_steps(title: str, steps: Iterator[Step]) -> None:
    for habit, arguments in steps:
        began, name = time.monotonic(), habit.__name__.replace("_", " ")
        print(time.strftime("%T"), f"{title}: {name}", *arguments, end=" ", flush=True)
        habit(*arguments)
        print(f"-> all is well after {time.monotonic() - began:.0f} s", flush=True)


def play(driver: Driver, days: list[str]) -> None:
    """Raises check.Failed at the first objection."""
    habits, guests = Habits(driver), driver.vms + driver.containers
    habits.tag(*guests)
    for number, day in enumerate(WEEK):
        if day.__name__ in days:
            take_steps(day.__name__, day(habits))
            take_steps(f"{day.__name__} night", night(habits, number))
    habits.tag(*guests, is_guarded=False)
    print(
        f"{len(days)} days, {habits.presses} buttons, {habits.judge.judgements} judgements of all "
        "guests: none ran twice, was down or booted without a request, and no task failed"
    )
