"""Judges each chore of the week by the guests' disks, QEMU, the BMCs and the nodes' events."""

from __future__ import annotations

import contextlib
import json
import threading
from collections.abc import Iterator

from check import expect, tell
from clock import Clock
from cluster import Cluster
from debian_node import Node
from installing import await_tick
from server_room import DISKS, GUESTS
from ticker import last_tick, twins

HARMLESS = {"alive", "degraded", "unknown"}
UNHEARD = "suspect lost partitioned isolated"


class Pauses(threading.Thread):
    """Measures the longest time for which a guest has not written to its disk."""

    def __init__(self, clock: Clock) -> None:
        super().__init__(daemon=True)
        self.clock = clock
        self.longest = 0.0
        self.ended = threading.Event()

    def run(self) -> None:
        seen = {guest: (last_tick(DISKS, guest), self.clock.elapsed()) for guest in GUESTS}
        while not self.ended.wait(0.1):
            for guest, (tick, since) in seen.items():
                self.longest = max(self.longest, self.clock.elapsed() - since)
                if (newest := last_tick(DISKS, guest)) != tick:
                    seen[guest] = newest, self.clock.elapsed()


class Logbook:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.chores = 0
        self.read: dict[str, int] = {}  # verdicts of each node that were judged already
        self.new_verdicts()

    def new_verdicts(self) -> list[dict[str, str]]:
        found: list[dict[str, str]] = []
        for node in self.cluster.running():
            first = self.read.get(node.name, 0) + 1
            pick = f"""grep '"event":"verdict"' | tail -n +{first}"""
            lines = node.must(f"inquest events --json | {pick}").splitlines()
            self.read[node.name] = first - 1 + len(lines)
            found += map(json.loads, lines)
        expect(all(self.read.values()), "every node has recorded verdicts")
        return found

    def judge_verdicts(self, nodes: list[Node], true: str) -> str:
        """A node without any network also misses the others, and accuses none of them."""
        names = {node.name for node in nodes}
        said = set()
        for event in self.new_verdicts():
            word = event["to"]
            is_cut_off = event["observer"] in names and true == UNHEARD and word != "lost"
            is_true = word in true.split() and (event["peer"] in names or is_cut_off)
            expect(word in HARMLESS or is_true, f"{event['observer']} is wrong: {tell(event)}")
            said.add(word)
        return ", ".join(sorted(said - {"alive", "unknown"})) or "none"

    @contextlib.contextmanager
    def chore(self, title: str, *nodes: Node, true: str = "") -> Iterator[None]:
        """`true`: the verdicts beyond `degraded` that the chore makes true of these nodes."""
        print(f"  {title}", flush=True)
        clock = self.cluster.nodes[0].clock
        began, pauses = clock.elapsed(), Pauses(clock)
        boots = [await_tick(guest).boot for guest in GUESTS]
        pauses.start()
        try:
            yield
            self.cluster.settle()
            expect(boots == [await_tick(guest).boot for guest in GUESTS], "no guest has restarted")
        finally:
            pauses.ended.set()
            pauses.join()
        expect_no_harm(self.cluster)
        expect(not any(bmc.switched for bmc in self.cluster.bmcs), "no BMC has switched")
        places = ", ".join(f"{vm} on {node}" for vm, node in self.cluster.owners().items())
        print(
            f"      ok, {clock.elapsed() - began:.0f} s: {places}; longest pause "
            f"{pauses.longest:.1f} s; verdicts: {self.judge_verdicts(list(nodes), true)}",
            flush=True,
        )
        self.chores += 1


def expect_no_harm(cluster: Cluster) -> None:
    for guest in GUESTS:
        expect(not twins(DISKS, guest), f"{guest} has never run twice")
    for node in cluster.nodes:
        expect(node.watchdog_resets() == 0, f"the watchdog has never reset {node.name}")
