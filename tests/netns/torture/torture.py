#!/usr/bin/python3
"""./dev torture: real guests, and one fault after the other, drawn from a seed. At no time may a
disk see two tickers, no boot may miss a write of the one before, and after each fault every guest
has to run again. Before the faults a guest is moved live, backed up, reverted, pivoted, edited or
copied, or its node is drained; memory is tight. The judges read each round, and at the end the
whole history. With --proxmox a week of its habits comes first (week.py), and the rounds draw those
habits too. --ceph adds a Ceph in the nodes, its faults, a container and disarming.

Some faults are mended after seconds; the others stay until the cluster has recovered the guests, or
must have raised its alert. The torture does what a person would have to do: it releases a held
node, boots a node, and starts a daemon that systemd would start.
"""

from __future__ import annotations

import argparse
import contextlib
import pickle
import random
import shutil
import signal
import sys
import time
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import torture_ceph
import week
from check import Failed, eventually, expect, verdicts
from guests import hosts
from lab_steps.surfaces import start_pager
from laboratory import Lab
from plan import Plan
from power import BINARIES
from record import folder
from shell import LabError
from ticker import Tick, last_ticks, lost_writes, twins
from torture_blows import (
    BLOWS,
    NEED_CEPH,
    Blow,
    Hits,
    arm,
    disarm,
    mend,
    note_ended,
    start_notifiers,
    strike,
    switch_off_blocked_nodes,
    unless_off,
    wake_guests,
)
from torture_bounds import CHECKING_TAKES, PRECISION, alert_bound
from torture_chores import Chores, LibvirtChores, ProxmoxChores
from torture_circumstances import Circumstances
from torture_growth import Growth
from torture_helps import power_on_due
from torture_history import NO_STORAGE, Kind
from torture_judges import judge
from torture_observer import Observer
from torture_remedies import is_uplink_move_due
from torture_report import Downtime, Report
from torture_runs import cause
from torture_stage import guests_on_ceph, guests_on_share, start_guests
from week_lab import set_up_week

NAME = "torture"
#: Beyond what the judge `runs` grants to Ceph and TCP after a long outage, and to a start.
RECOVERED_BOUND = 300.0
#: A round's judges look back so far into the one before, whose last answers they could not judge.
OVERLAP = 30.0
#: From a hold until the person whom the torture plays types `inquest release`.
PERSON_TAKES = 10.0
#: These faults leave the host alive, and have timeouts of their own.
OF_SERVICES = (*NO_STORAGE, Kind.NO_CEPH, Kind.NO_UPLINK, Kind.GUEST_HUNG, Kind.QEMU_STOPPED)


def well(lab: Lab, guests: list[str], observer: Observer) -> bool:
    """Does everybody hear everybody, and each guest run on one node and tick?"""
    switch_off_blocked_nodes(lab, observer)
    nodes = lab.record().nodes
    off = [node for node, entry in nodes.items() if not entry.running()]
    for node in off:
        lab.start(node)
        observer.history.boots.append((observer.now(), node))
    if off:
        return False
    start_notifiers(lab)
    wake_guests(lab, observer)
    arm(lab, observer)
    heard = all(word == "alive" for node in nodes for word in verdicts(lab, node).values())
    if not heard:
        return False
    if observer.history.on_ceph:
        for node in nodes:
            torture_ceph.start_missing_daemons(lab, node)
        if observer.standing_cuts() or not torture_ceph.is_whole(lab):
            time.sleep(1)
            return False
    return all(len(hosts(lab, guest)) == 1 and observer.ticks(guest) for guest in guests)


def recovered(lab: Lab, observer: Observer) -> None:
    """All is well. A node may still be switched off while one waits, for what befell it before:
    then it is booted once more, as a person would do."""
    guests = lab.record().plan.guest_names()
    trouble = ""

    def look() -> bool:
        nonlocal trouble
        try:
            return well(lab, guests, observer)
        except (Failed, LabError, OSError) as failure:  # a node that went off while it was asked
            trouble = str(failure)
            return False

    eventually(
        look,
        "every node is heard, and every guest runs",
        RECOVERED_BOUND,
        lambda: (trouble, {g: observer.history.looks[g][-1] for g in guests}),
        pause=0.5,
    )


def end_round(lab: Lab, chores: Chores, observer: Observer) -> None:
    """An order to fence may outlive its fault, and hit a node when all seems well again. The judge
    `no-harm` asks for its reason."""

    def is_node_lost() -> bool:
        are_on = all(entry.running() for entry in lab.record().nodes.values())
        return not are_on or bool(observer.standing_cuts())

    recovered(lab, observer)
    try:
        chores.finish_all()
    except (Failed, LabError) as failure:
        if not is_node_lost():
            raise
        print(f"(a node is lost: {failure})", end=" ", flush=True)
    else:
        if not is_node_lost():
            return
    recovered(lab, observer)
    chores.finish_all()


class Dealer:
    """Draws the faults. A round's first one comes from a shuffled deck, so that a short run meets
    each; a second one can be any."""

    def __init__(self, chance: random.Random, groups: list[str], focus: list[str]) -> None:
        self.chance = chance
        self._all = [blow for name in groups for blow in BLOWS[name]]
        self.drawn: Counter[str] = Counter()
        self._deck = self._shuffled([blow for name in focus for blow in BLOWS[name]])

    def _shuffled(self, blows: list[Blow]) -> Iterator[Blow]:
        while True:
            yield from self.chance.sample(blows, len(blows))

    def draw(self) -> list[Blow]:
        """A chore without a fault must not cost a boot either."""
        count = self.chance.choice((0, 1, 1, 1, 2, 2))
        second = self.chance.choice(self._all)
        return [next(self._deck), second][:count] if count else []

    def subjects(self, lab: Lab, blow: Blow, guest: str) -> list[str]:
        """At least every other fault hits the guest of the round's chore, or its node."""
        plan, choice = lab.record().plan, self.chance.choice
        nodes = plan.node_names()
        if blow.hits is Hits.ALL_NODES:
            return nodes
        if blow.hits is Hits.SWITCH:
            return [choice(plan.switch_names())]
        if blow.hits is Hits.FIRST_SWITCH:
            return plan.switch_names()[:1]
        if blow.hits is Hits.GUEST:
            return [choice((guest, choice(plan.guest_names())))]
        # An idle node would hardly notice these.
        if blow in BLOWS["ceph"]:
            nodes = hosts(lab, choice(guests_on_ceph(plan))) or nodes
        elif blow.kind in OF_SERVICES:
            users = guests_on_share(plan) if blow.kind in NO_STORAGE else plan.guest_names()
            nodes = hosts(lab, choice(users)) or nodes
        return [choice((choice(hosts(lab, guest) or nodes), choice(nodes)))]


def strike_all(lab: Lab, dealer: Dealer, blows: list[Blow], guest: str, observer: Observer) -> None:
    """The faults overlap. With Ceph the cluster is sometimes disarmed, before or after them."""
    disarms = dealer.chance.choice(("before", "after", *6 * [""])) if lab.record().plan.ceph else ""
    if disarms == "before":
        disarm(lab, observer)
    for blow in blows:
        # A guest that has never passed its check is not restarted.
        if blow.kind is Kind.GUEST_HUNG and blow is blows[0]:
            time.sleep(dealer.chance.choice((0, CHECKING_TAKES, CHECKING_TAKES)))
        subjects = dealer.subjects(lab, blow, guest)
        is_everywhere = blow.hits is Hits.ALL_NODES
        who = "each node" if is_everywhere else subjects[0]
        print(f"; {who} {blow.name} at {observer.now():.0f} s", end="", flush=True)
        sort = blow.hits.name.lower().replace("_", " ")
        dealer.drawn[f"{'each node' if is_everywhere else sort} {blow.name}"] += 1
        strike(lab, blow, subjects, observer)
        time.sleep(dealer.chance.uniform(0, 8))
    if disarms == "after":
        disarm(lab, observer)
    dealer.drawn.update([f"disarming {disarms} them"] if disarms else [])


def is_cluster_at_work(lab: Lab, observer: Observer) -> bool:
    """A guest is down or has to migrate. Under a fault of a service, a guest for which the manual
    has no remedy does not count: its finding is due long before its alert. Nor does it with Ceph,
    where the watchdog delays the alert by minutes."""
    truth, now = Circumstances(observer.snapshot()), observer.now()
    is_of_service = any(f.kind in OF_SERVICES and f.end > now for f in truth.faults)
    for guest in truth.history.looks:
        claim = truth.ledger_claim(guest, now)
        owner = claim.owner if claim else ""
        why = cause(truth, guest, owner, now)
        passing = (None, Downtime.CEPH_SETTLES, Downtime.LAST_WRITES, Downtime.DEAD_WATCH)
        will_pass = why in passing or truth.is_rightly_held(owner, now)
        is_left_alone = not will_pass and (is_of_service or truth.history.on_ceph)
        if is_uplink_move_due(truth, guest, now) or not (is_left_alone or observer.ticks(guest)):
            return True
    return False


def await_power_on(lab: Lab, observer: Observer) -> None:
    """A person who boots a fenced host at once would hide that the cluster does not."""
    truth = Circumstances(observer.snapshot())
    for loss in truth.history.power_losses:
        due = power_on_due(truth, loss)
        while due and observer.now() < due + PRECISION:
            if any(at > loss.time and n == loss.node for at, n in observer.snapshot().boots):
                break
            time.sleep(1)


def leave_unrepaired(lab: Lab, seconds: float, observer: Observer) -> None:
    """For so long, and then while a guest is down: a repair would hide a failover that stands
    still. The wait ends when every node must have raised its alert."""
    history = observer.history
    begun = observer.now()
    patience = seconds + alert_bound(history.settings) + 2 * len(history.nodes)
    held_since: dict[str, float] = {}
    while observer.now() - begun < patience:
        if observer.now() - begun > seconds and not is_cluster_at_work(lab, observer):
            return
        release_held_nodes(lab, held_since, observer)
        time.sleep(1)


def release_held_nodes(lab: Lab, held_since: dict[str, float], observer: Observer) -> None:
    """At a `fence.limit` of 1 the cluster holds the second living node within `fence.window`."""
    now = observer.now()
    truth = Circumstances(observer.snapshot())
    answer = truth.last_answer(now)
    if not answer or answer.node not in truth.quorum(now):
        return
    for node in answer.held:
        if now - held_since.setdefault(node, now) >= PERSON_TAKES:
            held_since[node] = now
            with unless_off(lab, answer.node):
                # The hold or the quorum may have ended since the answer.
                if lab.run(answer.node, "inquest", "release", node, "--timeout", "5s").code == 0:
                    observer.history.releases.append((now, node))
                    print(f"; {node} is released at {now:.0f} s", end="", flush=True)


def expect_no_violation(observer: Observer) -> None:
    """In the last round. The observer's threads starve while the judges compute."""
    history = observer.snapshot()
    expect_clean(judge(history, since=max(history.ceph_whole[:-1], default=0.0) - OVERLAP))


def expect_clean(report: Report) -> None:
    violations = report.violations
    more = [f"and {len(violations) - 5} more"] if len(violations) > 5 else []
    expect(not violations, "\n".join([*violations[:5], *more]))


def expect_bounded(growth: Growth) -> None:
    violations = growth.violations()
    expect(not violations, "\n".join(violations))


def expect_whole_disks(lab: Lab, written: dict[str, list[Tick]], observer: Observer) -> None:
    """`written` keeps the ticks that were seen, since later ones overwrite them. The note of a
    second writer stays."""
    for guest, seen in written.items():
        expect(not twins(lab.name, guest), f"{guest} ran twice: {twins(lab.name, guest)}")
        acknowledged = [*observer.acknowledged.get(guest, {}).values()]
        seen += {*acknowledged, *last_ticks(lab.name, guest)} - {*seen}
        lost = lost_writes(seen)
        expect(not lost, f"{guest} has lost writes: {lost}")


def torture(lab: Lab, minutes: float, dealer: Dealer, observer: Observer) -> int:
    """Returns how many rounds there were."""
    guests, chance = lab.record().plan.guest_names(), dealer.chance
    settings = observer.history.settings
    # No time at all; beyond a condemnation; beyond the end of a lease.
    stays = (0, 0, settings.condemn_after + 5, settings.condemn_after + 5, settings.lease + 10)
    # Shorter than the timeouts of storage and health; beyond them all.
    service_stays = (0, *3 * [settings.storage_timeout + 15])
    rounds = 0
    chores = (ProxmoxChores if lab.record().plan.proxmox else LibvirtChores)(lab, chance, observer)
    written: dict[str, list[Tick]] = {guest: [] for guest in guests}
    always_readable = {g: seen for g, seen in written.items() if g not in observer.history.on_ceph}
    while observer.now() < 60 * minutes:
        rounds += 1
        begun = observer.now()
        guest = chance.choice(guests)
        chore = chores.do_one(guest)
        print(f"{time.strftime('%H:%M:%S')} {rounds}. {chore}", end="", flush=True)
        if blows := dealer.draw():
            strike_all(lab, dealer, blows, guest, observer)
            if stay := chance.choice(service_stays if blows[0].kind in OF_SERVICES else stays):
                leave_unrepaired(lab, stay, observer)
        expect_whole_disks(lab, always_readable, observer)
        print(f"; mended at {observer.now():.0f} s", end=" ", flush=True)
        mend(lab, observer)
        await_power_on(lab, observer)
        end_round(lab, chores, observer)
        note_ended(observer, *Kind)
        expect_whole_disks(lab, written, observer)
        observer.history.ceph_whole.append(observer.now())
        observer.take_accounts(since=begun)
        expect_no_violation(observer)
        print(f"-> all is well after {observer.now() - begun:.0f} s", flush=True)
    observer.take_accounts(since=0.0)
    return rounds


def keep_evidence(lab: Lab, observer: Observer | None) -> None:
    """Copies what `lab.down` would remove."""
    place = BINARIES.parent / "torture" / f"{lab.name}-{time.strftime('%Y%m%d-%H%M%S')}"
    place.mkdir(parents=True, exist_ok=True)
    for source in (*folder(lab.name).glob("*/log"), *folder(lab.name).glob("*/state")):
        # This error comes after the copy, and lists the sockets and the files that have vanished.
        with contextlib.suppress(shutil.Error):
            shutil.copytree(source, place / source.parent.name / source.name, symlinks=True)
    print(f"torture: the nodes' logs and state are in {place}", file=sys.stderr)
    if observer:
        file = place / "history.pickle"
        file.write_bytes(pickle.dumps(observer.copy_history()))
        origin = time.strftime("%H:%M:%S", time.localtime(observer.origin))
        print(f"torture: the history is in {file}; it counts from {origin}", file=sys.stderr)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev torture", description=__doc__)
    parser.add_argument("--minutes", type=float, default=30, metavar="M", help="how long (30)")
    parser.add_argument("--nodes", type=int, metavar="N", help="nodes (5; with --ceph 3)")
    parser.add_argument("--vms", type=int, default=4, metavar="N", help="guests (4)")
    parser.add_argument("--seed", type=int, default=int(time.time()), help="the same faults again")
    parser.add_argument("--bin", default="", metavar="DIR", help="binaries (default build/bin)")
    parser.add_argument("--keep", action="store_true", help="leave a lab that has failed")
    parser.add_argument("--proxmox", action="store_true", help="on the stand-in for Proxmox VE")
    parser.add_argument("--ceph", action="store_true", help="with a real Ceph in the nodes")
    parser.add_argument("--focus", nargs="+", choices=BLOWS, help="each round's first fault")
    parser.add_argument(
        "--days", nargs="*", choices=week.DAYS, default=week.DAYS, help="of the week of --proxmox"
    )
    parser.add_argument("--name", default="", help="of the lab, for several runs at once")
    parser.add_argument("--history", type=Path, metavar="FILE", help="keep it there, as a pickle")
    args = parser.parse_args()
    args.nodes = args.nodes or (3 if args.ceph else 5)
    if args.ceph and (not args.proxmox or args.vms < 3):
        parser.error("--ceph needs --proxmox, and three guests or more")
    if {*NEED_CEPH} & {*(args.focus or ())} and not args.ceph:
        parser.error("--focus ceph and --focus detours need --ceph")
    return args


def main() -> int:
    args = parse_arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    lab = Lab(args.name or (f"{NAME}pve" if args.proxmox else NAME))
    groups = [name for name in BLOWS if args.ceph or name not in NEED_CEPH]
    dealer = Dealer(random.Random(args.seed), groups, args.focus or groups)
    keep, has_passed = False, False
    observer: Observer | None = None
    try:
        if args.proxmox and args.days:
            week.play(set_up_week(lab, args.bin), args.days)
            if not args.minutes:
                has_passed = True
                return 0
            lab.down()
        # Without it the errors of a storage would silently stay away.
        library = Path(args.bin or BINARIES) / "inquest-fault-point.so"
        expect(library.exists(), f"{library} is missing: run './dev build'")
        shape = {"nodes": args.nodes, "vms": args.vms, "proxmox": args.proxmox}
        shape |= {"live_moves": not args.proxmox, "nas": True}
        shape |= {"ceph": "nodes", "watchdog": "mux"} if args.ceph else {}
        lab.up(Plan(**shape, members="ledger", binaries=args.bin))
        print(f"seed {args.seed}: {args.nodes} nodes, {args.vms} guests, {args.minutes:g} minutes")
        start_guests(lab)
        start_pager(lab)
        observer = Observer(lab)
        try:
            with observer:
                rounds = torture(lab, args.minutes, dealer, observer)
        finally:
            history = observer.copy_history()
            if args.history:
                args.history.write_bytes(pickle.dumps(history))
            print(f"\ndrew {dealer.drawn.total()} faults")
            for name, count in dealer.drawn.most_common():
                print(f"  {count:7}    {name}")
            report = judge(history)
            print(report.text(), observer.growth.text(), sep="\n", flush=True)
        expect_clean(report)
        expect_bounded(observer.growth)
        boots = {g: looks[-1].boot for g, looks in observer.history.looks.items()}
        print(f"{rounds} rounds; no disk has seen two tickers, no write is lost; boots: {boots}")
        has_passed = True
        return 0
    except (Failed, LabError) as failure:
        print(f"\ntorture: {failure}", file=sys.stderr)
        keep = args.keep
        return 1
    except KeyboardInterrupt:
        return 130
    finally:
        try:
            if not has_passed:
                keep_evidence(lab, observer)
        finally:
            if not keep:
                lab.down()


if __name__ == "__main__":
    sys.exit(main())
