"""What the nodes hear over the shared disk."""

from __future__ import annotations

from check import eventually, path_states, status
from laboratory import Lab
from plan import DISK_PATH
from steps.leases import ALL


def on_disk(lab: Lab, node: str, peer: str) -> str:
    return path_states(lab, node, peer)[DISK_PATH]


def await_disk(lab: Lab, state: str, *pairs: tuple[str, str]) -> None:
    for node, peer in pairs:
        eventually(
            lambda n=node, p=peer: on_disk(lab, n, p) == state,
            f"{node} finds {peer} {state} on the disk",
            seen=lambda n=node, p=peer: on_disk(lab, n, p),
        )


def everybody_on(lab: Lab) -> None:
    await_disk(lab, "fresh", *((a, b) for a in ALL for b in ALL if a != b))


def condemnations(lab: Lab, node: str) -> list[dict]:
    return [peer for peer in status(lab, node)["peers"] if peer["condemned"]]
