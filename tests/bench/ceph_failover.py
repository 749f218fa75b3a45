"""From the power cut of a node to its guest's first write on RBD elsewhere, and how long the other
guests hang meanwhile. Each of three nodes runs one guest, and they lose their power in turn.

The guests' own ticks are the judge: no image may see two tickers, and each boot must find the last
tick of the boot before it.
"""

from __future__ import annotations

import contextlib
import itertools
import json
import random
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import ceph_line
from ceph_fencing import blocked, fence_by
from check import Failed, await_all, eventually, expect
from failover import allow_fences_in_a_row
from figures import AtMost, BenchError, Figure, Report, Spread
from guests import expect_no_twins, hosts, start_guarded, ticks
from laboratory import Lab
from pair import LAB
from plan import Plan
from ticker import Tick, last_tick, lost_writes

LAYOUTS = {"apart": "one monitor and OSD", "nodes": "Ceph in each node"}
TARGETS = {"apart": 7.0, "nodes": 20.0}
LEVELS = {"power": "strip", "power+ceph": "strip+ceph", "ceph": "ceph"}
RECOMMENDED = "power+ceph"
NAMES = tuple(f"{layout}-{level}" for layout in LAYOUTS for level in LEVELS)
HOMES = {"vm1": "n1", "vm2": "n2", "vm3": "n3"}
BOUND = 300.0
LOOK = 0.02
LOAD_BYTES = 64 << 10


class Writes:
    """Follows the image of one guest."""

    def __init__(self, guest: str) -> None:
        self.guest = guest
        self.seen: list[tuple[float, Tick]] = []

    def follow(self, ends: threading.Event) -> None:
        while not ends.wait(LOOK):
            tick = last_tick(LAB, self.guest)
            if tick and (not self.seen or self.seen[-1][1] != tick):
                self.seen.append((time.time(), tick))

    def first_after(self, boot: int) -> float | None:
        return next((instant for instant, tick in self.seen if tick.boot > boot), None)

    def longest_pause(self, since: float) -> float:
        instants = [since, *(instant for instant, _ in self.seen if instant > since)]
        return max(later - earlier for earlier, later in itertools.pairwise(instants))

    def expect_nothing_lost(self) -> None:
        lost = lost_writes(list({tick.nonce: tick for _, tick in self.seen}.values()))
        expect(not lost, f"{self.guest} has lost writes: {lost}")


def load(ends: threading.Event) -> None:
    with ceph_line.line(LAB).open_ioctx(ceph_line.POOL) as pool:
        while not ends.wait(LOOK):
            pool.write_full(f"load.{random.randrange(16)}", random.randbytes(LOAD_BYTES))


@contextlib.contextmanager
def under_load() -> Iterator[dict[str, Writes]]:
    ends, writes = threading.Event(), {guest: Writes(guest) for guest in HOMES}
    works: list[Callable[[threading.Event], None]] = [load, *(w.follow for w in writes.values())]
    with ThreadPoolExecutor(len(works)) as threads:
        running = [threads.submit(work, ends) for work in works]
        try:
            yield writes
        finally:
            ends.set()
        for one in running:
            one.result()


def is_clean() -> bool:
    """Without a manager only the placement groups themselves know their state."""
    osd_map = ceph_line.command(LAB, "osd dump")
    if not all(osd["up"] for osd in osd_map["osds"]):
        return False
    (pool,) = osd_map["pools"]
    for group in range(pool["pg_num"]):
        name = f"{pool['pool']}.{group:x}"
        query = json.dumps({"prefix": "query", "pgid": name, "format": "json"})
        code, output, _ = ceph_line.line(LAB).pg_command(name, query, b"")
        if code != 0 or json.loads(output)["state"] != "active+clean":
            return False
    quorum = ceph_line.command(LAB, "quorum_status")
    return len(quorum["quorum"]) == len(quorum["monmap"]["mons"])


def one_cut(lab: Lab, writes: dict[str, Writes], guest: str) -> tuple[float, float]:
    """The seconds until it writes again, and the longest pause of another guest."""
    eventually(is_clean, "Ceph has all copies", BOUND)
    time.sleep(1 + random.random())
    boot = writes[guest].seen[-1][1].boot
    since = lab.kill(HOMES[guest])
    again = eventually(lambda: writes[guest].first_after(boot), f"{guest} writes again", BOUND)
    others = [one for one in writes.values() if one.guest != guest]
    eventually(lambda: all(one.seen[-1][0] > again for one in others), "all guests write", BOUND)
    pause = max(one.longest_pause(since) for one in others)
    lab.start(HOMES[guest])
    await_all(lab, "alive")
    eventually(lambda: not blocked(lab), "the new boot has lifted its cut", BOUND)
    move = ("inquest", "vm", "move", guest, HOMES[guest])
    eventually(lambda: lab.run("n1", *move, timeout=BOUND).code == 0, "it may move back", BOUND)
    eventually(lambda: hosts(lab, guest) == [HOMES[guest]] and ticks(lab, guest), "it is back")
    expect_no_twins(lab)
    for one in writes.values():
        one.expect_nothing_lost()
    print(f"{again - since:.1f}", end=" ", flush=True)
    return again - since, pause


def measure(report: Report, binaries: str, layout: str, level: str, cuts: int) -> None:
    lab = Lab(LAB)
    lab.down()
    lab.up(Plan(nodes=3, vms=3, members="ledger", ceph=layout, off_seconds=0.3, status_seconds=0.3,
                binaries=binaries))
    try:
        fence_by(lab, LEVELS[level])
        if "power" not in level:  # no device sees the dead node off, so each cut counts
            allow_fences_in_a_row(lab)
        for guest, node in HOMES.items():
            start_guarded(lab, node, guest)
        with under_load() as writes:
            in_turn = itertools.islice(itertools.cycle(HOMES), cuts)
            taken, pauses = zip(*[one_cut(lab, writes, guest) for guest in in_turn])
    except Failed as failure:
        raise BenchError(str(failure)) from None
    target = AtMost(TARGETS[layout], share="p50") if level == RECOMMENDED else None
    name = f"power cut -> first write elsewhere, {level}, {LAYOUTS[layout]}"
    report.add(Figure(name, "s", Spread.of(taken), target=target))
    note = f"{cuts} cuts; no second writer, no write lost"
    report.add(Figure("  longest pause of the other guests", "s", Spread.of(pauses), note=note))


def parts(report: Report, binaries: str, quick: bool) -> dict[str, Callable[[], None]]:
    many, few = (3, 1) if quick else (20, 3)
    return {
        f"{layout}-{level}": partial(
            measure, report, binaries, layout, level, many if level == RECOMMENDED else few
        )
        for layout in LAYOUTS
        for level in LEVELS
    }
