"""What tests ask about a lab's guests: who runs them, and whether they tick."""

from __future__ import annotations

import time
from collections.abc import Callable

import hypervisor
import proxmox
from check import eventually, expect
from laboratory import Lab, Output
from ticker import Tick, last_tick, twins

QUIET = 1.0  # a guest that has not ticked for this long does not tick, also on a busy machine
# After a boot the hook holds unguarded domains back until the node has heard from its cluster.
# The release that `./dev upgrade` starts from holds none.
HOLD_IS_OVER = (
    "test -e /run/inquest/caught-up -o ! -e /var/lib/inquest/guarded"
    " || inquest --version | grep -qF 0.5.0"
)


def virsh(lab: Lab, node: str, *words: str) -> Output:
    return lab.run(node, "virsh", "-q", "-c", "qemu:///system", *words, timeout=120)


def create(lab: Lab, node: str, guest: str) -> Output:
    """Starts it as somebody does who knows of no cluster."""
    return virsh(lab, node, "create", f"/etc/libvirt/{guest}.xml")


def hosts(lab: Lab, guest: str) -> list[str]:
    """The nodes that have a QEMU of this guest, whatever libvirt says."""
    return hypervisor.hosts(lab.record(), guest)


def ticks(lab: Lab, guest: str, within: float = QUIET) -> bool:
    """Does it write on its disk now?"""
    before = last_tick(lab.name, guest)
    deadline = time.monotonic() + within
    while time.monotonic() < deadline:
        if last_tick(lab.name, guest) != before:
            return True
        time.sleep(0.01)
    return False


def await_boot(lab: Lab, guest: str, boot: int, bound: float = 60.0) -> Tick:
    """Waits for the first tick of this boot of the guest's disk."""

    def ticked() -> Tick | None:
        tick = last_tick(lab.name, guest)
        return tick if tick and tick.boot >= boot else None

    tick = eventually(ticked, f"{guest} ticks, booted {boot} times", bound)
    expect(tick.boot == boot, f"{guest} was booted once, not several times: {tick}")
    return tick


def expect_no_twins(lab: Lab) -> None:
    """What all of this is for."""
    for guest in lab.record().plan.guest_names():
        expect(not twins(lab.name, guest), f"{guest} ran twice: {twins(lab.name, guest)}")


def start_guarded(lab: Lab, node: str, guest: str, *terms: str) -> None:
    """As an administrator does who has had it for long: it runs, and then it is guarded, on these
    terms."""
    if lab.record().plan.proxmox:
        proxmox.place(lab.name, guest, node)
        lab.must(node, proxmox.tool(lab.name, guest), "start", proxmox.vm_id(guest))
    else:
        eventually(lambda: lab.run(node, "sh", "-c", HOLD_IS_OVER).code == 0, f"{node} catches up")
        for words in (("define", f"/etc/libvirt/{guest}.xml"), ("start", guest)):
            done = virsh(lab, node, *words)
            expect(done.code == 0, f"{node}: virsh {' '.join(words)}: {done.err}")
    before = await_boot(lab, guest, 1)
    lab.must(node, "inquest", "vm", "guard", guest, *terms)
    expect(ticks(lab, guest), f"{guest} goes on")
    expect(last_tick(lab.name, guest).nonce == before.nonce, f"{guest} was not started anew")


def expect_refused(start: Callable[[], Output], owner: str) -> None:
    """Somebody starts a guest by hand where it is not to run. They read why, at the latest when its
    guard has been told."""

    def says_whose_it_is() -> bool:
        done = start()
        expect(done.code != 0, "it is not started")
        return f"{owner} owns it" in done.err

    eventually(says_whose_it_is, f"they read that {owner} owns it", seen=lambda: start().err)
