"""Clusters with a ledger on a rack: founded with inquest's own commands, armed, each node with its
watchdog and, where a test wants it, with its BMC as its fence device."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from pathlib import Path as FilePath

import bmcs
import daemons
from check import await_all, eventually, status
from laboratory import each
from layout import BOND_PATH, CABLES, IB, LEGS, TIMING, WATCHDOG, address, ib_address
from machine import Machine
from rack import Rack
from state import FOLDER

# A busy machine must not be reset for its haste: the device is set to 12 s. The lease is a third
# of the one that `inquest setup` writes, because tests wait for its end.
ARMED_TIMING = TIMING | {"lease": "10s", "watchdog": "25s"}
# A busy emulated processor needs 10 s to end inquestd, and 10 s to start it. The device is set to
# 27 s.
RESTART_TIMING = TIMING | {
    "condemn_after": "25s",
    "lease": "30s",
    "restart_grace": "25s",
    "watchdog": "55s",
}
# The heartbeats are those that `inquest setup` writes on physical machines.
HARDWARE_TIMING = RESTART_TIMING | {"beat_interval": "100ms", "path_limit": "400ms"}
# What `inquest setup` proposes on virtual machines, as these are.
SETUP_TIMING = {
    "beat_interval": "1s",
    "path_limit": "5s",
    "condemn_after": "30s",
    "lease": "60s",
    "watchdog": "41s",
}
WATCHDOG_TOML = f"""
[watchdog]
device = "{WATCHDOG}"
trusted_because = "nothing but tests runs here"
"""
SECRETS = "bmc"
GUARD = (
    "from guard_line import *; guard = Guard('/run/inquest/guard.sock', '{}'); "
    "guard.domains['web'] = Domain('<domain/>', running=True); guard.join()"
)

Paths = dict[str, str]  # a node's NAME=ADDRESS on each path, and what that path depends on


def over_bond(node: str) -> Paths:
    legs = {f"{leg}=dev:{card}": CABLES[leg] for leg, card in LEGS.items()}
    return {f"{BOND_PATH}={address(node)}": "switches"} | legs


def over_bond_and_ib(node: str) -> Paths:
    return over_bond(node) | {f"{IB}=rdma:{ib_address(node)}": CABLES[IB]}


def begin(rack: Rack) -> None:
    """An armed cluster of all nodes; whoever has no lease resets itself."""
    found(rack, ports={})


def begin_for_restarts(rack: Rack) -> None:
    """The same, with limits that a restart of inquestd can meet."""
    found(rack, ports={}, timing=RESTART_TIMING)


def begin_with_ib(rack: Rack) -> None:
    """The same, with a path over RDMA beside the bond."""
    found(rack, ports={}, paths=over_bond_and_ib)


def begin_with_bmcs(rack: Rack, timing: dict[str, str] = ARMED_TIMING, node_toml: str = "") -> None:
    """The same, and n3 owns a VM, so its BMC switches it off when it is lost."""
    daemons.make_bare(rack)
    # An emulated processor needs longer for an agent's first run than `config push` waits.
    nodes = rack.state().node_names()
    rack.must(nodes[0], "fence_ipmilan", "-o", "metadata", timeout=180)
    # Only n3 has one, because each probe takes such a processor many seconds.
    found(rack, {"n3": rack.state().bmcs["n3"].port}, timing=timing, node_toml=node_toml)
    own_vm(rack, "n3")


def found(
    rack: Rack,
    ports: dict[str, int],
    paths: Callable[[str], Paths] = over_bond,
    timing: dict[str, str] = ARMED_TIMING,
    node_toml: str = "",
) -> None:
    """`ports`: of the BMCs that switch lost nodes off. `node_toml` is added on each node."""
    nodes = rack.state().node_names()
    daemons.make_bare(rack)
    first, *others = nodes
    named = [first, *fated(paths(first))]
    rack.must(first, *"inquest init --no-start --cluster rack --node".split(), *named)
    # A test that needs a remedy turns it on.
    rack.must(first, "sed", "-i", "/^.recovery.$/,/^$/d", "/etc/inquest/cluster.toml")
    begin_node(rack, first, node_toml)
    eventually(lambda: status(rack, first)["coordinator"], f"{first} is a cluster of one")
    # The limits come first, so that a busy machine finds no peer lost.
    agree_on(rack, first, lambda shown: with_timing(shown, timing))
    tokens = {
        node: rack.must(first, "inquest", "invite", node, *placed(paths(node))).out
        for node in others
    }

    def join(node: str) -> None:
        rack.must(node, "inquest", "join", "-", "--no-start", text=tokens[node])
        begin_node(rack, node, node_toml)

    each(others, join)
    await_all(rack, "alive", nodes)
    agree_on(rack, first, lambda shown: with_levels(shown, ports))
    rack.must(first, "inquest", "arm", "--anyway")
    for node in nodes:
        eventually(lambda n=node: is_ready(rack, n), f"{node} is armed, with lease and watchdog")


def begin_node(rack: Rack, node: str, node_toml: str = "") -> None:
    """The node has its files; what is this machine's own is added before anything starts."""
    secret = f"umask 077; mkdir -p /etc/inquest/fence; echo password={bmcs.PASSWORD}"
    rack.must(node, "sh", "-ec", "cat >>/etc/inquest/node.toml", text=WATCHDOG_TOML + node_toml)
    rack.must(node, "sh", "-ec", f"{secret} >/etc/inquest/fence/{SECRETS}; sync")
    daemons.start(rack, node)


def is_ready(rack: Rack, node: str) -> bool:
    told = status(rack, node)
    return told["armed"] and told["watchdog"]["open"] and told["lease_remaining_ms"] > 0


def placed(paths: Paths) -> list[str]:
    """As `inquest invite` takes them."""
    return [part for place in paths for part in ("--address", place)]


def fated(paths: Paths) -> list[str]:
    """The same with what each path depends on, for the founding."""
    return [part for place, fate in paths.items() for part in ("--address", f"{place}@{fate}")]


# -- what is agreed on


def with_timing(shown: str, timing: dict[str, str]) -> str:
    lines = []
    for line in shown.splitlines():
        key = line.partition("=")[0].strip()
        lines.append(f'{key} = "{timing[key]}"' if key in timing else line)
    return "\n".join(lines) + "\n"


def with_levels(shown: str, ports: dict[str, int]) -> str:
    """Each node is switched off by its BMC, where it has one among these ports; else by itself.
    `inquest setup` puts `self` behind a BMC; here it would hide a BMC that fails."""
    text, *members = shown.split("\n[[node]]\n")
    for node, port in ports.items():
        text += device_toml(node, bmcs.options(port))
    for member in members:
        node = member.split('"')[1]
        level = f"bmc-{node}" if node in ports else "self"
        text += f'\n[[node]]\n{member.rstrip()}\n  [node.fence]\n  levels = ["{level}"]\n'
    return text


def device_toml(node: str, options: dict[str, str]) -> str:
    """With twice the default timeout: the agent runs on an emulated processor."""
    lines = "".join(f'  {key} = "{value}"\n' for key, value in options.items())
    return (
        f'\n[[fence.device]]\nname = "bmc-{node}"\nagent = "fence_ipmilan"\n'
        f'secrets = "{SECRETS}"\ntimeout = "2m"\n  [fence.device.options]\n{lines}'
    )


def agree_on(rack: Rack, node: str, change: Callable[[str], str]) -> None:
    """Pushes what is agreed on, with this change."""
    wanted = change(rack.must(node, "inquest", "config", "show").out)
    rack.must(node, "sh", "-ec", "cat >/tmp/wanted.toml", text=wanted)
    rack.must(node, "inquest", "config", "push", "/tmp/wanted.toml")


# -- guests


def guests_run(rack: Rack, node: str) -> None:
    """inquestd is told so by a guard without a hypervisor."""
    source = FilePath(__file__).resolve().parents[1] / "netns" / "guard_line.py"
    shutil.copy(source, Machine(FOLDER, node).share)
    command = (
        f"cd /share; setsid python3 -c \"{GUARD.format('some')}\" </dev/null >guard.log 2>&1 &"
    )
    rack.must(node, "sh", "-ec", command)
    # Python starts slowly on an emulated processor that also runs the probes of the BMCs.
    eventually(
        lambda: status(rack, node)["guests"] == "some", f"{node} learns of its guests", bound=240
    )


def own_vm(rack: Rack, node: str) -> None:
    """Only a node with VMs is fenced or reset."""
    guests_run(rack, node)
    eventually(lambda: status(rack, node)["terms"], f"{node} may run VMs")
    rack.must(node, "inquest", "vm", "guard", "web")
