"""Makes a bond, and waits for what the nodes say of its legs."""

from __future__ import annotations

from check import ask, eventually, path_states
from layout import BOND, LEGS, address
from rack import Rack

PAIR = ["n1", "n2"]


def bond_commands(node: str, how: str) -> str:
    lines = [f"link del {BOND}", f"link add {BOND} type bond {how} miimon 100"]
    lines += [
        line
        for card in LEGS.values()
        for line in (f"link set {card} down", f"link set {card} master {BOND}")
    ]
    lines += [f"link set {BOND} up", f"address add {address(node)}/24 dev {BOND}"]
    return "\n".join(lines) + "\n"


def await_log(rack: Rack, node: str, words: str) -> None:
    eventually(lambda: words in rack.log(node), f"{node} logs: {words}")


def await_state(rack: Rack, node: str, peer: str, path: str, state: str) -> None:
    eventually(
        lambda: path_states(rack, node, peer)[path] == state,
        f"{node} finds {peer} {state} on {path}",
        seen=lambda: path_states(rack, node, peer),
    )


def local_reason(rack: Rack, node: str, path: str) -> str:
    """Why the node's own end of a path is broken, as `inquest paths` says it."""
    paths = {told["name"]: told for told in ask(rack, node, "paths")["paths"]}
    return paths[path]["local"]["reason"]
