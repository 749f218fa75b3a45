"""Living hosts lose their storage: a hard NFS mount, multipath maps of iSCSI LUNs, and DRBD.

n1 serves the storage and votes. n2 and n3 are the hosts. Each test is a series of scenes on one
cluster, and prints the times that it has measured.
"""

from __future__ import annotations

import time
from contextlib import AbstractContextManager

import daemons
import drbd
import founding
import multipath
import nfs
import real_guests
import service_cluster
from check import ask, eventually, expect
from chores import on_source
from evidence import explained
from laboratory import each
from layout import SHARED_DISK, address, number
from machine import Machine
from packet_filter import unreachable
from rack import Rack
from real_guests import PATIENCE
from service_cluster import Scene, await_running, powered_off_afterwards, start_hosts, vms
from stage import on
from state import FOLDER
from tickers import Disk

HOSTS = ["n2", "n3"]
TIMEOUT = 20
RECOVER = f'on_storage_loss = "recover"\nstorage_timeout = "{TIMEOUT}s"'
SAN_TIMEOUT = 40  # of a read that hangs on a device
NFS_PORT = 2049
NFS_LEASE = 90  # the default of Linux

Disks = dict[str, Disk]  # by the name of the guest
Outage = AbstractContextManager[None]


def start_guest(rack: Rack, node: str, guest: str, kind: str, path: str) -> None:
    source = f"file='{path}'" if kind == "file" else f"dev='{path}'"
    real_guests.start_defined(rack, node, guest, on_source(guest, kind, source))


def await_evidence(hung: float = 0) -> None:
    """A host counts once it has read the storage for a whole timeout, and later after a hang."""
    time.sleep(min(hung, 120) + TIMEOUT)


def forecast(rack: Rack, node: str, fault: str) -> float:
    """The host itself is asked, because it knows the lease of its NFS server."""
    (row,) = (one for one in ask(rack, node, "capacity")["forecast"] if one["node"] == node)
    return next(one["seconds"] for one in row["service_faults"] if one["fault"] == fault)


def expect_answers(rack: Rack, node: str) -> None:
    """No command of Inquest waits for the storage."""
    for command in ("status", "doctor", "vm list", "vm show vm1", "explain vm1", "capacity"):
        done = rack.run(node, "inquest", *command.split(), timeout=120)
        expect(done.code != 124 and done.out, f"{node}: `inquest {command}` answers: {done}")


def lose_everywhere(
    rack: Rack, title: str, outage: Outage, disks: Disks, node: str, boot: int, storages: int
) -> float:
    """The guests are in this boot on the node. Returns the seconds until they wrote again."""
    scene = Scene(rack, title)
    with outage:
        scene.begin()
        scene.await_alert("storage-lost")
        expect_answers(rack, node)
        time.sleep(TIMEOUT / 2)
        alerts = scene.alerts("storage-lost")
    expect(len(alerts) == storages, f"one alert for each storage: {alerts}")
    expect(all("no other node reads" in one for one in alerts), f"it says why: {alerts}")
    scene.expect_nothing_moved(disks, node, boot)
    scene.report(f"alert after {scene.seconds_until('cannot read'):.0f} s, nothing has moved")
    return scene.seconds()


def hang_on_n3(
    rack: Rack, title: str, outage: Outage, disks: Disks, boot: int, timeout: int = TIMEOUT
) -> None:
    """The guests of `disks` are in this boot on n3."""
    expected = forecast(rack, "n3", "storage-hangs")
    expect(expected > timeout, f"the forecast includes the timeout: {expected:.0f} s")
    scene = Scene(rack, title)
    with outage:
        scene.begin()
        eventually(lambda: not rack.state().is_on("n3"), "n3 is fenced", PATIENCE,
                   lambda: vms(rack), pause=0.2)
        for disk in disks.values():
            disk.await_boot(boot + 1)
        took = scene.seconds()
    await_running(rack, "n2", *disks)
    for disk in disks.values():
        disk.expect_running(boot + 1)
    condemned = scene.seconds_until("condemned n3")
    off = scene.seconds_until("has switched n3 off")
    expect(timeout - 5 < condemned, f"the storage has had its time to return: {condemned:.0f} s")
    freed = min(scene.seconds_until(f"{guest} belongs to n2") for guest in disks)
    expect(off <= freed, "the VMs are freed after the power-off")
    said = explained(rack, "n1", "n3")
    expect("recovery.power_on is not set" in said, f"explain says why n3 is off: {said}")
    scene.report(
        f"condemned after {condemned:.0f} s, off after {off:.0f} s, "
        f"the guests write again after {took:.0f} s; forecast {expected:.0f} s"
    )


# -- NFS


def start_on_nfs(rack: Rack) -> Disks:
    """vm1 is on the export. vm2 is on a disk that stays."""
    disks = {"vm1": Disk(rack, f"{nfs.EXPORTS}/v4/disk"), "vm2": Disk(rack, SHARED_DISK)}
    image = [nfs.mount(rack, node, "v4") for node in HOSTS][0]
    for disk in disks.values():
        disk.install()
    start_guest(rack, "n3", "vm1", "file", image)
    start_guest(rack, "n3", "vm2", "block", SHARED_DISK)
    for disk in disks.values():
        disk.expect_running(1)
    return disks


def without_nfs(rack: Rack, *nodes: str) -> Outage:
    return unreachable(rack, nfs.SERVER, NFS_PORT, [address(node) for node in nodes])


@on(service_cluster.begin)
def test_a_hard_nfs_mount_hangs(rack):
    with powered_off_afterwards(rack), nfs.served(rack, NFS_LEASE):
        start_hosts(rack, HOSTS, RECOVER)
        disks = start_on_nfs(rack)
        await_evidence()
        hung = lose_everywhere(rack, "all hosts", without_nfs(rack, *HOSTS), disks, "n3", 1, 1)
        await_evidence(hung)
        hang_on_n3(rack, "one host", without_nfs(rack, "n3"), {"vm1": disks["vm1"]}, 1)
        await_running(rack, "n2", "vm2")
        disks["vm2"].expect_running(1)


def await_lock_and_start(rack: Rack, disk: Disk) -> None:
    def is_vetoed() -> bool:
        vm = vms(rack)["vm1"]
        return (vm["owner"], vm["state"]) == ("n2", "vetoed")

    eventually(is_vetoed, "n2 waits", PATIENCE, lambda: vms(rack), pause=1)
    said = explained(rack, "n1", "vm1")
    expect(not rack.state().is_on("n3") and "NFS" in said, f"for the dead node's lock: {said}")
    expect(disk.tick() and disk.seen[-1].boot == 1, "the guest has not started")
    await_running(rack, "n2", "vm1")
    disk.expect_running(2)


@on(service_cluster.begin_without_legs, smoke=True)
def test_a_vm_on_nfs_waits_for_the_lock_of_its_fenced_host(rack):
    """The lease outlasts the fencing, also on a busy machine."""
    with powered_off_afterwards(rack), nfs.served(rack, 120):
        start_hosts(rack, HOSTS, RECOVER)
        disk = Disk(rack, f"{nfs.EXPORTS}/v4.1/disk")
        image = [nfs.mount(rack, node, "v4.1") for node in HOSTS][0]
        disk.install()
        start_guest(rack, "n3", "vm1", "file", image)
        disk.expect_running(1)
        await_evidence()
        with without_nfs(rack, "n3"):
            await_lock_and_start(rack, disk)


# -- multipath


def start_on_volume(rack: Rack, second_map: str) -> Disk:
    """vm2 runs on n2, from a logical volume."""
    create = f"vgcreate -s 1M vms {second_map}; lvcreate -L 1M -n vm2 vms"
    rack.must("n2", "sh", "-ec", create, timeout=PATIENCE)
    rack.must("n3", "vgchange", "-ay", "vms", timeout=PATIENCE)
    first_sector = rack.must("n3", "dmsetup", "table", "vms-vm2").out.split()[-1]
    disk = Disk(rack, f"{multipath.BACKING}/1", 512 * int(first_sector))
    disk.install()
    start_guest(rack, "n2", "vm2", "block", "/dev/vms/vm2")
    disk.expect_running(1)
    return disk


def start_on_maps(rack: Rack, maps: list[str]) -> Disks:
    """vm1 is on the first map. vm2 is on a logical volume of the second."""
    disk = Disk(rack, f"{multipath.BACKING}/0")
    disk.install()
    start_guest(rack, "n2", "vm1", "block", maps[0])
    disk.expect_running(1)
    return {"vm1": disk, "vm2": start_on_volume(rack, maps[1])}


def expect_known_by_wwn(rack: Rack, maps: list[str]) -> None:
    def storages() -> list[list[str]]:
        return [vm["storages"] for node in HOSTS for vm in ask(rack, node, "vm", "list")["vms"]]

    wwns = [[f"wwn:0x{name.removeprefix('/dev/mapper/3')}"] for name in maps] * len(HOSTS)
    eventually(lambda: storages() == wwns, f"the VMs lie on {wwns}", PATIENCE, storages, pause=1)


def without_paths(rack: Rack, *nodes: str) -> Outage:
    sources = [source for node in nodes for source in multipath.paths_of(node)]
    return unreachable(rack, multipath.SERVER, multipath.PORT, sources)


def await_all_paths(rack: Rack) -> None:
    each(HOSTS, lambda node: multipath.await_paths(rack, node, 2))


def lose_one_path(rack: Rack, disks: Disks, both_ways: bool) -> None:
    scene = Scene(rack, "one path" if both_ways else "one direction of a path")
    with unreachable(rack, multipath.SERVER, multipath.PORT, [address("n2")], both_ways):
        scene.begin()
        multipath.await_paths(rack, "n2", 1)
        failed = scene.seconds()
        time.sleep(TIMEOUT)
        scene.expect_nothing_moved(disks, "n2", 1)
    expect(not scene.alerts("storage-lost"), f"no alert: {scene.alerts('storage-lost')}")
    await_all_paths(rack)
    scene.report(f"multipath has failed it after {failed:.0f} s, nothing has moved")


def fail_on_n2(rack: Rack, disks: Disks) -> None:
    await_evidence()
    expected = forecast(rack, "n2", "storage-fails")
    scene = Scene(rack, "errors on one host")
    with without_paths(rack, "n2"):
        scene.begin()
        for disk in disks.values():
            disk.await_boot(2)
        took = scene.seconds()
    await_all_paths(rack)
    await_running(rack, "n3", *disks)
    for disk in disks.values():
        disk.expect_running(2)
    expect(not any("condemned" in one for one in scene.entries()), "no host is fenced")
    freed = max(scene.seconds_until(f"{guest} belongs to n3") for guest in disks)
    scene.report(
        f"the VMs belong to n3 after {freed:.0f} s, "
        f"the guests write again after {took:.0f} s; forecast {expected:.0f} s"
    )


@on(service_cluster.begin)
def test_multipath_loses_its_paths(rack):
    with powered_off_afterwards(rack):
        maps = multipath.attach(rack, HOSTS)
        start_hosts(rack, HOSTS, RECOVER)
        disks = start_on_maps(rack, maps)
        expect_known_by_wwn(rack, maps)
        lose_one_path(rack, disks, both_ways=True)
        # A packet from the target restarts the initiator's timer, so reads may outlast TIMEOUT.
        lose_one_path(rack, disks, both_ways=False)
        lose_everywhere(rack, "errors on all hosts", without_paths(rack, *HOSTS), disks, "n2", 1, 2)
        await_all_paths(rack)
        fail_on_n2(rack, disks)

        each(HOSTS, lambda node: multipath.queue_without_paths(rack, node))
        outage = without_paths(rack, *HOSTS)
        hung = lose_everywhere(rack, "queued on all hosts", outage, disks, "n3", 2, 2)
        await_all_paths(rack)
        await_evidence(hung)
        hang_on_n3(rack, "queued on one host", without_paths(rack, "n3"), disks, 2, SAN_TIMEOUT)


# -- SCSI reservations

RESERVATIONS = """
[[fence.device]]
name = "disks"
agent = "fence_mpath"
proves = "storage"
timeout = "5m"
run_by = ["n2", "n3"]
options = {{devices = "{}", power_timeout = 120}}
plugs = {{n2 = "2", n3 = "3"}}
"""
OWN_KEY = "mkdir -p /etc/multipath/conf.d; cat >/etc/multipath/conf.d/key.conf"
# Over the note of a second writer, so that each look at the disk checks that it has not landed.
LATE_WRITE = """
write="dd of=/dev/vms/vm2 bs=512 seek=2 count=1 iflag=fullblock oflag=direct conv=sync"
(printf TWIN | $write; echo $? >/share/late-write.log) </dev/null >/dev/null 2>&1 &
"""


def begin_with_reservations(rack: Rack) -> list[str]:
    """Returns the maps. Only the second has reservations, and nothing else fences the hosts."""

    def with_device(shown: str) -> str:
        head, first, others = shown.split("\n[[node]]\n", 2)
        head += RESERVATIONS.format(maps[1].replace("/dev/mapper/3", "/dev/disk/by-id/wwn-0x"))
        return "\n[[node]]\n".join([head, first, others.replace('"self"', '"disks"')])

    for node in HOSTS:
        key = f"defaults {{\n reservation_key 0x{number(node)}\n}}\n"
        rack.must(node, "sh", "-ec", OWN_KEY, text=key)
    rack.must(multipath.SERVER, "mkdir", "-p", "/var/target/pr")  # where LIO keeps the keys
    maps = multipath.attach(rack, HOSTS)
    each(HOSTS, lambda node: multipath.queue_without_paths(rack, node))
    each(HOSTS, lambda node: rack.must(node, "fence_mpath", "-o", "metadata", timeout=180))
    founding.found(rack, {}, service_cluster.without_legs, founding.SETUP_TIMING)
    founding.agree_on(rack, "n2", with_device)
    return maps


def cut_off_n2(rack: Rack, disk: Disk) -> None:
    result = Machine(FOLDER, "n2").share / "late-write.log"
    scene = Scene(rack, "reservations")
    with without_paths(rack, "n2"):
        scene.begin()
        rack.must("n2", "sh", "-c", LATE_WRITE)
        # The paths return before the watchdog of n2 ends its write.
        eventually(lambda: vms(rack)["vm2"]["owner"] == "n3", "n2 is cut off", PATIENCE,
                   lambda: vms(rack), pause=1)
        expect(not result.exists(), "n2 still holds its write")
    eventually(lambda: result.exists() and result.read_text(), "it has sent it", PATIENCE)
    expect(result.read_text() == "1\n", "the array has refused it")
    disk.expect_running(2)
    await_running(rack, "n3", "vm2")
    scene.report(f"condemned after {scene.seconds_until('condemned n2'):.0f} s, "
                 f"the VM is free after {scene.seconds_until('belongs to n3'):.0f} s")


@on(daemons.make_bare, smoke=True)
def test_a_reservation_fences_a_host_whose_maps_hang(rack):
    with powered_off_afterwards(rack):
        maps = begin_with_reservations(rack)
        start_hosts(rack, HOSTS, RECOVER)
        disk = start_on_volume(rack, maps[1])
        await_evidence()
        cut_off_n2(rack, disk)


# -- DRBD


def expect_known_by_peers(rack: Rack) -> None:
    def await_fit(fits: bool) -> None:
        eventually(lambda: ("n2" in vms(rack)["vm1"]["fits"]) == fits, f"n2 can take it: {fits}",
                   PATIENCE, lambda: vms(rack), pause=2)

    await_fit(True)
    drbd.change_peer(rack, "n2", "n3", "n1")
    await_fit(False)
    drbd.change_peer(rack, "n2", "n1", "n3")
    drbd.await_replicas(rack)
    await_fit(True)


def hang_on_drbd(rack: Rack, disk: Disk) -> None:
    """Nothing watches DRBD, so the guest waits where it is."""
    with drbd.suspended(rack):
        before = disk.tick()
        time.sleep(TIMEOUT)
        expect_answers(rack, "n3")
        expect(disk.tick() == before, "the guest has waited")
    disk.expect_running(1)
    found = [one["kind"] for one in ask(rack, "n3", "vm", "list")["vms"][0]["findings"]]
    expect(found == ["storage-unwatched"], f"its host says why: {found}")


@on(service_cluster.begin_without_legs, smoke=True)
def test_a_vm_on_drbd_fails_over_to_its_own_replica(rack):
    with powered_off_afterwards(rack):
        disk = Disk(rack, SHARED_DISK)
        disk.install()
        drbd.attach(rack)
        start_hosts(rack, HOSTS, RECOVER)
        start_guest(rack, "n3", "vm1", "block", drbd.DEVICE)
        disk.expect_running(1)
        expect_known_by_peers(rack)
        rack.must("n2", "drbdsetup", "primary", "0")
        hang_on_drbd(rack, disk)
        rack.power_off("n3")
        disk.expect_running(2)
        eventually(lambda: real_guests.runs_on(rack, "vm1") == "n2", "it runs on n2", PATIENCE)
