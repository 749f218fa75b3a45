"""What a machine boots: Debian's own kernel, and a small file system in memory to begin with.

The kernel is Debian's package, unpacked and not installed, and stays in build/rack. It is taken out
of its compressed image, which an emulated processor would need five seconds to unpack.
"""

from __future__ import annotations

import lzma
import os
import re
import shutil
import stat
import struct
import subprocess
import sys
import tempfile
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path as FilePath

HERE = FilePath(__file__).resolve().parent
sys.path.append(str(HERE.parent / "netns"))

from debian_release import HOST, private_apt  # noqa: E402
from shell import LabError, run  # noqa: E402

STORE = HERE.parents[1] / "build" / "rack"
ZSTD_MAGIC = b"\x28\xb5\x2f\xfd"
# Drivers by name, with their options; what they depend on is found.
MODULES = {
    "virtio_pci": "",
    "virtio_net": "",
    "virtio_console": "",
    "virtio_blk": "",
    "crc32c_generic": "",  # ext4 asks for it by another name
    "ext4": "",
    "9pnet_virtio": "",
    "9p": "",
    "bonding": "max_bonds=0",  # none by itself
    "sch_tbf": "",
    "i6300esb": "",
    "crc32_generic": "",  # rdma_rxe asks for it by another name
    "rdma_rxe": "",
    "ib_uverbs": "",
    "rdma_ucm": "",
}
FOLDERS = " ".join(
    (
        "dev etc/inquest etc/libibverbs.d modules opt/inquest proc programs root run share sys tmp",
        "usr var/lib var/log",
    )
)
LINKS = {
    "bin": "usr/bin",
    "sbin": "usr/sbin",
    "lib": "usr/lib",
    "lib64": "usr/lib64",
    "var/run": "/run",
}
# Of this machine's /etc, what its programs need to run elsewhere.
FROM_ETC = ("ld.so.cache", "passwd", "group", "nsswitch.conf")


def kernel(debian: str = HOST) -> FilePath:
    """The folder of the unpacked kernel, with `vmlinux` in it; fetched the first time."""
    store = STORE if debian == HOST else STORE / f"debian{debian}"
    found = sorted(store.glob("linux-image-*/vmlinux"))
    return found[-1].parent if found else fetch_kernel(debian, store)


def fetch_kernel(debian: str, store: FilePath) -> FilePath:
    try:
        with tempfile.TemporaryDirectory() as lists:
            package = download(private_apt(debian, FilePath(lists)), store)
    except LabError as failure:
        raise LabError(
            f"no kernel for the test machines: {failure}: check the network and apt's sources, or "
            f"copy {store} from another machine"
        ) from None
    draft = package.parent
    target = draft.with_suffix("")
    run(["dpkg-deb", "--extract", str(package), str(draft)])
    package.unlink()
    if not (draft / "lib").exists():
        (draft / "lib").symlink_to("usr/lib")
    (image,) = draft.glob("boot/vmlinuz-*")
    (draft / "vmlinux").write_bytes(uncompressed(image.read_bytes()))
    draft.rename(target)
    return target


def download(apt_options: list[str], store: FilePath) -> FilePath:
    """The package of Debian's kernel, in a folder of its own: store/NAME.new."""
    depends = run(["apt-cache", *apt_options, "depends", "linux-image-amd64"])
    named = re.search(r"Depends: (linux-image-\S+-amd64)$", depends, re.MULTILINE)
    if named is None:
        raise LabError("apt does not know which kernel linux-image-amd64 is")
    draft = store / f"{named[1]}.new"
    shutil.rmtree(draft, ignore_errors=True)
    draft.mkdir(parents=True)
    run(["env", "-C", str(draft), "apt-get", *apt_options, "download", named[1]], timeout=900)
    return next(draft.glob("*.deb"))


def uncompressed(image: bytes) -> bytes:
    """The ELF file inside a kernel image; the offsets are those of the kernel's boot protocol
    (Documentation/x86/boot.rst: setup_sects, payload_offset, payload_length)."""
    setup_bytes = ((image[0x1F1] or 4) + 1) * 512
    offset, length = struct.unpack_from("<II", image, 0x248)
    payload = image[setup_bytes + offset :][: length - 4]  # its last four bytes are a length
    if payload.startswith(ZSTD_MAGIC):
        return subprocess.check_output(["zstd", "-dc"], input=payload)
    try:
        return lzma.decompress(payload)
    except lzma.LZMAError as failure:
        raise LabError(f"the kernel is packed with neither xz nor zstd: {failure}") from None


# -- modules


def load_order(folder: FilePath, wanted: Iterable[str] = MODULES) -> list[FilePath]:
    """The files of `wanted`, each after those that it needs. What is built in has no file."""
    found = (folder / "lib/modules").rglob("*.ko*")
    plain = (file.with_suffix("") if file.suffix == ".xz" else file for file in found)
    files = {spelled(file.stem): file for file in plain}
    if not files:
        raise LabError(f"{folder} has no modules: remove it, and it is fetched again")
    order: list[FilePath] = []

    def add(name: str) -> None:
        file = files.get(spelled(name))
        if file is None or file in order:
            return
        if not file.exists():  # Debian 13 compresses them
            file.write_bytes(lzma.decompress(file.with_suffix(".ko.xz").read_bytes()))
        depends = re.search(rb"\0depends=([^\0]*)\0", file.read_bytes())
        for needed in depends[1].decode().split(",") if depends else []:
            add(needed)
        order.append(file)

    for name in wanted:
        add(name)
    return order


def spelled(module: str) -> str:
    return module.replace("-", "_")


# -- the file system in memory


@dataclass
class Archive:
    """Files in the form that the kernel unpacks at its start (initramfs: cpio, `newc`)."""

    out: bytearray = field(default_factory=bytearray)
    entries: int = 0

    def add(self, name: str, mode: int, data: bytes = b"") -> None:
        self.entries += 1
        path = name.encode() + b"\0"
        numbers = (self.entries, mode, 0, 0, 1, 0, len(data), 0, 0, 0, 0, len(path), 0)
        self.out += b"070701" + b"".join(b"%08X" % number for number in numbers)
        for part in (path, data):
            self.out += part
            self.out += bytes(-len(self.out) % 4)

    def folder(self, name: str) -> None:
        self.add(name, stat.S_IFDIR | 0o755)

    def file(self, name: str, source: FilePath | bytes, mode: int = 0o644) -> None:
        data = source if isinstance(source, bytes) else source.read_bytes()
        self.add(name, stat.S_IFREG | mode, data)

    def link(self, name: str, target: str) -> None:
        self.add(name, stat.S_IFLNK | 0o777, target.encode())


def first_files(kernel_folder: FilePath) -> bytes:
    archive = Archive()
    for folder in FOLDERS.split():
        for above in reversed(FilePath(folder).parents[:-1]):
            archive.folder(str(above))
        archive.folder(folder)
    for name, target in LINKS.items():
        archive.link(name, target)
    busybox = shutil.which("busybox")
    if busybox is None:
        raise LabError("busybox is not installed: run './dev rack up', which installs it")
    archive.file("busybox", FilePath(busybox), 0o755)
    archive.file("init", HERE / "boot.sh", 0o755)
    archive.file("agent.py", HERE / "agent.py")
    for name in FROM_ETC:
        archive.file(f"etc/{name}", FilePath("/etc") / name)
    # Which cards there are drivers for.
    for entry in FilePath("/etc/libibverbs.d").glob("*.driver"):
        archive.file(f"etc/libibverbs.d/{entry.name}", entry)
    archive.folder("etc/alternatives")
    for entry in os.scandir("/etc/alternatives"):
        if entry.is_symlink():
            archive.link(f"etc/alternatives/{entry.name}", os.readlink(entry.path))
    order = load_order(kernel_folder)
    for module in order:
        archive.file(f"modules/{module.name}", module)
    lines = (f"/modules/{m.name} {MODULES.get(spelled(m.stem), '')}".strip() for m in order)
    archive.file("modules/order", ("\n".join(lines) + "\n").encode())
    archive.add("TRAILER!!!", 0)
    return bytes(archive.out)


if __name__ == "__main__":
    try:
        print(kernel())
    except LabError as failure:
        sys.exit(f"rack: {failure}")
