"""The targets of the design: those that a run beside the peers shows, and `./dev bench targets`."""

from __future__ import annotations

import statistics
from collections.abc import Callable
from functools import partial

import accuracy
import cluster
import cost
import detection
import failover
import growth_events
import growth_vms
import loss
import scale
import simulator
import switching
from figures import Report, Spread, number
from pair import LAB
from results import OURS, Results, Target
from schedule import Part, Stage

FAILOVERS = ("default", "fast-bmc", "default-bmc")
GROWTH = ("growth-vms", "growth-events")
SUBJECTS = "vms 64 cells sim detection accuracy cost memory loss exec".split()
NAMES = (*SUBJECTS, *GROWTH, *FAILOVERS)
CUTS = 20

#: A row of `peers`, the row to which it is a ratio, its name, and the limit.
OF_PEERS = (
    ("agreed/3", "", "power cut → all agree, 3 nodes, p50", 0.7),
    ("agreed/8", "agreed/3", "the same at 8 nodes", 1.3),
    ("agreed/16", "agreed/3", "the same at 16 nodes", 1.3),
    ("alone/3", "", "processor time of an idle node, 3 nodes", 1.0),
    ("alone/32", "alone/3", "processor time at 32 nodes", 1.3),
    ("commit/16", "commit/3", "commit at the coordinator of 16 nodes, p50", 1.5),
    ("ask/16", "ask/3", "commit at the last of 16 nodes, p50", 1.5),
    ("failover/instant", "", "power cut → guest, an instant device, fast, p50", 1.0),
    ("deaf/split", "", "two quorate sides while one node is deaf to another", 0.0),
    ("deaf/changes", "", "new memberships meanwhile", 0.0),
    ("false-views/hogs", "", "nodes lost under processor hogs", 0.0),
    ("false-views/loss-20", "", "nodes lost under 20 % loss", 0.0),
)


def of_peers(results: Results) -> list[Target]:
    found = []
    for key, base_key, name, limit in OF_PEERS:
        row, base = results.find(key), results.find(base_key)
        ours = [one for one in row.measured() if one.startswith(OURS)] if row else []
        if row is None or not ours or (base_key and base is None):
            continue
        value = row.figure(ours[0]) / (base.figure(OURS) if base else 1)
        unit = "× that at 3" if base else "" if row.unit == "events" else row.unit
        found.append(Target(name, unit, value, limit, trials=len(row.series[ours[0]].values)))
    return found


def stages(binaries: str) -> list[Stage]:
    def measure(name: str, results: Results) -> None:
        parts(results, binaries)[name]()

    return [Stage([[Part(name, partial(measure, name), (LAB,)) for name in NAMES]])]


def parts(results: Results, binaries: str) -> dict[str, Callable[[], None]]:
    """The benches with one subject run with few trials."""

    def of_report(measure: Callable[[Report], None]) -> Callable[[], None]:
        return partial(take_figures, results, measure)

    def fail_over(name: str) -> Callable[[], None]:
        return of_report(lambda report: failover.parts(report, binaries, True)[name]())

    def lose_node(report: Report) -> None:
        case = loss.Case(3, "fast", 5, 0.1)
        loss.tell(report, case, *loss.one_size(case, binaries, case.kills, 1.0), None)

    def weigh(report: Report) -> None:
        cost.memory(report, binaries, 60_000)
        size = cluster.one_size(8, binaries, cluster.Effort(1, 0, 0, 1.0))
        above = size.memory - size.bare_memory
        name = "memory above a bare libknet program, 8 nodes"
        results.targets.append(Target(name, "MB", above, cluster.MEMORY_MB))

    return {
        "vms": partial(scale.many_vms, results, binaries),
        "64": partial(scale.many_nodes, results, binaries),
        "cells": partial(scale.cells, results, binaries),
        "growth-vms": partial(growth_vms.measure, results, binaries),
        "growth-events": partial(growth_events.measure, results, binaries),
        "sim": partial(simulate, results, binaries),
        "detection": of_report(lambda report: detection.measure(report, binaries, CUTS)),
        "accuracy": of_report(lambda report: accuracy.measure(report, binaries, 15, True)),
        "cost": of_report(lambda report: cost.measure(report, binaries, 4)),
        "memory": of_report(weigh),
        "loss": of_report(lose_node),
        "exec": of_report(lambda report: switching.measure_exec(report, binaries, 30)),
        **{name: fail_over(name) for name in FAILOVERS},
    }


def take_figures(results: Results, measure: Callable[[Report], None]) -> None:
    report = Report(peer="")
    measure(report)
    results.not_measured += report.not_measured
    for figure in report.figures:
        if figure.target is None:
            continue
        name = figure.name.strip().replace("->", "→")
        unit = "" if figure.unit == "count" else figure.unit
        value = number(figure.ours, figure.target.share)
        if figure.target.of == "ratio":
            # Where neither program had an event, there is no ratio.
            unit, value = "× bfdd's", 0 if value == 0 else figure.ratio()
        if value is None:
            results.not_measured.append(f"{name}: bfdd had no event to compare with")
            continue
        trials = figure.ours.count if isinstance(figure.ours, Spread) else 0
        name += f", {figure.target.share}" if trials else ""
        results.targets.append(Target(name, unit, value, figure.target.limit, trials=trials))


def simulate(results: Results, binaries: str) -> None:
    for way, runs in simulator.measure(binaries).items():
        speed = statistics.median(run["speed"] for run in runs)
        name = f"simulator, {'every' if way == 'every' else 'every 64th'} datagram authenticated"
        limit = simulator.TARGETS[way]
        results.targets.append(Target(name, "× real time", speed, limit, True, len(runs)))
