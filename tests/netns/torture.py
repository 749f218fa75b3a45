#!/usr/bin/python3
"""./dev torture: real guests, and one fault after the other, drawn from a seed. At no time may a
disk see two tickers, no boot may miss a write of the one before, and after each fault every guest
has to run again. Before the faults a guest is moved live, backed up, reverted, pivoted, edited or
copied, or its node is drained; memory is tight. After each round the judges Runs, No harm and Truth
read the whole history.

Some faults are mended after seconds; the others stay until the cluster has recovered the guests, or
must have raised its alert. The torture does what a person would have to do: it releases a held
node, boots a node, and starts a daemon that systemd would start.
"""

from __future__ import annotations

import argparse
import math
import random
import signal
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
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
from torture_chores import LibvirtChores, ProxmoxChores
from torture_history import By, Circumstances, Fault, Kind, PowerLoss
from torture_judges import alert_bound, judge
from torture_observer import RESTART_WINDOW, Observer

NAME = "torture"
RECOVERED_BOUND = 180.0
#: From a hold until the person whom the torture plays types `inquest release`.
PERSON_TAKES = 10.0


@dataclass(frozen=True)
class Blow:
    """`begin` gets a node, or a switch for Kind.SWITCH_DEAD; `mend` ends all of them."""

    name: str
    kind: Kind
    begin: Callable[[Lab, str], object]


def killed(program: str, sign: int = signal.SIGKILL) -> Callable[[Lab, str], None]:
    def begin(lab: Lab, node: str) -> None:
        def running() -> set[int]:
            return set(power.program_ids(lab.record(), node, program))

        victims = running()
        hypervisor.send(lab.record(), node, program, sign)
        # `mend` would take a dying daemon for a live one. A stopped libvirtd reaps no guest.
        if sign == signal.SIGKILL and program != hypervisor.QEMU:
            eventually(lambda: not victims & running(), f"{program} has ended")

    return begin


def hypervisor_gets(sign: int) -> Callable[[Lab, str], None]:
    return lambda lab, node: killed(hypervisor.daemon(lab.record()), sign)(lab, node)


# Guests are killed again and again here: none is given up for that.
OFTEN_RESTARTED = ("--max-restarts", f"15/{RESTART_WINDOW}s")

BLOWS = (
    Blow("loses power", Kind.OFF, Lab.kill),
    Blow("is cut off", Kind.UNHEARD, lambda lab, node: lab.cut(node, "lan-*")),
    Blow("is deaf", Kind.DEAF, lambda lab, node: lab.cut(node, "lan-*", "in")),
    Blow("is mute", Kind.UNHEARD, lambda lab, node: lab.cut(node, "lan-*", "out")),
    Blow("loses half of what it sends", Kind.LOSSY, lambda lab, n: lab.loss(n, "lan-*", 50, "out")),
    Blow("stands still", Kind.PAUSED, Lab.pause),
    Blow("dies", Kind.SWITCH_DEAD, Lab.cut_switch),
    Blow("hangs", Kind.SWITCH_DEAD, lambda lab, switch: lab.cut_switch(switch, silent=True)),
    Blow("loses its inquestd", Kind.DAEMON_KILLED, killed("inquestd")),
    Blow("loses its inquest-guardd", Kind.NO_GUARD, killed("inquest-guardd")),
    Blow("loses its libvirtd or pmxcfs", Kind.NO_HYPERVISOR, hypervisor_gets(signal.SIGKILL)),
    Blow("has a hanging libvirtd or pmxcfs", Kind.NO_HYPERVISOR, hypervisor_gets(signal.SIGSTOP)),
    Blow("loses its guests", Kind.GUESTS_KILLED, killed(hypervisor.QEMU)),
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


def well(lab: Lab, guests: list[str], observer: Observer) -> bool:
    """Does everybody hear everybody, and each guest run on one node and tick?"""
    nodes = lab.record().nodes
    off = [node for node, entry in nodes.items() if not entry.running()]
    for node in off:
        lab.start(node)
        observer.history.boots.append((observer.now(), node))
    if off:
        return False
    heard = all(word == "alive" for node in nodes for word in verdicts(lab, node).values())
    return heard and all(len(hosts(lab, guest)) == 1 and ticks(lab, guest) for guest in guests)


def recovered(lab: Lab, observer: Observer) -> None:
    """All is well. A node may still be switched off while one waits, for what befell it before:
    then it is booted once more, as a person would do."""
    guests = lab.record().plan.guest_names()
    trouble = ""

    def look() -> bool:
        nonlocal trouble
        try:
            return well(lab, guests, observer)
        except (Failed, LabError) as failure:  # a node that went off while it was asked
            trouble = str(failure)
            return False

    eventually(
        look,
        "every node is heard, and every guest runs",
        RECOVERED_BOUND,
        lambda: (trouble, {g: (hosts(lab, g), last_tick(lab.name, g)) for g in guests}),
    )


def strike(lab: Lab, blow: Blow, subject: str, observer: Observer) -> None:
    entry = lab.record().nodes.get(subject)
    if entry and (entry.paused or not entry.running()):
        return
    fault = Fault(blow.kind, subject, observer.now())
    if blow.kind is Kind.OFF:
        observer.history.power_losses.append(PowerLoss(fault.begin, subject, By.TORTURE))
    else:
        observer.history.faults.append(fault)
    with unless_off(lab, subject) if entry else nullcontext():
        blow.begin(lab, subject)
    if blow.kind in (Kind.DAEMON_KILLED, Kind.GUESTS_KILLED):
        fault.end = observer.now()


def strike_some(lab: Lab, chance: random.Random, busy: str, observer: Observer) -> None:
    """One or two faults that overlap. Every other fault of a node hits the node `busy`."""
    history = observer.history
    for _ in range(chance.choice((1, 1, 2))):
        node = chance.choice((busy, chance.choice(history.nodes)))
        blow = chance.choice(BLOWS)
        subject = chance.choice(history.switches) if blow.kind is Kind.SWITCH_DEAD else node
        print(f"; {subject} {blow.name} at {observer.now():.0f} s", end="", flush=True)
        strike(lab, blow, subject, observer)
        time.sleep(chance.uniform(0, 8))
        expect_no_twins(lab)


def leave_unrepaired(lab: Lab, seconds: float, observer: Observer) -> None:
    """For so long, and then while a guest is down: a repair would hide a failover that stands
    still. The wait ends when every node must have raised its alert."""
    history = observer.history
    begun = observer.now()
    patience = seconds + alert_bound(history.settings) + 2 * len(history.nodes)
    held_since: dict[str, float] = {}
    while observer.now() - begun < patience:
        if observer.now() - begun > seconds and all(ticks(lab, g) for g in history.looks):
            return
        release_held_nodes(lab, held_since, observer)
        expect_no_twins(lab)
        time.sleep(1)


def release_held_nodes(lab: Lab, held_since: dict[str, float], observer: Observer) -> None:
    """At a `fence.limit` of 1 the cluster holds the second living node within `fence.window`."""
    now = observer.now()
    answer = Circumstances(observer.snapshot()).last_answer(now)
    for node in answer.held if answer else ():
        if answer and now - held_since.setdefault(node, now) >= PERSON_TAKES:
            held_since[node] = now
            with unless_off(lab, answer.node):
                # The hold or the quorum may have ended since the answer.
                if lab.run(answer.node, "inquest", "release", node, "--timeout", "5s").code == 0:
                    observer.history.releases.append((now, node))
                    print(f"; {node} is released at {now:.0f} s", end="", flush=True)


def note_ended(observer: Observer, *but: Kind) -> None:
    for fault in observer.history.faults:
        if fault.end == math.inf and fault.kind not in but:
            fault.end = observer.now()


def expect_no_violation(observer: Observer) -> None:
    violations = judge(observer.snapshot()).violations
    more = [f"and {len(violations) - 5} more"] if len(violations) > 5 else []
    expect(not violations, "\n".join([*violations[:5], *more]))


def expect_nothing_lost(lab: Lab, written: dict[str, list[Tick]]) -> None:
    """`written` keeps the ticks that were seen, since later ones overwrite them."""
    for guest, seen in written.items():
        seen += set(last_ticks(lab.name, guest)) - set(seen)
        lost = lost_writes(seen)
        expect(not lost, f"{guest} has lost writes: {lost}")


def start_guests(lab: Lab) -> None:
    nodes = lab.record().plan.node_names()
    await_all(lab, "alive")
    for place, guest in enumerate(lab.record().plan.guest_names()):
        start_guarded(lab, nodes[place % len(nodes)], guest, *OFTEN_RESTARTED)


def torture(lab: Lab, minutes: float, chance: random.Random, observer: Observer) -> int:
    """Returns how many rounds there were."""
    guests = lab.record().plan.guest_names()
    settings = observer.history.settings
    # No time at all; beyond a condemnation; beyond the end of a lease.
    stays = (0, 0, settings.condemn_after + 5, settings.condemn_after + 5, settings.lease + 10)
    rounds = 0
    chores = (ProxmoxChores if lab.record().plan.proxmox else LibvirtChores)(lab, chance, observer)
    written: dict[str, list[Tick]] = {guest: [] for guest in guests}
    while observer.now() < 60 * minutes:
        rounds += 1
        begun = observer.now()
        guest = chance.choice(guests)
        busy = hosts(lab, guest)[0]
        chore = chores.do_one(guest)
        print(f"{time.strftime('%H:%M:%S')} {rounds}. {chore}", end="", flush=True)
        # A chore without a fault must not cost a boot either.
        if chance.random() < 0.75:
            strike_some(lab, chance, chance.choice(hosts(lab, guest) or [busy]), observer)
            if stay := chance.choice(stays):
                leave_unrepaired(lab, stay, observer)
        expect_nothing_lost(lab, written)
        print(f"; mended at {observer.now():.0f} s", end=" ", flush=True)
        mend(lab)
        note_ended(observer, Kind.DISK_WORK, Kind.MAINTENANCE)
        recovered(lab, observer)
        chores.finish_all()
        note_ended(observer)
        expect_no_twins(lab)
        expect_nothing_lost(lab, written)
        expect_no_violation(observer)
        print(f"-> all is well after {observer.now() - begun:.0f} s", flush=True)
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
    lab = Lab(f"{NAME}pve" if args.proxmox else NAME)
    keep = False
    try:
        shape = {"nodes": args.nodes, "vms": args.vms, "proxmox": args.proxmox}
        lab.up(Plan(**shape, live_moves=not args.proxmox, members="ledger", binaries=args.bin))
        print(f"seed {args.seed}: {args.nodes} nodes, {args.vms} guests, {args.minutes:g} minutes")
        start_guests(lab)
        with Observer(lab) as observer:
            try:
                rounds = torture(lab, args.minutes, random.Random(args.seed), observer)
            finally:
                print(f"\n{judge(observer.snapshot()).text()}", flush=True)
        boots = {g: looks[-1].boot for g, looks in observer.history.looks.items()}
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
