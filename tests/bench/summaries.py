"""./dev bench quick, peers, targets and compare: the benches that keep their samples."""

from __future__ import annotations

import argparse
import os
import platform
import re
import time
from functools import partial
from pathlib import Path as FilePath

import page
import peers
import results as stored
import targets
from bench_parts import offer_parts, run_part
from compare import compared
from figures import BenchError, Steal, columns
from laboratory import Lab
from results import Results

KEPT = page.TREE / "build/bench"
BENCHES = {
    "quick": ("failover, detection, cost and commits; 3 minutes", ("3", "16", "guest")),
    "peers": ("beside Pacemaker, corosync, keepalived and bfdd; 20 minutes", peers.NAMES),
    "targets": ("64 nodes, 1,000 VMs and the other targets; 25 minutes", targets.NAMES),
}


def describe(benches: argparse._SubParsersAction) -> list[argparse.ArgumentParser]:
    """Result: those that measure."""
    described = []
    for name, (what, parts) in BENCHES.items():
        writes = "" if name == "quick" else " A whole run rewrites docs/reference/benchmarks.md."
        bench = benches.add_parser(name, help=what, description=f"Measures {what}.{writes}")
        bench.add_argument("--json", metavar="FILE", help="write the samples only to this file")
        offer_parts(bench, parts)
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


def take_labs_down() -> None:
    for lab in peers.LABS:
        Lab(lab).down()


def end_part(results: Results, name: str) -> None:
    load = f"{name}{' nodes' * name.isdigit()} {os.getloadavg()[0]:.1f}"
    for row in results.rows:
        row.load = row.load or load
    take_labs_down()


def summary(results: Results) -> str:
    lines = [["", "program", "p50 / p99 / max (trials)", "ahead"]]
    for row in results.rows:
        for place, program in enumerate(row.series):
            title, ahead = (f"{row.title} ({row.unit})", row.ahead()) if place == 0 else ("", "")
            lines.append([title, program, page.cell(row, program), ahead])
    missed = [target for target in results.targets if not target.met()]
    return "\n".join(
        [
            *columns(lines),
            f"targets met: {len(results.targets) - len(missed)} of {len(results.targets)}",
            *(f"MISSED: {t.name}: {t.value:.3g}, target {t.limit:g} {t.unit}" for t in missed),
            *(f"NOT MEASURED: {line}" for line in results.not_measured),
        ]
    )


def measured(arguments: argparse.Namespace) -> int:
    bench, begun = arguments.bench, time.gmtime()
    file = FilePath(arguments.json or KEPT / time.strftime(f"{bench}-%Y%m%d-%H%M%S.json", begun))
    results = Results(time=time.strftime("%Y-%m-%d %H:%M UTC", begun))
    if not os.access(file.parent, os.W_OK) and arguments.json:
        raise BenchError(f"{file}: its folder is missing or read-only: choose another --json")
    if bench == "targets":
        parts = targets.parts(results, arguments.bin)
    else:
        parts = peers.parts(results, arguments.bin, peers.FULL if bench == "peers" else peers.ALONE)
    steal = Steal()
    take_labs_down()
    for name, measure in parts.items():
        if not arguments.only or name in arguments.only:
            results.not_measured += run_part(name, measure, partial(end_part, results, name))
    results.machine = f"{machine()}, {steal.text()}"
    if bench != "targets":
        results.targets = targets.of_peers(results)
    results.write(file)
    print(f"\n{summary(results)}\nsamples: {file}")
    if bench != "quick" and not arguments.only and not arguments.json:
        results.write(page.DATA / f"{bench}.json")
        page.write()
        print(f"page: {page.PAGE}")
    return 1 if results.not_measured else 0
