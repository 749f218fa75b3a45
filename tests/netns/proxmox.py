"""Puts the stand-in for Proxmox VE (pve/) into the nodes of a lab."""

from __future__ import annotations

import subprocess
from pathlib import Path

import cage
import power
import ticker
from plan import number
from record import Record
from shell import LabError

INSIDE = f"{power.TOOLS_INSIDE}/pve"
STORAGES = "dir: local\n\tpath /var/lib/vz\n\nlvm: san\n\tvgname san\n\tshared 1\n"
VOLUMES = "\ndir: volumes\n\tpath /run/lab/volumes\n\tcontent rootdir\n\tshared 1\n"
CONTAINER_INIT = "ct-init"
NODE = "  node {{\n    name: {}\n    nodeid: {}\n    quorum_votes: 1\n    ring0_addr: {}\n  }}\n"


def vm_id(guest: str) -> str:
    return str(100 + int(guest.removeprefix("vm")))


def store(lab: str) -> Path:
    """The files of /etc/pve, as this machine sees them."""
    return ticker.shared_folder(lab) / "pve"


def file_of(lab: str, guest: str) -> Path:
    return next(store(lab).glob(f"nodes/*/*/{vm_id(guest)}.conf"))


def place(lab: str, guest: str, node: str) -> None:
    file = file_of(lab, guest)
    file.rename(store(lab) / "nodes" / node / file.parent.name / file.name)


def tool(lab: str, guest: str) -> str:
    return "pct" if file_of(lab, guest).parent.name == "lxc" else "qm"


def make_container(lab: str, guest: str) -> None:
    """Turns a guest that has not run yet into a container. It keeps its name, ID and disk."""
    if not has_control_groups():
        raise LabError("containers need control groups of version 2 on this machine")
    file, storages, ct = file_of(lab, guest), store(lab) / "storage.cfg", vm_id(guest)
    if VOLUMES not in storages.read_text():
        with storages.open("a") as text:
            text.write(VOLUMES)
    volume = f"volumes:{ct}/vm-{ct}-disk-0.raw,size=1M"
    file.write_text(f"hostname: {guest}\nmemory: 16\nrootfs: {volume}\n")
    file.rename(file.parents[1] / "lxc" / file.name)


def has_control_groups() -> bool:
    root = cage.group_root()
    return root is not None and (root / "cgroup.controllers").exists()


def container_script(record: Record) -> str:
    """The node sees its own control group as the root, and only its own loop devices."""
    lines = ["mkdir -p $stage/run/lxc $stage/run/lock/lxc", "mount -t tmpfs tmpfs /sys/block"]
    if has_control_groups():
        lines.append("unshare --cgroup mount -t cgroup2 cgroup2 /sys/fs/cgroup")
    for guest in record.plan.guest_names():
        folder = f"$stage/run/lab/volumes/images/{vm_id(guest)}"
        lines.append(f"mkdir -p {folder}")
        lines.append(f"ln $stage/run/lab/disks/{guest} {folder}/vm-{vm_id(guest)}-disk-0.raw")
    return "\n".join(lines)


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
        # io_uring is the default on nearly every storage but LVM.
        disk = f"san:vm-{vm_id(guest)}-disk-0,aio=io_uring,size=1M"
        text = f"memory: 16\nname: {guest}\nvirtio0: {disk}\n"
        (files / f"nodes/n1/qemu-server/{vm_id(guest)}.conf").write_text(text)


def add_second_link(record: Record) -> None:
    """Gives corosync a link on the second path."""
    plan, file = record.plan, store(record.name) / "corosync.conf"
    text = file.read_text()
    for node in plan.node_names():
        first, second = (plan.address(node, path) for path in plan.path_list()[:2])
        text = text.replace(f" {first}\n", f" {first}\n    ring1_addr: {second}\n")
    file.write_text(text)


def set_corosync_timers(lab: str, **timers: int) -> None:
    """In milliseconds. Since pve-cluster 9.1 a new cluster has `token_coefficient=125`."""
    file = store(lab) / "corosync.conf"
    keys = "".join(f"  {key}: {value}\n" for key, value in timers.items())
    draft = file.with_suffix(".conf.new")
    draft.write_text(file.read_text().partition("totem {")[0] + f"totem {{\n{keys}}}\n")
    draft.rename(file)


def boot_script(record: Record, node: str) -> str:
    """Follows guarding.boot_script, which gives the node a /usr/sbin of its own."""
    home = power.home(record, node)
    return f"""mkdir -p /etc/pve /etc/perl/PVE/CLI /etc/systemd/system /var/lib/vz
        mkdir -p {home}/units {home}/vz $stage/run/qemu-server $stage/run/lock/qemu-server
        mount --bind {home}/units /etc/systemd/system
        mount --bind {home}/vz /var/lib/vz
        ln -s {INSIDE}/qm {INSIDE}/qmeventd {INSIDE}/pmxcfs /usr/sbin
        ln -s {INSIDE}/ha-manager {INSIDE}/pct /usr/sbin
        ln -s {INSIDE}/ha-manager /usr/sbin/pve-ha-lrm
        ln -s {INSIDE}/pvenode /usr/sbin
        ln -s {INSIDE}/pvenode /usr/sbin/pve-guests
        ln -s {INSIDE}/QemuServer.pm {INSIDE}/RPCEnvironment.pm /etc/perl/PVE
        ln -s {INSIDE}/systemctl /usr/sbin
        ln -s {INSIDE}/Cluster.pm {INSIDE}/DataCenterConfig.pm /etc/perl/PVE
        ln -s {INSIDE}/pvesh /usr/sbin
        ln -s {INSIDE}/pvesh /usr/sbin/pve-firewall
        ln -s {INSIDE}/qm.pm /etc/perl/PVE/CLI
        for tool in systemd-run pvecm pvesm vgs vzdump lxc-stop; do
            ln -sf {INSIDE}/tools /usr/sbin/$tool
        done
        {container_script(record)}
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
