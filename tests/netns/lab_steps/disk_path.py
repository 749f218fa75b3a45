"""What the nodes hear over the shared disk."""

from __future__ import annotations

from check import eventually, path_states, status
from lab_steps.leases import ALL
from laboratory import Lab
from plan import DISK_PATH


def on_disk(lab: Lab, node: str, peer: str) -> str:
    return path_states(lab, node, peer)[DISK_PATH]


def await_disk(lab: Lab, state: str, *pairs: tuple[str, str]) -> None:
    for node, peer in pairs:
        eventually(
            lambda: on_disk(lab, node, peer) == state,
            f"{node} finds {peer} {state} on the disk",
            seen=lambda: on_disk(lab, node, peer),
        )


def everybody_on(lab: Lab) -> None:
    await_disk(lab, "fresh", *((a, b) for a in ALL for b in ALL if a != b))


def condemnations(lab: Lab, node: str) -> list[dict]:
    return [peer for peer in status(lab, node)["peers"] if peer["condemned"]]
