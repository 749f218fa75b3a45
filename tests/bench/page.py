"""Writes docs/reference/benchmarks.md and the README's table from the stored runs."""

from __future__ import annotations

import re
import string
from pathlib import Path as FilePath

import results as stored
from figures import Spread, short
from results import OURS, Results, Row, Target

HERE = FilePath(__file__).resolve().parent
TREE = HERE.parents[1]
PAGE = TREE / "docs/reference/benchmarks.md"
DATA = TREE / "docs/reference/benchmarks"
README = TREE / "README.md"
README_TABLE = re.compile(r"^\| \[measured side by side\].*?\n\n", re.M | re.S)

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
    "less evidence; see [the limits](#limits).",
    "commit at the": "Five voters and the asking node flush instead of three, and all of them "
    "share this machine's disk and processors.",
}
NO_REASON = "The cause is not known for this run."

HEADLINES = (
    ("failover/bmc", "power cut until the VM runs elsewhere", "Pacemaker"),
    ("agreed/3", "until all agree that a node is gone, of 3", "corosync"),
    ("agreed/32", "the same of 32", "corosync"),
    ("away", "hosts switched off because their networks were away for 8 s", "Pacemaker"),
    ("processor/3", "processor time of an idle node", "corosync"),
)


def table(heads: list[str], rows: list[list[str]]) -> str:
    lines = [heads, ["---"] * len(heads), *rows]
    return "\n".join(f"| {' | '.join(cells)} |".replace("|  |", "| |") for cells in lines)


def cell(row: Row, program: str, brief: bool = False) -> str:
    series = row.series.get(program)
    spread = Spread.of(series.values) if series else None
    if series is None or spread is None:
        return f"{series.discarded} discarded" if series else "–"
    discarded = f", {series.discarded} discarded" if series.discarded else ""
    if row.counted:
        trials = f" of {spread.count}" if row.unit == "times" else ""
        trials = f" s ({spread.count})" if row.unit == "s" else trials
        return f"{round(row.figure(program), 1):g}{trials}{discarded}"
    if brief or spread.count == 1:
        return short(spread.p50) + discarded
    return f"{spread.text()} ({spread.count}{discarded})"


def rows_table(run: Results, *keys: str, brief: bool = False) -> str:
    rows = [row for key in keys for row in run.rows if row.key.startswith(key)]
    if not rows:
        return "Not measured."
    programs = list(dict.fromkeys(name for row in rows for name in row.series))
    contest = any(row.ahead() for row in rows)
    lines = []
    for row in rows:
        unit = "" if row.counted else f" ({row.unit})"
        cells = [cell(row, program, brief) for program in programs]
        lines.append([row.title + unit, *cells, *[row.ahead()] * contest])
    return table(["", *programs, *["ahead"] * contest], lines)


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


def page_text(peers: Results, targets: Results) -> str:
    loads = dict.fromkeys(row.load for run in (peers, targets) for row in run.rows)
    missing = [f"- Not measured: {line}\n" for run in (peers, targets) for line in run.not_measured]
    return string.Template((HERE / "benchmarks.template").read_text()).substitute(
        peers_run=f"{peers.time}, {peers.machine}",
        targets_run=f"{targets.time}, {targets.machine}",
        loads="; ".join(loads),
        missing="".join(missing),
        settings=table(["program", "settings"], [list(item) for item in peers.settings.items()]),
        failover=rows_table(peers, "failover/"),
        steps=rows_table(peers, "step/", brief=True),
        fences=rows_table(peers, "away", "frozen/off"),
        detection=rows_table(peers, "alarm/", "agreed/"),
        splits=rows_table(peers, "deaf/", "frozen/split"),
        alarms=rows_table(peers, "false-"),
        cost=rows_table(peers, "processor/", "packets/", "memory/", brief=True),
        alone=rows_table(peers, "alone/", "commit/", "ask/"),
        scale=rows_table(targets, ""),
        targets=targets_text(peers.targets + targets.targets),
    )


def readme_text(readme: str, peers: Results) -> str:
    lines = []
    for key, title, peer in HEADLINES:
        row = peers.find(key)
        if row:
            unit = "" if row.counted else f" {row.unit}"
            ours, theirs = (cell(row, program, True) + unit for program in (OURS, peer))
            lines.append([title, ours, f"{theirs}, {peer}"])
    head = "[measured side by side](docs/reference/benchmarks.md), at the defaults"
    return README_TABLE.sub(lambda _: table([head, OURS, "its peer"], lines) + "\n\n", readme)


def stored_runs() -> tuple[Results, Results]:
    peers, targets = (DATA / f"{name}.json" for name in ("peers", "targets"))
    return stored.read(peers), stored.read(targets)


def write() -> None:
    # Only this command needs matplotlib.
    import plots

    peers, targets = stored_runs()
    PAGE.write_text(page_text(peers, targets))
    README.write_text(readme_text(README.read_text(), peers))
    plots.draw(peers, DATA)
