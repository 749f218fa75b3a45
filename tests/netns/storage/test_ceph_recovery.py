"""Ceph in the nodes: the early election, and the OSDs of a node that is off."""

from __future__ import annotations

import time

import ceph_lab
import ceph_line
import guarding
from ceph_fencing import blocked, fence_by
from check import await_all, eventually, expect, needs
from guests import await_boot, expect_no_twins, hosts, start_guarded, ticks
from lab_steps.output import await_words, said
from laboratory import Lab

LOG = "cat /var/log/inquestd.log"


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
