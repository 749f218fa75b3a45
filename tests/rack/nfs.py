"""An NFS server for a rack: the kernel's nfsd on n1 exports folders of its disk."""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Iterator
from pathlib import Path as FilePath

import manual
from kernel_modules import load_modules
from laboratory import each
from layout import address
from machine import Machine
from rack import Rack
from state import FOLDER

SERVER = "n1"
CLIENTS = ["n2", "n3"]
MODULES = ("nfsd", "nfsv3", "nfsv4")
EXPORTS = "/var/lib/exports"
# The mount options of each export.
MOUNTS = {
    "v4": "vers=4.2",
    "v4.1": "vers=4.1",
    "v4-local": "vers=4.2,local_lock=all",
    "v3": "vers=3",
    "v3-local": "vers=3,local_lock=posix",
    "v3-nolock": "vers=3,nolock",
}
FROM_ETC = ("netconfig", "protocols", "rpc", "services")

# rpc.statd tells the server after a boot that this client's NFS 3 locks are void.
START_CLIENT = """
cp /share/nfs/* /etc/
ln -sf /proc/self/mounts /etc/mtab
mkdir -p /run/rpcbind /var/lib/nfs/sm /var/lib/nfs/sm.bak
pgrep -x rpcbind >/dev/null || rpcbind
pgrep -x rpc.statd >/dev/null || rpc.statd
"""
# 10 s is the least that the kernel accepts for either time.
START_SERVER = """
mountpoint -q /proc/fs/nfsd || mount -t nfsd nfsd /proc/fs/nfsd
rpc.nfsd 0
touch /var/lib/nfs/etab
exportfs -r
pgrep -x rpc.mountd >/dev/null || rpc.mountd
rpc.nfsd --lease-time {lease} --grace-time 10 2
"""
STOP_CLIENT = """
pkill -KILL qemu-io || true
for point in /mnt/*; do umount -l $point || true; done
"""


@contextlib.contextmanager
def served(rack: Rack, lease_seconds: int) -> Iterator[None]:
    """The clients can `mount` in here. The server goes on afterwards, without clients."""
    start_server(rack, lease_seconds)
    try:
        each(CLIENTS, lambda node: start_client(rack, node))
        yield
    finally:
        for node in filter(rack.state().is_on, CLIENTS):
            rack.must(node, "sh", "-c", STOP_CLIENT)


def start_client(rack: Rack, node: str) -> None:
    place = Machine(FOLDER, node).share / "nfs"
    place.mkdir(exist_ok=True)
    for name in FROM_ETC:
        shutil.copy(FilePath("/etc") / name, place)
    hosts = "".join(f"{address(one)} {one}\n" for one in rack.state().node_names())
    (place / "hosts").write_text(f"127.0.0.1 localhost\n{hosts}")
    load_modules(rack, [node], MODULES)
    rack.must(node, "sh", "-ec", f"exec </dev/null >/dev/null; {START_CLIENT}")


def start_server(rack: Rack, lease_seconds: int) -> None:
    """Each export has one image, `disk`."""
    start_client(rack, SERVER)
    options = "rw,no_root_squash,no_subtree_check"
    lines = [f"{EXPORTS} *({options},fsid=0)"]
    for number, name in enumerate(MOUNTS, start=1):
        folder = f"{EXPORTS}/{name}"
        rack.must(SERVER, "sh", "-ec", f"mkdir -p {folder}; truncate -s 1M {folder}/disk")
        lines.append(f"{folder} *({options},fsid={number})")
    rack.must(SERVER, "sh", "-ec", "cat >/etc/exports", text="\n".join(lines) + "\n")
    script = START_SERVER.format(lease=lease_seconds)
    rack.must(SERVER, "sh", "-ec", f"exec </dev/null >/dev/null; {script}")


def mount(rack: Rack, node: str, name: str) -> str:
    """Returns the path of the export's image."""
    root = "" if "vers=4" in MOUNTS[name] else EXPORTS
    source = f"{address(SERVER)}:{root}/{name}"
    command = f"mount -t nfs -o {MOUNTS[name]} {source} /mnt/{name}"
    rack.must(node, "sh", "-ec", f"mkdir -p /mnt/{name}; mountpoint -q /mnt/{name} || {command}")
    return f"/mnt/{name}/disk"


def expire(rack: Rack, node: str) -> None:
    """The server drops this NFS 4 client with its locks, by the manual's command."""
    (command,) = manual.commands("docs/reference/storage.md#nfs")
    rack.must(SERVER, "sh", "-ec", command.text.replace("192.0.2.3", address(node)))
