"""What happens again and again must leave nothing behind in a daemon."""

from __future__ import annotations

import os
import time

import hypervisor
from check import eventually, needs
from lab_steps.guardd import guarded
from laboratory import Lab


@needs(nodes=1, paths=1, bare=True, vms=1)
def test_restarts_of_libvirtd_cost_the_guard_no_descriptors(lab: Lab) -> None:
    with guarded(lab) as (inquestd, guardd):
        inquestd.say()

        def descriptors() -> int:
            return len(os.listdir(f"/proc/{guardd.ids()[0]}/fd"))

        def is_steady() -> bool:
            count = descriptors()
            time.sleep(3)
            return descriptors() == count

        def await_guests(word: str, why: str) -> None:
            eventually(lambda: inquestd.presence and inquestd.presence.guests == word, why)

        def restart() -> None:
            hypervisor.end(lab.record(), "n1")
            await_guests("unknown", "the guard misses libvirtd")
            hypervisor.start(lab.record(), "n1")
            await_guests("none", "and connects again")

        await_guests("none", "the guard lists the domains")
        eventually(is_steady, "it has opened the connections that stop VMs")
        before = descriptors()
        for _ in range(3):
            restart()
        # Another connection, with its two descriptors, may have been opened for the first time.
        eventually(lambda: descriptors() <= before + 2, f"it had {before}", seen=descriptors)
