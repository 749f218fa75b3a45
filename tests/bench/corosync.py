"""corosync, the peer of the ledger: the same nodes and cables, two links, crypto as ours.

What it has of the same kind: a message that all members get in one order (a closed process group,
CPG, agreed delivery), and a new membership after a node has died. It keeps nothing on a disk.
"""

from __future__ import annotations

import random
import shutil
import time
from dataclasses import dataclass
from pathlib import Path as FilePath

import corosync_lab
import power
from figures import BenchError, Spread
from laboratory import Lab
from pair import LAB
from plan import Plan
from watching import memory_mb, processor_seconds, wait_until

NODES = 3
PATHS = 2
MEMBERSHIP_BOUND = 60.0
ROUND_TRIP = FilePath(__file__).resolve().parent / "cpg_round_trip.py"
TUNED_TOKEN_MS = 1000  # its default is 3000


@dataclass(frozen=True)
class Found:
    """Of corosync at its defaults, but for `tuned`."""

    round_trip: Spread  # ms
    membership: Spread  # s from a power cut to the new membership on all survivors
    tuned_membership: Spread  # with a token of TUNED_TOKEN_MS
    processor: float  # s/min a node, idle
    memory: float  # MB


def is_installed() -> bool:
    return shutil.which("corosync") is not None


def measure(binaries: str, round_trips: int, kills: int, idle_seconds: float) -> Found:
    with Ring(binaries, None) as ring:
        processor = ring.idle_processor(idle_seconds)
        trips = ring.round_trips(round_trips)
        memory = max(memory_mb(ring.pid(node)) for node in ring.nodes)
        membership = ring.kills(kills)
    with Ring(binaries, TUNED_TOKEN_MS) as ring:
        tuned = ring.kills(kills)
    return Found(trips, membership, tuned, processor, memory)


class Ring:
    """corosync on every node of a lab; the context ends all of it."""

    def __init__(self, binaries: str, token_ms: int | None) -> None:
        self._plan = Plan(nodes=NODES, paths=PATHS, bare=True, binaries=binaries)
        totem = f"  token: {token_ms}\n" if token_ms else ""
        self._conf = corosync_lab.configuration(self._plan, totem)
        self._lab = Lab(LAB)
        self.nodes = self._plan.node_names()

    def __enter__(self) -> Ring:
        self._lab.down()
        try:
            self._lab.up(self._plan)
            for node in self.nodes:
                corosync_lab.start(self._lab, node, self._conf)
            corosync_lab.await_whole(self._lab)
            time.sleep(3)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self._lab.down()

    def pid(self, node: str) -> int:
        found = power.program_ids(self._lab.record(), node, "corosync")
        if len(found) != 1:
            raise BenchError(f"{node}: {len(found)} corosync processes instead of one")
        return found[0]

    def idle_processor(self, seconds: float) -> float:
        pids = [self.pid(node) for node in self.nodes]
        spent = sum(processor_seconds(pid) for pid in pids)
        begun = time.monotonic()
        time.sleep(seconds)
        took = time.monotonic() - begun
        return 60 * (sum(processor_seconds(pid) for pid in pids) - spent) / took / len(pids)

    def round_trips(self, count: int) -> Spread:
        answer = self._lab.run(
            self.nodes[0], "/usr/bin/python3", str(ROUND_TRIP), str(count), timeout=300
        )
        spread = Spread.of([float(word) for word in answer.out.split()])
        if answer.code != 0 or spread is None:
            raise BenchError(f"corosync's CPG: {answer.err.strip()}")
        return spread

    def kills(self, count: int) -> Spread:
        spread = Spread.of([self._kill(random.choice(self.nodes)) for _ in range(count)])
        assert spread
        return spread

    def _kill(self, node: str) -> float:
        survivors = [one for one in self.nodes if one != node]
        time.sleep(random.uniform(0, 1))
        since = self._lab.kill(node)
        found: list[float] = []

        def told() -> bool:
            found[:] = [at for one in survivors for at in self._memberships(one, since)[:1]]
            return len(found) == len(survivors)

        wait_until(told, MEMBERSHIP_BOUND, f"corosync notices that {node} is gone", pause=0.05)
        took = max(found) - since
        self._lab.start(node)
        corosync_lab.start(self._lab, node, self._conf)
        corosync_lab.await_whole(self._lab)
        time.sleep(1)
        return took

    def _memberships(self, node: str, since: float) -> list[float]:
        """When the node said that it is one of NODES - 1 members, after that instant."""
        return corosync_lab.times_of(self._lab, node, f"Members[{NODES - 1}]", since)
