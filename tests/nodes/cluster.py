"""An armed cluster of three Debian machines, with BMCs, live migration over TLS, and two guests."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator
from dataclasses import dataclass

import installing
from check import Failed
from debian_node import PATIENCE, Node
from server_room import GUESTS, NodeBmc, on_all
from shell import LabError

CERTIFICATES = (
    "install -D /media/ca.pem /etc/pki/CA/cacert.pem && for side in server client; do "
    "install -D /media/node.pem /etc/pki/libvirt/${side}cert.pem; "
    "install -D /media/node.key /etc/pki/libvirt/private/${side}key.pem; done"
)


@dataclass
class Cluster:
    nodes: list[Node]
    bmcs: list[NodeBmc]

    def running(self) -> list[Node]:
        return [node for node in self.nodes if node.has_power()]

    def named(self, name: str) -> Node:
        return next(node for node in self.nodes if node.name == name)

    def other_than(self, node: Node) -> Node:
        return next(other for other in self.running() if other is not node)

    def owners(self, asked: Node | None = None) -> dict[str, str]:
        vms = (asked or self.running()[0]).ask("vm list")["vms"]
        return {vm["name"]: vm["owner"] for vm in sorted(vms, key=lambda vm: vm["name"])}

    def owner(self, guest: str) -> Node:
        return self.named(self.owners()[guest])

    def move(self, guest: str, node: Node) -> str:
        return node.must(f"inquest vm move {guest} {node.name} --timeout 5m")

    def complaint(self, node: Node) -> str:
        """Empty where this node finds every running node alive, and every guest running."""
        try:
            status = node.ask("status")
        except LabError as failure:
            return str(failure)
        peers = [peer for peer in status["peers"] if self.named(peer["name"]).has_power()]
        wrong = [f"{p['name']} {p['verdict']}" for p in peers if p["verdict"] != "alive"]
        wrong += [f"{p['name']} condemned" for p in peers if p["condemned"]]
        wrong += [f"{vm}" for vm in status["vms"] if vm["state"] != "running"]
        wrong += [f"no {part}" for part in ("coordinator", "terms") if not status[part]]
        wrong += [] if status["watchdog"]["fed"] else ["no watchdog"]
        wrong += ["guests unknown"] if status["guests"] == "unknown" else []
        return ", ".join(wrong)

    def settle(self) -> None:
        deadline = time.monotonic() + PATIENCE
        for node in self.running():
            while complaint := self.complaint(node):
                if time.monotonic() > deadline:
                    raise Failed(f"the cluster does not settle: {node.name} says: {complaint}")
                time.sleep(2)


def prepare(node: Node) -> None:
    """A libvirt host without Inquest."""
    installing.plug_in(node)
    installing.load_watchdog(node)


def install_own_certificates(node: Node) -> None:
    """For clusters that are made without the wizard."""
    node.must(CERTIFICATES)
    node.must("systemctl stop libvirtd && systemctl enable --now libvirtd-tls.socket")


def add_fence_devices(cluster: Cluster) -> None:
    first = cluster.nodes[0]
    text, *members = first.must("inquest config show").split("\n[[node]]\n")
    for bmc in cluster.bmcs:
        secret = "install -D -m 600 /dev/stdin /etc/inquest/fence/bmc"
        bmc.node.must(f"echo password={bmc.password} | {secret}")
        text += f'\n[[fence.device]]\nname = "bmc-{bmc.node.name}"\nagent = "fence_ipmilan"\n'
        text += 'secrets = "bmc"\n[fence.device.options]\n'
        text += "".join(f'{key} = "{value}"\n' for key, value in bmc.options().items())
    for node, member in zip(cluster.nodes, members):
        text += f'\n[[node]]\n{member}\n[node.fence]\nlevels = ["bmc-{node.name}", "self"]\n'
    first.write("wanted", text)
    first.must("inquest config push wanted --timeout 2m")


@contextlib.contextmanager
def founded(nodes: list[Node], install: str = "dpkg -i /media/now/*.deb") -> Iterator[Cluster]:
    first, *others = nodes
    on_all(nodes, prepare)
    on_all(nodes, install_own_certificates)
    on_all(nodes, lambda node: node.must(install))
    installing.initialise(first, timeout=20)
    for node in others:
        first.must(f"inquest invite {node.name} {installing.addresses(node)} >token")
        node.write("token", first.must("cat token"))
        node.must("inquest join --no-start token")
    on_all(others, installing.start)
    on_all(others, lambda node: node.must("inquest join token --timeout 3m"))
    with contextlib.ExitStack() as stack:
        cluster = Cluster(nodes, [NodeBmc(node) for node in nodes])
        for bmc in cluster.bmcs:
            stack.enter_context(bmc)
        add_fence_devices(cluster)
        installing.arm(first)
        cluster.settle()
        on_all(nodes[:2], lambda node: installing.guard(node, GUESTS[node.number - 1]))
        cluster.settle()
        yield cluster
