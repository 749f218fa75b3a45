"""A cluster as `inquest setup` leaves it, with real guests, for tests of a living host's faults."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from datetime import datetime
from typing import Any

import daemons
import founding
import real_guests
from check import ask, events, eventually, expect
from laboratory import each
from rack import Rack
from real_guests import PATIENCE
from tickers import Disk

OBSERVER = "n1"
FENCED = "n3"  # only this node has a BMC, because each probe takes an emulated processor seconds


def without_legs(node: str) -> founding.Paths:
    """A third of the heartbeats, which leaves a busy emulated processor time for the storage."""
    return {place: fate for place, fate in founding.over_bond(node).items() if "=dev:" not in place}


def begin_without_legs(rack: Rack) -> None:
    begin(rack, without_legs)


def begin(rack: Rack, paths: Callable[[str], founding.Paths] = founding.over_bond) -> None:
    daemons.make_bare(rack)
    # An emulated processor needs longer for an agent's first run than `config push` waits.
    rack.must(OBSERVER, "fence_ipmilan", "-o", "metadata", timeout=180)
    founding.found(rack, {FENCED: rack.state().bmcs[FENCED].port}, paths, founding.SETUP_TIMING)


@contextlib.contextmanager
def powered_off_afterwards(rack: Rack) -> Iterator[None]:
    """Only a boot removes hung mounts and maps. The next test powers the machines on."""
    try:
        yield
    finally:
        for node in filter(rack.state().is_on, rack.state().node_names()):
            rack.power_off(node)


def start_hosts(rack: Rack, hosts: list[str], recovery: str) -> None:
    """`recovery` is the body of the table [recovery]."""

    def ready() -> set[str]:
        return {one["node"] for one in ask(rack, OBSERVER, "capacity")["rooms"] if one["ready"]}

    founding.agree_on(rack, OBSERVER, lambda shown: f"{shown}\n[recovery]\n{recovery}\n")
    each(hosts, lambda node: real_guests.start_hypervisor(rack, node))
    eventually(lambda: ready() == set(hosts), "the hosts are ready", PATIENCE, ready, pause=3)


def vms(rack: Rack) -> dict[str, Any]:
    return {vm["name"]: vm for vm in ask(rack, OBSERVER, "vm", "list")["vms"]}


def await_running(rack: Rack, node: str, *guests: str) -> None:
    """Without a finding."""

    def run_there() -> bool:
        shown = map(vms(rack).__getitem__, guests)
        states = {(vm["owner"], vm["state"], len(vm["findings"])) for vm in shown}
        return states == {(node, "running", 0)}

    eventually(run_there, f"{guests} run on {node}", PATIENCE, lambda: vms(rack), pause=2)


class Scene:
    """The events of the cluster from now on."""

    def __init__(self, rack: Rack, title: str) -> None:
        self.rack = rack
        self.title = title
        self.earlier = len(events(rack, OBSERVER))
        self.began = 0.0

    def now(self) -> float:
        """By the clock that stamps the events."""
        return float(self.rack.must(OBSERVER, "date", "+%s.%N").out)

    def begin(self) -> None:
        """The fault is in place."""
        self.began = self.now()

    def events(self) -> list[dict]:
        return events(self.rack, OBSERVER)[self.earlier:]

    def alerts(self, kind: str) -> list[str]:
        return [event["reason"] for event in self.events() if event.get("to") == kind]

    def await_alert(self, kind: str) -> None:
        eventually(lambda: self.alerts(kind), f"an alert {kind}", PATIENCE, self.events, pause=2)

    def entries(self) -> list[str]:
        return [event["reason"] for event in self.events() if event["event"] == "agreed"]

    def expect_nothing_moved(self, disks: dict[str, Disk], node: str, boot: int) -> None:
        await_running(self.rack, node, *disks)
        for disk in disks.values():
            disk.expect_running(boot)
        words = ("is to move", "belongs to", "condemned")
        orders = [entry for entry in self.entries() if any(one in entry for one in words)]
        expect(not orders, f"nothing has moved, and nobody is condemned: {orders}")

    def seconds_until(self, words: str) -> float:
        """To the first event with these words."""
        event = next(one for one in self.events() if words in one["reason"])
        return datetime.fromisoformat(event["time"]).timestamp() - self.began

    def seconds(self) -> float:
        return self.now() - self.began

    def report(self, text: str) -> None:
        print(f"      {self.title}: {text}", flush=True)
