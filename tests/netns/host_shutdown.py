"""Shuts a node of the stand-in for Proxmox VE down as systemd would.

A unit stops when all units that are ordered after it have stopped, and units without an order stop
at the same time. The order and the `ExecStop` of Inquest's units come from the shipped files.
"""

from __future__ import annotations

import contextlib
import graphlib
import os
import re
import signal
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass

import power
from check import eventually, expect
from laboratory import Lab

UNIT_FILES = power.TOOLS.parents[1] / "packaging/systemd"
BEGIN_SHUTDOWN = """mkdir -p /run/systemd/system; touch /run/systemd/stopping
ln -sf /usr/sbin/systemd-run /usr/sbin/systemctl"""
STOP_BOUND = 300.0


@dataclass(frozen=True)
class Unit:
    after: tuple[str, ...] = ()
    before: tuple[str, ...] = ()
    stop_commands: tuple[str, ...] = ()
    programs: tuple[str, ...] = ()  # they get SIGTERM after those commands


# pve-guests has this order through pveproxy and pve-storage.target. The stand-in's pmxcfs is its
# corosync too.
PLATFORM = {
    "pve-guests.service": Unit(
        after=("ceph.target", "corosync.service", "qmeventd.service"),
        stop_commands=("pve-guests stop",),
    ),
    "qmeventd.service": Unit(programs=("qmeventd",)),
    "ceph.target": Unit(programs=("ceph-osd", "ceph-mon")),
    "corosync.service": Unit(programs=("pmxcfs",)),
}


def shipped_unit(name: str) -> Unit:
    text = (UNIT_FILES / f"{name}.service").read_text().replace("\\\n", " ").replace("$$", "$")

    def values(key: str) -> list[str]:
        return re.findall(rf"^{key}=[-+]*(.*)", text, re.MULTILINE)

    after, before = (tuple(" ".join(values(key)).split()) for key in ("After", "Before"))
    return Unit(after, before, tuple(values("ExecStop")), (name,))


def stop_unit(lab: Lab, node: str, unit: Unit, awaited: list[Future[None]]) -> None:
    def processes() -> list[int]:
        return power.program_ids(lab.record(), node, *unit.programs)

    for job in awaited:
        job.result()
    for command in unit.stop_commands:
        done = lab.run(node, "sh", "-c", command, timeout=STOP_BOUND)
        expect(done.code == 0, f"{node}: {command}: {done.err}")
    for pid in processes():
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGTERM)
    eventually(lambda: not processes(), f"{node}: the end of {unit.programs}", STOP_BOUND)


def shut_down(lab: Lab, node: str) -> None:
    """Returns when the node's power is off."""
    shipped = ("inquest-evacuate", "inquest-guardd", "inquestd", "inquest-fenced")
    units = PLATFORM | {f"{name}.service": shipped_unit(name) for name in shipped}
    awaits = {
        name: [other for other in units if name in units[other].after or other in unit.before]
        for name, unit in units.items()
    }
    lab.must(node, "sh", "-c", BEGIN_SHUTDOWN)
    jobs: dict[str, Future[None]] = {}
    with ThreadPoolExecutor(len(units)) as pool:
        for name in graphlib.TopologicalSorter(awaits).static_order():
            awaited = [jobs[other] for other in awaits[name]]
            jobs[name] = pool.submit(stop_unit, lab, node, units[name], awaited)
    for job in jobs.values():
        job.result()
    lab.kill(node)
