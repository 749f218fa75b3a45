"""./dev bench detours: what the failure of one network costs, with and without detours.

Three nodes have a real Ceph on lan-a, a real corosync with one link on lan-b, and a writing guest
each. Each trial has a new lab, because a detour lasts longer after a relapse. It prints a table in
Markdown.
"""

from __future__ import annotations

import argparse
import signal
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

import corosync_lab
import guarding
import storage_network
from bench_parts import offer_parts, report, run_part
from ceph_failover import HOMES, WIZARD, is_clean
from ceph_fencing import addresses, blocked, fence_by
from check import eventually, expect
from figures import Steal, machine_line
from guests import expect_no_twins, hosts, start_guarded
from laboratory import Lab
from pair import LAB
from plan import Path, Plan
from service_lab import on_switch
from tables import table
from ticker import last_tick
from write_pauses import WritePauses

#: It has Ceph's leading monitor.
VICTIM = "n1"
NETWORKS = {"ceph": ("Ceph's", "lan-a"), "corosync": ("corosync's", "lan-b")}
#: Beyond the time after which a host is fenced for its storage.
FAULT_SECONDS = 90
FAULT_SECONDS_BRIEF = 35
AFTERMATH_SECONDS = 10
BOUND = 300.0
PAUSE_GOAL = 3.0
#: A longer pause is more than the guest's own wait and a slow write.
RETURN_GOAL = 0.5


def pull_cable(lab: Lab, path: Path) -> None:
    on_switch(lab, f"link set {lab.record().plan.port(VICTIM, path)} down")


FAULTS: dict[str, Callable[[Lab, Path], None]] = {
    "cable": pull_cable,
    "port": lambda lab, path: lab.cut(VICTIM, path.name),
    "switch": lambda lab, path: lab.cut_switch(path.switch),
}


@dataclass(frozen=True)
class Case:
    network: str
    fault: str
    has_detours: bool

    @property
    def name(self) -> str:
        return f"{self.network}-{self.fault}{'' if self.has_detours else '-without'}"


CASES = [
    Case(network, fault, has) for network in NETWORKS for fault in FAULTS for has in (True, False)
]
HEADS = [
    "network", "fault", "detours", "longest pause of writes", "corosync's new memberships",
    "OSDs marked down", "VMs moved", "hosts fenced", "pause at the return", "goal",
]


@dataclass(frozen=True)
class Cost:
    pause: float
    memberships: int
    osds_down: int
    vms_moved: int
    hosts_fenced: int
    pause_at_return: float

    def cells(self) -> list[str]:
        counts = (self.memberships, self.osds_down, self.vms_moved, self.hosts_fenced)
        is_met = self.pause <= PAUSE_GOAL and self.pause_at_return <= RETURN_GOAL
        goal = "met" if is_met and not any(counts) else "missed"
        return [f"{self.pause:.1f} s", *map(str, counts), f"{self.pause_at_return:.1f} s", goal]


def build(lab: Lab, binaries: str, has_detours: bool) -> None:
    lab.down()
    lab.up(Plan(nodes=3, vms=3, members="ledger", ceph="nodes", binaries=binaries))
    fence_by(lab, *WIZARD)
    storage_network.set_up(lab, has_detours)
    corosync_lab.start_on(lab, NETWORKS["corosync"][1])
    for guest, node in HOMES.items():
        start_guarded(lab, node, guest)
    eventually(lambda: is_clean(lab.name), "Ceph has all copies", BOUND)


def fenced_nodes(lab: Lab) -> set[str]:
    on_blocklist = blocked(lab).keys()
    cut = {node for node in HOMES.values() if on_blocklist & addresses(lab, node)}
    return cut | {node for _, node in guarding.switched_off(lab.name) + guarding.resets(lab.name)}


def trial(lab: Lab, case: Case, seconds: float) -> Cost:
    (path,) = lab.record().plan.match_paths(NETWORKS[case.network][1])
    epoch = storage_network.ceph_epoch(lab)
    with WritePauses(lab) as pauses:
        failed = time.time()
        FAULTS[case.fault](lab, path)
        time.sleep(seconds)
        repaired = time.time()
        lab.heal_all()
        storage_network.await_return(lab)
        pauses.await_writes(BOUND)
        time.sleep(AFTERMATH_SECONDS)
        pause, pause_at_return = pauses.longest(failed, repaired), pauses.longest(repaired)
    expect_no_twins(lab)
    moved = 0
    for guest, home in HOMES.items():
        last, stored = pauses.seen[guest][-1][1], last_tick(lab.name, guest)
        is_stored = stored and (stored.boot, stored.count) >= (last.boot, last.count)
        expect(is_stored, f"the image of {guest} has {last}, not only {stored}")
        moved += last.boot > 1 or hosts(lab, guest) != [home]
    return Cost(
        pause, corosync_lab.membership_changes(lab, failed),
        len(storage_network.osds_marked_down(lab, epoch)), moved, len(fenced_nodes(lab)),
        pause_at_return,
    )


def measure(rows: list[list[str]], case: Case, binaries: str, seconds: float) -> None:
    lab = Lab(LAB)
    build(lab, binaries, case.has_detours)
    cells = trial(lab, case, seconds).cells()
    side = "on" if case.has_detours else "off"
    rows.append([NETWORKS[case.network][0], case.fault, side, *cells])
    report(f"  {' | '.join(rows[-1])}")


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench detours", description=__doc__)
    parser.add_argument("--brief", action="store_true", help="only the switches, for less time")
    parser.add_argument("--bin", default="", metavar="DIR", help="programs (default build/bin)")
    offer_parts(parser, [case.name for case in CASES])
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    seconds = FAULT_SECONDS_BRIEF if args.brief else FAULT_SECONDS
    chosen = args.only or [one.name for one in CASES if one.fault == "switch" or not args.brief]
    rows: list[list[str]] = []
    failures, before, steal = [], machine_line("before"), Steal()
    try:
        for case in (one for one in CASES if one.name in chosen):
            part = partial(measure, rows, case, args.bin, seconds)
            failures += run_part(case.name, part, Lab(LAB).down)
    except KeyboardInterrupt:
        failures.append("the rest: interrupted")
    print(f"\n{table(HEADS, rows)}\n\nOne trial a row; each fault lasts {seconds} s.")
    print(before, f"{machine_line('after')}, {steal.text()}", sep="\n")
    print(*(f"NOT MEASURED: {line}" for line in failures), sep="\n")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
