"""Divides one failover of Inquest into its steps, by the events of the guest's new host."""

from __future__ import annotations

import contextlib
import os
import time
from pathlib import Path as FilePath

import hypervisor
import power
from guests import hosts
from laboratory import Lab
from watching import Follower, wait_until

#: The events that end a step: the step's name, the event's kind and a part of its text.
EVENTS = (
    ("detection", "verdict", "lost"),
    ("wait until condemned", "agreed", "condemned"),
    ("wait for the proof", "agreed", "belongs to"),
)
NAMES = (*(name for name, _, _ in EVENTS), "start of QEMU", "boot until the first write")


def measure(lab: Lab, guest: str, since: float, took: float) -> dict[str, float]:
    """The seconds of each step, of a failover that began at `since` and has just ended."""
    (node,) = hosts(lab, guest)
    follower = Follower(lab, node)

    def instants() -> list[float]:
        follower.read()
        later = [event for event in follower.seen if event.at >= since]
        found = [
            [one.at for one in later if one.kind == kind and words in f"{one.to} {one.reason}"]
            for _, kind, words in EVENTS
        ]
        return [times[0] for times in found] if all(found) else []

    try:
        wait_until(instants, 30, f"{node} reports the steps of the failover")
        ends = [*instants(), qemu_started(lab, guest), since + took]
    finally:
        follower.close()
    return {name: end - begin for name, begin, end in zip(NAMES, [since, *ends], ends)}


def last_assigned_and_started(
    lab: Lab, node: str, guests: list[str], since: float
) -> tuple[float, float]:
    """The seconds after which that node has learned it of all these guests."""
    assigned: dict[str, float] = {}
    started: dict[str, float] = {}

    def all_run() -> bool:
        follower.read()
        for event in follower.since(since, "agreed", "accepted"):
            guest, is_assignment, _ = event.reason.partition(" belongs to ")
            if is_assignment:
                assigned[guest] = event.at
        for event in follower.since(since, "downtime", "running"):
            guest = event.reason.split()[0]
            if guest in assigned and event.at >= assigned[guest]:
                started[guest] = event.at
        return started.keys() >= set(guests)

    with contextlib.closing(Follower(lab, node)) as follower:
        wait_until(all_run, 60, f"{node} reports the start of each guest")
    return max(assigned.values()) - since, max(started.values()) - since


def hypervisor_work(lab: Lab, nodes: list[str]) -> float:
    """The processor seconds of libvirtd and the living QEMUs, divided among all processors."""
    ticks = 0
    for node in nodes:
        for pid in power.program_ids(lab.record(), node, hypervisor.QEMU, "libvirtd"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                ticks += sum(map(int, stat_fields(pid)[11:13]))
    return ticks / os.sysconf("SC_CLK_TCK") / len(os.sched_getaffinity(0))


def stat_fields(pid: int) -> list[str]:
    """Those after the program's name."""
    return FilePath(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()


def qemu_id(lab: Lab, guest: str) -> int:
    (node,) = hosts(lab, guest)
    pids = power.program_ids(lab.record(), node, hypervisor.QEMU)
    (pid,) = [one for one in pids if f"guest={guest}," in hypervisor.words(one)]
    return pid


def qemu_started(lab: Lab, guest: str) -> float:
    """By the clock of day, to a hundredth of a second."""
    pid = qemu_id(lab, guest)
    ticks = int(stat_fields(pid)[19])
    booted = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)
    return booted + ticks / os.sysconf("SC_CLK_TCK")
