"""Begins a live migration, and holds it half-way."""

from __future__ import annotations

import re
import signal

from check import eventually, expect, stays
from fault_points import Running
from guardd import Guardd
from guests import hosts, start_guarded, ticks, virsh
from lab_steps.guardd import restart_libvirtd
from laboratory import Lab
from ticker import last_tick, twins

GUEST = "vm1"
BOUND = 240.0
# A guest's memory trickles into a node as long as this holds, and nothing else is slower for it.
TRICKLE = """
add table inet trickle
add chain inet trickle in { type filter hook input priority 0; }
add rule inet trickle in tcp dport 49152-49215 limit rate over 20 kbytes/second drop
"""


def let_move(lab: Lab, node: str) -> None:
    """Its libvirt answers other nodes from now on, and its guard knows how theirs are reached."""
    guardd = Guardd(lab, node)
    guardd.kill(signal.SIGKILL)
    eventually(lambda: not guardd.ids(), f"{node}: the guard has gone")
    restart_libvirtd(lab, node)
    start_guard(lab, node)


def start_guard(lab: Lab, node: str) -> None:
    Guardd(lab, node).start("--move", "qemu+tcp://{}/system")


def come_in(lab: Lab, node: str) -> float:
    """So much of the guest's memory has left this node, in MiB."""
    said = virsh(lab, node, "domjobinfo", GUEST).out
    found = re.search(r"Memory processed:\s+([\d.]+) (\w+)", said)
    return float(found[1]) * {"B": 2**-20, "KiB": 2**-10}.get(found[2], 1.0) if found else 0.0


def half_way(lab: Lab, source: str, target: str, witness: str) -> Running:
    """The guest moves, and is held up on its way."""
    lab.must(target, "nft", TRICKLE)
    command = Running(lab, witness, ("inquest", "vm", "move", GUEST, target))
    eventually(
        lambda: len(hosts(lab, GUEST)) == 2 and come_in(lab, source) > 0,
        f"{GUEST} is on its way from {source} to {target}",
        seen=lambda: (hosts(lab, GUEST), virsh(lab, source, "domjobinfo", GUEST)),
    )
    expect(ticks(lab, GUEST), "it runs on meanwhile")
    return command


def runs_once(lab: Lab) -> str:
    """Returns where."""

    def alone() -> list[str]:
        where = hosts(lab, GUEST)
        return where if len(where) == 1 and ticks(lab, GUEST) else []

    seen = lambda: (hosts(lab, GUEST), last_tick(lab.name, GUEST))  # noqa: E731
    eventually(alone, f"{GUEST} runs on one node", BOUND, seen)
    # A second one may come in meanwhile, paused, as the move is tried once more.
    stays(lab, 5.0, lambda: twins(lab.name, GUEST), "and nowhere else")
    (host,) = eventually(alone, f"{GUEST} stays", BOUND, seen)
    return host


def begin(lab: Lab) -> None:
    for node in lab.record().plan.node_names():
        let_move(lab, node)
    start_guarded(lab, "n3", GUEST)
