"""Builds the system disk and the initramfs of the nodes: Debian with systemd and libvirt."""

from __future__ import annotations

import hashlib
import os
import shutil
from pathlib import Path

from boot_image import Archive, kernel, load_order
from debian_node import Node
from debian_release import CODENAMES, HOST, sources
from shell import need, run

ROOT = Path(__file__).resolve().parents[2]
STORE = ROOT / "build" / "nodes"
#: A system disk holds nothing of Inquest, so the clones of a machine share it.
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "inquest-nodes"
PACKAGES = """
    systemd-sysv udev dbus polkitd kmod iproute2 ifupdown nftables procps apparmor needrestart
    libvirt-daemon-system libvirt-clients qemu-system-x86 qemu-utils
    ipmitool python3-pexpect python3-pycurl
    libibverbs1 libknet1 libnl-route-3-200 libprometheus-cpp-core1.0 libpugixml1v5
    librdmacm1 libsodium23 libsqlite3-0 libvirt0 libcurl4
""".split()
RELEASE_PACKAGES = {"12": ["libfmt9"], "13": ["libfmt10", "login", "fence-agents-ipmilan"]}
CEPH_PACKAGES = ["ceph-common", "qemu-block-extra"]
BOOT_MODULES = "virtio_pci virtio_blk virtio_net crc32c_generic ext4".split()
# A node has three watchdogs. A scene loads the driver of the one that it wants.
WATCHDOG_MODULES = "i6300esb lpc_ich iTCO_wdt ipmi_si ipmi_watchdog".split()
NETWORK_MODULES = "nf_tables bonding 8021q bridge tun".split()
MASKED = """
    apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer e2scrub_all.timer e2scrub_reap
    fstrim.timer getty-static getty@tty1 ipmievd
""".split()
FILES = {
    "etc/machine-id": "",
    "etc/fstab": "/dev/vda / ext4 errors=remount-ro,noatime 0 1\n",
    "etc/modprobe.d/watchdogs.conf": "".join(f"blacklist {name}\n" for name in WATCHDOG_MODULES),
    "etc/systemd/system/serial-getty@ttyS0.service.d/login.conf": (
        "[Service]\nExecStart=\nExecStart=-/sbin/agetty --autologin root 115200 - dumb\n"
    ),
    # On a busy host udev may need more than 90 s to find the serial port.
    "etc/systemd/system.conf.d/patient.conf": "[Manager]\nDefaultDeviceTimeoutSec=280\n",
    "etc/systemd/journald.conf.d/small.conf": "[Journal]\nSystemMaxUse=64M\n",
}
INIT = """#!/busybox sh
/busybox mount -t devtmpfs dev /dev
for module in /*.ko; do /busybox insmod "$module"; done
/busybox mount -t ext4 -o ro /dev/vda /root
/busybox mount --move /dev /root/dev
exec /busybox switch_root /root /sbin/init
"""


def image(debian: str, with_ceph: bool = False) -> Path:
    """A folder with `system.img`, `vmlinux` and `first.cpio`. A changed recipe builds a new one."""
    STORE.mkdir(parents=True, exist_ok=True)
    linux = kernel(debian)
    packages = PACKAGES + RELEASE_PACKAGES[debian] + (CEPH_PACKAGES if with_ceph else [])
    recipe = repr((packages, BOOT_MODULES, NETWORK_MODULES, MASKED, FILES, INIT, linux.name))
    kind = f"image-{debian}-{'ceph' if with_ceph else 'plain'}"
    folder = CACHE / f"{kind}-{hashlib.sha256(recipe.encode()).hexdigest()[:12]}"
    if folder.exists():
        return folder
    need("mmdebstrap", "mkfs.ext4", "busybox", "unshare")
    print("nodes: building the system disk, which takes a few minutes", flush=True)
    for outdated in CACHE.glob(f"{kind}-*"):
        shutil.rmtree(outdated)
    draft = folder.with_suffix(".new")
    draft.mkdir(parents=True)
    tree = draft / "tree"
    bootstrap(tree, debian, packages)
    configure(tree, linux)
    run(["mkfs.ext4", "-q", "-d", str(tree), str(draft / "system.img"), "3G"], timeout=600)
    shutil.rmtree(tree)
    (draft / "first.cpio").write_bytes(initramfs(linux))
    shutil.copy(linux / "vmlinux", draft)
    bake(draft)
    return draft.rename(folder)


def bake(draft: Path) -> None:
    """One boot fills the caches of AppArmor and libvirt, which every later boot would wait for."""
    node = Node(draft / "first-boot", draft, 1)
    try:
        node.power_on()
        node.must("virsh -q capabilities >/dev/null && : >/etc/machine-id")
        node.shut_down()
    finally:
        node.power_off()
    run(["qemu-img", "commit", "-q", str(node.folder / "system.qcow2")])
    shutil.rmtree(node.folder)


def bootstrap(tree: Path, debian: str, packages: list[str]) -> None:
    """Runs in a mount namespace, so that an interrupted run leaves nothing mounted in the tree."""
    command = "unshare --mount mmdebstrap --quiet --mode=root --variant=minbase".split()
    command += ["--dpkgopt=force-unsafe-io"]
    command += [f"--dpkgopt=path-exclude=/usr/share/{name}/*" for name in ("man", "locale", "doc")]
    command += [f"--include={','.join(packages)}", CODENAMES[debian], str(tree), "-"]
    run(command, stdin=sources(debian), timeout=3600)


def configure(tree: Path, linux: Path) -> None:
    for name, text in FILES.items():
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        (tree / name).write_text(text)
    for module in load_order(linux, [*WATCHDOG_MODULES, *NETWORK_MODULES]):
        copy = tree / "usr" / module.relative_to(linux)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(module, copy)
    inside = ["chroot", str(tree)]
    run([*inside, "depmod", linux.name.removeprefix("linux-image-")])
    (tree / "etc/hostname").unlink(missing_ok=True)
    # Debian 12's package of the agents would bring four cloud clients along.
    if not (tree / "usr/share/fence").exists():
        shutil.copytree("/usr/share/fence", tree / "usr/share/fence")
        shutil.copy("/usr/sbin/fence_ipmilan", tree / "usr/sbin")
    run([*inside, "systemctl", "--root=/", "mask", *MASKED])


def initramfs(linux: Path) -> bytes:
    archive = Archive()
    archive.folder("dev")
    archive.folder("root")
    archive.file("busybox", Path(str(shutil.which("busybox"))), 0o755)
    archive.file("init", INIT.encode(), 0o755)
    for place, module in enumerate(load_order(linux, BOOT_MODULES)):
        archive.file(f"{place:02}-{module.name}", module)
    archive.add("TRAILER!!!", 0)
    return bytes(archive.out)


if __name__ == "__main__":
    image(HOST)
