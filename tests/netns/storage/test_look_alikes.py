"""No VM starts on, or migrates to, something that only has the name of its disk."""

from __future__ import annotations

import shutil
from typing import Any

import ceph_lab
import hypervisor
import power
import proxmox
import ticker
from check import ask, eventually, expect, needs, stays
from chores import must, on_source, shown, source_of
from guests import await_boot, expect_no_twins, hosts, start_guarded
from laboratory import Lab, Output
from service_lab import put_on_share

CLUSTER: dict[str, Any] = {"nodes": 3, "vms": 2, "members": "ledger"}
DEVICE = f"{hypervisor.DISKS_INSIDE}/vm1"


def define(lab: Lab, xml: str) -> None:
    (power.home(lab.record(), "n1") / "libvirt/etc/vm1.xml").write_text(xml)


def mount_copy(lab: Lab, node: str) -> None:
    """With all hidden files, and under the share's own source."""
    share = ticker.shared_folder(lab.name)
    lab.must(node, "sh", "-ec", f"cp -a /srv /run/copy; umount -l /srv; "
             f"bindfs -o fsname={share} /run/copy /srv")


def await_fits(lab: Lab, guest: str, *nodes: str) -> None:
    def fits() -> list[str]:
        return sorted(set(shown(lab, "n1", guest)["fits"]) - {"n1"})

    eventually(lambda: fits() == list(nodes), f"only {nodes} can take it", 60, seen=fits)


def expect_failover_to_n3(lab: Lab, guest: str, cause: str) -> None:
    await_fits(lab, guest, "n3")
    said = lab.run("n1", "inquest", "vm", "move", guest, "n2")
    expect(said.code != 0 and cause in " ".join(said.err.split()), f"no move to n2: {said}")
    lab.kill("n1")
    await_boot(lab, "vm1", 2)
    expect(hosts(lab, "vm1") == ["n3"], "it runs where its own disk is")
    expect_no_twins(lab)


@needs(**CLUSTER)
def test_a_replica_of_a_device_is_not_booted(lab: Lab) -> None:
    for node, disk in (("n1", "vm1"), ("n2", "vm2"), ("n3", "vm1")):
        lab.must(node, "ln", "-s", f"{hypervisor.DISKS_INSIDE}/{disk}", "/run/web")
    define(lab, on_source("vm1", "block", "dev='/run/web'"))
    start_guarded(lab, "n1", "vm1")
    expect_failover_to_n3(lab, "vm1", "/run/web")
    expect(ticker.last_tick(lab.name, "vm2") is None, "the replica has never been booted")


@needs(**CLUSTER)
def test_a_copy_of_a_share_is_not_the_share(lab: Lab) -> None:
    """n3 has the share under another name, and proves that."""
    put_on_share(lab, "n1", "vm1")
    start_guarded(lab, "n1", "vm1")
    mount_copy(lab, "n2")
    share = ticker.shared_folder(lab.name)
    lab.must("n3", "sh", "-ec", "mkdir /run/nas; mount --bind /srv /run/nas; umount -l /srv; "
             "bindfs -o attr_timeout=0,entry_timeout=0,fsname=nas-b /run/nas /srv")
    eventually(lambda: list(share.glob("images/*/.inquest-marks/*.seen")), "n3 gets a receipt")
    expect_failover_to_n3(lab, "vm1", "another disk")


@needs(**CLUSTER)
def test_a_base_image_needs_the_same_content(lab: Lab) -> None:
    shutil.copy(ticker.disk_file(lab.name, "vm1"), ticker.shared_folder(lab.name) / "golden")
    for node in ("n1", "n2", "n3"):
        lab.must(node, "cp", "/srv/golden", "/run/base")
    lab.must("n2", "sh", "-c", "echo other | dd of=/run/base bs=1k seek=900 conv=notrunc")
    lab.must("n1", "qemu-img", "create", "-fqcow2", "-Fraw", "-b/run/base", "/srv/vm1.top")
    define(lab, on_source("vm1", *source_of("/srv/vm1.top")).replace("'raw'", "'qcow2'"))
    start_guarded(lab, "n1", "vm1")
    expect_failover_to_n3(lab, "vm1", "other content")


@needs(**CLUSTER)
def test_firmware_state_needs_the_agreed_folder(lab: Lab) -> None:
    nvram, folder = "/var/lib/libvirt/vm1.fd", "/var/lib/libvirt/inquest/shared"
    firmware = f"<loader readonly='yes' type='pflash'>/srv/code</loader><nvram>{nvram}</nvram>"
    define(lab, hypervisor.domain_xml("vm1").replace("</os>", f"{firmware}</os>"))
    lab.must("n1", "truncate", "-s", "128k", "/srv/code", nvram)
    must(lab, "n1", "define", "/etc/libvirt/vm1.xml")
    said = lab.run("n1", "inquest", "vm", "guard", "vm1")
    expect(said.code != 0 and "NVRAM state is on one node" in said.err, f"refused: {said}")
    for node in ("n1", "n2", "n3"):
        lab.must(node, "mkdir", "-p", "/srv/state", "/var/lib/libvirt/inquest")
        lab.must(node, "ln", "-s", "/srv/state", folder)
    eventually(lambda: lab.run("n1", "inquest", "vm", "guard", "vm1").code == 0, "it is guarded")
    mount_copy(lab, "n2")
    await_fits(lab, "vm1", "n3")


@needs(**CLUSTER)
def test_a_folder_that_the_guest_writes_must_be_the_same(lab: Lab) -> None:
    def guard_with(folder: str) -> Output:
        lab.must("n1", "mkdir", "-p", folder)
        device = f"<filesystem><source dir='{folder}'/><target dir='p'/></filesystem></devices>"
        define(lab, hypervisor.domain_xml("vm1").replace("</devices>", device))
        must(lab, "n1", "define", "/etc/libvirt/vm1.xml")
        return lab.run("n1", "inquest", "vm", "guard", "vm1")

    said = guard_with("/run/projects")
    expect(said.code != 0 and "on this node alone" in " ".join(said.err.split()), f"{said}")
    eventually(lambda: guard_with("/srv/projects").code == 0, "a shared folder is accepted")
    mount_copy(lab, "n2")
    await_fits(lab, "vm1", "n3")


@needs(ceph="apart", bound=420, **CLUSTER)
def test_an_image_of_another_ceph_is_not_booted(lab: Lab) -> None:
    """The definition names no monitor, so each node's own file chooses the cluster."""
    plan = lab.record().plan
    for node in ("n1", "n3"):
        lab.must(node, "cp", f"{ceph_lab.folder(lab.name)}/ceph.conf", "/run/ceph.conf")
    lab.must("n2", "sh", "-c", "printf '[global]\\nmon_host = 192.0.2.250\\n' >/run/ceph.conf")
    xml = ceph_lab.domain_xml(plan, "vm1")
    define(lab, xml.replace(ceph_lab.hosts_xml(plan), "<config file='/run/ceph.conf'/>"))
    start_guarded(lab, "n1", "vm1")
    await_fits(lab, "vm1", "n3")
    said = lab.run("n1", "inquest", "vm", "move", "vm1", "n2")
    expect(said.code != 0 and "another disk" in " ".join(said.err.split()), f"no move: {said}")
    lab.must("n1", "inquest", "vm", "move", "vm1", "n3", "--restart")
    await_boot(lab, "vm1", 2)
    expect(hosts(lab, "vm1") == ["n3"], "it runs on the other node of its own Ceph")


@needs(ceph="apart", bound=420, **CLUSTER)
def test_a_host_name_that_leads_elsewhere_is_refused(lab: Lab) -> None:
    plan = lab.record().plan
    monitor = next(iter(ceph_lab.monitors(plan).values()))
    for node, address in (("n1", monitor), ("n2", "192.0.2.250"), ("n3", monitor)):
        lab.must(node, "sh", "-ec", f"(cat /etc/hosts; echo {address} mon) >/run/named-hosts; "
                 "mount --bind /run/named-hosts /etc/hosts")
    xml = ceph_lab.domain_xml(plan, "vm1")
    define(lab, xml.replace(ceph_lab.hosts_xml(plan), "<host name='mon'/>"))
    start_guarded(lab, "n1", "vm1")
    await_fits(lab, "vm1", "n3")
    said = lab.run("n1", "inquest", "vm", "move", "vm1", "n2")
    expect(said.code != 0 and "other addresses" in " ".join(said.err.split()), f"no move: {said}")


@needs(proxmox=True, **CLUSTER)
def test_a_folder_that_is_only_called_shared_is_refused(lab: Lab) -> None:
    with (proxmox.store(lab.name) / "storage.cfg").open("a") as storages:
        storages.write("\ndir: data\n\tpath /var/lib/vz/data\n\tshared 1\n")
    proxmox.make_container(lab.name, "vm2")
    lab.must("n1", "install", "-D", "/dev/null", "/var/lib/vz/data/images/101/efi.raw")
    for guest, line in (("vm1", "efidisk0: data:101/efi.raw"),
                        ("vm2", "mp0: /var/lib/vz/data,mp=/data,shared=1")):
        with proxmox.file_of(lab.name, guest).open("a") as file:
            file.write(f"{line}\n")
        said = lab.run("n1", "inquest", "vm", "guard", proxmox.vm_id(guest))
        expect(said.code != 0 and "on this node alone" in " ".join(said.err.split()), f"{said}")


@needs(proxmox=True, **CLUSTER)
def test_the_migrate_button_does_not_lead_to_a_copy(lab: Lab) -> None:
    put_on_share(lab, "n1", "vm1")
    start_guarded(lab, "n1", "vm1")
    await_fits(lab, "101", "n2", "n3")
    mount_copy(lab, "n2")
    said = lab.run("n1", "qm", "migrate", "101", "n2", "--online", timeout=120)
    expect(said.code != 0, f"the migration fails: {said}")
    stays(lab, 2, lambda: hosts(lab, "vm1") != ["n1"], "the guest stays")
    expect("another disk" in str(ask(lab, "n2", "doctor")), "doctor says why")
    expect_failover_to_n3(lab, "101", "another disk")


@needs(proxmox=True, **CLUSTER)
def test_a_volume_group_of_the_same_name_is_another(lab: Lab) -> None:
    lab.must("n2", "sh", "-ec", "cd /run/lab/disks; rm vm*; mknod vm1 b 7 250")
    start_guarded(lab, "n1", "vm1")
    expect_failover_to_n3(lab, "101", "the volume group san")
