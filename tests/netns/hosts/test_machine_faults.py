"""The machine under a guest lacks descriptors, memory or room, has a slow disk, or loses a process.
No daemon spins, nothing is concluded about the guest, it lives, and `status` names the fault."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from resource import RLIMIT_AS, RLIMIT_NOFILE
from typing import Any

import guarding
import hypervisor
import monitoring
import netconsole
import power
import proxmox
from check import events, eventually, expect, needs, status
from fault_points import Point, Running, admit
from guests import await_boot, expect_no_twins, hosts, start_guarded, ticks
from laboratory import Lab
from service_lab import put_on_share
from starving import expect_no_spin, first_free_descriptor, full_run, limited, pid_of

HOST, PEER, GUEST = "n1", "n2", "vm1"
GUARD = "inquest-guardd"
CORE = ["inquestd", "inquest-keeper", "inquest-holder", "inquest-fenced", GUARD]
OPTIONAL = ["inquest-webd", "inquest-notifyd", "inquest-netconsole", "inquest-migration"]
LIBVIRT_CLIENTS = [GUARD, "inquest-migration"]
LONG: dict[str, Any] = {"nodes": 3, "vms": 1, "members": "ledger", "on_request": True, "bound": 600}
# A connection stays in the listener's queue after its client has gone.
CONNECT = f"""import socket
for name in ("inquestd", "watch", "fenced", "guard-hook", "notify") * 2:
    socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET).connect(f"/run/inquest/{{name}}.sock")
socket.create_connection(("127.0.0.1", {monitoring.PORT}))
"""


def start_missing(lab: Lab, programs: list[str]) -> None:
    """As systemd would. Without a PATH inquest-netconsole loads no module into this machine."""
    record = lab.record()
    guarding.start_services(record, HOST)
    for name in programs:
        if not power.program_ids(record, HOST, name[:15]):
            prefix = "env PATH=/nonexistent " if name == "inquest-netconsole" else ""
            power.launch(record, HOST, f"{prefix}{power.BIN_INSIDE}/{name}", f"/var/log/{name}.log")


def start_all(lab: Lab) -> None:
    lab.must(HOST, "ip", "link", "set", "lo", "up")
    lab.must(HOST, "tee", "-a", "/etc/inquest/node.toml", text=netconsole.NODE_TOML)
    lab.must(HOST, "touch", "/etc/inquest/migration-tls")
    start_missing(lab, OPTIONAL)
    start_guarded(lab, HOST, GUEST)
    eventually(lambda: lab.run(HOST, "python3", "-c", CONNECT).code == 0, "all daemons listen")


def await_status(lab: Lab, code: int, *phrases: str, node: str = HOST) -> None:
    def says_it() -> bool:
        shown = lab.run(node, "inquest", "status")
        text = " ".join((shown.out + shown.err).split())
        return shown.code == code and all(phrase in text for phrase in phrases)

    why = f"status on {node} exits with {code} and says {phrases}"
    eventually(says_it, why, 60, lambda: lab.run(node, "inquest", "status"), pause=0.3)


@contextmanager
def harmless(lab: Lab) -> Iterator[None]:
    """Afterwards all is well again, and neither a finding nor an entry has named the guest."""
    await_status(lab, 0, "1 running")
    name = status(lab, PEER)["vms"][0]["name"]
    since = len(events(lab, PEER))
    yield
    await_status(lab, 0, "1 running")
    expect(hosts(lab, GUEST) == [HOST] and ticks(lab, GUEST, 30), "the guest lives")
    await_boot(lab, GUEST, 1)
    # The alert for a VM that is not seen running is true, and comes on a slow machine.
    named = [
        event["reason"]
        for event in events(lab, PEER)[since:]
        if (event["event"] == "vm" and "down" not in (event["from"], event["to"]))
        or (event["event"] == "agreed" and name in event["reason"])
    ]
    expect(not named, f"nothing is concluded about the guest: {named}")


def starve_guard(lab: Lab) -> None:
    """A few descriptors let the first calls of a job succeed."""
    guard = pid_of(lab, HOST, GUARD)
    with harmless(lab):
        with limited(guard, RLIMIT_NOFILE, 3):
            await_status(lab, 3, f"{GUARD} has run out of file descriptors", "1 unknown")
            await_status(lab, 3, "1 unknown", node=PEER)
            expect_no_spin({GUARD: guard})
            time.sleep(12)
        for free in (0, 1, 2, 4, 8, 9, 10, 12):
            with limited(guard, RLIMIT_NOFILE, first_free_descriptor(guard) + free):
                time.sleep(3)
        start_missing(lab, [])


@needs(nodes=2, vms=1, members="ledger")
def test_no_descriptors_and_a_full_run(lab: Lab) -> None:
    put_on_share(lab, HOST, GUEST)
    start_all(lab)
    pids = {name: pid_of(lab, HOST, name) for name in CORE + OPTIONAL}
    daemon, others = pids["inquestd"], list(pids)[1:]
    with harmless(lab):
        with limited(daemon, RLIMIT_NOFILE, first_free_descriptor(daemon)):
            await_status(lab, 3, "inquestd has run out of file descriptors")
        with ExitStack() as limits:
            for name in others:
                # At 0 even poll() fails, which libvirt's client retries without a pause.
                limit = 3 if name in LIBVIRT_CLIENTS else 0
                limits.enter_context(limited(pids[name], RLIMIT_NOFILE, limit))
            with limited(daemon, RLIMIT_NOFILE, 0):
                lab.must(HOST, "python3", "-c", CONNECT)
                expect_no_spin(pids)
            await_status(lab, 3, "1 unknown", *(f"{name} has run out of file" for name in others))
        with full_run(lab, HOST):
            await_status(lab, 3, "/run is full", "1 running")
    expect(pids == {name: pid_of(lab, HOST, name) for name in pids}, "no process has ended")


@needs(nodes=2, vms=1, members="ledger")
def test_status_tells_a_death_from_a_stop(lab: Lab) -> None:
    start_all(lab)
    second = lab.run(HOST, "env", "PATH=/nonexistent", f"{power.BIN_INSIDE}/inquest-netconsole")
    expect("another inquest-netconsole runs" in second.err, f"a second one is refused: {second}")
    with harmless(lab):
        for name in OPTIONAL:
            kill(lab, name)
        await_status(lab, 3, *(f"{name} has died" for name in OPTIONAL))
        start_missing(lab, OPTIONAL)
    with harmless(lab):
        for name in OPTIONAL:
            os.kill(pid_of(lab, HOST, name), signal.SIGTERM)
        eventually(
            lambda: not any(power.program_ids(lab.record(), HOST, name[:15]) for name in OPTIONAL),
            "they exit",
        )


@needs(nodes=3, members="ledger")
def test_files_follow_the_ledger_after_a_shortage(lab: Lab) -> None:
    def keys(node: str) -> str:
        return lab.must(node, "sha256sum", "/etc/inquest/keys/cluster.keys").out

    before = keys(PEER)
    with limited(pid_of(lab, PEER, "inquestd"), RLIMIT_NOFILE, 3):
        lab.must(HOST, "inquest", "rekey")
        expect(keys(PEER) == before != keys(HOST), "the starved node has not written the new key")
    eventually(lambda: keys(PEER) == keys(HOST), "it repeats the write")
    kept = lab.must(PEER, "find", "/etc/inquest", "/var/lib/inquest", "-name", "*.replaced-*").out
    expect(not kept, f"it takes no intact file for a damaged one: {kept}")


@needs(**LONG)
def test_a_starved_guard_on_libvirt(lab: Lab) -> None:
    put_on_share(lab, HOST, GUEST)
    start_guarded(lab, HOST, GUEST)
    starve_guard(lab)


@needs(**LONG, proxmox=True)
def test_a_starved_guard_on_proxmox(lab: Lab) -> None:
    put_on_share(lab, HOST, GUEST)
    start_guarded(lab, HOST, GUEST)
    starve_guard(lab)
    crash_with_a_full_run(lab)


@needs(**LONG, proxmox=True)
def test_a_starved_guard_of_a_container(lab: Lab) -> None:
    proxmox.make_container(lab.name, GUEST)
    start_guarded(lab, HOST, GUEST)
    starve_guard(lab)


def crash_with_a_full_run(lab: Lab) -> None:
    with full_run(lab, HOST):
        # A flood takes the room that the end of the guest frees.
        flood = "while [ -e /run/filler ]; do head -c 1M /dev/zero; sleep 0.1; done >>/run/filler"
        power.launch(lab.record(), HOST, f"sh -c '{flood}'", "/dev/null")
        for pid in hypervisor.guest_processes(lab.record(), HOST):
            os.kill(pid, signal.SIGKILL)
        await_boot(lab, GUEST, 2, 120)
    expect_no_twins(lab)


@needs(**LONG)
def test_restarts_with_a_full_run(lab: Lab) -> None:
    start_guarded(lab, HOST, GUEST)
    with harmless(lab), full_run(lab, HOST):
        lab.stop_daemon(HOST)
        lab.start(HOST)
        kill(lab, GUARD)
        start_missing(lab, [])
        await_status(lab, 3, "/run is full", "1 running")
    crash_with_a_full_run(lab)


def kill(lab: Lab, name: str) -> None:
    pid = pid_of(lab, HOST, name)
    os.kill(pid, signal.SIGKILL)
    eventually(lambda: not os.path.exists(f"/proc/{pid}"), f"{name} has ended")


@needs(**LONG)
def test_each_process_is_stopped_and_killed(lab: Lab) -> None:
    start_all(lab)
    for name in CORE[1:] + OPTIONAL:
        with harmless(lab):
            pid = pid_of(lab, HOST, name)
            os.kill(pid, signal.SIGSTOP)
            await_status(lab, 3, f"{name} is stopped by a signal")
            os.kill(pid, signal.SIGCONT)
    with harmless(lab):
        hypervisor.send(lab.record(), HOST, "inquestd", signal.SIGSTOP)
        await_status(lab, 3, node=PEER)
        hypervisor.send(lab.record(), HOST, "inquestd", signal.SIGCONT)
    for name in reversed(CORE + OPTIONAL):
        with harmless(lab):
            kill(lab, name)
            if name in (GUARD, "inquest-fenced", *OPTIONAL):
                await_status(lab, 3, f"{name} has died")
            if name == "inquest-keeper":
                eventually(lambda: not power.daemon_ids(lab.record(), HOST), "inquestd ends too")
                lab.start(HOST)
            start_missing(lab, OPTIONAL)
            pid_of(lab, HOST, name)
    with harmless(lab):
        hypervisor.end(lab.record(), HOST)
        await_status(lab, 3, "1 unknown")
        hypervisor.start(lab.record(), HOST)


@needs(**LONG)
def test_each_process_has_no_memory(lab: Lab) -> None:
    """One that needs more ends, and its successor has no limit."""
    start_all(lab)
    for name in CORE + OPTIONAL:
        pid = pid_of(lab, HOST, name)
        with harmless(lab):
            with limited(pid, RLIMIT_AS, 1 << 20):
                lab.run(HOST, "python3", "-c", CONNECT)
                time.sleep(4)
                shown = lab.run(HOST, "inquest", "status")
                is_named = shown.code == 3 and f"{name} has run out of memory" in shown.out
                expect(is_named or not os.path.exists(f"/proc/{pid}/exe"), f"it is named: {shown}")
                expect_no_spin({name: pid})
            start_missing(lab, OPTIONAL)
    with harmless(lab):
        hypervisor.write_meminfo(lab.record(), HOST, 4096, 8)
        lab.must(HOST, "mount", "--bind", "/var/log/meminfo", "/proc/meminfo")
        await_status(lab, 3, "only 8 MiB of memory left")
        hypervisor.write_meminfo(lab.record(), HOST, 4096, 2048)


@needs(**LONG)
def test_inquestd_starves_for_longer_than_a_lease(lab: Lab) -> None:
    start_guarded(lab, HOST, GUEST)
    with harmless(lab), limited(pid_of(lab, HOST, "inquestd"), RLIMIT_NOFILE, 3):
        await_status(lab, 1, "inquestd has run out of file descriptors", "prlimit")
        lab.must(PEER, "inquest", "maintenance", "on")
        lab.must(PEER, "inquest", "maintenance", "off")
        time.sleep(status(lab, PEER)["lease"]["length_ms"] / 1000 + 5)


@needs(**LONG)
def test_a_slow_disk(lab: Lab) -> None:
    admit(lab, [HOST])
    lab.stop_daemon(HOST)
    lab.start(HOST)
    start_guarded(lab, HOST, GUEST)
    point = Point(lab, HOST, "inquestd", "hold before write /var/lib/inquest")

    @contextmanager
    def stalled() -> Iterator[None]:
        point.set()
        yield
        point.take_away()

    with harmless(lab):
        for switch in ("on", "off") * 5:
            with stalled():
                change = Running(lab, PEER, ("inquest", "maintenance", switch))
                time.sleep(3)
                expect(status(lab, HOST)["lease_remaining_ms"], "it answers, with a lease")
            expect(change.ended().code == 0, "the cluster makes its change")
        with stalled():
            await_status(lab, 3, f"the state disk of {HOST} is hanging", "1 running")
            # In inquestd the fault point itself polls, 1,000 times a second.
            expect_no_spin({name: pid_of(lab, HOST, name) for name in CORE[1:]})
