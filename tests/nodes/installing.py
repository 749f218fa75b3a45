"""Installs Inquest on a node and founds a cluster of one, with the commands that users type."""

from __future__ import annotations

from typing import Any

from check import eventually
from debian_node import Node

# The defaults are too short for an emulated processor.
TIMING = {"beat_interval": "1s", "path_limit": "5s", "condemn_after": "15s"}
WATCHDOG_TOML = r'[watchdog]\ndevice = "/dev/watchdog"\ntrusted_because = "only tests run here"\n'


def found(node: Node, timeout: int = 10) -> None:
    """`timeout`: the seconds to which inquestd will set the watchdog."""
    node.must("tar -xf /dev/vdb -C / --no-overwrite-dir && systemctl daemon-reload")
    node.must("inquest init --no-start --cluster nodes --node n1 --address lan=192.0.2.1")
    node.must(f"printf '{WATCHDOG_TOML}' >>/etc/inquest/node.toml")
    node.must("systemctl enable --now inquestd")
    eventually(lambda: node.ask("status")["coordinator"], "n1 is a cluster of one")
    timing = TIMING | {"watchdog": f"{2 * timeout + 1}s"}
    edits = ";".join(f's/^{key} *=.*/{key} = "{value}"/' for key, value in timing.items())
    node.must(f"inquest config show | sed '{edits}' >wanted && inquest config push wanted && sync")


def arm(node: Node) -> None:
    node.must("inquest arm --anyway")


def await_watchdog(node: Node) -> float:
    """Returns the seconds within which the node's committed terms promise a reset."""
    eventually(lambda: node.ask("status")["watchdog"]["open"], "inquestd opens the watchdog")
    terms = eventually(lambda: node.ask("status")["terms"], "the cluster agrees on its terms")
    return float(terms["reset_within_ms"]) / 1000


def await_trouble(node: Node, words: str) -> None:
    def trouble() -> str:
        return str(node.ask("status")["watchdog"]["trouble"])

    eventually(lambda: words in trouble(), f"the status says {words!r}", seen=trouble)


def let_guests_be_unknown(node: Node) -> None:
    """A guard without libvirt cannot rule guests out, so inquestd keeps the watchdog armed."""
    node.must("systemctl start inquest-guardd")
    eventually(lambda: node.ask("status")["guests"] == "unknown", "guests may run")


def doctor(node: Node, name: str) -> Any:
    return {check["name"]: check for check in node.ask("doctor")["checks"]}[name]
