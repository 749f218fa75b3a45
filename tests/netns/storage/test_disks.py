"""A written disk belongs to one VM, by whatever name a domain calls it; and the guard sees all its
guests, whatever their disks do."""

from __future__ import annotations

import os
import shutil
import signal
from typing import Any

import hypervisor
import power
import ticker
from check import eventually, events, expect, needs, stays
from chores import await_findings, must, on_source, shown, source_of, start_copy
from guardd import Vm
from guests import await_boot, expect_no_twins, start_guarded
from lab_steps.guardd import guarded
from laboratory import Lab

CLUSTER: dict[str, Any] = {"nodes": 3, "vms": 2, "members": "ledger"}
ONE: dict[str, Any] = {"nodes": 1, "paths": 1, "bare": True, "vms": 2}
DEVICE = f"{hypervisor.DISKS_INSIDE}/vm1"


@needs(**CLUSTER)
def test_a_copy_of_a_domain_is_refused_by_every_name(lab: Lab) -> None:
    shutil.copy(ticker.disk_file(lab.name, "vm2"), ticker.shared_folder(lab.name) / "vm2.img")
    definition = power.home(lab.record(), "n1") / "libvirt/etc/vm2.xml"
    definition.write_text(on_source("vm2", *source_of("/srv/vm2.img")))
    start_guarded(lab, "n1", "vm1")
    start_guarded(lab, "n1", "vm2")
    names = [
        ("vm1", "block", f"dev='{DEVICE}'"),
        ("vm1", "block", "dev='/tmp/by-id'"),
        ("vm2", "file", "file='/srv/hard-link'"),
        ("vm2", "volume", "pool='vms' volume='vm2.img'"),
    ]

    def expect_all_refused(node: str) -> None:
        for guest, kind, source in names:
            said = start_copy(lab, node, kind, source).err
            expect(f"the guarded VM {guest} writes to the same disk" in said, f"{source}: {said}")

    lab.must("n1", "ln", "/srv/vm2.img", "/srv/hard-link")
    for node in ("n1", "n2"):
        lab.must(node, "ln", "-s", DEVICE, "/tmp/by-id")
        must(lab, node, "pool-create-as", "vms", "dir", "--target", "/srv")
        expect_all_refused(node)
    hypervisor.send(lab.record(), "n2", "inquest-guardd", signal.SIGKILL)
    lab.must("n2", "rm", "/run/inquest/guard.disks")  # as after a boot
    expect_all_refused("n2")
    expect_no_twins(lab)

    lab.must("n3", "truncate", "-s", "1M", "/srv/own.img")
    own = start_copy(lab, "n3", *source_of("/srv/own.img"))
    expect(own.code == 0, f"a domain with a disk of its own starts: {own.err}")
    must(lab, "n3", "attach-disk", "copy", DEVICE, "vdb")
    await_findings(lab, "n1", "vm1", "second-writer")
    listed = lab.run("n1", "inquest", "vm", "list")
    expect(listed.code == 3 and "on n3 the domain copy writes" in listed.out, f"{listed}")
    eventually(lambda: any(e["to"] == "second-writer" for e in events(lab, "n1")), "an event")
    must(lab, "n3", "destroy", "copy")
    await_findings(lab, "n1", "vm1")


@needs(nodes=3, vms=1, members="ledger")
def test_a_volume_that_another_host_has_made_fails_over(lab: Lab) -> None:
    lab.must("n1", "mkdir", "/srv/pool")
    for node in ("n1", "n2", "n3"):
        must(lab, node, "pool-create-as", "vms", "dir", "--target", "/srv/pool")
    os.link(ticker.disk_file(lab.name, "vm1"), ticker.shared_folder(lab.name) / "pool/vm1.img")
    must(lab, "n1", "pool-refresh", "vms")
    definition = power.home(lab.record(), "n1") / "libvirt/etc/vm1.xml"
    definition.write_text(on_source("vm1", "volume", "pool='vms' volume='vm1.img'"))
    start_guarded(lab, "n1", "vm1")
    lab.kill("n1")
    await_boot(lab, "vm1", 2)
    expect(not shown(lab, "n2", "vm1")["failures"], "its first start has succeeded")
    expect_no_twins(lab)


@needs(**CLUSTER)
def test_every_node_says_why_a_start_failed(lab: Lab) -> None:
    folder = "/var/lib/libvirt/projects"
    inside = f"<source dir='{folder}'/><target dir='p'/><readonly/>"
    mounted = f"<filesystem>{inside}</filesystem></devices>"
    lab.must("n1", "mkdir", folder)
    definition = power.home(lab.record(), "n1") / "libvirt/etc/vm1.xml"
    definition.write_text(definition.read_text().replace("</devices>", mounted))
    start_guarded(lab, "n1", "vm1")
    warned = lab.must("n1", "inquest", "vm", "guard", "vm1").err
    expect(f"{folder}, a folder of this node" in warned, f"`vm guard` warns: {warned}")
    lab.kill("n1")
    reason = f"failed to open '{folder}': No such file or directory"
    for node in ("n2", "n3"):
        for command in (("vm", "list"), ("explain", "vm1"), ("events",), ("doctor",)):
            eventually(
                lambda: reason in lab.run(node, "inquest", *command, "--json").out,
                f"{command} on {node} has libvirt's reason",
                seen=lambda: shown(lab, node, "vm1"),
            )


@needs(**ONE)
def test_a_locked_disk_is_waited_for(lab: Lab) -> None:
    """QEMU warns of each feature that this processor lacks, and names the lock after that."""
    processor = "<cpu mode='custom' check='none'><model>Haswell</model></cpu><devices>"
    xml = hypervisor.domain_xml("vm1").replace("<devices>", processor)
    lab.must("n1", "qemu-nbd", "--fork", "-f", "raw", "-k", "/tmp/holder", DEVICE)
    with guarded(lab) as (inquestd, _):
        inquestd.say(Vm("vm1", xml=xml))
        eventually(lambda: "its disk is in use" in inquestd.why("vm1"), "it waits for the lock")
        stays(lab, 6, lambda: inquestd.presence and inquestd.presence.failures, "no failure")
        hypervisor.send(lab.record(), "n1", "qemu-nbd", signal.SIGKILL)
        await_boot(lab, "vm1", 1)


@needs(**ONE)
def test_a_hung_guest_hides_no_other(lab: Lab) -> None:
    below = f"{hypervisor.DISKS_INSIDE}/vm2"
    full = "mount -t tmpfs -o size=200k tmpfs /mnt"
    lab.must("n1", "sh", "-c", f"{full}; qemu-img create -f qcow2 -F raw -b {below} /mnt/top")
    lab.run("n1", "dd", "if=/dev/zero", "of=/mnt/rest", "bs=1k", "count=200")
    xml = on_source("vm2", *source_of("/mnt/top"))
    lab.write("n1", "full.xml", xml.replace("'raw' cache='none'", "'qcow2' error_policy='stop'"))
    with guarded(lab) as (inquestd, _):
        must(lab, "n1", "create", "/etc/inquest/full.xml")
        eventually(lambda: "I/O" in must(lab, "n1", "domstate", "vm2", "--reason"), "vm2 is stuck")
        (hung,) = power.program_ids(lab.record(), "n1", hypervisor.QEMU)
        inquestd.say(Vm("vm1"))
        await_boot(lab, "vm1", 1)
        os.kill(hung, signal.SIGSTOP)
        stays(lab, 2, lambda: inquestd.state("vm1") not in ("starting", "running"), "vm1 runs on")
        (other,) = set(power.program_ids(lab.record(), "n1", hypervisor.QEMU)) - {hung}
        os.kill(other, signal.SIGKILL)
        await_boot(lab, "vm1", 2)


@needs(**CLUSTER)
def test_a_vm_with_thirty_disks_does_not_start_from_other_files(lab: Lab) -> None:
    names = [f"sd{a}{b}" for a in "ab" for b in "abcdefghijklmno"]
    disks = "<controller type='scsi' model='virtio-scsi'/>" + "".join(
        "<disk type='file'><driver name='qemu' type='raw' cache='none'/>"
        f"<source file='/srv/{name}'/><target dev='{name}' bus='scsi'/>"
        f"<address type='drive' unit='{unit}'/></disk>"
        for unit, name in enumerate(names)
    )
    files = [f"/srv/{name}" for name in names]
    definition = power.home(lab.record(), "n1") / "libvirt/etc/vm1.xml"
    definition.write_text(definition.read_text().replace("</devices>", disks + "</devices>"))
    lab.must("n1", "truncate", "-s", "1M", *files)
    must(lab, "n1", "define", "/etc/libvirt/vm1.xml")
    lab.must("n2", "mount", "-t", "tmpfs", "-o", "size=4m", "tmpfs", "/srv")
    lab.must("n2", "truncate", "-s", "1M", *files)
    lab.must("n1", "inquest", "vm", "guard", "vm1", "--nodes", "n2")
    expect(not shown(lab, "n3", "vm1")["findings"], "its disks are known")
    said = lab.run("n1", "inquest", "vm", "start", "vm1", "--timeout", "20s")
    expect(said.code != 0 and "local storage" in said.err, f"n2 refuses its own files: {said}")


@needs(nodes=2, vms=1, members="ledger")
def test_a_vm_with_256_disks_is_guarded_and_starts_elsewhere(lab: Lab) -> None:
    files = [f"/srv/disk-{unit:03}-of-a-large-database.raw" for unit in range(255)]
    disks = "<controller type='scsi' model='virtio-scsi'/>" + "".join(
        f"<disk type='file'><driver name='qemu' type='raw' cache='none'/><source file='{file}'/>"
        f"<target dev='sd{chr(97 + unit // 26)}{chr(97 + unit % 26)}' bus='scsi'/>"
        f"<address type='drive' unit='{unit}'/></disk>"
        for unit, file in enumerate(files)
    )
    definition = power.home(lab.record(), "n1") / "libvirt/etc/vm1.xml"
    definition.write_text(definition.read_text().replace("</devices>", disks + "</devices>"))
    lab.must("n1", "truncate", "-s", "4k", *files)
    must(lab, "n1", "define", "/etc/libvirt/vm1.xml")
    lab.must("n1", "inquest", "vm", "guard", "vm1", "--nodes", "n2")
    lab.must("n1", "inquest", "vm", "start", "vm1")
    listed = lab.must("n2", "virsh", "domblklist", "vm1").out
    expect(all(file in listed for file in files), "libvirt has read the shortened XML")
    stays(lab, 3, lambda: shown(lab, "n1", "vm1")["findings"], "and that counts as no edit")
