"""Routed paths: a cable between each two nodes, as Proxmox VE recommends for Ceph."""

from __future__ import annotations

from itertools import combinations, permutations

from check import ask, await_all, eventually, expect, needs, path_states
from console import CTRL_C
from lab_steps.health import health, items_of
from lab_steps.setup import NO_BMC, at_terminal
from laboratory import Lab
from plan import number
from wires import ip_batch

NODES = ["n1", "n2", "n3"]
MESH = "mesh-a"


def ip(lab: Lab, node: str, *lines: str) -> None:
    anchor = lab.record().nodes[node].anchor
    assert anchor
    ip_batch(anchor, list(lines))


def lay_cables(lab: Lab) -> None:
    for node, peer in combinations(NODES, 2):
        far = lab.record().nodes[peer].anchor
        assert far
        ip(lab, node, f"link add to-{peer} up type veth peer name to-{node} netns {far.pid}")
        ip(lab, peer, f"link set to-{node} up")


def address(lab: Lab, node: str) -> str:
    return ("2001:db8:ce::" if lab.record().plan.ipv6 else "203.0.113.") + str(number(node))


def found_cluster(lab: Lab) -> None:
    screen = at_terminal(lab, "n1", {"Create": "create", **NO_BMC, "Apply": "2", "Paths": CTRL_C})
    expect(f"[lan-a {MESH}]" in screen, "the wizard recommends the mesh, once")
    expect("routed over to-n2 and to-n3" in screen, "and names its links")

    def placed(node: str) -> list[str]:
        return [*lab.record().plan.placed(node), "--address", f"{MESH}={address(lab, node)}"]

    lab.must("n1", "inquest", "init", "--cluster", "lab", "--node", "n1", *placed("n1"))
    for node in NODES[1:]:
        token = lab.must("n1", "inquest", "invite", node, *placed(node)).out
        lab.must(node, "inquest", "join", "-", text=token)
    await_all(lab, "alive", NODES)
    await_doctor(lab, MESH, "ok: routed by to-n2 to n2", "ok: routed by to-n3 to n3")


def await_doctor(lab: Lab, name: str, *lines: str) -> None:
    def said() -> set[str]:
        checks = ask(lab, "n1", "doctor")["checks"]
        return {f"{one['state']}: {one['what']}" for one in checks if one["name"] == name}

    eventually(lambda: said() == set(lines), f"doctor says of {name}: {lines}", seen=said)


def await_states(lab: Lab, **wanted: str) -> None:
    def seen() -> dict[str, str]:
        return {peer: path_states(lab, "n1", peer)[MESH] for peer in wanted}

    eventually(lambda: seen() == wanted, f"n1 finds {wanted}", seen=seen)


def await_cable(lab: Lab, node: str, ends: str) -> None:
    def item() -> dict[str, str]:
        return items_of(health(lab, node)).get(f"path-down {MESH}", {"what": "", "remedy": ""})

    def is_named() -> bool:
        said = item()
        return (said["what"] == f"the path {MESH} is down between {ends}"
                and said["remedy"].startswith(f"Check the cable between {ends}")
                and "switch" not in said["remedy"])

    eventually(is_named, f"health on {node} names the cable between {ends}", seen=item)


@needs(nodes=3, paths=1, members="nobody")
def test_one_address_on_two_ports(lab: Lab) -> None:
    lay_cables(lab)
    for node, peer in permutations(NODES, 2):
        ip(lab, node, f"address add {address(lab, node)}/24 dev to-{peer}",
           f"route add {address(lab, peer)} dev to-{peer}")
    found_cluster(lab)

    lab.cut_switch("sw-a", silent=True)
    await_doctor(lab, "path lan-a", "warning: 192.0.2.1 on eth0; no heartbeats from n2 and n3")
    await_doctor(lab, f"path {MESH}", "ok: 203.0.113.1, routed")
    lab.heal_switch("sw-a")
    await_doctor(lab, "path lan-a", "ok: 192.0.2.1 on eth0")

    ip(lab, "n2", "link set to-n1 down")
    await_states(lab, n2="silent", n3="fresh")
    await_doctor(lab, MESH, "warning: to-n2: no carrier, on the way to n2",
                 "ok: routed by to-n3 to n3")
    eventually(lambda: "to-n2: no carrier" in lab.run("n1", "inquest", "paths").out,
               "`inquest paths` names the cable")
    eventually(lambda: "to-n1" in lab.run("n2", "inquest", "doctor").out,
               "n2 names its own link, although the route over it is gone")
    for node in NODES:
        await_cable(lab, node, "n1 and n2")
    ip(lab, "n3", "link set to-n1 down")
    await_states(lab, n2="blind", n3="blind")
    for node in NODES[1:]:
        ip(lab, node, "link set to-n1 up", f"route add {address(lab, 'n1')} dev to-n1")
    await_all(lab, "alive", NODES)


@needs(nodes=3, paths=1, members="nobody", ipv6=True)
def test_a_fabric_with_its_address_on_lo(lab: Lab) -> None:
    """The test adds and withdraws the routes, in place of a routing daemon."""

    def route(verb: str, peer: str) -> str:
        return f"route {verb} {address(lab, peer)} via fe80::{number(peer)} dev to-{peer}"

    lay_cables(lab)
    for node in NODES:
        ip(lab, node, f"address add {address(lab, node)} dev lo",
           "route add default via fe80::99 dev eth0")
    for node, peer in permutations(NODES, 2):
        ip(lab, node, f"address add fe80::{number(node)}/64 dev to-{peer} nodad",
           route("add", peer))
    found_cluster(lab)

    ip(lab, "n1", route("del", "n2"))
    await_doctor(lab, MESH, "warning: there is no route to n2", "ok: routed by to-n3 to n3")
    await_doctor(lab, f"lan-a and {MESH}")
    ip(lab, "n1", route("del", "n3"))
    await_doctor(lab, f"path {MESH}", "warning: no peer can be reached (no route)")
    ip(lab, "n1", route("add", "n2"), route("add", "n3"))
    await_doctor(lab, f"path {MESH}", "ok: 2001:db8:ce::1, routed")
    await_all(lab, "alive", NODES)
