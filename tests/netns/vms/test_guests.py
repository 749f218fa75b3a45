"""Guarded VMs as an administrator has them: typed commands, real daemons, and guards whose guests
are numbers in a table. What QEMU and libvirt do is tested with real ones elsewhere."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from check import ask, eventually, expect, expect_one_error, needs, status
from guard_line import Domain, Guard
from lab_steps.condemnations import MEMBERS, cut_off
from lab_steps.keeper import agree_on
from lab_steps.watchdog import ALL, enforcing
from laboratory import Lab
from watchdog import guard_of

DISK = "<devices><disk type='file' device='disk'><source file='/shared/{}.img'/></disk></devices>"


def domain(name: str, running: bool = False, padding: int = 3000) -> Domain:
    """Its XML is long enough to be agreed on in several pieces."""
    return Domain(f"<domain>{DISK.format(name)}<!--{'x' * padding}--></domain>", running)


@contextmanager
def guarded(lab: Lab) -> Iterator[dict[str, Guard]]:
    """Three nodes that may run guarded VMs, each with a guard that has a VM `web` and one `db`."""
    with enforcing(lab, *ALL):
        guards = {node: guard_of(lab, node) for node in ALL}
        for guard in guards.values():
            guard.domains = {name: domain(name) for name in ("web", "db")}
        for node, guard in guards.items():
            eventually(lambda g=guard: g.duty and g.duty.lease_ms > 0, f"{node} has a lease")
        yield guards
        for guard in guards.values():
            guard.die()


def vm(lab: Lab, name: str, observer: str = "n1") -> dict:
    return next((one for one in ask(lab, observer, "vm", "list")["vms"] if one["name"] == name), {})


def refused(lab: Lab, node: str, word: str, *argv: str) -> None:
    answer = lab.run(node, "inquest", "vm", *argv)
    expect(answer.code == 1, f"inquest vm {' '.join(argv)}: refused: {answer}")
    expect_one_error(answer.err.splitlines()[-1], word)


def runs_at(guards: dict[str, Guard], name: str) -> list[str]:
    """On which nodes it runs, asked of the guards themselves."""
    nodes = []
    for node, guard in guards.items():
        duty = guard.duty.vms.get(name) if guard.duty else None
        if duty and guard.guests.get(duty["uuid"], (0, "", ""))[1] == "running":
            nodes.append(node)
    return nodes


@needs(bound=400, **MEMBERS)
def test_a_vm_is_guarded_started_moved_and_stopped(lab: Lab) -> None:
    with guarded(lab) as guards:
        lab.must("n1", "inquest", "vm", "guard", "web", "--priority", "7", "--nodes", "n1,n2")
        web = vm(lab, "web", "n3")
        expect(web["state"] == "stopped" and web["priority"] == 7, f"all know of it: {web}")
        again = lab.must("n2", "inquest", "vm", "guard", "web").out
        expect("already" in again, f"what is not said stays as it was: {again}")

        lab.must("n3", "inquest", "vm", "start", "web")
        where = runs_at(guards, "web")
        expect(len(where) == 1 and where[0] in ("n1", "n2"), f"it runs once, where it may: {where}")
        other = "n2" if where == ["n1"] else "n1"
        expect(guards[other].duty.vms["web"]["part"] == "foreign", f"{other} knows whose it is")
        entry = next(one for one in status(lab, "n3")["vms"] if one["name"] == "web")
        promised = {"name": "web", "owner": where[0], "epoch": 1, "state": "running", "why": ""}
        promised["stops_with_cluster"] = False
        expect(
            entry == promised | {"guest_name": "", "down_ms": None, "seen_ms": None},
            f"the contract of `inquest status --json`: {entry}",
        )

        lab.must("n3", "inquest", "vm", "move", "web", other, "--restart")
        expect(runs_at(guards, "web") == [other], f"it has moved to {other}")
        text = lab.must("n1", "inquest", "explain", "web").out
        expect(f"{other} owns it" in text, f"and explains itself: {text}")

        lab.must("n3", "inquest", "maintenance", "on", other, "--restart")
        expect(runs_at(guards, "web") == where, f"{other} is worked on: it makes room, {where}")
        lab.must("n3", "inquest", "maintenance", "off", other, "--restart")
        expect(runs_at(guards, "web") == [other], f"that is over: it is on {other} again")

        answer = lab.run("n3", "inquest", "remove", other)
        expect(answer.code == 1 and "web" in answer.err, f"it is in the way: {answer}")
        lab.must("n1", "inquest", "vm", "stop", "web")
        expect(runs_at(guards, "web") == [], "it is stopped")
        lab.must("n1", "inquest", "vm", "unguard", "web")
        expect(not vm(lab, "web", "n2"), "and guarded no more")


@needs(bound=400, **MEMBERS)
def test_several_vms_and_the_cluster_are_stopped_and_started(lab: Lab) -> None:
    with guarded(lab) as guards:
        def running() -> list[str]:
            return [name for name in ("db", "web") if runs_at(guards, name)]

        lab.must("n1", "inquest", "vm", "guard", "db")
        # These guards report no progress of a guest, so only the timeout ends the wait.
        lab.must("n1", "inquest", "vm", "guard", "web", "--after", "db", "--after-timeout", "2s")
        refused(lab, "n2", "dns", "start", "web", "dns")
        expect(vm(lab, "web")["wanted"] == "stopped", "a wrong name changes nothing")
        started = ask(lab, "n2", "vm", "start", "web", "db", "web")["vms"]
        expect([one["name"] for one in started] == ["db", "web"], f"in their order: {started}")

        for node in ("n3", "n1"):
            lab.must(node, "inquest", "cluster", "stop")
            expect(running() == [], f"all are off when the command ends on {node}")
        for words in (["status"], ["health"], ["vm", "list"]):
            text = " ".join(lab.run("n1", "inquest", *words).out.split())
            expect("inquest cluster st" in text, f"{words} shows it: {text}")
        lab.must("n1", "inquest", "vm", "stop", "web")
        lab.must("n2", "inquest", "cluster", "start")
        expect(running() == ["db"], "a VM that a person has stopped stays off")
        lab.must("n3", "inquest", "vm", "stop", "db", "web")
        expect(running() == [], "both are off")

        for start in (["vm", "start", "web"], ["cluster", "start"]):
            said = lab.must("n2", "inquest", *start).err
            expect("web runs without db" in said, f"{start} names the stopped VM: {said}")
            lab.must("n2", "inquest", "cluster", "stop")
        said = lab.must("n2", "inquest", "vm", "unguard", "--all").err
        expect("these stay off: web" in " ".join(said.split()), f"it names what ran: {said}")


@needs(bound=400, **MEMBERS)
def test_cluster_stop_waits_for_no_host_that_is_gone(lab: Lab) -> None:
    def expect_early_end(doubt: str) -> None:
        said = lab.run("n1", "inquest", "cluster", "stop", "--timeout", "40s")
        expect(said.code == 3 and doubt in said.err, f"it ends before its timeout: {said}")

    with guarded(lab) as guards:
        for node, name in (("n1", "web"), ("n3", "db")):
            guards[node].domains[name].running = True
            lab.must(node, "inquest", "vm", "guard", name)
        lab.must("n1", "inquest", "maintenance", "on", "n3", "--keep-vms")  # so nothing frees db
        lab.kill("n3")
        expect_early_end("n3 is silent, and may still run db")
        expect(runs_at(guards, "web") == [], "the guest of the living host is off")
        lab.kill("n2")
        expect_early_end("no quorum")


@needs(bound=400, **MEMBERS)
def test_what_runs_already_goes_on_and_is_recovered(lab: Lab) -> None:
    with guarded(lab) as guards:
        guards["n3"].domains["web"].running = True
        lab.must("n3", "inquest", "vm", "guard", "web")
        eventually(lambda: runs_at(guards, "web") == ["n3"], "its node has it from then on")
        cut_off(lab, "n3")
        waits = eventually(
            lambda: vm(lab, "web")["state"] == "unknown" and vm(lab, "web"), "its node is lost"
        )
        expect("n3" in waits["why"], f"and nothing has proven that it is off: {waits}")
        expect(lab.run("n1", "inquest", "vm", "list").code == 3, "which is no good health")
        eventually(
            lambda: vm(lab, "web")["state"] == "running" and vm(lab, "web")["owner"] != "n3",
            "it runs elsewhere when n3 has reset itself for certain",
            bound=120,
            seen=lambda: vm(lab, "web"),
        )


@needs(bound=400, **MEMBERS)
def test_whoever_waits_is_told_for_what(lab: Lab) -> None:
    with guarded(lab) as guards:
        lab.must("n1", "inquest", "vm", "guard", "web")
        for guard in guards.values():
            guard.vetoes["web"] = "192.0.2.80 answers"
        answer = lab.run("n1", "inquest", "vm", "start", "web", "--timeout", "5s")
        expect(answer.code == 1 and "192.0.2.80 answers" in answer.err, f"it says why: {answer}")
        owner = vm(lab, "web")["owner"]
        other = next(node for node in ALL if node != owner)
        override = ("start", "web", "--override-veto", "--confirm")
        refused(lab, owner, "another name", *override, "wbe")
        refused(lab, other, owner, *override, "web")
        lab.must(owner, "inquest", "vm", *override, "web")
        expect(runs_at(guards, "web") == [owner], "a person knows better")


@needs(bound=400, **MEMBERS)
def test_what_cannot_be_guarded(lab: Lab) -> None:
    with guarded(lab) as guards:
        refused(lab, "n1", "nosuch", "guard", "nosuch")
        problems = ("vda is a local file", "no uuid")
        guards["n1"].domains["bad"] = Domain("<domain/>", problems=problems)
        refused(lab, "n1", "local file; no uuid", "guard", "bad")
        lab.must("n1", "inquest", "vm", "guard", "web")
        guards["n1"].domains["twin"] = domain("web")
        refused(lab, "n1", "same disk", "guard", "twin")
        refused(lab, "n1", "n9", "guard", "db", "--nodes", "n9")
        refused(lab, "n1", "nosuch", "start", "nosuch")
        guards["n2"].die()
        refused(lab, "n2", "inquest-guardd does not run", "guard", "db")
        capacity = ask(lab, "n1", "capacity")
        n2 = next(room for room in capacity["rooms"] if room["node"] == "n2")
        expect(not n2["ready"] and n2["trouble"], f"n2 takes no VMs: {n2}")


@needs(bound=400, **MEMBERS)
def test_a_cluster_with_much_xml_is_backed_up_configured_and_extended(lab: Lab) -> None:
    with guarded(lab) as guards:
        names = [f"vm{number}" for number in range(3)]
        guards["n1"].domains = {name: domain(name, padding=40_000) for name in names}
        for name in names:
            lab.must("n1", "inquest", "vm", "guard", name)
        lab.must("n1", "inquest", "ledger", "backup", "/tmp/backup")
        size = int(lab.must("n1", "stat", "-c", "%s", "/tmp/backup").out)
        expect(size > 120_000, f"the backup holds every definition: {size} bytes")
        agree_on(lab, {"condemn_after": "4s"})
        addresses = lab.record().plan.placed("n4")
        token = lab.must("n1", "inquest", "invite", "n4", *addresses).out
        expect(len(token) < 4000, f"a token holds no definitions: {len(token)} bytes")
