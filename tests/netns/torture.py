#!/usr/bin/python3
"""./dev torture: real guests, and one fault after the other, drawn from a seed. At no time may a
disk see two tickers, no boot may miss a write of the one before, and after each fault every guest
has to run again. Before the faults a guest is backed up, pivoted, edited or copied.

Each fault lasts for some seconds and is then mended; what a person would have to do (boot a node,
start a daemon that systemd would start) is done.
"""

from __future__ import annotations

import argparse
import random
import signal
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass

import guarding
import hypervisor
import power
from check import Failed, await_all, eventually, expect, verdicts
from guests import expect_no_twins, hosts, start_guarded, ticks
from laboratory import Lab
from plan import Plan
from shell import LabError
from ticker import Tick, last_tick, last_ticks, lost_writes
from torture_chores import Chores, ProxmoxChores

NAME = "torture"
RECOVERED_BOUND = 180.0


@dataclass(frozen=True)
class Fault:
    """`begin` gets a node, and a number between 0 and 1 to choose by; `mend` ends all of them. For
    some a node may rightly be switched off, for the others by themselves nobody."""

    name: str
    begin: Callable[[Lab, str, float], None]
    may_fence: bool = False


def power_cut(lab: Lab, node: str, _: float) -> None:
    lab.kill(node)


def switch(lab: Lab, _: str, choice: float) -> None:
    names = lab.record().plan.switch_names()
    lab.cut_switch(names[int(choice * len(names))], silent=choice > 0.5)


def deaf(lab: Lab, node: str, choice: float) -> None:
    lab.cut(node, "lan-*", "in" if choice < 0.5 else "out")


def killed(program: str, sign: int = signal.SIGKILL) -> Callable[[Lab, str, float], None]:
    def begin(lab: Lab, node: str, _: float) -> None:
        def running() -> set[int]:
            return set(power.program_ids(lab.record(), node, program))

        victims = running()
        hypervisor.send(lab.record(), node, program, sign)
        # `mend` would take a dying daemon for a live one. A stopped libvirtd reaps no guest.
        if sign == signal.SIGKILL and program != hypervisor.QEMU:
            eventually(lambda: not victims & running(), f"{program} has ended")

    return begin


def hypervisor_gets(sign: int) -> Callable[[Lab, str, float], None]:
    return lambda lab, node, _: killed(hypervisor.daemon(lab.record()), sign)(lab, node, _)


# Guests are killed again and again here: none is given up for that.
OFTEN_RESTARTED = ("--max-restarts", "15/1m")

FAULTS = (
    Fault("loses power", power_cut, may_fence=True),
    Fault("is cut off", lambda lab, node, _: lab.cut(node, "lan-*"), may_fence=True),
    Fault("is half deaf or half dumb", deaf, may_fence=True),
    Fault("loses half of what it sends", lambda lab, node, _: lab.loss(node, "lan-*", 50, "out")),
    Fault("stands still", lambda lab, node, _: lab.pause(node), may_fence=True),
    Fault("sees a switch die", switch),
    Fault("loses its inquestd", killed("inquestd")),
    Fault("loses its inquest-guardd", killed("inquest-guardd")),
    Fault("loses its libvirtd or pmxcfs", hypervisor_gets(signal.SIGKILL)),
    Fault("has a libvirtd or pmxcfs that hangs", hypervisor_gets(signal.SIGSTOP)),
    Fault("loses a guest", killed(hypervisor.QEMU)),
)


@contextmanager
def unless_off(lab: Lab, node: str) -> Iterator[None]:
    """A node may be switched off at any time, for what befell it before: then whatever is done to
    it fails, and is no longer needed."""
    try:
        yield
    except (LabError, OSError):
        eventually(lambda: not lab.record().nodes[node].running(), f"{node} is off", bound=5.0)


def mend(lab: Lab) -> None:
    """All is whole again, and every daemon is there. A node that is off is booted when all is
    looked at."""
    lab.heal_all()
    for node, entry in lab.record().nodes.items():
        with unless_off(lab, node):
            if entry.paused and entry.running():
                lab.resume(node)
            if lab.record().nodes[node].running():
                start_all(lab, node)


def start_all(lab: Lab, node: str) -> None:
    record = lab.record()
    hypervisor.send(record, node, hypervisor.daemon(record), signal.SIGCONT)
    if not power.program_ids(record, node, hypervisor.daemon(record)):
        hypervisor.start(record, node)
    guarding.start_services(record, node)


def well(lab: Lab, guests: list[str]) -> bool:
    """Does everybody hear everybody, and each guest run on one node and tick?"""
    nodes = lab.record().nodes
    off = [node for node, entry in nodes.items() if not entry.running()]
    for node in off:
        lab.start(node)
    if off:
        return False
    heard = all(word == "alive" for node in nodes for word in verdicts(lab, node).values())
    return heard and all(len(hosts(lab, guest)) == 1 and ticks(lab, guest) for guest in guests)


def recovered(lab: Lab) -> None:
    """All is well. A node may still be switched off while one waits, for what befell it before:
    then it is booted once more, as a person would do."""
    guests = lab.record().plan.guest_names()
    trouble = ""

    def look() -> bool:
        nonlocal trouble
        try:
            return well(lab, guests)
        except (Failed, LabError) as failure:  # a node that went off while it was asked
            trouble = str(failure)
            return False

    eventually(
        look,
        "every node is heard, and every guest runs",
        RECOVERED_BOUND,
        lambda: (trouble, {g: (hosts(lab, g), last_tick(lab.name, g)) for g in guests}),
    )


def one_round(lab: Lab, chance: random.Random, busy: str) -> tuple[str, bool]:
    """One or two faults that overlap. Returns what it was, and whether somebody may be switched off
    for it. Every other fault hits the node `busy`."""
    told, may_fence = [], False
    for _ in range(chance.choice((1, 1, 2))):
        node = chance.choice((busy, chance.choice(lab.record().plan.node_names())))
        fault = chance.choice(FAULTS)
        may_fence |= fault.may_fence or bool(told)
        told.append(f"{node} {fault.name}")
        entry = lab.record().nodes[node]
        if entry.running() and not entry.paused:
            with unless_off(lab, node):
                fault.begin(lab, node, chance.random())
        time.sleep(chance.uniform(0, 8))
        expect_no_twins(lab)
    return ", ".join(told), may_fence


def expect_nothing_lost(lab: Lab, written: dict[str, list[Tick]]) -> None:
    """`written` keeps the ticks that were seen, since later ones overwrite them."""
    for guest, seen in written.items():
        seen += set(last_ticks(lab.name, guest)) - set(seen)
        lost = lost_writes(seen)
        expect(not lost, f"{guest} has lost writes: {lost}")


def torture(lab: Lab, minutes: float, chance: random.Random) -> int:
    """Returns how many rounds there were."""
    guests = lab.record().plan.guest_names()
    nodes = lab.record().plan.node_names()
    await_all(lab, "alive")
    for place, guest in enumerate(guests):
        start_guarded(lab, nodes[place % len(nodes)], guest, *OFTEN_RESTARTED)
    ends = time.monotonic() + 60 * minutes
    rounds = 0
    chores = (ProxmoxChores if lab.record().plan.proxmox else Chores)(lab, chance)
    written: dict[str, list[Tick]] = {guest: [] for guest in guests}
    while time.monotonic() < ends:
        rounds += 1
        begun = time.monotonic()
        off_before = guarding.switched_off(lab.name)
        guest = chance.choice(guests)
        chore = chores.start_copy(guest) if chance.random() < 0.2 else chores.do_one(guest)
        what, may_fence = one_round(lab, chance, hosts(lab, guest)[0])
        expect_nothing_lost(lab, written)
        print(f"{time.strftime('%H:%M:%S')} {rounds}. {chore}; {what}", end=" ", flush=True)
        mend(lab)
        recovered(lab)
        for guest in guests:
            chores.finish(guest)
        expect_no_twins(lab)
        expect_nothing_lost(lab, written)
        off = [node for _, node in guarding.switched_off(lab.name)[len(off_before) :]]
        expect(may_fence or not off, f"{off} switched off for nothing")
        print(f"-> all is well after {time.monotonic() - begun:.0f} s", flush=True)
    return rounds


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev torture", description=__doc__)
    parser.add_argument("--minutes", type=float, default=30, metavar="M", help="how long (30)")
    parser.add_argument("--nodes", type=int, default=5, metavar="N", help="nodes (5)")
    parser.add_argument("--vms", type=int, default=4, metavar="N", help="guests (4)")
    parser.add_argument("--seed", type=int, default=int(time.time()), help="the same faults again")
    parser.add_argument("--bin", default="", metavar="DIR", help="binaries (default build/bin)")
    parser.add_argument("--keep", action="store_true", help="leave a lab that has failed")
    parser.add_argument("--proxmox", action="store_true", help="on the stand-in for Proxmox VE")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    lab = Lab(NAME)
    keep = False
    try:
        shape = {"nodes": args.nodes, "vms": args.vms, "proxmox": args.proxmox}
        lab.up(Plan(**shape, members="ledger", binaries=args.bin))
        print(f"seed {args.seed}: {args.nodes} nodes, {args.vms} guests, {args.minutes:g} minutes")
        rounds = torture(lab, args.minutes, random.Random(args.seed))
        boots = {g: last_tick(lab.name, g).boot for g in lab.record().plan.guest_names()}
        print(f"{rounds} rounds; no disk has seen two tickers, no write is lost; boots: {boots}")
        return 0
    except (Failed, LabError) as failure:
        print(f"\ntorture: {failure}", file=sys.stderr)
        keep = args.keep
        return 1
    except KeyboardInterrupt:
        return 130
    finally:
        if not keep:
            lab.down()


if __name__ == "__main__":
    sys.exit(main())
