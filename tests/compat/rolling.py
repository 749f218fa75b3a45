#!/usr/bin/python3
"""./dev upgrade: an armed cluster with guests goes from the last release to this tree."""

from __future__ import annotations

import argparse
import itertools
import signal
import sys
import time
import traceback
from pathlib import Path

import earlier_release
from check import await_all, eventually, expect, status
from control_socket import await_fresh_keys
from laboratory import Lab
from labs import claimed_lab, remove_orphans
from plan import Plan
from power import BINARIES
from record import folder
from shell import LabError
from upgrading import NODES, install, undisturbed_guests

ORDERS = ["".join(order) for order in itertools.permutations("123")]


def upgrade(lab: Lab, node: str) -> str:
    install(lab, node, BINARIES)
    shown = " ".join(lab.run(node, "inquest", "status").out.split())
    expect("is installed: run `inquest upgrade" in shown, f"status names both versions: {shown}")
    return lab.must(node, "inquest", "upgrade", "--no-install").out


def upgrade_with_a_cut_path(lab: Lab, node: str, last: str) -> None:
    def verdicts() -> set[str]:
        return {peer["verdict"] for peer in status(lab, node)["peers"]}

    lab.cut(node, "lan-b")
    eventually(lambda: verdicts() == {"degraded"}, "the peers are degraded")
    said = upgrade(lab, node)
    expect(last in said.partition("Next")[2], f"it names a degraded node as the next: {said}")
    lab.heal(node, "lan-b")
    await_all(lab, "alive")


def downgrade(lab: Lab, node: str, old: Path) -> None:
    lab.must(node, "inquest", "maintenance", "on")
    eventually(lambda: status(lab, node)["guests"] == "none", f"{node} is empty")
    install(lab, node, old)
    lab.must(node, "systemctl", "restart", "inquestd", "inquest-fenced", "inquest-guardd")
    ended = ("inquest", "maintenance", "off")
    eventually(lambda: lab.run(node, *ended).code == 0, f"{node} runs the old release again")
    await_all(lab, "alive")


def change_things(lab: Lab, node: str) -> None:
    """Entries of several kinds, which the other release has to read."""
    lab.must(node, "inquest", "rekey")
    invited = lab.run(node, "inquest", "invite", "n9", "--address", "lan-a=192.0.2.9")
    here = status(lab, node)
    if here["level"] < 5 and not here["version"].startswith("0.5."):
        expect("needs release 0.6 on all nodes" in invited.err, f"`invite` waits: {invited}")
    else:
        lab.must(node, "inquest", "remove", "n9")


def oldest_release(lab: Lab, node: str) -> str:
    """The limit for downgrades."""
    return lab.run(node, "cat", "/var/lib/inquest/oldest-release").out


def roll(lab: Lab, order: str, old: Path) -> None:
    first, second, last = (f"n{digit}" for digit in order)
    with undisturbed_guests(lab):
        level, oldest = status(lab, first)["level"], oldest_release(lab, first)
        upgrade_with_a_cut_path(lab, first, last)
        downgrade(lab, first, old)
        for node in (first, second):
            said = upgrade(lab, node)
            expect(last in said.partition("Next")[2], f"it names the next node: {said}")
            change_things(lab, node)
            change_things(lab, last)
            expect(status(lab, node)["level"] == level, "the level waits for the last node")
        said = upgrade(lab, last)
        expect("on all nodes" in said, f"it reports the end: {said}")
        for node in NODES:
            eventually(lambda: status(lab, node)["level"] > level, "the level rises by itself")
            eventually(
                lambda: oldest_release(lab, node) not in ("", oldest),
                "packages will refuse a downgrade",
            )
        await_fresh_keys(lab.record(), NODES)


def passes(order: str, old: Path) -> bool:
    remove_orphans()
    with claimed_lab() as lab:
        return passes_in(lab, order, old)


def passes_in(lab: Lab, order: str, old: Path) -> bool:
    began = time.monotonic()
    try:
        lab.up(Plan(vms=2, disk=True, members="ledger", binaries=str(old)))
        roll(lab, order, old)
    except (AssertionError, LabError):
        for log in sorted(folder(lab.name).glob("n?/log/inquest*.log")):
            print(log, *log.read_text().splitlines()[-60:], sep="\n")
        print(f"{traceback.format_exc()}FAIL  {order}", flush=True)
        return False
    print(f"PASS  {order}  {time.monotonic() - began:.0f} s", flush=True)
    return True


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev upgrade", description=__doc__)
    parser.add_argument("--old", type=Path, metavar="DIR")
    parser.add_argument("order", nargs="*", default=ORDERS)
    args = parser.parse_args()
    if not set(args.order) <= set(ORDERS):
        parser.error(f"choose from {' '.join(ORDERS)}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    old = args.old.resolve() if args.old else earlier_release.programs()
    results = [passes(order, old) for order in args.order]
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except LabError as failure:
        sys.exit(f"upgrade: {failure}")
