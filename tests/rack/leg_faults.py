"""Each way in which one leg can fail and stay so, and what `inquest health` says of it."""

from __future__ import annotations

import json
from collections.abc import Callable

from check import eventually, verdicts
from layout import BOND
from rack import Rack

#: Each takes the rack, a node and its leg. `Rack.heal` ends it.
FAULTS: dict[str, Callable[[Rack, str, str], None]] = {
    "no carrier": Rack.unplug,
    "deaf": Rack.deafen,
    "sends nothing": lambda rack, node, leg: rack.roughen(node, leg, 100, ways=("out",)),
    "receives nothing": lambda rack, node, leg: rack.roughen(node, leg, 100, ways=("in",)),
    "held queue": Rack.stick,
    "full queue": lambda rack, node, leg: rack.stick(node, leg, "full"),
    "small MTU": Rack.narrow,
}
PROOF_SECONDS = 12  # a spare leg must have worked for 10 s


def active_card(rack: Rack, node: str) -> str:
    return rack.must(node, "cat", f"/sys/class/net/{BOND}/bonding/active_slave").out.strip()


def await_all_paths(rack: Rack) -> None:
    """Asks only once a second, since each question costs an emulated machine much time."""

    def said() -> set[str]:
        return {one for node in rack.state().node_names() for one in verdicts(rack, node).values()}

    eventually(lambda: said() == {"alive"}, "all paths work", 120, said, pause=1)


def health_items(rack: Rack, node: str) -> list[dict]:
    return json.loads(rack.run(node, "inquest", "health", "--json").out)["findings"]


def await_item(rack: Rack, node: str, code: str, words: str, bound: float = 120) -> None:
    """Waits until `health` on the node has an item with this code that says these words."""

    def is_named() -> bool:
        items = [one for one in health_items(rack, node) if one["code"] == code]
        return any(words in f"{one['what']} {one['cause']} {one['remedy']}" for one in items)

    why = f"health on {node} has {code}: {words}"
    eventually(is_named, why, bound, lambda: health_items(rack, node), pause=2)
