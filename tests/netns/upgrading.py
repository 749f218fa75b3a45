"""Rolling upgrades in a lab. Its nodes have no systemd, so a script restarts their daemons."""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Iterator
from pathlib import Path

import hypervisor
import power
from check import await_all, events, expect, tell, verdict_changes
from earlier_release import PROGRAMS
from guarding import switched_off
from guests import expect_no_twins, hosts, start_guarded, ticks
from lab_steps.moving import let_move
from laboratory import Lab
from ticker import last_tick

NODES = ["n1", "n2", "n3"]
GUESTS = {"vm1": "n1", "vm2": "n3"}
SYSTEMCTL = """#!/bin/sh
case $1 in *restart) shift ;; *) exit 1 ;; esac
for unit; do
    program=${unit%[.*]*} options=
    [ $program != inquest-guardd ] || options='--move qemu+tcp://{}/system'
    ids=$(pgrep -x $program)
    [ -z "$ids" ] || kill $ids
    [ $program != inquestd ] || ids="$ids $(pgrep -x inquest-keeper)"
    for id in $ids; do while kill -0 $id 2>/dev/null; do sleep 0.05; done; done
    setsid $program $options </dev/null >>/var/log/$program.log 2>&1 &
done
"""


def install(lab: Lab, node: str, programs: Path) -> None:
    """Replaces one node's programs, and restarts nothing."""
    copied = power.home(lab.record(), node) / "log/programs"
    shutil.rmtree(copied, ignore_errors=True)
    copied.mkdir()
    for name in PROGRAMS:
        shutil.copy(programs / name, copied)
    (copied / "systemctl").write_text(SYSTEMCTL)
    lab.must(node, "sh", "-ec", f"""mount -t tmpfs tmpfs {power.BIN_INSIDE}
        install /var/log/programs/* {power.BIN_INSIDE}
        cp {power.BIN_INSIDE}/inquest-hook {hypervisor.HOOKS}.new
        mv {hypervisor.HOOKS}.new {hypervisor.HOOKS}/inquest""")


@contextlib.contextmanager
def undisturbed_guests(lab: Lab) -> Iterator[None]:
    """Starts the guests. Afterwards none may have restarted, and no node may have been accused."""
    for node in NODES:
        let_move(lab, node)
    for guest, node in GUESTS.items():
        start_guarded(lab, node, guest)
    await_all(lab, "alive")
    read = {node: len(events(lab, node)) for node in NODES}
    yield
    await_all(lab, "alive")
    for guest, node in GUESTS.items():
        tick = last_tick(lab.name, guest)
        expect(tick and tick.boot == 1 and ticks(lab, guest), f"{guest} has run on: {tick}")
        expect(hosts(lab, guest) == [node], f"{guest} is back on {node}")
    said = [event for node in NODES for event in verdict_changes(lab, node, read[node])]
    expect(any(event["to"] == "left" for event in said), "the restarts were seen")
    worse = [tell(e) for e in said if e["to"] not in ("alive", "degraded", "left", "unknown")]
    expect(not worse and not switched_off(lab.name), f"no node was accused: {worse}")
    expect_no_twins(lab)
