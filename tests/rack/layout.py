"""What a rack consists of, by name and number, before anything of it exists.

Pure: no process or file is touched here. Node n<i> has four network cards. eth0 and eth1 are the
legs of its bond: leg-a leads to switch sw-a, leg-b to sw-b. A trunk joins the two switches into one
network. By eth2 it reaches the BMCs of all nodes. eth3 speaks RDMA (RoCE, in software) over a
switch of its own, ibsw. The addresses are from ranges that are reserved for documentation
(RFC 5737).
"""

from __future__ import annotations

from shell import UsageError

NODES_MAX = 8
LEGS = {"leg-a": "eth0", "leg-b": "eth1"}
SWITCHES = {"leg-a": "sw-a", "leg-b": "sw-b"}
IB = "ib"  # the cable for RDMA, and the path over it
IB_CARD = "eth3"
CARDS = {**LEGS, IB: IB_CARD}
CABLES = {**SWITCHES, IB: "ibsw"}  # each cable that can be pulled, and the switch at its end
TRUNK = "trunk"  # the port by which each of the switches reaches the other one
BOND = "bond0"
BMC_CARD = "eth2"
BMC_NETWORK = "198.51.100.0/24"
BMC_ADDRESS = "198.51.100.254"  # of all BMCs; each has a port of its own
SHARED_DISK = "/dev/vdb"  # every machine has it, and all write to the same one
WATCHDOG = "/dev/watchdog0"
BOND_PATH = "lan"
# Beside other work an emulated machine stands still for a second now and then, so it beats
# more slowly than after `inquest init`. condemn_after is shorter, because the tests wait for it.
TIMING = {"beat_interval": "500ms", "path_limit": "3s", "condemn_after": "6s"}
KEY = "5a" * 32

Port = tuple[str, str]  # (switch, what is plugged in there: a node, or the trunk)


def node_names(nodes: int) -> list[str]:
    if not 1 <= nodes <= NODES_MAX:
        raise UsageError(f"{nodes} nodes: a rack has 1 to {NODES_MAX}")
    return [f"n{i}" for i in range(1, nodes + 1)]


def number(node: str) -> int:
    """n3 -> 3"""
    return int(node.removeprefix("n"))


def check_leg(leg: str) -> str:
    if leg not in CABLES:
        raise UsageError(f"no leg {leg}: each node has {' and '.join(CABLES)}")
    return leg


def check_switch(switch: str) -> str:
    if switch not in CABLES.values():
        raise UsageError(f"no switch {switch}: a rack has {' and '.join(CABLES.values())}")
    return switch


def crossed(leg: str) -> str:
    """The leg whose place this one takes when a node's two legs are swapped."""
    return {"leg-a": "leg-b", "leg-b": "leg-a"}.get(leg, leg)


def address(node: str) -> str:
    return f"192.0.2.{number(node)}"


def ib_address(node: str) -> str:
    return f"203.0.113.{number(node)}"


def mac(node: str, leg: str) -> str:
    """Locally administered."""
    return f"02:1b:00:00:{list(CABLES).index(leg):02x}:{number(node):02x}"


# -- the sockets that stand for cables, in the folder of the rack


def socket_of_port(switch: str, node: str) -> str:
    return f"{switch}.{node}"


def socket_of_card(node: str, leg: str) -> str:
    return f"{node}.{leg}"


# -- inside a node


def network_commands(node: str) -> str:
    """For `ip -batch`: the bond and its legs, as an administrator would set them up."""
    lines = ["link set lo up", f"link add {BOND} type bond mode active-backup miimon 100"]
    lines += [f"link set {card} master {BOND}" for card in LEGS.values()]
    lines += [f"link set {BOND} up", f"address add {address(node)}/24 dev {BOND}"]
    lines += [f"link set {IB_CARD} up", f"address add {ib_address(node)}/24 dev {IB_CARD}"]
    lines += [f"link set {BMC_CARD} up"]
    lines += [f"address add 198.51.100.{number(node)}/24 dev {BMC_CARD}"]
    return "\n".join(lines) + "\n"


def configuration(node: str, nodes: list[str]) -> dict[str, str]:
    """The files of a node's /etc/inquest."""
    return {
        "node.toml": f'node = "{node}"\n',
        "cluster.toml": cluster_toml(nodes),
        "keys/cluster.keys": f"# a key for a rack, known to everybody\n1 {KEY}\n",
    }


def cluster_toml(nodes: list[str]) -> str:
    """A path over the bond, and one on each of its legs (docs/reference/paths.md)."""
    timing = "".join(f'{key} = "{value}"\n' for key, value in TIMING.items())
    parts = [
        f'cluster = "rack"\n\n[timing]\n{timing}',
        f'[[path]]\nname = "{BOND_PATH}"\nkind = "udp"\nfate = "switches"\n',
    ]
    for leg, switch in SWITCHES.items():
        parts.append(f'[[path]]\nname = "{leg}"\nkind = "l2"\nfate = "{switch}"\n')
    for node in nodes:
        legs = "".join(f'  {leg} = "dev:{card}"\n' for leg, card in LEGS.items())
        parts.append(
            f'[[node]]\nname = "{node}"\nid = {number(node)}\n'
            f'  [node.address]\n  {BOND_PATH} = "{address(node)}"\n{legs}'
        )
    return "\n".join(parts)
