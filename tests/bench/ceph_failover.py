"""From the power cut of a node to its guest's first write on RBD elsewhere, and how long the other
guests hang meanwhile. Each of three nodes runs one guest, and they lose their power in turn.

The guests' own ticks are the judge: no image may see two tickers, and each boot must find the last
tick of the boot before it. Other benches call trials().
"""

from __future__ import annotations

import contextlib
import itertools
import json
import random
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial

import ceph_line
import guarding
from ceph_fencing import await_ready, blocked, fence_by
from check import Failed, await_all, eventually, expect
from failover import allow_fences_in_a_row, await_no_open_order
from figures import AtMost, BenchError, Figure, Report, Spread
from guests import expect_no_twins, hosts, start_guarded, ticks
from laboratory import Lab
from pair import LAB
from plan import Plan
from ticker import Tick, last_tick, lost_writes


@dataclass(frozen=True)
class Case:
    name: str
    layout: str
    levels: tuple[str, ...]
    target: float | None = None  # seconds, for the median
    loses_bmc: bool = False
    cuts: int = 3


# The lab's power strip stands for the BMCs.
WIZARD = ("strip+ceph", "strip", "ceph", "self")
BMC_ANSWERS = Case("Ceph in the nodes, BMC answers", "nodes", WIZARD, 8.0, cuts=20)
BMC_GONE = Case("Ceph in the nodes, power and BMC gone", "nodes", WIZARD, 18.0, True, cuts=5)
CASES = {
    "apart-power": Case("Ceph apart, level power", "apart", ("strip",)),
    "apart-power+ceph": Case("Ceph apart, BMC answers", "apart", WIZARD, 7.0, cuts=20),
    "apart-ceph": Case("Ceph apart, level ceph", "apart", ("ceph",)),
    "nodes-power": Case("Ceph in the nodes, level power", "nodes", ("strip",)),
    "nodes-power+ceph": BMC_ANSWERS,
    "nodes-ceph": Case("Ceph in the nodes, level ceph", "nodes", ("ceph",)),
    "nodes-bmc-gone": BMC_GONE,
}
NAMES = tuple(CASES)
HOMES = {"vm1": "n1", "vm2": "n2", "vm3": "n3"}
BOUND = 120.0
LOOK = 0.02
LOAD_BYTES = 64 << 10


@dataclass(frozen=True)
class Trial:
    """In seconds."""

    since: float  # the instant of the power cut
    first_write: float  # from the power cut to the guest's first write elsewhere
    pause: float  # the longest of another guest


class Writes:
    """Follows the image of one guest."""

    def __init__(self, lab: str, guest: str) -> None:
        self.lab, self.guest = lab, guest
        self.seen: list[tuple[float, Tick]] = []

    def follow(self, ends: threading.Event) -> None:
        while not ends.wait(LOOK):
            tick = last_tick(self.lab, self.guest)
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


def follow_maps(lab: str, ends: threading.Event) -> None:
    """A read that waits for a dead OSD would otherwise be repeated only after 10 to 15 s."""
    while not ends.wait(10 * LOOK):
        ceph_line.line(lab).wait_for_latest_osdmap()


def load(lab: str, ends: threading.Event) -> None:
    with ceph_line.line(lab).open_ioctx(ceph_line.POOL) as pool:
        while not ends.wait(LOOK):
            pool.write_full(f"load.{random.randrange(16)}", random.randbytes(LOAD_BYTES))


@contextlib.contextmanager
def under_load(lab: str) -> Iterator[dict[str, Writes]]:
    ends, writes = threading.Event(), {guest: Writes(lab, guest) for guest in HOMES}
    works: list[Callable[[threading.Event], None]] = [
        partial(load, lab), partial(follow_maps, lab), *(one.follow for one in writes.values())
    ]
    with ThreadPoolExecutor(len(works)) as threads:
        running = [threads.submit(work, ends) for work in works]

        def stop() -> None:
            ends.set()
            threads.shutdown()

        ceph_line.before_hang_up[lab] = stop
        try:
            yield writes
        finally:
            ends.set()
        for one in running:
            one.result()


def is_clean(lab: str) -> bool:
    """Without a manager only the placement groups themselves know their state."""
    osd_map = ceph_line.command(lab, "osd dump")
    if not all(osd["up"] for osd in osd_map["osds"]):
        return False
    (pool,) = osd_map["pools"]
    for group in range(pool["pg_num"]):
        name = f"{pool['pool']}.{group:x}"
        query = json.dumps({"prefix": "query", "pgid": name, "format": "json"})
        code, output, _ = ceph_line.line(lab).pg_command(name, query, b"")
        if code != 0 or json.loads(output)["state"] != "active+clean":
            return False
    quorum = ceph_line.command(lab, "quorum_status")
    return len(quorum["quorum"]) == len(quorum["monmap"]["mons"])


def one_cut(lab: Lab, case: Case, writes: dict[str, Writes], guest: str) -> Trial:
    home = HOMES[guest]
    eventually(lambda: is_clean(lab.name), "Ceph has all copies", BOUND)
    time.sleep(1 + random.random())
    boot = writes[guest].seen[-1][1].boot
    if case.loses_bmc:
        guarding.bmc_is_gone(lab.name, home).touch()
    since = lab.kill(home)
    again = eventually(lambda: writes[guest].first_after(boot), f"{guest} writes again", BOUND)
    others = [one for one in writes.values() if one.guest != guest]
    eventually(lambda: all(one.seen[-1][0] > again for one in others), "all guests write", BOUND)
    return Trial(since, again - since, max(one.longest_pause(since) for one in others))


def expect_no_harm(lab: Lab, writes: dict[str, Writes]) -> None:
    expect_no_twins(lab)
    for one in writes.values():
        one.expect_nothing_lost()


def bring_back(lab: Lab, guest: str) -> None:
    home = HOMES[guest]
    guarding.bmc_is_gone(lab.name, home).unlink(missing_ok=True)
    await_no_open_order(lab, home)
    lab.start(home)
    await_all(lab, "alive")
    eventually(lambda: not blocked(lab), "the new boot has lifted its cut", BOUND)
    await_ready(lab)
    move_back(lab, guest, home)


def move_back(lab: Lab, guest: str, home: str) -> None:
    move = ("inquest", "vm", "move", guest, home, "--restart")
    eventually(lambda: lab.run("n1", *move, timeout=BOUND).code == 0, "it may move back", BOUND)
    eventually(lambda: hosts(lab, guest) == [home] and ticks(lab, guest), "it is back")


def trials(
    binaries: str, case: Case, count: int, name: str = LAB, timers: Mapping[str, str] | None = None
) -> list[Trial]:
    """Builds a lab of that name, cuts the power `count` times, and takes the lab down. `timers` are
    options of Ceph that differ from its defaults."""
    lab, done = Lab(name), list[Trial]()
    lab.down()
    try:
        lab.up(Plan(nodes=3, vms=3, members="ledger", ceph=case.layout, off_seconds=0.3,
                    status_seconds=0.3, binaries=binaries))
        for option, value in (timers or {}).items():
            ceph_line.command(name, "config set", who="global", name=option, value=value)
        fence_by(lab, *case.levels)
        if case.loses_bmc or case.levels == ("ceph",):  # no device sees the dead node off
            allow_fences_in_a_row(lab)
        for guest, node in HOMES.items():
            start_guarded(lab, node, guest)
        with under_load(name) as writes:
            for guest in itertools.islice(itertools.cycle(HOMES), count):
                done.append(one_cut(lab, case, writes, guest))
                if len(done) < count:
                    bring_back(lab, guest)
                expect_no_harm(lab, writes)
    except Failed as failure:
        raise BenchError(str(failure)) from None
    finally:
        lab.down()
    return done


def measure(report: Report, binaries: str, case: Case, cuts: int) -> None:
    done = trials(binaries, case, cuts)
    target = AtMost(case.target, share="p50") if case.target else None
    taken, pauses = Spread.of([t.first_write for t in done]), Spread.of([t.pause for t in done])
    name = f"power cut -> first write elsewhere, {case.name}"
    report.add(Figure(name, "s", taken, target=target))
    note = f"{cuts} cuts; no second writer, no write lost"
    report.add(Figure("  longest pause of the other guests", "s", pauses, note=note))


def parts(report: Report, binaries: str, quick: bool) -> dict[str, Callable[[], None]]:
    return {
        key: partial(measure, report, binaries, case, 1 + case.cuts // 10 if quick else case.cuts)
        for key, case in CASES.items()
    }
