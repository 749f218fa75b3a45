"""Ceph after the loss of a node: the early election, its OSDs, and the watches of its QEMUs."""

from __future__ import annotations

import re
import signal
import time

import ceph_lab
import ceph_line
import guarding
import hypervisor
import power
import proxmox
from ceph_fencing import blocked, fence_by
from check import await_all, eventually, expect, needs, stays
from guests import await_boot, expect_no_twins, hosts, start_guarded, ticks
from lab_steps.output import await_words, said
from laboratory import Lab, each

LOG = "cat /var/log/inquestd.log"
NOTING_ASKER = '#!/bin/bash\nexec /usr/sbin/ceph.d/inquest-ceph "$@" < <(tee -a /run/questions)\n'


def dead_osds(lab: Lab) -> list[int]:
    infos = ceph_line.command(lab.name, "osd dump")["osd_xinfo"]
    return [one["osd"] for one in infos if one["dead_epoch"]]


def survivors_logs(lab: Lab) -> str:
    return said(lab, "n1", LOG) + said(lab, "n2", LOG)


def await_settled_quorum(lab: Lab) -> None:
    def is_settled() -> bool:
        quorum = ceph_line.command(lab.name, "quorum_status")
        return len(quorum["quorum"]) == 3 and int(quorum["quorum_age"]) > 5

    eventually(is_settled, "all monitors have been in the quorum for a while", 120)


@needs(nodes=3, vms=1, members="ledger", ceph="nodes", bound=420)
def test_an_outage_costs_an_election_and_a_power_cut_the_osds(lab):
    fence_by(lab, "strip+ceph", "strip", "ceph", "self")
    start_guarded(lab, "n3", "vm1")
    await_settled_quorum(lab)
    lab.cut("n3", "lan-*")
    time.sleep(6)
    lab.heal_all()
    await_words(lab, "n1", LOG, "ran elect for n3: mon.n1 has called an election")
    await_words(lab, "n2", LOG, "mon.n2 calls no election")
    await_all(lab, "alive")
    await_settled_quorum(lab)
    eventually(lambda: ticks(lab, "vm1"), "the guest writes on")
    expect(hosts(lab, "vm1") == ["n3"] and not guarding.switched_off(lab.name), "n3 keeps it")
    expect(not blocked(lab) and not dead_osds(lab), "n3 keeps its access and its OSDs")

    lab.kill("n3")
    await_boot(lab, "vm1", 2)
    eventually(lambda: "ran mark-dead" in survivors_logs(lab), "a node has run mark-dead")
    logs = survivors_logs(lab)
    expect(logs.count("ran elect for n3") == 4, f"each node has acted on each loss: {logs}")
    expect(logs.count("marked dead: osd.4, osd.5") == 1, f"one node has marked them: {logs}")
    expect(dead_osds(lab) == ceph_lab.osds("n3"), f"only they are dead: {dead_osds(lab)}")
    expect_no_twins(lab)


@needs(nodes=3, vms=1, members="ledger", ceph="apart", bound=420)
def test_the_watch_of_an_earlier_boot_is_ended(lab: Lab) -> None:
    def logged(key: str) -> list[str]:
        return re.findall(rf" {key}=(\S+)", said(lab, "n3", "cat /var/log/inquest-guardd.log"))

    lasting = {"name": "osd_client_watch_timeout", "value": "3600"}
    ceph_line.command(lab.name, "config set", who="global", **lasting)
    start_guarded(lab, "n3", "vm1", "--nodes", "n3")
    (client,) = eventually(lambda: logged("client"), "the guard knows QEMU's client")
    await_words(lab, "n3", "cat /var/lib/libvirt/inquest/rbd-clients", client)
    hypervisor.send(lab.record(), "n3", "inquest-guardd", signal.SIGKILL)
    eventually(lambda: not power.program_ids(lab.record(), "n3", "inquest-guardd"), "it has ended")
    guarding.start_services(lab.record(), "n3")
    eventually(lambda: len(logged("client")) == 2, "a new guard runs")
    stays(lab, 3, lambda: logged("evicted"), "it spares the client of a living QEMU")

    nodes = ["n1", "n2", "n3"]
    each(nodes, lab.kill)
    for node in nodes:
        lab.start(node)
    await_boot(lab, "vm1", 2, bound=180)
    expect(logged("evicted") == [client], f"it has ended that watch: {logged('evicted')}")
    expect_no_twins(lab)


@needs(nodes=3, vms=1, members="ledger", ceph="apart", proxmox=True, bound=420)
def test_the_routine_check_of_a_container_starts_no_program(lab: Lab) -> None:
    def questions() -> str:
        return " ".join(re.findall('"(watched|images)":', said(lab, "n3", "cat /run/questions")))

    lab.must("n3", "install", "/dev/stdin", "/usr/sbin/inquest-ceph", text=NOTING_ASKER)
    proxmox.make_container(lab.name, "vm1")
    with proxmox.file_of(lab.name, "vm1").open("a") as file:
        file.write("mp0: pool:vm-101-disk-0,mp=/srv\n")
    # It watches the image as the kernel's client would.
    mapping = "sh -c 'sleep 600 | qemu-io -f raw rbd:vms/vm-101-disk-0'"
    power.launch(lab.record(), "n3", mapping, "/tmp/io")
    await_words(lab, "n3", "rbd status vms/vm-101-disk-0", "watcher=")
    start_guarded(lab, "n3", "vm1", "--nodes", "n3")
    eventually(lambda: "watched watched" in questions(), "the reader answers", 120, seen=questions)
    hypervisor.send(lab.record(), "n3", "qemu-io", signal.SIGKILL)
    await_boot(lab, "vm1", 2, bound=180)
