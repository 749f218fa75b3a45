"""Domains for `inquest vm apply`, and what `inquest vm export` says."""

from __future__ import annotations

from check import expect
from guests import await_boot, virsh
from laboratory import Lab


def exported(lab: Lab, *flags: str) -> str:
    return lab.must("n2", "inquest", "vm", "export", *flags).out.partition("\n\n")[2]


def define_with_a_stale_copy(lab: Lab) -> None:
    """vm1 is stopped on n1. vm2 runs on n2, and n1 defines it too."""
    for node, guest in (("n1", "vm1"), ("n1", "vm2"), ("n2", "vm2")):
        expect(virsh(lab, node, "define", f"/etc/libvirt/{guest}.xml").code == 0, "it is defined")
    expect(virsh(lab, "n2", "start", "vm2").code == 0, "vm2 starts")
    await_boot(lab, "vm2", 1)
