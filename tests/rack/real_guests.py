"""Guests on the machines of a rack: a real libvirtd and QEMU, the guard beside them, and in each
guest only its firmware or a boot sector: a machine that is emulated itself has time for no more."""

from __future__ import annotations

import re
import shutil

import hypervisor
from check import ask, eventually, expect
from layout import number
from machine import Machine
from rack import Rack
from state import FOLDER

# libvirt asks QEMU what it can do, which takes minutes here: it takes the answers of this machine.
BEGIN = """
cd /share/libvirt
mkdir -p /etc/libvirt/hooks/qemu.d /var/cache /var/lib/libvirt /var/log/libvirt
cp *.conf /etc/libvirt/
[ ! -d cache ] || cp -a cache/. /var/cache/
cp /programs/inquest-hook /etc/libvirt/hooks/qemu.d/inquest
cp -u /programs/inquest-guardd /opt/inquest/
grep -q libvirt-qemu /etc/passwd || {
    echo libvirt-qemu:x:64055:64055::/:/usr/sbin/nologin >>/etc/passwd
    echo libvirt-qemu:x:64055: >>/etc/group
}
setsid libvirtd --listen </dev/null >/share/libvirtd.log 2>&1 &
setsid inquest-guardd --move 'qemu+tcp://{}/system' </dev/null >>/share/inquest-guardd.log 2>&1 &
"""
PATIENCE = 600


def begin(rack: Rack, node: str, guest: str) -> None:
    """It runs on this node, and is guarded."""
    start_hypervisor(rack, node)
    start_guarded(rack, node, guest)


def start_hypervisor(rack: Rack, node: str) -> None:
    place = Machine(FOLDER, node).share / "libvirt"
    shutil.rmtree(place, ignore_errors=True)
    place.mkdir()
    if hypervisor.CACHE.exists():
        shutil.copytree(hypervisor.CACHE, place / "cache")
    host_uuid = f"00000000-0000-4000-9000-{number(node):012x}"
    conf = hypervisor.LIBVIRTD_CONF.format(uuid=host_uuid) + hypervisor.LISTENING
    (place / "libvirtd.conf").write_text(conf)
    (place / "qemu.conf").write_text(hypervisor.QEMU_CONF)
    rack.must(node, "sh", "-ec", BEGIN)
    eventually(lambda: virsh(rack, node, "version"), f"{node}: libvirtd answers", PATIENCE)


def start_guarded(rack: Rack, node: str, guest: str, disk: str = "") -> None:
    xml = hypervisor.domain_xml(guest).replace(f"{hypervisor.DISKS_INSIDE}/{guest}", disk)
    if not disk:
        xml = re.sub("<disk .*?</disk>", "", xml, flags=re.DOTALL)
    start_defined(rack, node, guest, xml)


def start_defined(rack: Rack, node: str, guest: str, xml: str, *options: str) -> None:
    """`options` are those of `vm guard`."""
    rack.must(node, "sh", "-ec", f"cat >/etc/libvirt/{guest}.xml", text=xml)
    for words in (("define", f"/etc/libvirt/{guest}.xml"), ("start", guest)):
        expect(virsh(rack, node, *words), f"{node}: virsh {' '.join(words)}")
    rack.must(node, "inquest", "vm", "guard", guest, *options, timeout=PATIENCE)
    eventually(lambda: runs_on(rack, guest) == node, f"{guest} runs, and is guarded", PATIENCE)


def virsh(rack: Rack, node: str, *words: str) -> bool:
    done = rack.run(node, "virsh", "-q", "-c", "qemu:///system", *words, timeout=PATIENCE)
    return done.code == 0


def runs_on(rack: Rack, guest: str) -> str:
    """As the members agree; empty: it does not run."""
    (vm,) = (vm for vm in ask(rack, "n1", "vm", "list")["vms"] if vm["name"] == guest)
    return vm["owner"] if vm["state"] == "running" else ""


def process(rack: Rack, node: str) -> str:
    """Of the only guest there; another one after each start."""
    return rack.must(node, "pgrep", "-f", "qemu-system-x86_64 -name guest=").out.strip()
