"""Images that the kernel maps: a container's volume and a TPM's state. Only a node that is a whole
machine has a kernel of its own to map them with. On the others, rbd_driver.py maps a TPM's state,
and no swtpm runs."""

from __future__ import annotations

import contextlib
import ctypes
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import rbd_driver
from pve_drives import KEYRING, Options
from pve_node import RUN, Refused, conf_file

CLONE_NEWNS = 0x20000
HAS_OWN_KERNEL = Path("/run/own-kernel").exists()


def image_in(conf: Options, key: str) -> str:
    """Empty if the kernel does not map that volume."""
    storage, _, image = conf.get(key, "").partition(",")[0].partition(":")
    return image if storage == "pool" and (HAS_OWN_KERNEL or key == "tpmstate0") else ""


def must(*words: str) -> None:
    if code := subprocess.call(words):
        raise Refused(f"command '{' '.join(words)}' failed: exit code {code}")


def rbd(*words: str) -> None:
    """The machine has no udev."""
    if not HAS_OWN_KERNEL:
        rbd_driver.command(*words)
        return
    login = ("-c", "/etc/pve/ceph.conf", "-n", "client.admin", "--keyring", KEYRING)
    must("rbd", "-p", "vms", *login, *words, "--options", "noudev")


def device_of(image: str) -> str:
    names = Path("/sys/bus/rbd/devices").glob("*/name")
    return next((f"/dev/rbd{one.parent.name}" for one in names if image in one.read_text()), "")


def map_volume(image: str) -> str:
    """As in RBDPlugin.pm, which uses a mapping that it finds."""
    if not device_of(image):
        rbd("map", image)
    return device_of(image)


def deactivate_volumes(conf: Options) -> None:
    """Its callers only warn."""
    for image in filter(None, (image_in(conf, key) for key in ("rootfs", "tpmstate0"))):
        try:
            if device := device_of(image):
                rbd("unmap", device)
        except Refused as refusal:
            print(f"can't unmap rbd device: {refusal}", file=sys.stderr)


@contextlib.contextmanager
def mounted(ct: str, conf: Options) -> Iterator[str]:
    """As the two hooks of LXC, in the monitor's own namespace. The second does nothing if the
    container's file has left. Yields the file on which init ticks."""
    root = f"/var/lib/lxc/{ct}/rootfs"
    os.makedirs(root, exist_ok=True)
    ctypes.CDLL(None).unshare(CLONE_NEWNS)
    device, began = map_volume(image_in(conf, "rootfs")), time.monotonic()
    must("mount", device, root)
    print(f"mounted in {time.monotonic() - began:.1f} s", flush=True)
    yield f"{root}/ticks"
    if conf_file(ct).exists():
        must("umount", "--recursive", "--", root)
        deactivate_volumes(conf)


@contextlib.contextmanager
def swtpm(vm: str, conf: Options, is_migration: bool) -> Iterator[list[str]]:
    """As start_swtpm in QemuServer.pm, and the clean-up after a failed start. Yields QEMU's
    arguments."""
    if not (image := image_in(conf, "tpmstate0")):
        yield []
        return
    socket, pid_file = RUN / f"{vm}.swtpm", RUN / f"{vm}.swtpm.pid"
    try:
        state = f"file://{map_volume(image)}"
        while Path("/run/hold-swtpm").exists():
            time.sleep(0.05)
        if not HAS_OWN_KERNEL:
            yield []
            return
        if not is_migration:
            must("swtpm_setup", "--tpmstate", state, "--tpm2", "--not-overwrite")
        must(
            *f"""swtpm socket --tpmstate backend-uri={state},mode=0600 --terminate --daemon --tpm2
            --ctrl type=unixio,path={socket},mode=0600 --pid file={pid_file}
            --log file={RUN}/{vm}-swtpm.log,level=1""".split()
        )
        yield f"""-chardev socket,id=tpmchar,path={socket}
            -tpmdev emulator,id=tpmdev,chardev=tpmchar -device tpm-tis,tpmdev=tpmdev""".split()
    except Refused:
        with contextlib.suppress(OSError, ValueError):
            os.kill(int(pid_file.read_text()), signal.SIGTERM)
        deactivate_volumes(conf)
        raise
