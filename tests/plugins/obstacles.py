"""What a test needs of this machine, and whether it is there."""

from __future__ import annotations

import functools
import os
import subprocess

OVERLAY = (
    "mount -t tmpfs tmpfs /tmp && mkdir /tmp/upper /tmp/work && "
    "mount -t overlay -o lowerdir=/etc,upperdir=/tmp/upper,workdir=/tmp/work overlay /etc"
)
#: What the kernel must offer, and a command that tries it in namespaces of its own.
PROBES = {
    "namespaces": "true",
    "veth": "ip link add tried0 type veth",
    "bridge": "ip link add tried0 type bridge",
    "bond": "ip link add tried0 type bond",
    "nftables for bridges": (
        "nft 'add table bridge t; add chain bridge t c { type filter hook forward priority 0; }'"
    ),
    "overlayfs": OVERLAY,
    "loop devices": "losetup --find",
    "FUSE": "true </dev/fuse",
    "tap devices": "ip tuntap add tried0 mode tap",
}
FOR_LABS = ("namespaces", "veth", "bridge", "nftables for bridges", "overlayfs")
FOR_GUESTS = ("loop devices", "FUSE")
FOR_MACHINES = ("namespaces", "bridge", "tap devices")


@functools.cache
def kernel_offers(feature: str) -> bool:
    unshare = "unshare --net --mount --pid --uts --ipc --fork --mount-proc sh -c".split()
    return subprocess.run([*unshare, PROBES[feature]], capture_output=True).returncode == 0


def lacking(features: tuple[str, ...]) -> str:
    """The reason to skip a test that needs these; empty if there is none."""
    if features and os.geteuid() != 0:
        return "needs root, for network namespaces: use sudo"
    missing = (feature for feature in features if not kernel_offers(feature))
    return next((f"this kernel offers no {feature}" for feature in missing), "")
