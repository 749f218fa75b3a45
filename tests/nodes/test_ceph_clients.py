"""Inquest's Ceph clients under the units' sandbox, with the machine's own release of Ceph.

The machine takes the place of n3 in a lab, which has the Ceph and the two other nodes.
"""

from __future__ import annotations

import os

import ceph_fencing
import ceph_lab
import installing
import wires
from ceph_fencing import addresses, blocked
from check import ask, eventually, expect
from debian_node import PATIENCE, Node
from guests import expect_no_twins, start_guarded
from laboratory import Lab
from plan import Plan
from shell import run
from ticker import last_tick

PEERS = ["n1", "n2"]


def replace_n3(lab: Lab, node: Node) -> None:
    lab.kill("n3")
    plan, board = lab.record().plan, lab.record().switchboard
    assert board
    for path in plan.path_list():
        cable, card = f"room-{path.letter}", node.cards[path.name]
        far_end = f"peer name {cable} netns {board.pid}"
        run(f"ip link add {cable} up master {path.name} type veth {far_end}".split())
        wires.ip_batch(board, [f"link set {cable} master sw-{path.letter} up"])
        card.address = plan.address("n3", path)
        node.must(f"ip link set {card.name} address {plan.mac('n3', path)}")
    installing.plug_in(node)


def install(lab: Lab, node: Node) -> None:
    installing.load_watchdog(node)
    node.write("secret.xml", ceph_lab.SECRET_XML)
    node.write("key", ceph_lab.key_of(lab.name, "client.libvirt"))
    node.must(f"virsh 'secret-define secret.xml; secret-set-value {ceph_lab.SECRET} --file key'")
    node.must("dpkg -i /media/now/inquest{,-guardd}_*.deb")


def join(lab: Lab, node: Node) -> None:
    lab.make_cluster(PEERS)
    lab.slow_down()
    invitation = lab.must("n1", "inquest", "invite", "n3", *lab.record().plan.placed("n3"))
    node.write("token", invitation.out)
    node.must("inquest join --no-start token")
    installing.start(node)
    node.must("inquest join token --timeout 5m")
    lab.guard_cluster(PEERS)


def fence_by_ceph(lab: Lab, node: Node) -> None:
    """n1 may not run the agent, so only the machine can fence n2."""
    key = ceph_fencing.make_key(lab)
    store = f"echo key={key} | install -D -m 600 /dev/stdin /etc/inquest/fence/ceph"
    node.must(store)
    for peer in PEERS:
        lab.must(peer, "sh", "-c", store)
    wanted = ceph_fencing.wanted(lab, ["ceph"])
    wanted = wanted.replace('timeout = "30s"', 'timeout = "10m"\nrun_by = ["n2", "n3"]')
    # An emulated machine may need longer to load librados than the agent waits by default.
    wanted = wanted.replace("{mon_host", "{timeout = 300, mon_host")
    expect("run_by" in wanted, "the device is limited to two nodes")
    lab.write("n1", "wanted.toml", wanted)
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")

    def are_ready() -> bool:
        return all(room["ready"] for room in ask(lab, "n1", "capacity")["rooms"])

    eventually(are_ready, "all nodes take VMs", 2 * PATIENCE, pause=2)


def fail_over(lab: Lab, node: Node) -> None:
    # The newest machine type that the QEMU of both releases has.
    lab.must("n2", "sed", "-i", "s/'pc'/'pc-i440fx-7.2'/", "/etc/libvirt/vm1.xml")
    start_guarded(lab, "n2", "vm1", "--nodes", "n2,n3")
    lab.kill("n2")

    def has_restarted() -> bool:
        tick = last_tick(lab.name, "vm1")
        return tick is not None and tick.boot == 2

    eventually(has_restarted, "the guest writes to its image again", 3 * PATIENCE, pause=1)
    node.must("virsh domstate vm1 | grep running")
    expect(set(blocked(lab)) == set(addresses(lab, "n2")), f"n2 is blocked: {blocked(lab)}")
    expect_no_twins(lab)
    # The sandbox was on: the agent's parent has a read-only root.
    node.must("findmnt --task $(pgrep -ox inquest-fenced) --options ro /")


def test_it_fences_a_peer_and_takes_its_vm(node: Node) -> None:
    lab = Lab(f"ceph{os.getpid()}")
    lab.up(Plan(nodes=3, vms=1, members="nobody", ceph="apart"))
    try:
        for step in (replace_n3, install, join, fence_by_ceph, fail_over):
            step(lab, node)
    finally:
        lab.down()
