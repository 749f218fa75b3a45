"""A container and a VM with a TPM on the kernel's RBD, under the guard for Proxmox VE."""

from __future__ import annotations

import os
import re
import signal
import tempfile
from pathlib import Path

import pytest

import ceph_fencing
import ceph_line
import proxmox
import ticker
from check import eventually, expect, needs, stays
from chores import shown
from guests import await_boot, expect_no_twins, ticks
from lab_hosts import CEPHFS, CLOCK, HOSTS, PATIENCE, LabWithHosts
from lab_steps.cephfs import make_file_system, servers, start_server
from lab_steps.output import said
from laboratory import Lab
from shell import run

CONTAINER, VM = "vm1", "vm2"
GUESTS = (CONTAINER, VM)
ISO = Path(CEPHFS, "template/iso/tools.iso")
BLOCK = 4096
RBD_OPTIONS = "--keyring /etc/pve/priv/ceph/pool.keyring --options noudev"
BOOT_ID = "cat /proc/sys/kernel/random/boot_id"
MAPPED = "cat /sys/bus/rbd/devices/*/name 2>/dev/null"


def make_container(lab: Lab) -> None:
    """Its file system is made as in LXC.pm, and has the file on which it ticks."""
    with tempfile.TemporaryDirectory() as folder:
        root, image = Path(folder, "root"), Path(folder, "image")
        root.mkdir()
        (root / "ticks").write_bytes(ticker.assemble().ljust(BLOCK, b"\0"))
        run(f"mkfs.ext4 -q -O mmp -b {BLOCK} -d {root} {image} 16M".split())
        start = BLOCK * int(run(["debugfs", "-R", "bmap ticks 0", str(image)]))
        content = image.read_bytes()
    ceph_line.make_image(lab.name, CONTAINER, "vm-101-disk-1", content, len(content), start)
    proxmox.make_container(lab.name, CONTAINER)
    file = proxmox.file_of(lab.name, CONTAINER)
    file.write_text(re.sub("rootfs: .*", "rootfs: pool:vm-101-disk-1,size=16M", file.read_text()))


def add_tpm(lab: Lab) -> None:
    """An emulated machine would take long to make its keys."""
    with tempfile.NamedTemporaryFile() as state:
        run(["swtpm_setup", "--tpm2", "--tpmstate", f"file://{state.name}"])
        ceph_line.make_image(lab.name, "tpm", "vm-102-disk-1", state.read(), 4 << 20)
    with proxmox.file_of(lab.name, VM).open("a") as file:
        file.write("tpmstate0: pool:vm-102-disk-1,size=4M,version=v2.0\n")


def add_iso(lab: Lab) -> None:
    """The metadata server of n2 is the active one."""
    make_file_system(lab)
    start_server(lab, "n2", "up:active")
    start_server(lab, "n3", "up:standby")
    with (proxmox.store(lab.name) / "storage.cfg").open("a") as file:
        file.write(f"\ncephfs: cephfs\n\tpath {CEPHFS}\n\tcontent iso\n")
    with proxmox.file_of(lab.name, VM).open("a") as file:
        file.write("ide2: cephfs:iso/tools.iso,media=cdrom\n")


def write_iso(lab: Lab, node: str) -> None:
    script = f"""until mountpoint -q {CEPHFS}; do sleep 1; done
        mkdir -p {ISO.parent}; seq 1000 >{ISO}; sync {ISO}"""
    lab.must(node, "sh", "-ec", script)


def expect_running(lab: Lab, node: str, boot: int) -> None:
    def places() -> list[tuple[str, str]]:
        both = (shown(lab, "n1", proxmox.vm_id(guest)) for guest in GUESTS)
        return [(one["state"], one["owner"]) for one in both]

    eventually(
        lambda: places() == 2 * [("running", node)], f"both run on {node}", PATIENCE,
        lambda: said(lab, "n1", "inquest vm list"), pause=2,
    )
    for guest in GUESTS:
        await_boot(lab, guest, boot, PATIENCE)
        expect(ticks(lab, guest, 60), f"{guest} writes")
    mapped = sorted(said(lab, node, MAPPED).split())
    expect(mapped == ["vm-101-disk-1", "vm-102-disk-1"], f"{node} maps both images: {mapped}")
    expect_no_twins(lab)


def begin(lab: LabWithHosts) -> None:
    make_container(lab)
    add_tpm(lab)
    lab.build_hosts()
    add_iso(lab)
    lab.found_cluster()
    write_iso(lab, "n2")


def block_kernel(lab: Lab, node: str) -> str:
    """As a client does that breaks the lock of an image. Returns the address of the kernel's."""
    ceph_line.make_image(lab.name, "spare", "spare", b"", 1 << 20)
    lab.must(node, "rbd", "map", "vms/spare", *RBD_OPTIONS.split())
    client = said(lab, node, "cat /sys/bus/rbd/devices/0/client_addr")
    ceph_line.command(lab.name, "osd blocklist", blocklistop="add", addr=client)
    return client


def free_kernel(lab: Lab, node: str, client: str) -> None:
    """The client ends with its last mapping, so the node needs no reboot."""

    def health() -> str:
        return said(lab, "n1", "inquest health; inquest explain 101")

    eventually(lambda: client in health(), "health names the client", PATIENCE, health, pause=2)
    lab.must(node, "rbd", "unmap", "/dev/rbd0", *RBD_OPTIONS.split())
    eventually(lambda: client not in health(), f"{node} is fit again", PATIENCE, health, pause=2)


def guard(lab: Lab) -> None:
    for guest in GUESTS:
        proxmox.place(lab.name, guest, "n2")
        lab.must("n2", proxmox.tool(lab.name, guest), "start", proxmox.vm_id(guest))
    for guest in GUESTS:
        terms = ("--nodes", ",".join(HOSTS), "--timeout", "170s")
        lab.must("n2", "inquest", "vm", "guard", proxmox.vm_id(guest), *terms)
    expect_running(lab, "n2", 1)


def expect_iso(lab: Lab, node: str) -> None:
    expect(servers(lab).get(node) == "up:active", f"{node} serves CephFS: {servers(lab)}")
    expect(str(ISO) in said(lab, node, "pgrep -a qemu"), "the VM has its ISO")


def cut_the_power(lab: LabWithHosts) -> None:
    lab.kill("n2")
    expect_running(lab, "n3", 2)
    expect_iso(lab, "n3")
    print("multi-mount protection:", said(lab, "n3", "grep mounted /var/log/ct-101.log"))
    lab.start("n2")
    lab.await_ready()
    start_server(lab, "n2", "up:standby")


def cut_the_network(lab: LabWithHosts) -> None:
    """n3 still reaches Ceph, so only the blocklist keeps it from writing."""
    boot = said(lab, "n3", BOOT_ID)
    lab.cut("n3", "lan-*")
    expect(ticks(lab, CONTAINER, 30), "the container goes on writing")
    eventually(lambda: ceph_fencing.blocked(lab), "n3 is blocked", PATIENCE)
    eventually(lambda: not ticks(lab, CONTAINER, 3), "its writes end")
    lab.must("n3", "pgrep", proxmox.CONTAINER_INIT)
    expect_running(lab, "n2", 3)
    expect_iso(lab, "n2")
    eventually(lambda: not said(lab, "n3", MAPPED), "n3 unmaps its images", PATIENCE, pause=5)
    # Its kernel still has the closed connection to the metadata server that n2 had.
    expect(said(lab, "n3", BOOT_ID) == boot, "its writes have ended, so it is not reset")


def bring_back(lab: LabWithHosts) -> None:
    """Only a new boot lifts the cut."""
    lab.heal_all()
    stays(lab, 10 * CLOCK.slowdown, lambda: not ceph_fencing.blocked(lab), "n3 stays blocked")
    lab.kill("n3")
    lab.start("n3")
    lab.await_ready()


def let_ceph_hang(lab: Lab) -> None:
    """It outlasts the storage timeout and the watches. The guard waits as long again before it
    restarts a container whose watch has not come back."""
    osd = int((ceph_line.folder(lab.name) / "osd.0.out.pid").read_text())
    os.kill(osd, signal.SIGSTOP)
    CLOCK.sleep(40)
    os.kill(osd, signal.SIGCONT)
    # Its peers would have reported it. Without them it may wait for its own read lease for ever.
    ceph_line.command(lab.name, "osd down", ids=["0"])
    stays(lab, 65 * CLOCK.slowdown, lambda: ceph_fencing.blocked(lab), "nobody is fenced")
    expect_running(lab, "n2", 3)


@pytest.mark.rack
@needs(
    nodes=3, paths=1, vms=2, ticks_per_second=2, proxmox=True, ceph="apart", members="nobody",
    bound=3600,
)
def test_a_container_and_a_tpm(lab: Lab) -> None:
    lab = LabWithHosts(lab.name)
    begin(lab)
    client = block_kernel(lab, "n3")
    guard(lab)
    free_kernel(lab, "n3", client)
    for step in (cut_the_power, cut_the_network, bring_back, let_ceph_hang):
        print(step.__name__, f"at {CLOCK.elapsed():.0f} s")
        step(lab)
