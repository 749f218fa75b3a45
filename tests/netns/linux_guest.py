"""A guest with Debian's kernel and the real qemu-guest-agent. Its first process is linux_guest.sh.

The agent shuts down the system that it runs on. So it is only copied here, and never started.
"""

from __future__ import annotations

import re
import shutil
import sys
from pathlib import Path

import hypervisor
import power
import proxmox
import ticker
from laboratory import Lab
from shell import need, run
from unpacked import unpacked

sys.path.append(str(power.TOOLS.parent / "rack"))

import boot_image  # noqa: E402

MEMORY_MIB = 192
MODULES = ("virtio_pci", "virtio_blk", "virtio_console")
KERNEL, INITRD = (f"{hypervisor.SHARED_INSIDE}/{name}" for name in ("vmlinux", "initrd"))
KERNEL_WORDS = "quiet mitigations=off no_timer_check"
# The agent runs /sbin/shutdown, which leaves its arguments in this sector of the disk.
SHUTDOWN_SECTOR = 3
SHUTDOWN = f"""#!/bin/sh
echo "$*" | dd of=/dev/vda bs=512 seek={SHUTDOWN_SECTOR} conv=sync oflag=direct
exec poweroff -f
"""
CHANNEL = """<channel type='unix'>
  <target type='virtio' name='org.qemu.guest_agent.0'/>
</channel>"""


def first_files(kernel: Path) -> bytes:
    need("busybox", "objdump")
    package = unpacked("qemu-guest-agent").replace(power.TREE_INSIDE, str(power.TOOLS.parents[1]))
    agent = Path(package, "usr/sbin/qemu-ga")
    archive = boot_image.Archive()
    for folder in "bin dev lib lib64 modules proc run sbin sys".split():
        archive.folder(folder)
    archive.file("init", power.TOOLS / "linux_guest.sh", 0o755)
    archive.file("bin/busybox", Path(str(shutil.which("busybox"))), 0o755)
    archive.file("bin/qemu-ga", agent, 0o755)
    archive.file("sbin/shutdown", SHUTDOWN.encode(), 0o755)
    for library in libraries_of(agent, Path(package)):
        archive.file(f"lib/{library.name}", library, 0o755)
    archive.link("lib64/ld-linux-x86-64.so.2", "/lib/ld-linux-x86-64.so.2")
    modules = boot_image.load_order(kernel, MODULES)
    for module in modules:
        archive.file(f"modules/{module.name}", module)
    archive.file("modules/order", "".join(f"/modules/{one.name}\n" for one in modules).encode())
    archive.add("TRAILER!!!", 0)
    return bytes(archive.out)


def libraries_of(program: Path, package: Path) -> set[Path]:
    """Unlike ldd, objdump runs nothing of the program."""
    folders = [root / lib / "x86_64-linux-gnu" for root in (Path("/"), package)
               for lib in ("usr/lib", "lib")]
    found = set()
    for name in re.findall(r"NEEDED +(\S+)", run(["objdump", "-p", str(program)])):
        library = next(one / name for one in folders if (one / name).exists())
        found |= {library} | libraries_of(library, package)
    return found


def install(lab: Lab, guest: str) -> None:
    """Turns a guest that has not run yet into such a one, in all nodes."""
    kernel, shared = boot_image.kernel(), ticker.shared_folder(lab.name)
    shutil.copy(kernel / "vmlinux", shared)
    (shared / "initrd").write_bytes(first_files(kernel))
    plan = lab.record().plan
    if plan.proxmox:
        file = proxmox.file_of(lab.name, guest)
        boot = f"args: -kernel {KERNEL} -initrd {INITRD} -append '{KERNEL_WORDS}'"
        settings = f"agent: 1\n{boot}\nmemory: {MEMORY_MIB}\n"
        file.write_text(file.read_text().replace("memory: 16\n", settings))
        return
    boot = f"<kernel>{KERNEL}</kernel><initrd>{INITRD}</initrd><cmdline>{KERNEL_WORDS}</cmdline>"
    xml = hypervisor.domain_xml(guest).replace("<boot dev='hd'/>", boot)
    xml = xml.replace(">16<", f">{MEMORY_MIB}<").replace("</devices>", f"{CHANNEL}</devices>")
    for node in plan.node_names():
        lab.must(node, "tee", f"/etc/libvirt/{guest}.xml", text=xml)


def shutdown_arguments(lab: Lab, guest: str) -> str:
    """Empty until the agent has shut the guest down."""
    disk = ticker.disk_file(lab.name, guest).read_bytes()
    return disk[SHUTDOWN_SECTOR * ticker.SECTOR:].strip(b"\0\n").decode()
