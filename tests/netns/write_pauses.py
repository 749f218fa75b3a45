"""How long the guests' writes pause, read from their memory: that needs no storage network."""

from __future__ import annotations

import itertools
import math
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import hypervisor
from check import eventually
from laboratory import Lab
from ticker import Tick
from ticker_memory import acknowledged_tick

LOOK_EVERY = 0.05
#: A guest without a new tick may have got another QEMU.
SEARCH_AFTER = 1.0


class WritePauses:
    """A context that follows all guests of the lab. Its times are those of `time.time`."""

    def __init__(self, lab: Lab) -> None:
        self._lab, plan = lab, lab.record().plan
        self._interval = 1 / plan.ticks_per_second
        self.seen: dict[str, list[tuple[float, Tick]]] = {guest: [] for guest in plan.guest_names()}
        self._ends = threading.Event()
        self._threads = ThreadPoolExecutor(plan.vms)

    def __enter__(self) -> WritePauses:
        self._running = [self._threads.submit(self._follow, guest) for guest in self.seen]
        try:
            self.await_writes()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self._ends.set()
        self._threads.shutdown()
        for thread in self._running:
            thread.result()

    def await_writes(self, bound: float = 60.0) -> None:
        """Until each guest has written again."""
        asked = time.time()
        eventually(
            lambda: all(len(seen) > 1 and seen[-2][0] > asked for seen in self.seen.values()),
            "all guests write", bound,
        )

    def longest(self, since: float, until: float = math.inf) -> float:
        """Of any guest, among the pauses that begin before `until`. Each counts from `since`, and
        includes the guest's own wait for its next tick."""
        pauses = [0.0]
        for seen in (one.copy() for one in self.seen.values()):
            for (begin, old), (end, new) in itertools.pairwise([*seen, (time.time(), seen[-1][1])]):
                # A late look makes no pause: the count shows that the guest wrote meanwhile.
                missed = max(new.count - old.count - 1, 0) if new.nonce == old.nonce else 0
                if begin < until:
                    pauses.append(end - missed * self._interval - max(begin, since))
        return max(pauses)

    def _follow(self, guest: str) -> None:
        seen, qemus, trusted_until = self.seen[guest], list[int](), 0.0
        while not self._ends.wait(LOOK_EVERY):
            if time.time() > trusted_until:
                qemus, trusted_until = self._qemus(guest), time.time() + SEARCH_AFTER
            for tick in filter(None, map(acknowledged_tick, qemus)):
                if not seen or (tick.boot, tick.count) > (seen[-1][1].boot, seen[-1][1].count):
                    seen.append((time.time(), tick))
                    trusted_until = time.time() + SEARCH_AFTER

    def _qemus(self, guest: str) -> list[int]:
        record = self._lab.record()
        pids = (pid for node in record.nodes for pid in hypervisor.guest_processes(record, node))
        return [pid for pid in pids if f"guest={guest}," in hypervisor.words(pid)]
