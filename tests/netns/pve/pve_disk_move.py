"""The task of `qm move-disk ID DRIVE --storage FOLDER`, as move_vm_disk in API2/Qemu.pm."""

from __future__ import annotations

import itertools
import re
import subprocess
import time
from pathlib import Path

from pve_drives import drives, path_of, storage_section
from pve_node import Refused, change, locked, pid_of, qmp
from pve_power import Options, unlocked


def new_image(vm: str, storage: str) -> Path:
    path = re.search(r"\tpath (\S+)", storage_section(storage))
    if not path:
        raise Refused(f"storage '{storage}' does not exist")
    folder = Path(path[1]) / "images" / vm
    folder.mkdir(parents=True, exist_ok=True)
    images = (folder / f"vm-{vm}-disk-{number}.raw" for number in itertools.count())
    return next(image for image in images if not image.exists())


def mirror(vm: str, source: str, image: Path) -> None:
    """The guest writes both images until the job completes, and then only the new one."""
    disks = qmp(vm, "query-block")
    disk = next(one for one in disks if source in one.get("inserted", {}).get("file", ""))
    with image.open("wb") as empty:
        empty.truncate(disk["inserted"]["image"]["virtual-size"])
    file = {"driver": "file", "filename": str(image), "locking": "off", "aio": "io_uring"}
    node = f"moved{time.monotonic_ns()}"
    qmp(vm, "blockdev-add", driver="raw", file=file, cache={"direct": True}, **{"node-name": node})
    qmp(vm, "blockdev-mirror", device=disk["device"], target=node, sync="full")
    while jobs := qmp(vm, "query-block-jobs"):
        if jobs[0]["ready"]:
            qmp(vm, "block-job-complete", device=disk["device"])
        time.sleep(0.2)
    if str(image) not in str(qmp(vm, "query-block")):
        raise Refused("storage migration failed: block job (mirror) error")


def move_disk(vm: str, options: Options) -> None:
    """It holds the flock and sets no lock word. The file names the new volume only at the end."""
    key, storage = options["target"], options["storage"]
    with locked(vm):
        conf = unlocked(vm, {})
        drive, image = drives(conf)[key], new_image(vm, storage)
        if pid_of(vm):
            mirror(vm, path_of(drive), image)
        else:
            subprocess.run(["qemu-img", "convert", "-f", "raw", path_of(drive), image], check=True)
        unused = next(f"unused{n}" for n in itertools.count() if f"unused{n}" not in conf)
        moved = conf[key].replace(drive["file"], f"{storage}:{vm}/{image.name}")
        change(vm, **{key: moved, unused: drive["file"]})
