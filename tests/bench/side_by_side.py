"""All contenders run in the same nodes at the same time, and one fault hits them all."""

from __future__ import annotations

import contextlib
import os
import random
import re
import signal
import subprocess
import time
from collections.abc import Iterator

import wires
from contenders import Contender, View
from figures import BenchError
from laboratory import Lab, each
from results import Results
from shell import run
from watching import memory_mb, processor_seconds, wait_until

WELL_BOUND = 180.0
NOTICED_BOUND = 120.0
PACKET_SECONDS = 3.0
DEAF_SECONDS = 20.0
FROZEN_SECONDS = 10.0
HOGS = 4


class Arena:
    def __init__(self, lab: Lab, results: Results) -> None:
        self.lab = lab
        self.results = results
        self.nodes = lab.record().plan.node_names()
        self.size = len(self.nodes)
        self.contenders: list[Contender] = []

    def admit(self, *contenders: Contender) -> None:
        for contender in contenders:
            each(self.nodes, contender.start)
            self.contenders.append(contender)
        self.await_well()
        for contender in contenders:
            self.results.settings[contender.name] = contender.settings()

    def dismiss(self, *contenders: Contender) -> None:
        for contender in contenders:
            self.contenders.remove(contender)
            for pid in [pid for node in self.nodes for pid in contender.pids(node)]:
                os.kill(pid, signal.SIGKILL)

    def await_well(self) -> None:
        for one in self.contenders:
            wait_until(
                lambda: one.is_well(self.nodes), WELL_BOUND, f"{one.name} has all nodes", pause=0.2
            )
        time.sleep(1)

    def agreeing(self) -> list[Contender]:
        return [one for one in self.contenders if one.agrees]

    # -- idle

    def measure_processor(self, key: str, title: str, seconds: float) -> None:
        """One sample for each node."""
        pids = {(one.name, node): one.pids(node) for one in self.contenders for node in self.nodes}

        def spent() -> dict[tuple[str, str], tuple[float, float]]:
            return {
                whose: (sum(map(processor_seconds, ids)), time.monotonic())
                for whose, ids in pids.items()
            }

        before = spent()
        time.sleep(seconds)
        row = self.results.row(f"{key}/{self.size}", f"{title}, {self.size} nodes", "s/min")
        for whose, (used, at) in spent().items():
            row.add(whose[0], 60 * (used - before[whose][0]) / (at - before[whose][1]))

    def measure_cost(self, seconds: float) -> None:
        time.sleep(2)
        self.measure_processor("processor", "processor time of an idle node", seconds)
        size = self.size
        memory = self.results.row(f"memory/{size}", f"resident memory, {size} nodes", "MB")
        packets = self.results.row(f"packets/{size}", f"packets sent, {size} nodes", "1/s")
        for one, sent in zip(self.contenders, self._count_packets()):
            packets.add(one.name, sent / size)
            for node in self.nodes:
                memory.add(one.name, sum(map(memory_mb, one.pids(node))))

    def _count_packets(self) -> list[float]:
        """Of each contender a second, where they enter the switches."""
        board = self.lab.record().switchboard
        assert board
        nft = [*wires.inside(board), "nft"]
        rules = "".join(f"{one.packets} counter\n" for one in self.contenders)
        chain = f"chain sent {{ type filter hook prerouting priority 0;\n{rules}}}"
        run([*nft, "-f", "-"], f"table bridge bench {{\n{chain}\n}}\n")
        begun = time.monotonic()
        time.sleep(PACKET_SECONDS)
        listed = run([*nft, "list", "table", "bridge", "bench"])
        took = time.monotonic() - begun
        run([*nft, "delete", "table", "bridge", "bench"])
        return [int(count) / took for count in re.findall(r"packets (\d+)", listed)]

    # -- a power cut

    def cut_power(self, boots_again: bool) -> None:
        """Of the last node. Where it stays off, the next cut hits the one before it."""
        size = self.size
        alarm = self.results.row(f"alarm/{size}", f"power cut → first alarm, {size} nodes", "s")
        agreed = self.results.row(f"agreed/{size}", f"power cut → all agree, {size} nodes", "s")
        *survivors, victim = self.nodes
        time.sleep(random.uniform(0, 1))
        well = [one for one in self.contenders if one.is_well(self.nodes)]
        since = self.lab.kill(victim)

        def alarms(one: Contender) -> list[float]:
            return [at for node in survivors for at in one.alarms(node) if at >= since]

        def agreements(one: Contender) -> list[float]:
            found = [
                [at for at, view in one.views(node) if at >= since and view == set(survivors)]
                for node in survivors
            ]
            return [times[0] for times in found] if all(found) else []

        # Reading the logs of many nodes would disturb the quickest contenders.
        time.sleep(1)
        for one in self.contenders:
            noticed = agreements if one.agrees else alarms
            why = f"{one.name} notices that {victim} is off"
            wait_until(lambda: one not in well or noticed(one), NOTICED_BOUND, why, pause=0.5)
            alarm.add(one.name, min(alarms(one)) - since if one in well and alarms(one) else None)
            if one.agrees:
                agreed.add(one.name, max(agreements(one)) - since if one in well else None)
        if boots_again:
            self.lab.start(victim)
            for one in self.contenders:
                one.start(victim)
        else:
            self.nodes = survivors
        self.await_well()

    # -- faults that kill no node

    def deafen(self) -> None:
        """n1 hears nothing from n3 on any path; n3 hears n1."""
        title = f"n1 does not hear n3 for {DEAF_SECONDS:g} s"
        split = self.results.row("deaf/split", f"{title}: two quorate sides", "s", True)
        changes = self.results.row("deaf/changes", f"{title}: new memberships", "events", True)
        since = time.time()
        self.lab.cut("n1", "lan-*", "in", "n3")
        time.sleep(DEAF_SECONDS)
        until = time.time()
        self.lab.heal_all()
        self.await_well()
        for one in self.agreeing():
            views = {node: one.views(node) for node in self.nodes}
            split.add(one.name, seconds_split(views, since, until))
            changes.add(one.name, count_views(views, since, until))

    def freeze(self) -> None:
        """SIGSTOP to the daemons of n3."""
        title = f"a daemon wakes after {FROZEN_SECONDS:g} s: two quorate sides"
        split = self.results.row("frozen/split", title, "s")
        with stopped([pid for one in self.agreeing() for pid in one.pids("n3")]):
            time.sleep(FROZEN_SECONDS)
            since = time.time()
        time.sleep(1)
        self.await_well()
        for one in self.agreeing():
            views = {node: one.views(node) for node in self.nodes}
            split.add(one.name, seconds_split(views, since, time.time()))

    def count_false_alarms(self, loss_percent: int, seconds: float) -> None:
        """No loss means processor hogs."""
        key = f"loss-{loss_percent}" if loss_percent else "hogs"
        under = f"{loss_percent} % loss" if loss_percent else f"{HOGS} processor hogs"
        under += f" for {seconds:g} s"
        alarms = self.results.row(f"false-alarms/{key}", f"{under}: false alarms", "events", True)
        title = f"{under}: new memberships"
        changes = self.results.row(f"false-views/{key}", title, "events", True)
        with self._lossy(loss_percent) if loss_percent else hogs():
            since = time.time()
            time.sleep(seconds)
            until = time.time()
        self.await_well()
        for one in self.contenders:
            raised = [at for node in self.nodes for at in one.alarms(node) if since <= at < until]
            alarms.add(one.name, len(raised))
            if one.agrees:
                views = {node: one.views(node) for node in self.nodes}
                changes.add(one.name, count_views(views, since, until))

    @contextlib.contextmanager
    def _lossy(self, percent: int) -> Iterator[None]:
        for node in self.nodes:
            self.lab.loss(node, "lan-*", percent, "in")
        yield
        self.lab.heal_all()


def count_views(views: dict[str, list[View]], since: float, until: float) -> int:
    """At the node that had the most."""
    return max(sum(since <= at < until for at, _ in own) for own in views.values())


def seconds_split(views: dict[str, list[View]], since: float, until: float) -> float:
    """For how long two nodes each counted a majority, though one had dropped the other."""
    instants = sorted({at for own in views.values() for at, _ in own if since < at < until})
    total = 0.0
    for begun, ended in zip([since, *instants], [*instants, until]):
        held = {node: [view for at, view in own if at <= begun][-1] for node, own in views.items()}
        quorate = {node: view for node, view in held.items() if 2 * len(view) > len(views)}
        if any(other not in view for view in quorate.values() for other in quorate):
            total += ended - begun
    return total


@contextlib.contextmanager
def stopped(pids: list[int]) -> Iterator[None]:
    if not pids:
        raise BenchError("no daemon runs that could be frozen")
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCONT)


@contextlib.contextmanager
def hogs() -> Iterator[None]:
    spinning = [subprocess.Popen(["sh", "-c", "while :; do :; done"]) for _ in range(HOGS)]
    try:
        yield
    finally:
        for hog in spinning:
            hog.kill()
            hog.wait()
