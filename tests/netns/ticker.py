"""The disks of a lab's guests: what a guest writes there as long as it runs, and what that proves.

Each disk is one loop device, with a device file of its own in every node, as nodes have theirs of a
disk in a storage network. So QEMU's lock, which belongs to a file, hides no second start. The guest
is `ticker.S`; a node's power cut, a hung hypervisor or a lie of libvirt's change nothing of what
stands on its disk, and that is read here.

Snapshots and copies of a disk lie in the lab's shared folder, named `vm1.SOMETHING`. Each node
mounts that folder through FUSE, so its locks are the node's own as well.
"""

from __future__ import annotations

import os
import re
import shutil
import struct
import tempfile
from dataclasses import dataclass
from pathlib import Path as FilePath

import ceph_line
from shell import LabError, run

SOURCE = FilePath(__file__).with_name("ticker.S")
SECTOR = 512
DISK_BYTES = 1 << 20
TICK = struct.Struct("<4sI8sII")


@dataclass(frozen=True)
class Tick:
    """What a guest writes every 100 ms."""

    boot: int  # how often this disk was booted from, this time included
    nonce: str  # another one for each boot, also for two at once
    count: int  # ticks of this boot so far
    before: int  # ticks of all earlier boots, as this one found them


def disk_file(lab: str, guest: str) -> FilePath:
    """What is behind a guest's disk, as this machine sees it."""
    return FilePath(f"/var/tmp/inquest-lab-{lab}.{guest}")


def shared_folder(lab: str) -> FilePath:
    return FilePath(f"/var/tmp/inquest-lab-{lab}.shared")


def disk_files(lab: str) -> list[FilePath]:
    return sorted(FilePath("/var/tmp").glob(f"inquest-lab-{lab}.vm*"))


def assemble(ticks_per_second: int = 10, shutdown_ticks: int = 0) -> bytes:
    """The boot sector, made of its source by the machine's own assembler."""
    with tempfile.TemporaryDirectory(prefix="inquest-ticker-") as place:
        pause = f"--defsym=pause={20 // ticks_per_second}"
        shutdown = f"--defsym=shutdown_ticks={shutdown_ticks}"
        run(["as", "--32", pause, shutdown, "-o", f"{place}/o", str(SOURCE)])
        link = ["ld", "-m", "elf_i386", "-Ttext", "0x7c00", "--oformat", "binary"]
        run([*link, "-o", f"{place}/bin", f"{place}/o"])
        sector = FilePath(place, "bin").read_bytes()
    if len(sector) != SECTOR:
        raise LabError(f"{SOURCE.name}: {len(sector)} bytes: a boot sector has {SECTOR}")
    return sector


def make_disks(
    lab: str, guests: list[str], shutdown_ticks: int = 0, ticks_per_second: int = 10
) -> None:
    """A bootable disk for each guest, which nobody has ever booted from."""
    sector = assemble(ticks_per_second, shutdown_ticks)
    for guest in guests:
        shared_folder(lab).mkdir(exist_ok=True)
        file = disk_file(lab, guest)
        file.write_bytes(sector)
        os.truncate(file, DISK_BYTES)
        run(["losetup", "--find", str(file)])


def devices(lab: str) -> dict[str, str]:
    """The loop device of each guest's disk, by the guest's name."""
    found = {}
    for entry in FilePath("/sys/block").glob("loop*/loop/backing_file"):
        try:
            behind = entry.read_text().strip()
        except OSError:
            continue  # let go of in this moment
        name = re.fullmatch(rf"/var/tmp/inquest-lab-{lab}\.(vm\d+)(?: \(deleted\))?", behind)
        if name:
            found[name[1]] = f"/dev/{entry.parts[3]}"
    return found


def remove_disks(lab: str) -> None:
    for device in devices(lab).values():
        run(["losetup", "--detach", device])
    for file in disk_files(lab):
        file.unlink(missing_ok=True)
    shutil.rmtree(shared_folder(lab), ignore_errors=True)


def last_ticks(lab: str, guest: str) -> list[Tick]:
    """Of each image that the guest has written."""
    return [tick for raw in sectors(lab, guest, 1) if (tick := as_tick(raw, b"TICK"))]


def last_tick(lab: str, guest: str) -> Tick | None:
    """Nothing where the guest has never run."""
    return max(last_ticks(lab, guest), key=lambda tick: (tick.boot, tick.count), default=None)


def last_shutdown(lab: str, guest: str) -> int:
    """The ticks that the boot before the present one has written after its power button."""
    return max(int.from_bytes(raw[28:32], "little") for raw in sectors(lab, guest, 1))


def twins(lab: str, guest: str) -> tuple[Tick, Tick] | None:
    """Two boots that ticked at the same time: the one that noticed, and the other one."""
    for note in sectors(lab, guest, 2):
        noticed, other = as_tick(note, b"TWIN"), as_tick(note[SECTOR // 2 :], b"TICK")
        if noticed and other:
            return noticed, other
    return None


def lost_writes(ticks: list[Tick]) -> tuple[Tick, Tick] | None:
    """A tick of one guest, and a later boot of it that did not find that tick."""
    for written in ticks:
        for later in ticks:
            follows = later.nonce != written.nonce and later.boot >= written.boot
            if follows and later.before < written.before + written.count:
                return written, later
    return None


def sectors(lab: str, guest: str, place: int) -> list[bytes]:
    """Of its disk and of each of its images."""
    if not disk_file(lab, guest).exists():
        raise LabError(f"no disk of {guest}: this lab has no such guest")
    on_ceph = ceph_line.image_start(lab, guest, 3 * SECTOR)
    found = [on_ceph[place * SECTOR : (place + 1) * SECTOR]] if on_ceph else []
    for image in (disk_file(lab, guest), *shared_folder(lab).glob(f"{guest}.*")):
        with image.open("rb", buffering=0) as file:
            head = first_sectors(file.fileno())
        if head[SECTOR - 2 : SECTOR] == b"\x55\xaa":
            found.append(head[place * SECTOR : (place + 1) * SECTOR])
    return found


def first_sectors(image: int) -> bytes:
    """In qcow2 two tables lead to them. An internal snapshot keeps an older copy elsewhere."""
    head = os.pread(image, 3 * SECTOR, 0)
    if not head.startswith(b"QFI\xfb"):
        return head
    offset = 40  # of the header's field that points to the first table
    for _ in range(3):
        offset = int.from_bytes(os.pread(image, 8, offset), "big") & 0x00FF_FFFF_FFFF_FE00
        if not offset:
            return b""
    return os.pread(image, 3 * SECTOR, offset)


def as_tick(raw: bytes, mark: bytes) -> Tick | None:
    begins, boot, nonce, count, before = TICK.unpack_from(raw)
    return Tick(boot, nonce.hex(), count, before) if begins == mark else None
