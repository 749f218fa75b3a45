"""A VM starts as what it is: after snapshots, pivots and edits, and with its firmware state."""

from __future__ import annotations

import shutil
import signal
from typing import Any

import hypervisor
import power
import ticker
from check import await_all, eventually, events, expect, needs, stays
from chores import (
    await_agreed,
    await_findings,
    commit,
    copy_disk,
    disks_of,
    expect_nothing_lost,
    findings,
    host_of,
    must,
    on_source,
    shown,
    snapshot,
    source_of,
    start_copy,
)
from guests import await_boot, expect_no_twins, hosts, start_guarded, ticks
from lab_steps.moving import let_move
from laboratory import Lab

CLUSTER: dict[str, Any] = {"nodes": 3, "vms": 2, "members": "ledger"}
DEVICE = f"{hypervisor.DISKS_INSIDE}/vm1"


def restart(lab: Lab, boot: int) -> None:
    lab.must("n2", "inquest", "vm", "stop", "vm1")
    lab.must("n2", "inquest", "vm", "start", "vm1")
    await_boot(lab, "vm1", boot)


def await_waiting(lab: Lab) -> None:
    eventually(lambda: "--from-agreed" in shown(lab, "n2", "vm1")["why"], "it waits, and says so")
    stays(lab, 2, lambda: hosts(lab, "vm1"), "no node starts it from the older disk")


@needs(**CLUSTER)
def test_snapshots_and_pivots_survive_the_node(lab: Lab) -> None:
    start_guarded(lab, "n1", "vm1")
    before = shown(lab, "n2", "vm1")
    snapshot(lab, "vm1", "/srv/vm1.nightly")
    await_agreed(lab, "n2", before)
    lab.kill("n1")
    await_boot(lab, "vm1", 2)
    expect(disks_of(lab, "vm1") == {"vda": "/srv/vm1.nightly"}, "it goes on in the overlay")
    said = start_copy(lab, "n3", *source_of(DEVICE)).err
    expect("vm1 has its data on the same disk" in said, f"the image below is guarded too: {said}")

    commit(lab, "vm1")
    hypervisor.send(lab.record(), host_of(lab, "vm1"), hypervisor.QEMU, signal.SIGKILL)
    await_boot(lab, "vm1", 3)
    expect(disks_of(lab, "vm1") == {"vda": DEVICE}, "a crash right after a pivot loses nothing")

    copy_disk(lab, "vm1", "/srv/vm1.new", "--pivot")
    restart(lab, 4)
    lab.start("n1")
    eventually(lambda: "n1" in shown(lab, "n2", "vm1")["fits"], "n1 is back, with its old XML")
    lab.must("n2", "inquest", "vm", "move", "vm1", "n1", "--restart")
    await_boot(lab, "vm1", 5)
    expect(disks_of(lab, "vm1") == {"vda": "/srv/vm1.new"}, "it runs on the new storage")
    await_findings(lab, "n2", "vm1")
    expect_nothing_lost(lab, "vm1")
    expect_no_twins(lab)


def guard_on_file(lab: Lab) -> None:
    shutil.copy(ticker.disk_file(lab.name, "vm1"), ticker.shared_folder(lab.name) / "vm1.img")
    define_on(lab, "n1", "/srv/vm1.img", "raw")
    must(lab, "n1", "start", "vm1")
    await_boot(lab, "vm1", 1)
    lab.must("n1", "inquest", "vm", "guard", "vm1")


def define_on(lab: Lab, node: str, image: str, kind: str) -> None:
    lab.write(node, "new.xml", on_source("vm1", *source_of(image)).replace("'raw'", f"'{kind}'"))
    must(lab, node, "define", "/etc/inquest/new.xml")


@needs(**CLUSTER)
def test_a_snapshot_of_a_node_that_is_cut_off_is_followed(lab: Lab) -> None:
    guard_on_file(lab)
    lab.cut("n1", "lan-*")
    snapshot(lab, "vm1", "/srv/vm1.by.hand")
    await_boot(lab, "vm1", 2)
    expect(disks_of(lab, "vm1") == {"vda": "/srv/vm1.by.hand"}, "it goes on in the overlay")
    expect_nothing_lost(lab, "vm1")
    notes = ticker.shared_folder(lab.name) / ".inquest"
    eventually(lambda: not list(notes.glob("*.xml")), "the agreement ends the note")


@needs(**CLUSTER)
def test_a_snapshot_that_the_vm_has_left_behind_is_no_edit(lab: Lab) -> None:
    start_guarded(lab, "n1", "vm1")
    lab.cut("n1", "lan-*")
    snapshot(lab, "vm1", "/srv/vm1.lost")
    lab.kill("n1")
    await_boot(lab, "vm1", 2)
    lab.heal_all()
    lab.start("n1")
    eventually(lambda: "n1" in shown(lab, "n2", "vm1")["fits"], "n1 is back, with its overlay")
    lab.must("n2", "inquest", "vm", "stop", "vm1")
    said = lab.must("n1", "inquest", "vm", "guard", "vm1").err
    expect("It keeps its disks" in said, f"the overlay is not adopted: {said}")
    lab.must("n2", "inquest", "vm", "start", "vm1", "--on", "n1")
    expect(disks_of(lab, "vm1") == {"vda": DEVICE}, "it goes on where it has written last")


@needs(**CLUSTER)
def test_a_block_job_of_a_node_that_is_cut_off_waits_for_a_person(lab: Lab) -> None:
    guard_on_file(lab)
    lab.cut("n1", "lan-*")
    copy_disk(lab, "vm1", "/srv/vm1.new")
    await_waiting(lab)
    (note,) = (ticker.shared_folder(lab.name) / ".inquest").glob("*.xml")
    must(lab, "n3", "define", f"/srv/.inquest/{note.name}")
    lab.must("n2", "inquest", "vm", "start", "vm1", "--from-agreed")
    await_boot(lab, "vm1", 2)
    expect_nothing_lost(lab, "vm1")


@needs(**CLUSTER)
def test_a_local_pivot_of_a_node_that_is_cut_off_waits_for_that_node(lab: Lab) -> None:
    guard_on_file(lab)
    local = "/var/lib/libvirt/vm1.local"
    lab.cut("n1", "lan-*")
    copy_disk(lab, "vm1", local, "--pivot")
    notes = ticker.shared_folder(lab.name) / ".inquest"
    eventually(lambda: any(len(note.read_text().split("?>")[0].split()) > 3
                           for note in notes.glob("*.xml")), "the note names the new disk")
    lab.kill("n1")
    await_waiting(lab)
    lab.heal_all()
    lab.start("n1")
    await_findings(lab, "n2", "vm1", "unreachable")
    expect(disks_of(lab, "vm1") == {"vda": local}, "it goes on where its newest disk is")


@needs(**CLUSTER)
def test_a_pivot_while_the_guard_is_down_waits_for_the_node(lab: Lab) -> None:
    start_guarded(lab, "n1", "vm1")
    hypervisor.send(lab.record(), "n1", "inquest-guardd", signal.SIGSTOP)
    await_findings(lab, "n2", "vm1", "changing")
    hypervisor.send(lab.record(), "n1", "inquest-guardd", signal.SIGCONT)
    await_findings(lab, "n2", "vm1")
    hypervisor.send(lab.record(), "n1", "inquest-guardd", signal.SIGKILL)
    await_findings(lab, "n2", "vm1", "changing")
    copy_disk(lab, "vm1", "/srv/vm1.new", "--pivot")
    expect(ticks(lab, "vm1"), "it writes to the copy")
    lab.kill("n1")
    await_waiting(lab)
    lab.start("n1")
    await_boot(lab, "vm1", 2)
    expect(disks_of(lab, "vm1") == {"vda": "/srv/vm1.new"}, "its node knows of the pivot")
    await_findings(lab, "n2", "vm1")
    expect_nothing_lost(lab, "vm1")


@needs(**CLUSTER)
def test_a_silent_libvirt_marks_only_the_vm_that_it_has_changed(lab: Lab) -> None:
    start_guarded(lab, "n1", "vm1")
    hypervisor.send(lab.record(), "n1", "libvirtd", signal.SIGSTOP)
    stays(lab, 6, lambda: "changing" in findings(lab, "n2", "vm1"), "its disks are as they were")
    hypervisor.send(lab.record(), "n1", "libvirtd", signal.SIGCONT)
    eventually(lambda: shown(lab, "n2", "vm1")["state"] == "running", "libvirt answers again")
    hypervisor.send(lab.record(), "n1", "inquest-guardd", signal.SIGSTOP)
    snapshot(lab, "vm1", "/srv/vm1.by.hand")
    hypervisor.send(lab.record(), "n1", "libvirtd", signal.SIGSTOP)
    hypervisor.send(lab.record(), "n1", "inquest-guardd", signal.SIGCONT)
    # The mark of an unwatched VM is of the same kind.
    eventually(lambda: "libvirt has changed them" in str(shown(lab, "n2", "vm1")["findings"]),
               "the guard has seen the snapshot")
    lab.kill("n1")
    await_waiting(lab)


@needs(**CLUSTER)
def test_a_snapshot_that_the_cluster_missed_holds_the_start(lab: Lab) -> None:
    guard_on_file(lab)
    lab.cut("n1", "lan-*")
    hypervisor.send(lab.record(), "n1", "inquest-guardd", signal.SIGSTOP)
    must(lab, "n1", "snapshot-create-as", "vm1", "nightly", "--disk-only")
    expect(ticks(lab, "vm1"), "it writes to the overlay")
    lab.kill("n1")
    eventually(lambda: hosts(lab, "vm1") or "vm1.nightly" in shown(lab, "n2", "vm1")["why"], "news")
    stays(lab, 2, lambda: hosts(lab, "vm1"), "no node starts it from the image below")
    owner = shown(lab, "n2", "vm1")["owner"]
    define_on(lab, owner, "/srv/vm1.nightly", "qcow2")
    lab.must(owner, "inquest", "vm", "guard", "vm1")
    await_boot(lab, "vm1", 2)
    expect(disks_of(lab, "vm1") == {"vda": "/srv/vm1.nightly"}, "it goes on in the overlay")
    expect_nothing_lost(lab, "vm1")

    lab.must(owner, "inquest", "vm", "stop", "vm1")
    define_on(lab, owner, "/srv/vm1.img", "raw")
    await_findings(lab, owner, "vm1", "edited")
    lab.must(owner, "inquest", "vm", "start", "vm1")
    expect(disks_of(lab, "vm1") == {"vda": "/srv/vm1.img"}, "a person may still discard it")


@needs(**CLUSTER)
def test_leftover_overlays_hold_no_start(lab: Lab) -> None:
    guard_on_file(lab)
    snapshot(lab, "vm1", "/srv/vm1.merged")
    expect(ticks(lab, "vm1"), "it writes to the overlay")
    commit(lab, "vm1")
    must(lab, "n1", "suspend", "vm1")
    lab.must("n1", "touch", "/srv/vm1.merged")
    is_newer = ("test", "/srv/vm1.img", "-nt", "/srv/vm1.merged")
    eventually(lambda: lab.run("n2", *is_newer).code == 0, "an idle disk outdates its leftover")
    must(lab, "n1", "resume", "vm1")
    lab.must("n2", "inquest", "vm", "stop", "vm1")
    lab.must("n2", "qemu-img", "create", "-fqcow2", "-Fraw", "-b/srv/vm1.img", "/srv/vm1.empty")
    lab.must("n2", "qemu-img", "convert", "-Oqcow2", "/srv/vm1.img", "/srv/vm1.copy")
    lab.must("n2", "inquest", "vm", "start", "vm1", "--on", "n2")
    expect(disks_of(lab, "vm1") == {"vda": "/srv/vm1.img"}, "another node starts it")


@needs(**CLUSTER)
def test_a_disk_that_one_node_reaches_keeps_the_vm_there(lab: Lab) -> None:
    overlay = "/mnt/vm1.local"

    def mount_own_disk(node: str) -> None:
        own = ticker.shared_folder(lab.name) / node
        own.mkdir(exist_ok=True)
        lab.must(node, "mount", "--bind", str(own), "/mnt")

    for node in ("n1", "n2"):
        mount_own_disk(node)
    lab.must("n2", "touch", overlay)  # a file of the same name is another disk
    start_guarded(lab, "n1", "vm1")
    snapshot(lab, "vm1", overlay)
    await_findings(lab, "n2", "vm1", "unreachable")
    expect("only n1 reaches" in lab.run("n3", "inquest", "doctor", "--json").out, "doctor says so")
    eventually(lambda: any(e["to"] == "unreachable" for e in events(lab, "n3")), "and an event")
    lab.must("n2", "inquest", "vm", "stop", "vm1")
    lab.kill("n1")
    lab.start("n1")
    mount_own_disk("n1")
    lab.must("n2", "inquest", "vm", "start", "vm1")
    expect(hosts(lab, "vm1") == ["n1"], "its own node starts it, also after a reboot")
    expect(disks_of(lab, "vm1") == {"vda": overlay}, "from the overlay")

    await_all(lab, "alive")
    lab.kill("n1")
    await_waiting(lab)
    lab.must("n2", "inquest", "vm", "start", "vm1", "--from-agreed")
    expect(disks_of(lab, "vm1") == {"vda": DEVICE}, "a person's word starts it from the older disk")
    await_boot(lab, "vm1", 2)
    shared = ticker.shared_folder(lab.name)
    shutil.copy(shared / "n1/vm1.local", shared)
    expect(ticker.lost_writes(ticker.last_ticks(lab.name, "vm1")), "and the lab sees that loss")


@needs(**CLUSTER)
def test_a_block_job_keeps_the_vm_from_other_nodes(lab: Lab) -> None:
    start_guarded(lab, "n1", "vm1")
    copy_disk(lab, "vm1", "/srv/vm1.new")
    await_findings(lab, "n2", "vm1", "changing")
    hypervisor.send(lab.record(), "n1", "inquest-guardd", signal.SIGSTOP)
    must(lab, "n1", "blockjob", "vm1", "vda", "--pivot")
    lab.kill("n1")
    await_waiting(lab)
    lab.start("n1")
    await_boot(lab, "vm1", 2)
    expect(disks_of(lab, "vm1") == {"vda": "/srv/vm1.new"}, "its node knows of the pivot")
    await_findings(lab, "n2", "vm1")
    expect_nothing_lost(lab, "vm1")


@needs(**CLUSTER)
def test_changes_go_along_in_a_live_migration(lab: Lab) -> None:
    for node in ("n1", "n2"):
        let_move(lab, node)
    start_guarded(lab, "n1", "vm1")
    new = f"{hypervisor.DISKS_INSIDE}/vm2"
    must(lab, "n1", "setmaxmem", "vm1", "32M", "--config")
    copy_disk(lab, "vm1", new, "--blockdev", "--reuse-external", "--pivot")
    move = ("inquest", "vm", "move", "vm1", "n2", "--restart")
    eventually(lambda: lab.run("n3", *move).code == 0, "it moves")
    await_boot(lab, "vm2", 1)  # the disk of that name shows that it was not restarted
    stays(lab, 2, lambda: shown(lab, "n3", "vm1")["findings"], "a migration is no edit")
    lab.kill("n2")
    await_boot(lab, "vm2", 2)
    expect(shown(lab, "n3", "vm1")["memory_mib"] == 32, "the edit has lasted too")


@needs(**CLUSTER)
def test_edits_are_kept(lab: Lab) -> None:
    def memory() -> str:
        return must(lab, host_of(lab, "vm1"), "dominfo", "vm1").split("Max memory:")[1].split()[0]

    data = f"{hypervisor.DISKS_INSIDE}/vm2"
    start_guarded(lab, "n1", "vm1")
    lab.must("n1", "truncate", "-s", "1M", "/srv/later")
    must(lab, "n1", "attach-disk", "vm1", data, "vdb", "--persistent", "--cache", "none")
    must(lab, "n1", "attach-disk", "vm1", "/srv/later", "vdc", "--config")
    must(lab, "n1", "setmaxmem", "vm1", "32M", "--config")
    lab.must("n2", "inquest", "vm", "stop", "vm1")
    lab.must("n2", "inquest", "vm", "move", "vm1", "n2", "--restart")
    disks = {"vda": DEVICE, "vdb": data, "vdc": "/srv/later"}
    expect(disks_of(lab, "vm1") == disks, f"another node has all disks: {disks_of(lab, 'vm1')}")
    expect(memory() == "32768", f"and the memory: {memory()}")

    await_boot(lab, "vm1", 2)
    lab.must("n2", "inquest", "vm", "stop", "vm1")
    must(lab, "n2", "setmaxmem", "vm1", "48M", "--config")
    await_findings(lab, "n3", "vm1", "edited")
    lab.must("n3", "inquest", "vm", "start", "vm1")
    expect(memory() == "49152", f"an edit of a stopped VM counts: {memory()}")

    await_boot(lab, "vm1", 3)
    must(lab, "n1", "define", "/etc/libvirt/vm1.xml")
    await_findings(lab, "n3", "vm1", "stray-edit")
    lab.must("n2", "inquest", "vm", "move", "vm1", "n1", "--restart")
    expect(disks_of(lab, "vm1") == disks, "an old file that is defined on another node does not")
    kept = lab.must("n1", "ls", "/var/lib/libvirt/inquest/replaced").out
    expect(kept.startswith("vm1."), f"and is kept aside: {kept}")


@needs(**CLUSTER)
def test_a_start_right_after_an_edit_keeps_it(lab: Lab) -> None:
    start_guarded(lab, "n1", "vm1")
    lab.must("n1", "inquest", "vm", "guard", "vm1", "--prefer", "n2")
    lab.must("n1", "inquest", "vm", "stop", "vm1")
    edit = "virsh -c qemu:///system setmaxmem vm1 48M --config"
    lab.must("n1", "sh", "-ec", edit + "; inquest vm start vm1")
    info = must(lab, host_of(lab, "vm1"), "dominfo", "vm1")
    expect("49152" in info, f"it has the new memory: {info}")


@needs(**CLUSTER)
def test_an_adopted_edit_holds_no_start(lab: Lab) -> None:
    guard_on_file(lab)
    lab.must("n1", "inquest", "vm", "stop", "vm1")
    lab.must("n2", "cp", "/srv/vm1.img", "/srv/vm1.new")
    define_on(lab, "n2", "/srv/vm1.new", "raw")
    await_findings(lab, "n2", "vm1", "stray-edit")
    lab.must("n2", "inquest", "vm", "guard", "vm1")
    lab.must("n2", "inquest", "vm", "start", "vm1")
    expect(disks_of(lab, "vm1") == {"vda": "/srv/vm1.new"}, "it starts with the edit")


@needs(bound=900, **CLUSTER)
def test_nvram_and_tpm_go_with_the_vm(lab: Lab) -> None:
    tpm = "<tpm model='tpm-crb'><backend type='emulator' version='2.0'/></tpm></devices>"
    folder = ticker.shared_folder(lab.name)
    shutil.copy(ticker.disk_file(lab.name, "vm1"), folder / "vm1.img")
    on_shared_file = on_source("vm1", *source_of("/srv/vm1.img"))
    for xml in (on_shared_file, hypervisor.domain_xml("vm2")):
        uefi = xml.replace("<os>", "<os firmware='efi'>").replace("'pc'", "'q35'")
        lab.write("n1", "uefi.xml", uefi.replace("</devices>", tpm).replace(">16<", ">160<"))
        must(lab, "n1", "define", "/etc/inquest/uefi.xml")
    said = lab.run("n1", "inquest", "vm", "guard", "vm2").err
    expect("TPM state is on one node alone" in said, f"on a bare device: {said}")
    must(lab, "n1", "start", "vm1", "--paused")
    said = lab.must("n1", "inquest", "vm", "guard", "vm1", "--shutdown-timeout", "1s").err
    expect("copies in /srv/.inquest" in said, f"beside a shared file: {said}")

    def state_on(node: str, pattern: str) -> bytes:
        return next((power.home(lab.record(), node) / "libvirt/state").glob(pattern)).read_bytes()

    nvram, keys = "qemu/nvram/vm1_VARS.fd", "swtpm/*/tpm2/tpm2-00.permall"
    copy = next(folder.glob(".inquest/*.NVRAM"))
    factory = copy.read_bytes()
    must(lab, "n1", "resume", "vm1")
    # Emulated firmware is slow on a busy machine. Only the second wait is for Inquest.
    eventually(lambda: state_on("n1", nvram) != factory, "UEFI writes its variables", 600)
    eventually(lambda: copy.read_bytes() != factory, "they are saved")
    expect(copy.stat().st_mode & 0o077 == 0, "for root alone")
    lab.kill("n1")
    eventually(lambda: shown(lab, "n2", "vm1")["owner"] in ("n2", "n3"), "another node gets it")
    eventually(lambda: shown(lab, "n2", "vm1")["state"] == "running", "and starts it")
    host = host_of(lab, "vm1")
    expect(state_on(host, nvram) != factory, "with its variables")
    # A TPM counts its starts. Its keys, which are most of its state, stay.
    old, new = state_on("n1", keys), state_on(host, keys)
    same = sum(old[at:][:32] in new for at in range(0, len(old), 32)) * 32 / len(old)
    expect(same > 0.85, f"and with its TPM: {same:.0%} of the state is the same")
    lab.must("n2", "inquest", "vm", "stop", "vm1")
    for node in ("n2", "n3"):
        lab.must(node, "mkdir", "/var/lib/libvirt/inquest/shared")
    lab.run("n2", "inquest", "vm", "start", "vm1", "--timeout", "2s")
    eventually(lambda: "is not mounted" in shown(lab, "n2", "vm1")["why"], "no start without it")
