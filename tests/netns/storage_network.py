"""A lab whose storage hangs on lan-a alone: its detours as the kernels see them, and their cost."""

from __future__ import annotations

import itertools
import json

import ceph_line
import wires
from check import eventually
from laboratory import Lab
from service_lab import set_recovery, switch
from shell import run

#: What `inquest setup` proposes, without the detours and with a shorter storage_timeout.
RECOVERY = """on_storage_loss = "recover"
storage_timeout = "20s"
on_network_loss = "recover"
power_on = true"""
DETOURS = 'detour_over = ["lan-a", "lan-b"]'
#: A detour outlasts its fault by 30 s.
RETURN_BOUND = 120.0


def in_network_of(lab: Lab, node: str) -> list[str]:
    """The prefix of a command. It also works while the node is off."""
    anchor = lab.record().nodes[node].anchor
    assert anchor
    return wires.inside(anchor)


def set_sysctl(lab: Lab, name: str, value: str) -> None:
    for entry in lab.record().nodes.values():
        assert entry.anchor
        wires.set_sysctls(entry.anchor, {name: value})


def filter_as_proxmox(lab: Lab) -> None:
    set_sysctl(lab, "net/ipv4/conf/all/rp_filter", "2")


def set_up(lab: Lab, has_detours: bool = True) -> None:
    filter_as_proxmox(lab)
    set_recovery(lab, f"{RECOVERY}\n{DETOURS}" if has_detours else RECOVERY)


def detours(lab: Lab) -> set[tuple[str, str, str]]:
    """Each node, peer and path whose packets leave by the card of another path."""
    plan, found = lab.record().plan, set()
    for node, peer in itertools.permutations(plan.node_names(), 2):
        for path in plan.path_list():
            asked = ["ip", "-json", "route", "get", plan.address(peer, path)]
            if json.loads(run([*in_network_of(lab, node), *asked]))[0]["dev"] != path.interface:
                found.add((node, peer, path.name))
    return found


def await_detours(lab: Lab, path: str) -> None:
    """Between all nodes, and for no other path."""
    pairs = itertools.permutations(lab.record().plan.node_names(), 2)
    wanted = {(node, peer, path) for node, peer in pairs}
    eventually(lambda: detours(lab) == wanted, f"all go round {path}", seen=lambda: detours(lab))


def await_return(lab: Lab) -> None:
    eventually(
        lambda: not detours(lab), "the detours end", RETURN_BOUND, lambda: detours(lab), pause=1
    )


def ceph_epoch(lab: Lab) -> int:
    return int(ceph_line.command(lab.name, "osd dump")["epoch"])


def osds_marked_down(lab: Lab, epoch: int) -> list[int]:
    """Since that epoch, even if they are up again. It needs the switch of lan-a."""
    osds = ceph_line.command(lab.name, "osd dump")["osds"]
    return [osd["osd"] for osd in osds if osd["down_at"] > epoch]


def slow_down(lab: Lab, path: str, megabits: int) -> None:
    """Each card gets pfifo_fast with 1,000 packets, as on Proxmox VE 8. The switch's ports drop
    what exceeds their buffer, whatever its priority."""
    plan = lab.record().plan
    (one,) = plan.match_paths(path)
    tbf = f"root handle 1: tbf rate {megabits}mbit burst 16kb limit 512kb"
    for node in plan.node_names():
        on_card = [*in_network_of(lab, node), "tc", "qdisc", "add", "dev", one.interface]
        run([*on_card, *tbf.split()])
        run([*on_card, "parent", "1:1", "pfifo_fast"])
        on_port = [*wires.inside(switch(lab)), "tc", "qdisc", "add", "dev", plan.port(node, one)]
        run([*on_port, *tbf.split()])
    # Reno fills queues as Proxmox's CUBIC does, and every namespace may choose it.
    set_sysctl(lab, "net/ipv4/tcp_congestion_control", "reno")


def bytes_sent(lab: Lab, node: str, path: str) -> int:
    card = lab.record().plan.match_paths(path)[0].interface
    asked = ["ip", "-json", "-statistics", "link", "show", card]
    (link,) = json.loads(run([*in_network_of(lab, node), *asked]))
    return int(link["stats64"]["tx"]["bytes"])
