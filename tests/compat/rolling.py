#!/usr/bin/python3
"""./dev upgrade: an armed cluster with guests goes from an earlier release to this tree."""

from __future__ import annotations

import argparse
import itertools
import json
import signal
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import earlier_release
from check import await_all, eventually, expect, status
from control_socket import await_fresh_keys
from guests import virsh
from laboratory import Lab
from labs import claimed_lab, remove_orphans
from plan import Plan
from power import BINARIES
from record import folder
from shell import LabError
from sshd import Sshd
from upgrading import GUESTS, NODES, install, undisturbed_guests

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


def guest_of(node: str) -> str | None:
    return next((guest for guest, home in GUESTS.items() if home == node), None)


def pause(lab: Lab, node: str, guest: str) -> None:
    def state(asked: str) -> str:
        listed = json.loads(lab.run(asked, "inquest", "vm", "list", "--json").out)
        return next(vm["state"] for vm in listed["vms"] if vm["name"] == guest)

    expect(virsh(lab, node, "suspend", guest).code == 0, f"{guest} is paused")
    eventually(lambda: all(state(asked) == "paused" for asked in NODES), "the cluster has noticed")


def upgrade_with_a_paused_guest(lab: Lab, node: str, guest: str) -> str:
    """Like a guest that has just migrated in, but for long enough to meet the drain."""
    pause(lab, node, guest)
    install(lab, node, BINARIES)
    with ThreadPoolExecutor() as pool:
        upgrading = pool.submit(lab.must, node, "inquest", "upgrade", "--no-install")
        eventually(lambda: upgrading.done() or status(lab, node)["maintenance"], "it drains")
        time.sleep(3)
        resumed = virsh(lab, node, "resume", guest)
        expect(resumed.code == 0, f"the drain has waited for {guest}: {resumed.err}")
        return upgrading.result().out


def upgrade_with_a_guest_that_stays_paused(lab: Lab, node: str, guest: str, helper: str) -> str:
    """No script powers it off. `helper` is upgraded already."""
    can_keep_vms = not status(lab, node)["version"].startswith("0.1.")
    pause(lab, node, guest)
    moved = lab.run(helper, "inquest", "vm", "move", guest, helper)
    expect(moved.code == 1 and "resume it first" in moved.err, f"it is not moved: {moved}")
    if can_keep_vms:
        Sshd(lab)
        said = lab.run(helper, "inquest", "upgrade", "--all", "--no-install")
        expect(said.code == 1 and f"would power off {guest}" in said.err, f"no turn: {said}")
    install(lab, node, BINARIES)
    said = lab.run(node, "inquest", "upgrade", "--no-install")
    expect(said.code == (0 if can_keep_vms else 3) and "it is paused" in said.err, f"{said}")
    expect("paused" in virsh(lab, node, "domstate", guest).out, f"{guest} is as it was")
    expect(virsh(lab, node, "resume", guest).code == 0, f"{guest} is resumed")
    return said.out if can_keep_vms else lab.must(node, "inquest", "upgrade", "--no-install").out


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
    for words in ("rekey", "invite n9 --address lan-a=192.0.2.9", "remove n9"):
        lab.must(node, "inquest", *words.split())


def oldest_release(lab: Lab, node: str) -> str:
    """The limit for downgrades; empty at level 0."""
    return lab.run(node, "cat", "/var/lib/inquest/oldest-release").out


def roll(lab: Lab, order: str, old: Path) -> None:
    first, second, last = (f"n{digit}" for digit in order)
    with undisturbed_guests(lab):
        level, oldest = status(lab, first).get("level", 0), oldest_release(lab, first)
        upgrade_with_a_cut_path(lab, first, last)
        downgrade(lab, first, old)
        for node in (first, second):
            guest = guest_of(node)
            # From level 3 on a paused guest migrates. The first node's guest may be on its way.
            if guest and node == second and level < 3:
                said = upgrade_with_a_paused_guest(lab, node, guest)
            else:
                said = upgrade(lab, node)
            expect(last in said.partition("Next")[2], f"it names the next node: {said}")
            change_things(lab, node)
            change_things(lab, last)
            expect(status(lab, node)["level"] == level, "the level waits for the last node")
        if (guest := guest_of(last)) and level < 3:
            said = upgrade_with_a_guest_that_stays_paused(lab, last, guest, first)
        else:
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
    parser.add_argument("--from", dest="commit", default=earlier_release.LAST)
    parser.add_argument("--old", type=Path, metavar="DIR")
    parser.add_argument("order", nargs="*", default=ORDERS)
    args = parser.parse_args()
    if not set(args.order) <= set(ORDERS):
        parser.error(f"choose from {' '.join(ORDERS)}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    old = args.old.resolve() if args.old else earlier_release.programs(args.commit)
    results = [passes(order, old) for order in args.order]
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except LabError as failure:
        sys.exit(f"upgrade: {failure}")
