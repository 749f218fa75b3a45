"""Puts the stand-in for Proxmox VE (pve/) into the nodes of a lab."""

from __future__ import annotations

import subprocess
from pathlib import Path

import power
import ticker
from plan import number
from record import Record
from shell import LabError

INSIDE = f"{power.TOOLS_INSIDE}/pve"
STORAGES = "dir: local\n\tpath /var/lib/vz\n\nlvm: san\n\tvgname san\n\tshared 1\n"
NODE = "  node {{\n    name: {}\n    nodeid: {}\n    quorum_votes: 1\n    ring0_addr: {}\n  }}\n"


def vm_id(guest: str) -> str:
    return str(100 + int(guest.removeprefix("vm")))


def store(lab: str) -> Path:
    """The files of /etc/pve, as this machine sees them."""
    return ticker.shared_folder(lab) / "pve"


def file_of(lab: str, guest: str) -> Path:
    return next(store(lab).glob(f"nodes/*/qemu-server/{vm_id(guest)}.conf"))


def place(lab: str, guest: str, node: str) -> None:
    file = file_of(lab, guest)
    file.rename(store(lab) / f"nodes/{node}/qemu-server" / file.name)


def found(record: Record) -> None:
    """A cluster with one link. All guests are stopped, on n1."""
    plan, files = record.plan, store(record.name)
    nodes = ""
    for node in plan.node_names():
        for kind in ("qemu-server", "lxc"):
            (files / "nodes" / node / kind).mkdir(parents=True)
        nodes += NODE.format(node, number(node), plan.address(node, plan.path_list()[0]))
    (files / "corosync.conf").write_text(f"nodelist {{\n{nodes}}}\n")
    (files / "storage.cfg").write_text(STORAGES)
    (files / "ha").mkdir()
    (files / "ha/resources.cfg").touch()
    for guest in plan.guest_names():
        text = f"memory: 16\nname: {guest}\nvirtio0: san:vm-{vm_id(guest)}-disk-0,size=1M\n"
        (files / f"nodes/n1/qemu-server/{vm_id(guest)}.conf").write_text(text)


def boot_script(record: Record, node: str) -> str:
    """Follows guarding.boot_script, which gives the node a /usr/sbin of its own."""
    home = power.home(record, node)
    return f"""mkdir -p /etc/pve /etc/perl/PVE /etc/systemd/system /var/lib/vz
        mkdir -p {home}/units {home}/vz $stage/run/qemu-server $stage/run/lock/qemu-server
        mount --bind {home}/units /etc/systemd/system
        mount --bind {home}/vz /var/lib/vz
        ln -s {INSIDE}/qm {INSIDE}/qmeventd {INSIDE}/pmxcfs /usr/sbin
        ln -s {INSIDE}/ha-manager /usr/sbin
        ln -s {INSIDE}/ha-manager /usr/sbin/pve-ha-lrm
        ln -s {INSIDE}/QemuServer.pm /etc/perl/PVE
        for tool in systemd-run pvecm pvesm vzdump; do
            ln -s {INSIDE}/tools /usr/sbin/$tool
        done
    """


def start(record: Record, node: str) -> None:
    """Starts the daemons that do not run, and returns when /etc/pve answers."""

    def shell(script: str) -> int:
        argv = power.entering(record, node, ["timeout", "60", "sh", "-c", script])
        return subprocess.run(argv, env=power.environment(record), capture_output=True).returncode

    if not power.program_ids(record, node, "pmxcfs"):
        shell("umount -lc /etc/pve")
        power.launch(record, node, f"pmxcfs {store(record.name)}", "/var/log/pmxcfs.log")
    if not power.program_ids(record, node, "qmeventd"):
        power.launch(record, node, "qmeventd", "/var/log/qmeventd.log")
    if not power.program_ids(record, node, "pve-ha-lrm"):
        power.launch(record, node, "pve-ha-lrm", "/var/log/pve-ha-lrm.log")
    if shell("until [ -e /etc/pve/.members ]; do sleep 0.05; done") != 0:
        raise LabError(f"{node}: /etc/pve does not answer: see its /var/log/pmxcfs.log")
