"""./dev bench quick, peers, targets and compare: the benches that keep their samples."""

from __future__ import annotations

import argparse
import os
import platform
import re
import time
from dataclasses import replace
from pathlib import Path as FilePath

import fault_tables
import page
import peers
import results as stored
import targets
from bench_parts import offer_parts
from compare import compared
from faults import Trials
from figures import BenchError, columns
from results import Results
from schedule import Schedule, Stage, parts_of
from shell import run
from tables import cell

KEPT = page.TREE / "build/bench"
BENCHES = {
    "quick": "failover, detection, cost and commits; 3 minutes",
    "peers": "every fault, beside Pacemaker, corosync, keepalived and bfdd; 2 hours",
    "targets": "64 nodes, 1,000 VMs and the other targets; 25 minutes",
}


def stages_of(bench: str, binaries: str = "", trials: int | None = None) -> list[Stage]:
    if bench == "targets":
        return targets.stages(binaries)
    effort = {"peers": peers.FULL, "brief": peers.BRIEF, "quick": peers.ALONE}[bench]
    if trials:
        faults = min(effort.faults, trials)
        effort = replace(effort, fault_trials=Trials(trials), failovers=trials, faults=faults)
    return peers.stages(binaries, effort)


def describe(benches: argparse._SubParsersAction) -> list[argparse.ArgumentParser]:
    """Result: those that measure."""
    described = []
    for name, what in BENCHES.items():
        writes = "" if name == "quick" else " A whole run rewrites the pages with its results."
        bench = benches.add_parser(name, help=what, description=f"Measures {what}.{writes}")
        bench.add_argument("--json", metavar="FILE", help="write the samples only to this file")
        bench.add_argument(
            "--resume",
            metavar="FILE",
            help="add the missing and failed parts to these samples; with --only, repeat those",
        )
        if name != "targets":
            bench.add_argument(
                "--trials", type=int, metavar="N", help="failovers a row; such a run writes no page"
            )
        if name == "peers":
            bench.add_argument(
                "--brief",
                action="store_true",
                help="renew the main rows of the pages with fewer trials, in half an hour",
            )
        offer_parts(bench, [part.name for part in parts_of(stages_of(name))])
        described.append(bench)
    compare = benches.add_parser("compare", help="two result files, with confidence intervals")
    compare.add_argument("old", metavar="OLD", type=FilePath, help="a JSON file of any bench")
    compare.add_argument("new", metavar="NEW", type=FilePath, help="another one of the same bench")
    return described


def compare_files(old: FilePath, new: FilePath) -> int:
    print(compared(stored.read(old), stored.read(new)))
    return 0


def machine() -> str:
    model = re.search(r"^model name\s*: (.*)", FilePath("/proc/cpuinfo").read_text(), re.M)
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    kernel = ".".join(platform.release().split(".")[:2])
    processors = f"{os.cpu_count()} processors ({model[1] if model else platform.machine()})"
    return f"{processors}, {memory:.0f} GiB, Linux {kernel}"


def summary(results: Results) -> str:
    lines = [["", "program", "p50 / p99 / max (trials)", "ahead"]]
    for row in results.rows:
        for place, program in enumerate(row.series):
            title, ahead = (f"{row.title} ({row.unit})", row.ahead()) if place == 0 else ("", "")
            lines.append([title, program, cell(row, program), ahead])
    missed = [target for target in results.targets if not target.met()]
    return "\n".join(
        [
            *columns(lines),
            f"targets met: {len(results.targets) - len(missed)} of {len(results.targets)}",
            *(f"MISSED: {t.name}: {t.value:.3g}, target {t.limit:g} {t.unit}" for t in missed),
            *(f"NOT MEASURED: {line}" for line in results.not_measured),
        ]
    )


def release_of(binaries: str) -> str:
    if not os.access(f"{binaries}/inquest", os.X_OK):
        raise BenchError(f"inquest is not in {binaries}: run './dev build'")
    return run([f"{binaries}/inquest", "--version"]).split()[-1]


def renewed(arguments: argparse.Namespace) -> int:
    """Each part replaces its stored samples at once. The pages follow even after Ctrl-C."""
    if arguments.json or arguments.resume or arguments.trials:
        raise BenchError("--brief renews the stored samples: omit --json, --resume and --trials")
    file = page.STORED["peers"]
    results = stored.read(file)
    results.time = time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime())
    results.machine, results.release = machine(), release_of(arguments.bin)
    stages = stages_of("brief", arguments.bin)
    try:
        Schedule(results, file, arguments.only or peers.MAIN_PARTS).run(stages)
    finally:
        results.targets = targets.of_peers(results)
        results.write(file)
        page.write()
    missing = [f"NOT MEASURED: {line}" for line in results.not_measured]
    print(fault_tables.failovers(results), *missing, f"page: {page.PAGE}", sep="\n")
    return 1 if missing else 0


def measured(arguments: argparse.Namespace) -> int:
    if getattr(arguments, "brief", False):
        return renewed(arguments)
    bench, begun, trials = arguments.bench, time.gmtime(), getattr(arguments, "trials", None)
    fresh = KEPT / time.strftime(f"{bench}-%Y%m%d-%H%M%S.json", begun)
    file = FilePath(arguments.json or arguments.resume or fresh)
    if not os.access(file.parent, os.W_OK) and arguments.json:
        raise BenchError(f"{file}: its folder is missing or read-only: choose another --json")
    results = Results(time=time.strftime("%Y-%m-%d %H:%M UTC", begun), machine=machine())
    if arguments.resume:
        results = stored.read(FilePath(arguments.resume))
    results.release = release_of(arguments.bin)
    stages = stages_of(bench, arguments.bin, trials)
    names = [part.name for part in parts_of(stages)]
    chosen = arguments.only or [name for name in names if not results.has_whole(name)]
    print(f"samples: {file}", flush=True)
    note = f", --trials {trials}" if trials else ""
    Schedule(results, file, chosen, note).run(stages)
    if bench != "targets":
        results.targets = targets.of_peers(results)
    results.write(file)
    print(f"\n{summary(results)}\nsamples: {file}")
    is_short = any("--trials" in conditions for conditions in results.parts.values())
    is_whole = set(names) <= set(results.parts) and not is_short
    if bench != "quick" and is_whole and not arguments.json:
        results.write(page.STORED[bench])
        page.write()
        print(f"pages: {page.PAGE}, {page.TARGETS_PAGE}")
    return 1 if results.not_measured else 0
