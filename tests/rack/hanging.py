"""A host hangs while its RDMA card answers, until its watchdog resets it.

A card in software needs its kernel, so only the programs of Inquest stand still here."""

from __future__ import annotations

import re
import time

from check import eventually, expect, path_states
from founding import Paths, over_bond_and_ib
from layout import IB
from machine import Machine
from rack import Rack
from state import FOLDER


def paths(node: str) -> Paths:
    """Without the legs, whose heartbeats would double an emulated machine's work."""
    return {place: fate for place, fate in over_bond_and_ib(node).items() if "=dev:" not in place}


def watchdog_timeout(rack: Rack, node: str) -> int:
    return int(rack.must(node, "cat", "/sys/class/watchdog/watchdog0/timeout").out)


def hang(rack: Rack, node: str) -> float:
    """Returns the instant just before, by this machine's clock. The next boot starts no daemon."""
    share = Machine(FOLDER, node).share
    (share / "services").write_text("")
    (share / "hung").unlink(missing_ok=True)
    rack.must(node, "sh", "-ec", "all=$(pgrep inquest); : >>/share/hung; kill -STOP $all")
    return (share / "hung").stat().st_ctime


def seconds_until_condemned(rack: Rack, observer: str, node: str, bound: float) -> float:
    """Lets the node hang. It reads only the log, since a command would slow the observer."""
    eventually(lambda: path_states(rack, observer, node)[IB] == "fresh", f"{node}'s card is heard")
    known = len(rack.log(observer))

    def said() -> str:
        return rack.log(observer)[known:]

    since, sentence = hang(rack, node), f"condemned {node}, "
    eventually(lambda: sentence in said(), sentence, bound, said, pause=0.005)
    took = time.time() - since
    expect(re.search(rf"peer={node} verdict=\S+->hung", said()), f"it was seen hung: {said()}")
    return took
