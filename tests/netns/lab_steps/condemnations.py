"""Arms a cluster, cuts a node off, and waits for what the others agree on."""

from __future__ import annotations

from check import await_all, events, eventually, status
from laboratory import Lab

MEMBERS = {"nodes": 3, "members": "ledger"}


def condemned(lab: Lab, observer: str, node: str) -> dict | None:
    for peer in status(lab, observer)["peers"]:
        if peer["name"] == node:
            return peer["condemned"]
    return None


def await_condemned(lab: Lab, node: str, *observers: str) -> None:
    for observer in observers:
        eventually(lambda: condemned(lab, observer, node), f"{observer} has {node} condemned")


def await_acquitted(lab: Lab, node: str, *observers: str) -> None:
    for observer in observers:
        eventually(
            lambda: condemned(lab, observer, node) is None,
            f"{observer} has {node} condemned no more",
        )


def agreed(lab: Lab, node: str) -> list[str]:
    """The sentences of the ledger that this node has told."""
    return [event["reason"] for event in events(lab, node) if event["event"] == "agreed"]


def cut_off(lab: Lab, node: str) -> None:
    for path in ("lan-a", "lan-b"):
        lab.cut(node, path)


def arm(lab: Lab) -> None:
    await_all(lab, "alive")
    lab.must("n1", "inquest", "arm")
    # A boot that has just begun has condemn_after to be heard in.
    eventually(
        lambda: sum("began incarnation" in said for said in agreed(lab, "n1")) >= 3,
        "all have told of their boot",
    )
