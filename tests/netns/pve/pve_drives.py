"""QEMU's arguments for the disks and media of a VM, as Drive.pm and Blockdev.pm choose them."""

from __future__ import annotations

import re
from pathlib import Path

from pve_node import PVE, Refused

Options = dict[str, str]
KEYRING = "/etc/pve/priv/ceph/pool.keyring"


def storage_section(name: str) -> str:
    sections = (PVE / "storage.cfg").read_text().split("\n\n")
    return next((one.strip() for one in sections if f": {name}\n" in one), "")


def drives(conf: Options) -> dict[str, Options]:
    """Those that are not empty. The guest boots from virtio0, which comes first."""
    found = {}
    for key in sorted(conf, key=lambda key: (key != "virtio0", key)):
        if re.fullmatch(r"(ide|sata|scsi|virtio|efidisk)\d+", key):
            parts = (part.rpartition("=") for part in conf[key].split(","))
            found[key] = {name or "file": value for name, _, value in parts}
    return {key: drive for key, drive in found.items() if drive["file"] != "none"}


def storage_of(drive: Options) -> str:
    return "" if drive["file"].startswith("/") else drive["file"].partition(":")[0]


def path_of(drive: Options) -> str:
    """The logical volume vm-101-disk-0 is the lab's disk of vm1."""
    storage, volume = storage_of(drive), drive["file"].partition(":")[2]
    if storage == "pool":
        return f"rbd:vms/{volume}:conf=/etc/pve/ceph.conf:keyring={KEYRING}"
    if not storage:
        path = drive["file"]
    elif folder := re.search(r"\tpath (\S+)", storage_section(storage)):
        path = f"{folder[1]}/{'template' if volume.startswith('iso/') else 'images'}/{volume}"
    elif first := re.fullmatch(r"vm-(\d+)-disk-0", volume):
        path = f"/run/lab/disks/vm{int(first[1]) - 100}"
    else:
        path = f"/run/lab/disks/{volume}"
    if storage and not Path(path).exists():
        raise Refused(f"volume '{drive['file']}' does not exist")
    return path


def default_aio(drive: Options, cache: str) -> str:
    if not storage_section(storage_of(drive)).startswith(("lvm:", "cifs:")):
        return "io_uring"
    return "native" if cache in ("none", "directsync") else "threads"


def drive_argument(key: str, drive: Options) -> str:
    """Proxmox VE builds its QEMU with image locks off. The guest sees only virtio disks."""
    is_medium, path = drive.get("media") == "cdrom", path_of(drive)
    cache = drive.get("cache", "writeback" if is_medium or key == "efidisk0" else "none")
    parts = ["if=virtio" if key.startswith("virtio") else f"if=none,id=drive-{key}"]
    parts.append("format=qcow2" if path.endswith(".qcow2") else "format=raw")
    if not path.startswith("rbd:"):
        parts += [f"aio={drive.get('aio', default_aio(drive, cache))}", "file.locking=off"]
    if is_medium or drive.get("ro") == "1":
        parts.append("readonly=on")
    elif not key.startswith("virtio"):
        parts.append("auto-read-only=off")
    return ",".join([*parts, f"cache={cache}", f"file={path}"])


def drive_arguments(conf: Options) -> str:
    return " ".join(f"-drive {drive_argument(key, drive)}" for key, drive in drives(conf).items())
