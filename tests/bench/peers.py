"""The parts of `./dev bench peers` and `./dev bench quick`."""

from __future__ import annotations

import time
from dataclasses import dataclass, replace
from functools import partial

import fault_trials
import idle
import rack_hang
from cluster import Asking, commits
from contenders import BfdMesh, Corosync, Inquest, Keepalived
from faults import FAULTS, HANG_IN_RACK, SHORT_LEASE, Cluster, Fault, Trials
from floors import floors
from guest_race import Race
from laboratory import Lab
from managers import InquestManager, Manager
from pacemaker import NAME as PACEMAKER
from pacemaker import PacemakerManager
from pair import LAB
from plan import Plan
from results import OURS, Results
from schedule import Lane, Part, Stage
from side_by_side import Arena

RACE_LABS = (LAB, f"{LAB}fast", f"{LAB}pcmk", f"{LAB}tuned")
AWAY_LABS = (f"{LAB}away", f"{LAB}short", f"{LAB}peer")
#: A full mesh of bfdd needs a quarter of a processor for each of 32 nodes.
BFDD_NODES_MAX = 8
#: While a ring of 32 nodes forms, corosync needs two processors for itself.
TOGETHER_NODES_MAX = 16
#: The bare programs run in the cluster of this size.
FLOOR_NODES = 3
#: Power cuts with corosync, by the number of nodes.
COROSYNC_CUTS = {3: 4, 8: 2, 16: 2, 32: 2}
#: A daemon that has just started pings more often.
SETTLE_SECONDS = 5.0
LOSSES = (0, 1, 5, 20)
#: Learners get their entries after a commit; the next one must not wait for their disks.
COMMIT_PAUSE = (0.05, 0.1)


@dataclass(frozen=True)
class Effort:
    with_peers: bool
    failovers: int
    faults: int  #: trials of each fault that kills no node
    sizes: tuple[int, ...]
    cuts: int  #: power cuts of each size without corosync
    idle_seconds: float
    alarm_seconds: float
    commits: int
    fault_trials: Trials = Trials()  #: of each row of the table by fault


FULL = Effort(True, 5, 3, (3, 8, 16, 32), 5, 8.0, 25.0, 40)
ALONE = Effort(False, 5, 0, (3, 16), 5, 8.0, 0.0, 40, Trials(5))
BRIEF = replace(FULL, fault_trials=Trials(9, seconds=130))
#: The lanes of the first stages, which `--brief` measures. The most important rows come first.
MAIN_STAGES = (
    ("pveceph pvegone ceph killed",),
    ("short", "pacemaker-watchdog", "watchdog"),
    ("away bmc twenty",),
    ("hang", "pacemaker-hang", "pacemaker-bmc"),
    ("idle rdma",),
)
MAIN_PARTS = [name for stage in MAIN_STAGES for lane in stage for name in lane.split()]


def stages(binaries: str, effort: Effort) -> list[Stage]:
    """Failovers that mostly wait run side by side, a few at a time; more would slow each other's
    guests. Ceph, the rack and the quickest rows run alone."""
    parts = {"guest": Part("guest", partial(guard_guest, binaries, effort), RACE_LABS)}
    parts["away"] = Part("away", partial(lose_networks, binaries, effort), AWAY_LABS)
    parts["idle"] = Part("idle", partial(idle.measure, binaries), idle.LABS)
    for fault in FAULTS:
        parts[fault.key] = fault_part(fault, binaries, effort, is_peer=False)
        parts[f"pacemaker-{fault.key}"] = fault_part(fault, binaries, effort, is_peer=True)

    def lanes(*names: str) -> list[Lane]:
        return [[parts[name] for name in lane.split()] for lane in names]

    sizes = [Part(str(n), partial(watch_nodes, binaries, effort, n), (LAB,)) for n in effort.sizes]
    if not effort.with_peers:
        return [Stage([sizes]), Stage(lanes("bmc guest"))]
    return [
        *(Stage(lanes(*names)) for names in MAIN_STAGES),
        Stage([sizes]),
        Stage(lanes("cephgone")),
        Stage(lanes("panic"), background=lanes("mux", "itco pve")),
        Stage(lanes("strip guest", "pacemaker-strip")),
    ]


def fault_part(fault: Fault, binaries: str, effort: Effort, is_peer: bool) -> Part:
    lab = f"{LAB}{'p' if is_peer else 'i'}{FAULTS.index(fault)}"

    def measure(results: Results) -> None:
        program = PACEMAKER if is_peer else OURS
        cell = fault_trials.Cell(fault, program, effort.fault_trials, results)
        if is_peer:
            fault_trials.of_pacemaker(lab, binaries, cell)
        elif fault.kind == HANG_IN_RACK:
            rack_hang.measure(binaries, cell)
        else:
            fault_trials.of_inquest(lab, binaries, cell)

    return Part(f"pacemaker-{fault.key}" if is_peer else fault.key, measure, (lab,))


def lose_networks(binaries: str, effort: Effort, results: Results) -> None:
    managers = [
        InquestManager(AWAY_LABS[0], Cluster(), binaries),
        InquestManager(AWAY_LABS[1], SHORT_LEASE, binaries),
        PacemakerManager(AWAY_LABS[2], Cluster(), binaries),
    ]
    race = Race(managers, results)
    race.set_up()
    for _ in range(effort.faults):
        race.take_networks_away()


def guard_guest(binaries: str, effort: Effort, results: Results) -> None:
    # The profile `fast` is meant for a machine that is never late, and a lab's may be.
    usual, tuned = Cluster(), Cluster(("bmc",), "slow", tuned=True)
    managers: list[Manager] = [InquestManager(RACE_LABS[1], tuned, binaries)]
    if effort.with_peers:
        managers.insert(0, InquestManager(RACE_LABS[0], usual, binaries))
        managers.insert(1, PacemakerManager(RACE_LABS[2], usual, binaries))
        managers.append(PacemakerManager(RACE_LABS[3], tuned, binaries))
    race = Race(managers, results)
    race.set_up()
    for _ in range(effort.failovers):
        race.cut_power()
    for _ in range(effort.faults):
        Race([one for one in managers if one.cluster.tuned], results).take_networks_away()
        race.freeze_daemon()


def watch_nodes(binaries: str, effort: Effort, size: int, results: Results) -> None:
    lab = Lab(LAB)
    lab.up(Plan(nodes=size, paths=2, members="ledger", binaries=binaries))
    arena = Arena(lab, results)
    arena.admit(Inquest(lab))
    time.sleep(SETTLE_SECONDS)
    arena.measure_processor("alone", "processor time without the peers", effort.idle_seconds)
    measure_commits(lab, results, effort.commits)
    together = size <= TOGETHER_NODES_MAX
    if effort.with_peers:
        rings = [Corosync(lab, tuned) for tuned in (False, True) if together]
        arena.admit(*rings, Keepalived(lab), *([BfdMesh(lab)] if size <= BFDD_NODES_MAX else []))
        bare = floors(lab) if size == FLOOR_NODES else []
        arena.admit(*bare)
        arena.measure_cost(effort.idle_seconds)
        arena.dismiss(*bare)
        if rings:
            try_with_corosync(arena, effort)
        # A power cut takes corosync up to a minute, and the others a second.
        arena.dismiss(*rings)
    for _ in range(effort.cuts):
        arena.cut_power(boots_again=True)
    if effort.with_peers and not together:
        for tuned in (False, True):
            try_corosync_alone(results, effort, size, tuned)


def try_corosync_alone(results: Results, effort: Effort, size: int, tuned: bool) -> None:
    lab = Lab(LAB)
    lab.down()
    lab.up(Plan(nodes=size, paths=2, bare=True))
    arena = Arena(lab, results)
    arena.admit(Corosync(lab, tuned))
    arena.measure_cost(effort.idle_seconds)
    try_with_corosync(arena, effort)


def try_with_corosync(arena: Arena, effort: Effort) -> None:
    for _ in range(COROSYNC_CUTS[arena.size]):
        arena.cut_power(boots_again=arena.size == 3)
    if arena.size != 3:
        return
    for _ in range(effort.faults):
        arena.deafen()
        arena.freeze()
    for percent in LOSSES:
        arena.count_false_alarms(percent, effort.alarm_seconds)


def measure_commits(lab: Lab, results: Results, count: int) -> None:
    nodes = lab.record().plan.node_names()
    leading = Asking(lab, nodes[0]).coordinator()
    last = next(node for node in reversed(nodes) if node != leading)
    askers = ("commit", "the coordinator", leading), ("ask", "the last node", last)
    for key, where, node in askers:
        row = results.row(f"{key}/{len(nodes)}", f"commit at {where}, {len(nodes)} nodes", "ms")
        for value in commits(lab, node, count, COMMIT_PAUSE).values:
            row.add(OURS, value)
