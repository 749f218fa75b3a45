"""Two nodes under a real corosync. A third machine is their QDevice and their witness, and has
Ceph's third monitor and OSDs."""

from __future__ import annotations

import re
import signal
import time

import ceph_fencing
import ceph_lab
import corosync_lab
import hypervisor
from check import ask, await_all, eventually, expect, needs
from guests import await_boot, expect_no_twins, hosts, start_guarded, ticks
from lab_steps.health import health, items_of
from lab_steps.output import await_words
from lab_steps.proxmox import expect_no_failure
from laboratory import Lab

HOSTS, WITNESS = ["n1", "n2"], "n3"
LOG = "cat /var/log/inquestd.log"
PATIENCE = 180


def found(lab: Lab) -> None:
    """As after `inquest setup`, the witness has no key of Ceph and does not run that device."""
    corosync_lab.add_qdevice(lab, HOSTS, WITNESS)
    corosync_lab.await_votes(lab, "n1", 3)
    lab.make_cluster(HOSTS)
    placed = lab.record().plan.placed(WITNESS)
    token = lab.must("n1", "inquest", "invite", WITNESS, "--role", "witness", *placed).out
    lab.must(WITNESS, "inquest", "join", "-", text=token)
    lab.guard_cluster([*HOSTS, WITNESS])
    ceph_fencing.fence_by(lab, "strip+ceph", "strip", "ceph", run_by=HOSTS)


def forecast(lab: Lab) -> str:
    return str(ask(lab, "n1", "capacity")["forecast"])


def lose_the_qdevice(lab: Lab) -> None:
    def is_reported() -> bool:
        return "qdevice-no-vote n1" in items_of(health(lab, "n1"))

    expect(not is_reported() and "no quorum" not in forecast(lab), "the QDevice votes")
    hypervisor.send(lab.record(), WITNESS, "corosync-qnetd", signal.SIGKILL)
    eventually(is_reported, "health names the QDevice", PATIENCE)
    eventually(lambda: "corosync has no quorum without it" in forecast(lab), "no VM would start")
    corosync_lab.start_qnetd(lab, WITNESS)
    eventually(lambda: not is_reported() and "no quorum" not in forecast(lab), "it ends", PATIENCE)


def monitor_of_the_witness(lab: Lab) -> str:
    """A host whose monitor serves an OSD of the witness. An OSD picks its monitor at random."""
    monitors = ceph_lab.monitors(lab.record().plan)

    def chosen() -> str:
        lines = lab.must(WITNESS, "ss", "-Htnp", "state", "established").out
        for host in HOSTS:
            if re.search(rf" {monitors[host]}:3300 .*ceph-osd", lines):
                return host
        lab.must(WITNESS, "ss", "--kill", "-t", f"dst {monitors[WITNESS]}:3300")
        return ""

    return str(eventually(chosen, "an OSD of the witness uses a host's monitor", pause=2))


@needs(nodes=3, vms=1, proxmox=True, members="nobody", ceph="nodes", bound=900)
def test_two_nodes_fail_over_with_a_qdevice(lab: Lab) -> None:
    found(lab)
    lose_the_qdevice(lab)
    lost = monitor_of_the_witness(lab)
    (survivor,) = set(HOSTS) - {lost}
    start_guarded(lab, lost, "vm1")
    print(lab.run(survivor, "inquest", "capacity").out)

    since = lab.kill(lost)
    await_boot(lab, "vm1", 2, PATIENCE)
    took = time.time() - since
    synced = corosync_lab.times_of(lab, survivor, "Completed service synchronization", since)
    print(f"corosync goes on after {synced[0] - since:.1f} s, the guest after {took:.1f} s")
    expect(hosts(lab, "vm1") == [survivor], "the other host runs it")
    corosync_lab.await_votes(lab, survivor, 2)
    await_words(lab, WITNESS, LOG, f"ran elect for {lost}: mon.{WITNESS}")
    expect(re.search("monitor closed: [1-9]", lab.log(WITNESS)), "its OSD changes monitors at once")

    lab.start(lost)
    corosync_lab.start_with_qdevice(lab, lost)
    corosync_lab.await_votes(lab, survivor, 3)
    await_all(lab, "alive", bound=PATIENCE)
    ceph_fencing.await_ready(lab)
    eventually(lambda: ticks(lab, "vm1"), "the guest writes on")
    await_boot(lab, "vm1", 2)
    expect_no_failure(lab)
    expect_no_twins(lab)
