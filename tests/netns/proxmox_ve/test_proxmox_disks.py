"""A VM on Proxmox VE: the locks that the guard lends, and storage beside its drives."""

from __future__ import annotations

import signal

import guarding
import hypervisor
import power
import proxmox
import ticker
from check import ask, eventually, expect, needs, stays
from chores import await_findings, shown
from guests import await_boot, expect_no_twins, hosts, start_guarded
from laboratory import Lab
from service_lab import put_on_share, set_recovery

IMAGE = "/srv/images/101/vm-101-disk-0.raw"
MORE_STORAGE = """efidisk0: nas:101/efi.raw
ide2: /srv/images/101/medium.raw,ro=1
args: -cpu qemu64 -drive if=none,file=/srv/images/101/extra.raw,format=raw,file.locking=off
virtiofs0: projects
"""
TAKE_THE_BYTE = f"""import fcntl, os, signal
if os.fork() == 0:
    os.setsid()
    fcntl.lockf(os.open("{IMAGE}", os.O_RDWR), fcntl.LOCK_EX, 1, 99)
    os.closerange(0, 3)
    signal.pause()
"""


def of_qemu(lab: Lab, node: str, command: str) -> str:
    return lab.must(node, "sh", "-c", f"cd /proc/$(cat /run/qemu-server/101.pid); {command}").out


def await_lent_lock(lab: Lab, node: str) -> None:
    def locks() -> list[list[str]]:
        return [line.split()[-2:] for line in of_qemu(lab, node, "cat fdinfo/*; true").splitlines()
                if "OFDLCK" in line]

    eventually(lambda: locks() == [["99", "99"]], "its only image lock is a lent one", seen=locks)


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_extra_disks_and_a_lent_lock_block_nothing(lab: Lab) -> None:
    put_on_share(lab, "n1", "vm1")
    files = ("efi.raw", "medium.raw", "extra.raw")
    for name in files:
        (ticker.shared_folder(lab.name) / "images/101" / name).write_bytes(bytes(4096))
    file = proxmox.file_of(lab.name, "vm1")
    file.write_text(file.read_text() + MORE_STORAGE)
    start_guarded(lab, "n1", "vm1")
    opened = of_qemu(lab, "n1", "readlink fd/*; true")
    expect(all(name in opened for name in (*files, "io_uring")), f"QEMU has opened all: {opened}")
    warned = " ".join(lab.must("n1", "inquest", "vm", "guard", "101").err.split())
    expect("extra.raw (-drive)" in warned and "virtiofs0" in warned, f"it warns: {warned}")

    def findings() -> list[str]:
        return [finding["kind"] for finding in ask(lab, "n2", "vm", "show", "101")["findings"]]

    eventually(lambda: findings() == ["uncovered"], "no cut covers the folder", seen=findings)
    lab.must("n1", "qm", "set", "101", "--delete", "virtiofs0")
    stays(lab, 3, lambda: not findings(), "the running guest still has the folder")
    hypervisor.send(lab.record(), "n1", "inquest-guardd", signal.SIGKILL)
    eventually(lambda: not power.program_ids(lab.record(), "n1", "inquest-guardd"), "it has ended")
    guarding.start_services(lab.record(), "n1")
    stays(lab, 5, lambda: "uncovered" not in findings(), "a new guard keeps it too")
    hypervisor.send(lab.record(), "n1", hypervisor.QEMU, signal.SIGKILL)
    await_boot(lab, "vm1", 2)
    eventually(lambda: not findings(), "the ledger follows", seen=findings)

    await_lent_lock(lab, "n1")
    lab.must("n1", "qemu-img", "convert", "-f", "raw", IMAGE, "/run/copy.raw")
    lab.must("n1", "vzdump", "101")
    eventually(lambda: lab.run("n1", "inquest", "vm", "move", "101", "n2", "--live").code == 0,
               "it migrates once the guard has examined it without the folder")
    await_lent_lock(lab, "n2")
    await_boot(lab, "vm1", 2)
    hypervisor.send(lab.record(), "n2", hypervisor.QEMU, signal.SIGKILL)
    await_boot(lab, "vm1", 3)
    expect_no_twins(lab)


@needs(nodes=3, members="ledger", vms=1, proxmox=True)
def test_a_vm_without_a_lock_is_recovered_by_fencing(lab: Lab) -> None:
    """A lab's node sees no kernel workers, so nothing shows that the writes have ended."""
    put_on_share(lab, "n1", "vm1")
    lab.must("n1", "python3", "-c", TAKE_THE_BYTE)
    start_guarded(lab, "n1", "vm1")
    set_recovery(lab, 'on_storage_loss = "recover"\nstorage_timeout = "10s"')
    eventually(lambda: lab.run("n1", "grep", "-r", IMAGE, "/run/inquest/guard.open").out,
               "the guard has recorded its disk")
    hypervisor.send(lab.record(), "n1", hypervisor.QEMU, signal.SIGKILL)
    eventually(lambda: "has no lock" in str(ask(lab, "n2", "vm", "show", "101")), "it says why")
    await_boot(lab, "vm1", 2, bound=90)
    expect([node for _, node in guarding.switched_off(lab.name)] == ["n1"], "n1 is fenced")
    expect(hosts(lab, "vm1") in (["n2"], ["n3"]), "it runs on another node")
    expect_no_twins(lab)


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_a_full_storage_is_called_full_and_room_ends_that(lab: Lab) -> None:
    put_on_share(lab, "n1", "vm1")
    start_guarded(lab, "n1", "vm1")
    lab.must("n1", "inquest", "vm", "stop", "101")
    folder = ticker.shared_folder(lab.name) / "images/101"
    image, original = folder / "vm-101-disk-0.raw", str(ticker.disk_file(lab.name, "vm1"))
    lab.must("n1", "mount", "-t", "tmpfs", "-o", "size=4m", "small", str(folder))
    lab.must("n1", "cp", "--sparse=always", original, str(image))
    lab.must("n1", "inquest", "vm", "guard", "101")  # the disk was replaced
    lab.must("n1", "inquest", "vm", "start", "101")
    eventually(lambda: lab.run("n1", "cmp", str(image), original).code, "the guest writes")
    process = of_qemu(lab, "n1", "pwd")
    # The guest's next write needs a new block, and finds none.
    hypervisor.send(lab.record(), "n1", hypervisor.QEMU, signal.SIGSTOP)
    lab.must("n1", "fallocate", "--punch-hole", "--length", "64KiB", str(image))
    lab.must("n1", "sh", "-c", f"! head -c 5M /dev/zero >{folder}/filler")
    hypervisor.send(lab.record(), "n1", hypervisor.QEMU, signal.SIGCONT)

    await_findings(lab, "n2", "101", "storage-full")
    vm = shown(lab, "n2", "101")
    expect(vm["storage"] == "virtio0 (no space left)", f"it names the disk: {vm}")
    for command in ("status", "doctor", "vm list", "explain 101", "explain n1"):
        node = "n1" if command == "doctor" else "n2"
        said = " ".join(lab.run(node, "inquest", *command.split()).out.split())
        expect("free space" in said.lower() and "fence off" not in said, f"{command}: {said}")

    lab.must("n1", "rm", f"{folder}/filler")
    eventually(lambda: shown(lab, "n2", "101")["state"] == "running", "it resumes", 60)
    await_findings(lab, "n2", "101")
    expect(of_qemu(lab, "n1", "pwd") == process, "the same QEMU goes on")


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_the_ledger_follows_a_disk_move(lab: Lab) -> None:
    put_on_share(lab, "n1", "vm1")
    start_guarded(lab, "n1", "vm1")
    before = shown(lab, "n2", "101")["domain"]
    lab.must("n1", "qm", "move-disk", "101", "virtio0", "--storage", "nas")
    eventually(lambda: shown(lab, "n2", "101")["domain"] != before, "the new disk is agreed")
    await_findings(lab, "n2", "101")
    await_lent_lock(lab, "n1")

    moved = "qm stop 101; qm move-disk 101 virtio0 --storage nas; qm start 101"
    lab.must("n1", "sh", "-ec", moved)
    expect("disk-2" in of_qemu(lab, "n1", "readlink fd/*; true"), "it starts from the third image")
    await_findings(lab, "n2", "101")
