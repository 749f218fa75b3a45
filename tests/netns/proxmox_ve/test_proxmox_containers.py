"""Guarded containers on the stand-in for Proxmox VE."""

from __future__ import annotations

import signal

import guarding
import hypervisor
import power
import proxmox
from check import ask, eventually, expect, needs, stays
from guests import await_boot, expect_no_twins, hosts, start_guarded, ticks
from lab_steps.output import await_words, said
from lab_steps.proxmox import expect_no_failure, expect_stays_off
from laboratory import Lab
from ticker import twins

FILE = "cat /etc/pve/lxc/101.conf"
SHOW = "inquest vm show 101"
DROP_SSH_REPLIES = """add table inet lose
add chain inet lose out { type filter hook output priority 0; }
add rule inet lose out tcp sport 22 drop
"""
# The lazy unmount takes it out of every mount table. The loop device ends with the mount.
HIDDEN_MOUNT = """truncate -s 4M /tmp/volume; mkfs.ext4 -q /tmp/volume
unshare --mount sh -ec 'mount -o loop /tmp/volume /mnt; cd /mnt; findmnt -no SOURCE /mnt
    umount -l /mnt; sleep 999 >/dev/null 2>&1 & echo $!'
"""
# What the kernel shows of a mapped RBD image.
MAPPED_IMAGE = """mount -t tmpfs tmpfs /sys/bus; mkdir -p /sys/bus/rbd/devices/17; cd /sys/bus/rbd
touch remove_single_major; cd devices/17; echo vms >pool; echo vm-101-disk-1 >name
echo - >current_snap; pct set 101 --mp0 ceph:vm-101-disk-1,mp=/srv
"""


def guard(lab: Lab, node: str, *terms: str) -> None:
    proxmox.make_container(lab.name, "vm1")
    start_guarded(lab, node, "vm1", *terms)
    await_words(lab, node, FILE, "snippets/inquest")


def settled(lab: Lab, boot: int) -> str:
    """The node on which that boot runs, and has its file."""
    await_boot(lab, "vm1", boot, 120)
    (node,) = hosts(lab, "vm1")
    eventually(
        lambda: ask(lab, node, "vm", "show", "101")["state"] == "running", "it counts as running",
        seen=lambda: said(lab, node, SHOW),
    )
    expect(proxmox.file_of(lab.name, "vm1").parts[-3] == node, "its file is on its node")
    expect_no_twins(lab)
    return node


def end_init(lab: Lab, node: str, number: int) -> None:
    hypervisor.send(lab.record(), node, proxmox.CONTAINER_INIT, number)


@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_moves_refusals_and_failover(lab: Lab) -> None:
    guard(lab, "n1")
    lab.must("n1", "pct", "migrate", "101", "n2", "--restart")
    expect(settled(lab, 2) == "n2", "Proxmox's migration ends on its target")
    warnings = lab.must("n1", "inquest", "vm", "move", "vm1", "n3", "--restart").err
    expect("failed" not in warnings, f"a restart is its normal way to move: {warnings}")
    expect(settled(lab, 3) == "n3", "so does Inquest's move")
    expect_no_failure(lab)

    proxmox.place(lab.name, "vm1", "n1")
    await_words(lab, "n1", "pct start 101", "n3 owns it")
    hypervisor.send(lab.record(), "n1", "inquest-guardd", signal.SIGKILL)
    await_words(lab, "n1", "pct set 101 --delete hookscript; pct start 101", "Assertion failed")
    proxmox.place(lab.name, "vm1", "n3")
    lab.must("n3", "pct", "set", "101", "--lock", "backup")
    lab.kill("n3")
    expect(settled(lab, 4) == "n2", "it fails over, in spite of the dead node's lock")


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_it_runs_until_it_is_unmounted(lab: Lab) -> None:
    guard(lab, "n1")
    lab.must("n1", "pct", "mount", "101")
    refusal = said(lab, "n1", "inquest vm move 101 n2 --restart")
    expect("locked (mounted)" in refusal and ticks(lab, "vm1"), f"no move harms it: {refusal}")
    lab.must("n1", "pct", "stop", "101")
    await_words(lab, "n1", SHOW, "still mounted through /dev/loop")
    lab.must("n1", "pct", "unmount", "101")
    expect_stays_off(lab)

    # As the hook script of a backup job starts its backup server.
    job = "exec -a 'task UPID:n1:0:0:0:vzdump::root@pam:' bash -ec 'pct start 101; :'"
    lab.must("n1", "bash", "-c", job)
    settled(lab, 2)
    device, holder = said(lab, "n1", HIDDEN_MOUNT).split()
    lab.must("n1", "pct", "set", "101", "--mp0", f"{device},mp=/srv")
    await_words(lab, "n1", "cat /run/inquest/proxmox/volumes/101", device)
    hypervisor.send(lab.record(), "n1", "inquest-guardd", signal.SIGKILL)
    lab.must("n1", "sh", "-ec", "pct shutdown 101; pct set 101 --delete mp0")
    guarding.start_services(lab.record(), "n1")
    await_words(lab, "n1", SHOW, f"{device} is still mounted")
    lab.must("n1", "sh", "-c", f"kill {holder}")
    expect_stays_off(lab)


@needs(nodes=2, vms=1, proxmox=True, members="ledger", slow=True, bound=480)
def test_reboots_and_backups(lab: Lab) -> None:
    guard(lab, "n1", "--max-restarts", "1/1h", "--on-shutdown", "stay-off")
    lab.must("n1", "pct", "reboot", "101")
    settled(lab, 2)
    end_init(lab, "n1", signal.SIGHUP)
    settled(lab, 3)
    await_words(lab, "n2", "inquest events", "vzreboot of root@pam", "a reboot from inside")
    for mode, boot in (("snapshot", 3), ("suspend", 3), ("stop", 4)):
        log = said(lab, "n1", f"vzdump 101 --mode {mode} && echo OK")
        expect(log.endswith("OK") and "error" not in log, f"a backup in {mode} mode: {log}")
        settled(lab, boot)
    lab.must("n1", "sh", "-ec", "pct snapshot 101 a; pct rollback 101 a --start 1")
    settled(lab, 5)

    lab.must("n1", "touch", "/run/hold-backup")
    power.launch(lab.record(), "n1", "vzdump 101 --mode stop", "/var/log/vzdump.log")
    await_words(lab, "n1", SHOW, "a backup in stop mode")
    lab.run("n1", "inquest", "vm", "move", "101", "n2", "--restart", "--timeout", "5s")
    expect(ask(lab, "n1", "vm", "show", "101")["owner"] == "n1", "the backup's node keeps it")
    lab.must("n1", "rm", "/run/hold-backup")
    node = settled(lab, 6)
    expect_no_failure(lab)

    end_init(lab, node, signal.SIGKILL)
    node = settled(lab, 7)
    await_words(lab, "n2", "inquest events", "crashed")
    end_init(lab, node, signal.SIGINT)
    expect_stays_off(lab)


@needs(nodes=2, vms=1, proxmox=True, members="ledger", slow=True, bound=480)
def test_maintenance_clone_and_removal(lab: Lab) -> None:
    guard(lab, "n1")
    lab.must("n1", "inquest", "maintenance", "on", "n1", "--restart")
    expect(settled(lab, 2) == "n2", "maintenance restarts it on the other node")
    refusal = said(lab, "n2", "pct migrate 101 n1 --restart")
    expect("maintenance" in refusal, f"the task says why the target refuses: {refusal}")
    expect(settled(lab, 3) == "n2", "it starts on its source again")

    lab.must("n2", "pct", "clone", "101", "102")
    await_words(lab, "n2", "grep -c inquest /etc/pve/lxc/102.conf", "0")
    lab.must("n2", "inquest", "vm", "unguard", "101")
    await_words(lab, "n2", "find /etc/systemd/system /run/inquest/proxmox/unloaded-assertions"
                " -name '*101*' | wc -l", "0")
    stays(lab, 2, lambda: not hosts(lab, "vm1"), "it runs on")
    end_init(lab, "n2", signal.SIGHUP)
    await_boot(lab, "vm1", 4)

    lab.must("n2", "sh", "-ec", "inquest vm guard 101; inquest vm stop 101; vzdump 101")
    lab.must("n2", "pct", "restore", "101", "/var/lib/vz/vzdump-lxc-101", "--force")
    stays(lab, 6, lambda: lab.run("n2", *SHOW.split()).err, "it is guarded after its restore")
    lab.must("n2", "pct", "destroy", "101")
    await_words(lab, "n1", SHOW, "no VM of the name 101")


@needs(nodes=3, vms=1, proxmox=True, members="ledger", slow=True)
def test_the_target_of_a_migration_vanishes(lab: Lab) -> None:
    guard(lab, "n1")
    power.launch(lab.record(), "n3", "flock /run/lock/lxc/pve-config-101.lock sleep 999", "/tmp/a")
    power.launch(lab.record(), "n1", "pct migrate 101 n3 --restart", "/var/log/migrate.log")
    eventually(lambda: proxmox.file_of(lab.name, "vm1").parts[-3] == "n3", "its file moves")
    lab.must("n3", "nft", DROP_SSH_REPLIES)
    lab.kill("n3")
    expect(settled(lab, 2) == "n1", "it starts on its source, where the task had held its lock")


@needs(nodes=2, vms=1, proxmox=True, members="ledger", slow=True)
def test_an_edit_moves_with_the_file_of_a_stopped_container(lab: Lab) -> None:
    with (proxmox.store(lab.name) / "storage.cfg").open("a") as storages:
        storages.write("\nnfs: nas\n\tpath /srv\n")
    guard(lab, "n1")
    lab.must("n1", "pct", "shutdown", "101")
    expect_stays_off(lab)
    lab.must("n1", "pct", "set", "101", "--memory", "24", "--mp0", "/srv,mp=/srv,shared=1")
    await_words(lab, "n2", SHOW, "edited on n1")
    lab.must("n1", "pct", "migrate", "101", "n2")
    lab.must("n2", "pct", "start", "101")
    expect(settled(lab, 2) == "n2", "it starts where its file is")
    await_words(lab, "n1", "inquest vm list", "24 MiB")


@needs(nodes=3, vms=2, proxmox=True, members="ledger", slow=True)
def test_the_lease_ends_while_pmxcfs_hangs(lab: Lab) -> None:
    guard(lab, "n3")
    proxmox.make_container(lab.name, "vm2")
    start_guarded(lab, "n3", "vm2", "--on-isolation", "pause")
    hypervisor.send(lab.record(), "n3", "pmxcfs", signal.SIGSTOP)
    for node in ("n1", "n2"):
        lab.kill(node)
    eventually(lambda: not hosts(lab, "vm1"), "the first one is killed")
    await_words(lab, "n3", "cat /sys/fs/cgroup/lxc/102/cgroup.events", "frozen 1")


@needs(nodes=3, vms=1, proxmox=True, members="ledger", slow=True)
def test_a_node_without_a_lease_unmaps_its_images(lab: Lab) -> None:
    guard(lab, "n1")
    storages = proxmox.store(lab.name) / "storage.cfg"
    storages.write_text(f"{storages.read_text()}\nrbd: ceph\n\tpool vms\n")
    lab.must("n1", "sh", "-ec", MAPPED_IMAGE)
    await_words(lab, "n1", "cat /run/inquest/proxmox/volumes/101", "vms/vm-101-disk-1")
    hypervisor.send(lab.record(), "n1", "pmxcfs", signal.SIGSTOP)
    for node in ("n2", "n3"):
        lab.kill(node)
    eventually(lambda: not hosts(lab, "vm1"), "it is killed")
    await_words(lab, "n1", "cat /sys/bus/rbd/remove_single_major", "17")


@needs(nodes=2, vms=1, proxmox=True, members="ledger", slow=True)
def test_a_new_guard_ends_a_monitor_that_hangs(lab: Lab) -> None:
    guard(lab, "n1")
    monitor = said(lab, "n1", "cat /run/inquest/proxmox/monitors/101").split()[0]
    hypervisor.send(lab.record(), "n1", "inquest-guardd", signal.SIGKILL)
    lab.must("n1", "touch", "/run/hold-unmount")
    end_init(lab, "n1", signal.SIGKILL)
    await_words(lab, "n1", "cat /run/hold-unmount", monitor)
    guarding.start_services(lab.record(), "n1")
    settled(lab, 2)


@needs(nodes=2, vms=1, proxmox=True, members="ledger", slow=True)
def test_the_volume_shows_a_second_writer(lab: Lab) -> None:
    proxmox.make_container(lab.name, "vm1")
    for node in ("n1", "n2"):
        proxmox.place(lab.name, "vm1", node)
        lab.must(node, "pct", "start", "101")
    eventually(lambda: twins(lab.name, "vm1"), "two unguarded copies notice each other")


@needs(nodes=2, vms=1, proxmox=True, members="ledger", slow=True)
def test_import_and_back(lab: Lab) -> None:
    proxmox.make_container(lab.name, "vm1")
    lab.must("n1", "ha-manager", "add", "ct:101")
    await_words(lab, "n1", "inquest import proxmox", "ct:101 vm1 n1 ha-manager guard")
    lab.must("n1", "inquest", "import", "proxmox", "--for-real")
    settled(lab, 1)
    lab.must("n1", "inquest", "import", "proxmox", "--undo", "--for-real")
    await_words(lab, "n1", "cat /etc/pve/ha/resources.cfg", "ct: 101 state started")
    await_boot(lab, "vm1", 1)
    end_init(lab, "n1", signal.SIGKILL)
    await_boot(lab, "vm1", 2)


@needs(nodes=2, vms=1, proxmox=True, members="ledger")
def test_a_stop_during_its_migration_lasts(lab: Lab) -> None:
    guard(lab, "n1")
    lab.must("n1", "touch", "/run/hold-before-rename")
    power.launch(lab.record(), "n1", "pct migrate 101 n2 --restart", "/tmp/task")
    await_words(lab, "n1", FILE, "lock: migrate")
    lab.must("n2", "inquest", "vm", "stop", "101")
    lab.must("n1", "rm", "/run/hold-before-rename")
    await_words(lab, "n1", "cat /tmp/task", "stopped during its migration")
    expect_stays_off(lab)
    lab.must("n2", "pct", "start", "101")
    settled(lab, 2)
