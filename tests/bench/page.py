"""Writes docs/reference/benchmarks.md, TARGETS.md and the README's table from the stored runs."""

from __future__ import annotations

import re
import string
import textwrap
from pathlib import Path as FilePath

import fault_tables
import growth
import results as stored
from figures import short
from pacemaker import NAME as PACEMAKER
from results import OURS, Results, Target
from tables import rows_table, table

HERE = FilePath(__file__).resolve().parent
TREE = HERE.parents[1]
PAGE = TREE / "docs/reference/benchmarks.md"
DATA = TREE / "docs/reference/benchmarks"
TARGETS_PAGE = HERE / "TARGETS.md"
STORED = {"peers": DATA / "peers.json", "targets": HERE / "targets.json"}
README = TREE / "README.md"
README_TABLE = re.compile(r"^\| [^\n]*\[measured side by side\].*?\n\n", re.M | re.S)

AT_WORST = (
    "The p99 of 40 cuts is the worst one. At 10 ms the miss is a few milliseconds, which a shared "
    "machine can take from any process."
)
SURVEY = (
    "A beat needs none. Every 10 s another thread looks up the route to each peer, and that "
    "allocates."
)
#: Why a target is missed, by the beginning of its name.
REASONS = {
    "one path cut → silent, 10 ms": AT_WORST,
    "three paths cut → no path fresh, 10 ms": AT_WORST,
    "allocations": SURVEY,
    "page faults": SURVEY,
    "simulator": "It also runs the ledger, the guards and their judges. No function takes more "
    "than a twentieth of its time.",
    "processor time a beat pair, 300": "Most of Inquest's time is the kernel's work for each "
    "datagram, bridges included.",
    "`/metrics`": "`inquest-webd` parses a megabyte of JSON, and waits for processors that 32 "
    "daemons share.",
    "power cut → guest, an instant": "QEMU's own start takes more than half of the time.",
    "processor time at 32 nodes": "Each node still sends and checks one datagram for every peer "
    "and path, and the lab charges the switch's work to the sender. Fewer datagrams would be "
    "less evidence; see [the limits](../../docs/reference/benchmarks.md#limits).",
    "a failover of a quarter": "Each VM takes one entry. For each entry, the coordinator copies "
    "the state and plans for all VMs, so that part grows with the square of the VMs.",
    "commit at the": "Five voters and the asking node flush instead of three, and all of them "
    "share this machine's disk and processors.",
}
NO_REASON = "The cause is not known for this run."


def outcome(target: Target) -> str:
    if target.met():
        return "met"
    by = f" by {abs(target.value / target.limit - 1):.0%}" if target.limit else ""
    return f"**missed{by}**".replace("%", " %")


def limit_text(target: Target) -> str:
    sign = "≥ " if target.at_least else "≤ " if target.limit else ""
    return f"{sign}{target.limit:g} {target.unit}".strip()


def targets_text(targets: list[Target]) -> str:
    lines = [
        [
            target.name,
            limit_text(target),
            short(target.value) + (f" ({target.trials})" if target.trials else ""),
            outcome(target),
        ]
        for target in targets
    ]
    reasons: dict[str, list[str]] = {}
    for target in targets:
        if not target.met():
            why = next((v for k, v in REASONS.items() if target.name.startswith(k)), NO_REASON)
            reasons.setdefault(why, []).append(f"*{target.name}*")
    missed = "".join(f"\n- {'; '.join(names)}: {why}" for why, names in reasons.items())
    return table(["", "target", "measured (trials)", ""], lines) + ("\n" + missed) * bool(missed)


def conditions(run: Results) -> str:
    missing = "".join(f"\n- Not measured: {line}" for line in run.not_measured)
    parts = table(["part", "conditions"], [list(item) for item in run.parts.items()])
    return f"{run.time}, {run.machine}.\n\n{parts}" + "\n" * bool(missing) + missing


def filled(template: str, **texts: str) -> str:
    return string.Template((HERE / template).read_text()).substitute(texts)


def failure_text(line: str) -> str:
    return textwrap.shorten(f"Not measured in full: {line}", 100, placeholder=" …")


def page_text(peers: Results) -> str:
    return filled(
        "benchmarks.template",
        run=f"Inquest {peers.release}, {peers.time}, {peers.machine}",
        missing="".join(f"\n{failure_text(line)}\n" for line in peers.not_measured),
        settings=table(["program", "settings"], [list(item) for item in peers.settings.items()]),
        failovers=fault_tables.failovers(peers),
        steps=fault_tables.steps_table(peers) + fault_tables.misses(peers),
        tuned=rows_table(peers, "failover/instant"),
        fences=rows_table(peers, "away", "frozen/off"),
        detection=rows_table(peers, "alarm/", "agreed/"),
        splits=rows_table(peers, "deaf/", "frozen/split"),
        alarms=rows_table(peers, "false-"),
        idle=rows_table(peers, "idle/"),
        cost=rows_table(peers, "processor/", "packets/", "memory/", brief=True),
    )


def targets_page_text(peers: Results, targets: Results) -> str:
    return filled(
        "targets.template",
        targets=targets_text(peers.targets + targets.targets),
        alone=rows_table(peers, "alone/", "commit/", "ask/"),
        scale=rows_table(targets, "answer/", "alone/", "alarm/", "agreed/", "cells/"),
        growth_vms=growth.costs_table(targets, "VMs"),
        growth_events=growth.costs_table(targets, "events"),
        peers_run=conditions(peers),
        targets_run=conditions(targets),
    )


def readme_text(readme: str, peers: Results) -> str:
    heads = ["until the VM runs again, [measured side by side](docs/reference/benchmarks.md)"]
    heads += [f"{OURS} {peers.release}", PACEMAKER]
    lines = fault_tables.readme_rows(peers)
    return README_TABLE.sub(lambda _: table(heads, lines) + "\n\n", readme)


def stored_runs() -> tuple[Results, Results]:
    return stored.read(STORED["peers"]), stored.read(STORED["targets"])


def write() -> None:
    # Only this command needs matplotlib.
    import plots

    peers, targets = stored_runs()
    PAGE.write_text(page_text(peers))
    TARGETS_PAGE.write_text(targets_page_text(peers, targets))
    README.write_text(readme_text(README.read_text(), peers))
    plots.draw(peers, DATA)
