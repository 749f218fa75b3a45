"""A real inquest-guardd with a real libvirtd and real guests: whose guests run, when they end, and
who cannot start them."""

from __future__ import annotations

import signal
import socket
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from resource import RLIMIT_NOFILE

import guests
import hypervisor
import power
import ticker
from check import eventually, expect, needs, stays
from guardd import (
    ARRIVE,
    FOREIGN,
    KEPT,
    LEAVE,
    PAUSED,
    RUN,
    STOP,
    UNOWNED,
    Guardd,
    Inquestd,
    Vm,
)
from lab_steps.guardd import boots, guarded, restart_libvirtd
from laboratory import Lab
from starving import first_free_descriptor, limited, pid_of

ONE = {"nodes": 1, "paths": 1, "bare": True, "vms": 2}
MAY_RUN = ("running", "unknown")


@needs(**ONE)
def test_the_guard_shows_systemd_that_it_does_not_hang(lab: Lab) -> None:
    unit = Path(__file__).parents[3] / "packaging/systemd/inquest-guardd.service"
    for line in ("Restart=always", "StartLimitIntervalSec=0", "WatchdogSec=60s"):
        expect(line in unit.read_text().splitlines(), f"its unit has {line}")
    init = lab.record().nodes["n1"].init
    assert init
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(f"/proc/{init.pid}/root/run/notify")
        systemd.settimeout(30)
        command = "env NOTIFY_SOCKET=/run/notify WATCHDOG_USEC=400000 inquest-guardd"
        power.launch(lab.record(), "n1", command, "/var/log/inquest-guardd.log")
        heard = [systemd.recv(100) for _ in range(5)]
    expect(heard.count(b"WATCHDOG=1") == 4, f"its event loop reports again and again: {heard}")


def ticks(lab: Lab, guest: str) -> int:
    tick = ticker.last_tick(lab.name, guest)
    return tick.count if tick else 0


def await_ticks(lab: Lab, guest: str) -> None:
    before = (boots(lab, guest), ticks(lab, guest))
    eventually(
        lambda: (boots(lab, guest), ticks(lab, guest)) > (before[0], before[1] + 2),
        f"{guest} ticks on",
        seen=lambda: ticker.last_tick(lab.name, guest),
    )


def stands_still(lab: Lab, guest: str) -> None:
    before = ticks(lab, guest)
    time.sleep(0.5)
    expect(ticks(lab, guest) == before, f"{guest} writes nothing any more")


@needs(**ONE)
def test_owned_is_started_and_given_back(lab: Lab) -> None:
    with guarded(lab) as (inquestd, _):
        expect(inquestd.presence.guests != "some", "nothing runs yet")
        inquestd.say(Vm("vm1", RUN, epoch=3), Vm("vm2", FOREIGN, owner="n2"))
        inquestd.await_state("vm1", "running")
        await_ticks(lab, "vm1")
        expect(inquestd.presence.guests == "some", "the watchdog is told of it")
        expect(inquestd.presence.vms["vm1"].epoch == 3, "under its epoch")
        expect(not inquestd.why("vm1"), f"and all is well with it: {inquestd.why('vm1')}")
        expect(inquestd.presence.memory_free_mib > 0, "there is memory to be told of")
        inquestd.say(Vm("vm1", STOP, epoch=3), Vm("vm2", FOREIGN, owner="n2"))
        inquestd.await_state("vm1", "gone")
        stands_still(lab, "vm1")
        eventually(lambda: inquestd.presence.guests == "none", "nothing runs any more")
        inquestd.say(Vm("vm1", RUN, epoch=3))
        stays(lab, 1, lambda: inquestd.state("vm1") != "gone", "an epoch that ended stays ended")
        inquestd.say(Vm("vm1", RUN, epoch=4))
        inquestd.await_state("vm1", "running")


@needs(**ONE)
def test_lease_ends_guests_by_their_policy(lab: Lab) -> None:
    with guarded(lab) as (inquestd, guardd):
        inquestd.lease = 3.0
        inquestd.say(Vm("vm1"), Vm("vm2", when_isolated=PAUSED))
        inquestd.await_state("vm1", "running")
        inquestd.await_state("vm2", "running")
        await_ticks(lab, "vm1")
        inquestd.silent = True
        ends = time.monotonic() + inquestd.lease
        eventually(lambda: inquestd.state("vm1") == "absent", "one is ended", seen=guardd.log)
        late = time.monotonic() - ends
        inquestd.await_state("vm2", "paused")
        print(f"ended {late * 1000:.0f} ms after the last lease could have ended")
        expect(late > -1.0, "not before the lease")
        stands_still(lab, "vm1")
        stands_still(lab, "vm2")
        inquestd.say(*inquestd.vms)
        inquestd.await_state("vm1", "running")
        inquestd.await_state("vm2", "running")
        await_ticks(lab, "vm1")
        await_ticks(lab, "vm2")
        expect(boots(lab, "vm2") == 1, "what was paused has gone on")
        expect(not inquestd.presence.failures, "neither has failed")


@needs(**ONE)
def test_lease_ends_guests_without_a_free_descriptor(lab: Lab) -> None:
    with guarded(lab) as (inquestd, guardd):
        inquestd.lease = 3.0
        inquestd.say(Vm("vm1"), Vm("vm2", when_isolated=PAUSED))
        for guest in ("vm1", "vm2"):
            inquestd.await_state(guest, "running")
            await_ticks(lab, guest)
        pid = pid_of(lab, "n1", "inquest-guardd")
        with limited(pid, RLIMIT_NOFILE, first_free_descriptor(pid)):
            inquestd.silent = True
            eventually(lambda: not guests.hosts(lab, "vm1"), "one is destroyed", seen=guardd.log)
            eventually(lambda: not guests.ticks(lab, "vm2"), "one is paused", seen=guardd.log)


@needs(**ONE)
def test_hook_refuses_a_second_start(lab: Lab) -> None:
    with guarded(lab) as (inquestd, guardd):
        inquestd.say(Vm("vm1"), Vm("vm2", FOREIGN, owner="n2"))
        inquestd.await_state("vm1", "running")
        plain = hypervisor.domain_xml("vm2").replace("<name>vm2", "<name>own")
        plain = plain.replace(hypervisor.guest_uuid("vm2"), hypervisor.guest_uuid("vm77"))
        plain = plain.replace("<target dev", "<readonly/><target dev")
        (guardd.libvirt / "own.xml").write_text(plain)

        code, said = guardd.virsh("create", "/etc/libvirt/vm2.xml")
        expect(code != 0 and "n2 owns it" in said, f"the wrong node is refused, and told: {said}")
        code, said = guardd.virsh("create", "/etc/libvirt/own.xml")
        expect(code == 0, f"what nobody guards begins: {said}")
        guardd.virsh("destroy", "own")

        code, said = guardd.virsh("managedsave", "vm1")
        expect(code == 0, f"its memory is saved: {said}")
        inquestd.await_state("vm1", "absent")
        code, said = guardd.virsh("start", "vm1")
        expect(code == 0, f"its owner may restore it: {said}")
        inquestd.await_state("vm1", "running")
        await_ticks(lab, "vm1")
        expect(boots(lab, "vm1") == 1, "it goes on with its memory")

        guardd.kill(signal.SIGSTOP)
        code, said = guardd.virsh("create", "/etc/libvirt/own.xml")
        expect(code == 0, f"without a guard, what nobody guards begins: {said}")
        guardd.virsh("destroy", "own")
        guardd.kill(signal.SIGCONT)
        guardd.kill(signal.SIGTERM)
        eventually(lambda: not guardd.ids(), "the guard has gone")
        guardd.virsh("destroy", "vm1")
        code, said = guardd.virsh("start", "vm1")
        expect(code != 0 and "inquest-guardd" in said, f"and what is guarded does not: {said}")


@needs(**ONE)
def test_guarded_before_the_boot_is_refused_until_somebody_knows(lab: Lab) -> None:
    """The domains have no mark: somebody has defined them anew, or creates them from a file."""
    guardd = Guardd(lab, "n1")
    restart_libvirtd(lab, "n1")

    def starts(guest: str) -> tuple[bool, str]:
        code, said = guardd.virsh("create", f"/etc/libvirt/{guest}.xml")
        if code == 0:
            guardd.virsh("destroy", guest)
        return code == 0, said

    expect(starts("vm1")[0], "what was never guarded begins on a node that has just booted")
    guardd.list_guarded("vm1")
    expect("must wait" in starts("vm2")[1], "the list of an earlier boot may lack a VM")
    lab.must("n1", "sh", "-c", "mkdir -p /run/inquest; touch /run/inquest/allow-starts")
    began, said = starts("vm1")
    expect(not began and "inquest-guardd does not answer" in said, f"without a guard: {said}")
    expect(starts("vm2")[0], "and nobody else is hindered")
    guardd.start()
    eventually(
        lambda: "inquestd has not said yet" in starts("vm1")[1],
        "without an inquestd",
        seen=lambda: (starts("vm1"), guardd.log()),
    )
    expect(starts("vm2")[0], "and still nobody else is hindered")
    inquestd = Inquestd(lab, "n1")
    try:
        inquestd.say(Vm("vm1", FOREIGN, owner="n2"))
        eventually(lambda: "n2 owns it" in starts("vm1")[1], "once it is known whose it is")
        inquestd.say(Vm("vm2", FOREIGN, owner="n2"))
        eventually(lambda: starts("vm1")[0], "guarded no more, it begins: the list is old")
    finally:
        inquestd.close()


@needs(**ONE)
def test_what_could_not_run_here_is_told(lab: Lab) -> None:
    processor = "<cpu mode='custom' match='exact'><model>Skylake-Server</model></cpu>"
    link = "<interface type='{0}'><source {0}='dmz'/></interface><memballoon"
    local = "<disk type='file'><source file='/etc/passwd'/><target dev='hdb'/></disk><memballoon"
    with guarded(lab) as (inquestd, guardd):
        inquestd.say(Vm("vm1", FOREIGN, owner="n2"), Vm("vm2", FOREIGN, owner="n2"))
        eventually(lambda: inquestd.faults == set(), "both could run", seen=lambda: inquestd.faults)

        xml = hypervisor.domain_xml("vm1")
        xml = xml.replace("<memballoon", link.format("network"))
        xml = xml.replace("<memballoon", link.format("bridge"))
        xml = xml.replace("<on_crash>destroy", "<on_crash>preserve")
        guardd.virsh("define", "/etc/libvirt/vm1.xml")
        other = hypervisor.domain_xml("vm2").replace("<memballoon", local)
        other = other.replace("<devices>", processor + "<devices>")
        other = other.replace("machine='pc'", "machine='pc-i440fx-7.2'")
        inquestd.say(
            Vm("vm1", FOREIGN, owner="n2", xml=xml), Vm("vm2", FOREIGN, owner="n2", xml=other)
        )
        named = {
            ("vm1", "no network", "dmz"),
            ("vm1", "no link", "dmz"),
            ("vm1", "stays crashed", "on_crash=preserve"),
            ("vm2", "own disk", "/etc/passwd"),
        }
        eventually(
            lambda: inquestd.faults and named <= inquestd.faults,
            "what they lack is named",
            seen=lambda: inquestd.faults,
        )
        (unfit,) = inquestd.faults - named
        expect(unfit[:2] == ("vm2", "no processor"), f"and the processor: {unfit}")
        expect("avx512" in unfit[2], f"with what is missing: {unfit}")

        hypervisor.send(lab.record(), "n1", "libvirtd", signal.SIGSTOP)
        eventually(lambda: inquestd.presence.guests == "unknown", "a hung libvirtd is noticed")
        eventually(lambda: "hypervisor=silent" in guardd.log(), "and logged")
        inquestd.faults = None
        stays(lab, 11, lambda: inquestd.faults is not None, "and nothing is said to be known")
        hypervisor.send(lab.record(), "n1", "libvirtd", signal.SIGCONT)
        eventually(lambda: inquestd.faults, "until it answers again", seen=guardd.log)


@needs(**ONE)
def test_guests_outlive_every_daemon(lab: Lab) -> None:
    with guarded(lab) as (inquestd, guardd):
        inquestd.lease = 60.0
        inquestd.say(Vm("vm1"), Vm("vm2", when_isolated=KEPT))
        inquestd.await_state("vm1", "running")
        inquestd.await_state("vm2", "running")
        await_ticks(lab, "vm1")
        await_ticks(lab, "vm2")

        restart_libvirtd(lab, "n1")
        await_ticks(lab, "vm1")
        hypervisor.send(lab.record(), "n1", "libvirtd", signal.SIGSTOP)
        eventually(lambda: inquestd.presence.guests == "unknown", "a hung libvirtd is noticed")
        expect(inquestd.state("vm1") in MAY_RUN, "and nobody is lost for it")
        hypervisor.send(lab.record(), "n1", "libvirtd", signal.SIGCONT)
        eventually(lambda: inquestd.presence.guests == "some", "and it answers again")

        guardd.kill(signal.SIGKILL)
        eventually(lambda: not guardd.ids(), "the guard has gone")
        restart_libvirtd(lab, "n1")
        await_ticks(lab, "vm1")
        guardd.start()
        inquestd.await_state("vm1", "running")
        inquestd.await_state("vm2", "running")
        await_ticks(lab, "vm2")
        expect((boots(lab, "vm1"), boots(lab, "vm2")) == (1, 1), "both have run all the while")
        expect(not inquestd.presence.failures, "neither has failed")


@needs(**ONE)
def test_libvirt_that_refuses_the_guard(lab: Lab) -> None:
    """It is said once, with what to do; no guest is lost for it, and it ends by itself."""
    with guarded(lab) as (inquestd, guardd):
        inquestd.lease = 600.0
        inquestd.say(Vm("vm1"))
        inquestd.await_state("vm1", "running")
        settings = guardd.libvirt / "libvirtd.conf"
        before = settings.read_text()

        # Without this it would also take somebody who gives no name.
        login = "mkdir -p /etc/sasl2; echo mech_list: scram-sha-256 > /etc/sasl2/libvirt.conf"
        lab.must("n1", "sh", "-c", login)
        settings.write_text(before.replace('auth_unix_rw = "none"', 'auth_unix_rw = "sasl"'))
        hypervisor.send(lab.record(), "n1", "libvirtd", signal.SIGKILL)
        power.launch(lab.record(), "n1", "libvirtd --listen", "/var/log/libvirtd.out")
        refused = "libvirt refuses the guard: it requires a login: set auth_unix_rw"
        await_trouble(inquestd, refused)
        stays(lab, 5, lambda: inquestd.presence.guests != "unknown", "what runs is not known")
        expect(inquestd.state("vm1") in MAY_RUN, "and nobody is lost for it")
        expect(guardd.log().count(refused) == 1, "the log says it once")

        settings.write_text(before)
        hypervisor.send(lab.record(), "n1", "libvirtd", signal.SIGKILL)
        with hanging_up(inquestd.run.parent / "libvirt/libvirt-sock") as calls:
            await_trouble(inquestd, "libvirt is unreachable: ")
            already = len(calls)
            time.sleep(5)
            # The count of a guest's writes connects too, every ten seconds.
            expect(0 < len(calls) - already <= 10 + 1, f"once a second, not {len(calls) - already}")

        restart_libvirtd(lab, "n1")
        eventually(lambda: inquestd.presence.guests == "some", "all is well again")
        eventually(lambda: not inquestd.presence.error, "the hook is proven again")
        expect(not inquestd.presence.failures, "no failure is reported")
        await_ticks(lab, "vm1")
        expect(boots(lab, "vm1") == 1, "it has run all the while")


def await_trouble(inquestd: Inquestd, text: str) -> None:
    eventually(
        lambda: inquestd.presence and inquestd.presence.error.startswith(text),
        f"the guard says: {text}",
        seen=lambda: inquestd.presence,
    )


@contextmanager
def hanging_up(path: Path) -> Iterator[list[float]]:
    """Somebody in libvirt's place who ends each call at once. Yields when they came."""
    path.unlink(missing_ok=True)
    calls: list[float] = []
    with socket.socket(socket.AF_UNIX) as listening:
        listening.bind(str(path))
        listening.listen(8)

        def serve() -> None:
            with suppress(OSError):
                while True:
                    listening.accept()[0].close()
                    calls.append(time.monotonic())

        thread = threading.Thread(target=serve, daemon=True)
        thread.start()
        yield calls
        listening.shutdown(socket.SHUT_RDWR)
        thread.join()


@needs(**ONE)
def test_what_runs_without_a_right(lab: Lab) -> None:
    with guarded(lab) as (inquestd, guardd):
        for guest in ("vm1", "vm2"):
            code, said = guardd.virsh("create", f"/etc/libvirt/{guest}.xml")
            expect(code == 0, f"nobody guards it yet: {said}")
        await_ticks(lab, "vm2")
        inquestd.say(Vm("vm1", FOREIGN, epoch=2, owner="n2"), Vm("vm2", UNOWNED, epoch=0))
        eventually(lambda: "vm1" not in guardd.virsh("list", "--name")[1], "n2's is ended")
        inquestd.await_state("vm2", "running")
        expect(inquestd.presence.vms["vm2"].epoch == 0, "nobody's is told without an epoch")
        expect("has no owner" in inquestd.why("vm2"), f"and why: {inquestd.why('vm2')}")
        inquestd.say(Vm("vm2", RUN, epoch=1))
        eventually(lambda: inquestd.presence.vms["vm2"].epoch == 1, "it is taken over")
        await_ticks(lab, "vm2")
        expect(boots(lab, "vm2") == 1, "as it runs")


@needs(**ONE)
def test_crashed_is_started_again(lab: Lab) -> None:
    with guarded(lab) as (inquestd, _):
        inquestd.say(Vm("vm1", epoch=5))
        inquestd.await_state("vm1", "running")
        await_ticks(lab, "vm1")
        hypervisor.send(lab.record(), "n1", "qemu-system-x86", signal.SIGKILL)
        eventually(lambda: boots(lab, "vm1") == 2, "it runs again")
        eventually(lambda: inquestd.presence.failures, "and that it crashed is told")
        number, what, _ = inquestd.presence.failures[0]
        expect((number, what) == (1, 1), "as a crash")
        inquestd.heard = 1
        eventually(lambda: not inquestd.presence.failures, "until it is heard")


@needs(nodes=2, paths=1, bare=True, vms=1)
def test_life_elsewhere_is_a_veto(lab: Lab) -> None:
    plan = lab.record().plan
    there = plan.address("n2", plan.path_list()[0])
    with guarded(lab) as (inquestd, _):
        inquestd.say(Vm("vm1", probes=[there]))
        inquestd.await_state("vm1", "vetoed")
        expect(there in inquestd.why("vm1"), f"it says who answers: {inquestd.why('vm1')}")
        lab.kill("n2")
        inquestd.await_state("vm1", "running")


def expect_no_start_in_place_of_a_migration(lab: Lab, target: Guardd) -> None:
    """libvirt announces a migration to the hook and breaks it off; a person starts that XML."""
    mark = '<i:handover xmlns:i="urn:inquest:handover" epoch="3" complete="no"/>'
    xml = hypervisor.domain_xml("vm1").replace("</uuid>", f"</uuid><metadata>{mark}</metadata>")
    (target.libvirt / "moving.xml").write_text(xml)
    announce = f"{hypervisor.HOOKS}/inquest vm1 migrate begin - </etc/libvirt/moving.xml"
    lab.must("n2", "sh", "-c", announce)
    code, said = target.virsh("create", "/etc/libvirt/moving.xml")
    expect(code != 0 and "n1 owns it" in said, f"a copy of the XML is no migration: {said}")


@needs(nodes=2, paths=1, bare=True, vms=1)
def test_moves_as_it_runs(lab: Lab) -> None:
    plan = lab.record().plan
    there = plan.address("n2", plan.path_list()[0])
    with guarded(lab, "n1") as (here, guardd), guarded(lab, "n2") as (other, other_guardd):
        here.say(Vm("vm1", epoch=3))
        other.say(Vm("vm1", FOREIGN, epoch=3))
        here.await_state("vm1", "running")
        await_ticks(lab, "vm1")

        other.say(Vm("vm1", ARRIVE, epoch=3))
        time.sleep(0.5)
        code, said = other_guardd.virsh("create", "/etc/libvirt/vm1.xml")
        expect(code != 0 and "n1 owns it" in said, f"a start by hand is no migration: {said}")
        expect_no_start_in_place_of_a_migration(lab, other_guardd)
        here.say(Vm("vm1", LEAVE, epoch=3, to=there, to_node="n2"))
        here.await_state("vm1", "gone")
        other.await_state("vm1", "paused")
        stands_still(lab, "vm1")
        here.say(Vm("vm1", UNOWNED, epoch=3))
        other.say(Vm("vm1", RUN, epoch=4, owner="n2"))
        other.await_state("vm1", "running")
        await_ticks(lab, "vm1")
        expect(boots(lab, "vm1") == 1, "it has gone on, and not begun anew")
        here.say(Vm("vm1", FOREIGN, epoch=4, owner="n2"))

        # Nobody lets it in there, so it is ended here and begins anew.
        back = plan.address("n1", plan.path_list()[0])
        other.say(Vm("vm1", LEAVE, epoch=4, owner="n2", to=back, to_node="n1"))
        other.await_state("vm1", "gone")
        here.say(Vm("vm1", RUN, epoch=5))
        here.await_state("vm1", "running")
        eventually(lambda: boots(lab, "vm1") == 2, "it has begun anew")
        expect(ticker.twins(lab.name, "vm1") is None, "and never ran twice")


@needs(**ONE)
def test_who_can_be_guarded(lab: Lab) -> None:
    with guarded(lab) as (inquestd, guardd):
        guardd.virsh("define", "/etc/libvirt/vm1.xml")
        for name, word in (("vm1", ""), ("nobody", "not found")):
            eventually(lambda n=name: inquestd.ask_for(n) or n in inquestd.found, f"{name}: told")
            reader = inquestd.found[name]
            problems = [reader.text() for _ in range(reader.number("H"))]
            said = " ".join(problems)
            expect(bool(said) == bool(word) and word in said, f"{name}: {said}")
