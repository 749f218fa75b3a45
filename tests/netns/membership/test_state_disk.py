"""The disk under a voter's state directory fails or hangs. The node stays up, stops voting, keeps
granting, and all nodes say why."""

from __future__ import annotations

from agreed import await_agreement, coordinator
from check import (
    accusations,
    await_all,
    events,
    eventually,
    expect,
    failed_checks,
    needs,
    status,
    stays,
)
from fault_points import Point, admit
from guests import hosts, start_guarded
from lab_steps.keeper import agree_on
from lab_steps.ledger_faults import MEMBERS, arms, cluster, others_of
from lab_steps.ordinary_days import GUESTS
from laboratory import Lab

LEASE = 5
STATE = "/var/lib/inquest"
READ_ONLY = f"mount --bind {STATE} {STATE}; mount -o remount,bind,ro {STATE}"


def disk(lab: Lab, observer: str, node: str) -> str:
    said = status(lab, observer)
    about = said if observer == node else next(p for p in said["peers"] if p["name"] == node)
    return str(about["state_disk"])


def await_disk(lab: Lab, node: str, state: str) -> None:
    eventually(
        lambda: all(disk(lab, observer, node) == state for observer in MEMBERS),
        f"all nodes see the disk of {node} as {state}",
        bound=60,
    )


def without_lease(lab: Lab, nodes: list[str]) -> list[str]:
    return [node for node in nodes if not status(lab, node)["lease_remaining_ms"]]


@needs(nodes=3, members="nobody")
def test_a_failing_disk_costs_a_vote_and_no_lease(lab: Lab) -> None:
    admit(lab, MEMBERS)
    cluster(lab)
    agree_on(lab, {"lease": f"{LEASE}s"})
    victim = coordinator(lab, MEMBERS)
    healthy, stopped = others_of(victim)
    session = status(lab, victim)["session"]
    since = len(events(lab, healthy))
    Point(lab, victim, "inquestd", "EIO before sync ledger.db-wal").set()
    arms(lab, healthy, "arm", [healthy, stopped])
    await_disk(lab, victim, "failing")
    for node in MEMBERS:
        shown = lab.run(node, "inquest", "status")
        text = " ".join(shown.out.split())
        expect(shown.code == 3 and f"the state disk of {victim} is failing" in text,
               f"{node} says why: {shown}")
        failed = failed_checks(lab, node)
        expect(f"state disk of {victim}" in failed, f"so does its doctor: {failed}")
    expect(not accusations(lab, healthy, since), f"{victim} is never missed")

    lab.stop_daemon(stopped)
    stays(lab, LEASE + 1, lambda: without_lease(lab, [victim, healthy]), f"{victim} grants")
    answer = lab.run(healthy, "inquest", "disarm", "--timeout", "1s")
    expect(answer.code == 4, f"{victim} gives no vote, so there is no majority: {answer}")

    lab.start(stopped)
    Point(lab, victim, "inquestd", "hold before sync no-such-file").set()  # ends the errors
    await_disk(lab, victim, "ok")
    await_agreement(lab, MEMBERS, lambda said: True, f"{victim} has caught up")
    expect(status(lab, victim)["session"] == session, "its daemon has run throughout")
    told = [(e["peer"], e["to"]) for e in events(lab, healthy) if e["event"] == "space"]
    expect(told == [(victim, "failing"), (victim, "enough")], f"one alert, and its end: {told}")
    lab.stop_daemon(victim)
    lab.start(victim)
    await_agreement(lab, MEMBERS, lambda said: True, "the repeated write has left a sound ledger")


@needs(nodes=3, members="nobody")
def test_a_hanging_disk_is_noticed_on_a_quiet_day(lab: Lab) -> None:
    admit(lab, MEMBERS)
    cluster(lab)
    victim = coordinator(lab, MEMBERS)
    others = others_of(victim)
    hang = Point(lab, victim, "inquestd", f"hold before write {STATE}")
    hang.set()
    await_disk(lab, victim, "hanging")
    eventually(lambda: coordinator(lab, others) in others, "another node coordinates")
    expect(not without_lease(lab, MEMBERS), "all keep their leases")
    answer = lab.run(victim, "inquest", "events")
    expect("disk is too slow" in answer.err, f"`events` names the disk: {answer}")
    hang.take_away()


@needs(nodes=3, members="ledger")
def test_a_daemon_restarts_on_a_read_only_disk_and_grants(lab: Lab) -> None:
    await_all(lab, "alive")
    agree_on(lab, {"lease": f"{LEASE}s"})
    await_agreement(lab, MEMBERS, lambda said: True, "all have the short lease")
    lab.stop_daemon("n2")
    lab.must("n2", "sh", "-ec", READ_ONLY)
    lab.start("n2")
    await_disk(lab, "n2", "failing")
    lab.stop_daemon("n3")
    stays(lab, LEASE + 1, lambda: without_lease(lab, ["n1", "n2"]), "n2 grants")
    answer = lab.run("n1", "inquest", "arm", "--timeout", "1s")
    expect(answer.code == 4, f"n2 gives no vote by a copy of its ledger: {answer}")
    session = status(lab, "n2")["session"]
    lab.stop_daemon("n2")
    lab.must("n2", "umount", STATE)
    lab.start("n2")
    lab.start("n3")
    expect(status(lab, "n2")["session"] > session, "no session is used twice")
    await_disk(lab, "n2", "ok")
    await_all(lab, "alive")


@needs(**GUESTS)
def test_an_owner_with_a_bad_disk_keeps_its_vm(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    lab.stop_daemon("n3")
    lab.must("n3", "sh", "-ec", READ_ONLY)
    lab.start("n3")
    await_disk(lab, "n3", "failing")
    lease = status(lab, "n3")["lease"]["length_ms"] / 1000
    stays(lab, lease + 3, lambda: hosts(lab, "vm1") != ["n3"], "vm1 runs on")
    invited = lab.must("n1", "inquest", "invite", "n4", *lab.record().plan.placed("n4"))
    expect("warning: the state disk of n3 is failing" in invited.err, f"a warning: {invited.err}")


@needs(nodes=4, vms=1, members="ledger")
def test_a_voter_leaves_beside_an_owner_with_a_bad_disk(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    lab.stop_daemon("n3")
    lab.must("n3", "sh", "-ec", READ_ONLY)
    lab.start("n3")
    await_disk(lab, "n3", "failing")
    lab.must("n4", "inquest", "leave")
    lease = status(lab, "n3")["lease"]["length_ms"] / 1000
    stays(lab, lease + 3, lambda: hosts(lab, "vm1") != ["n3"], "vm1 runs on")
    expect(status(lab, "n3")["lease_remaining_ms"] > 0, "n3 has its lease")
