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
        content = {"iso": "template/", "snippets": ""}.get(volume.partition("/")[0], "images/")
        path = f"{folder[1]}/{content}{volume}"
    elif first := re.fullmatch(r"vm-(\d+)-disk-0", volume):
        path = f"/run/lab/disks/vm{int(first[1]) - 100}"
    else:
        path = f"/run/lab/disks/{volume}"
    return path


def existing_path(drive: Options) -> str:
    path = path_of(drive)
    if storage_of(drive) and path.startswith("/") and not Path(path).exists():
        raise Refused(f"volume '{drive['file']}' does not exist")
    return path


def is_cloud_init(drive: Options) -> bool:
    return bool(re.search(r"vm-\d+-cloudinit(\.raw)?$", drive["file"]))


def write_cloud_init(conf: Options) -> None:
    """Only a VM with such a drive reads `cicustom`. The image is a raw file with the snippets."""
    for drive in filter(is_cloud_init, drives(conf).values()):
        volumes = re.findall(r"=([^,]+)", conf.get("cicustom", ""))
        data = b"".join(Path(existing_path({"file": one})).read_bytes() for one in volumes)
        image = Path(path_of(drive))
        if not image.is_absolute():
            raise Refused("the stand-in writes no cloud-init image to RBD")
        print("generating cloud-init ISO")
        image.parent.mkdir(parents=True, exist_ok=True)
        image.write_bytes(data.ljust(4096, b"\0"))


def need_no_local_medium(conf: Options) -> None:
    for drive in drives(conf).values():
        is_shared = re.search(r"^(nfs|rbd):|\tshared 1", storage_section(storage_of(drive)))
        if drive.get("media") == "cdrom" and not is_shared and not is_cloud_init(drive):
            raise Refused(f"can't migrate local disk '{drive['file']}': local cdrom image")


def default_aio(drive: Options, cache: str) -> str:
    if not storage_section(storage_of(drive)).startswith(("lvm:", "cifs:")):
        return "io_uring"
    return "native" if cache in ("none", "directsync") else "threads"


def drive_argument(key: str, drive: Options) -> str:
    """Proxmox VE builds its QEMU with image locks off. The guest sees only virtio disks."""
    is_medium, path = drive.get("media") == "cdrom", existing_path(drive)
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
