"""A host hangs while its RDMA card answers, until its watchdog resets it.

A card in software needs its kernel, so only the programs of Inquest stand still here."""

from __future__ import annotations

import re
import time
from typing import NamedTuple

from check import eventually, expect, path_states
from founding import Paths, over_bond_and_ib
from layout import IB
from machine import Machine
from rack import Rack
from state import FOLDER


class HangTimes(NamedTuple):
    """Seconds from the hang until the observer has logged it."""

    hung: float
    overdue: float
    condemned: float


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


def time_hang(rack: Rack, observer: str, node: str, bound: float) -> HangTimes:
    """Lets the node hang. It reads only the log, since a command would slow the observer."""
    eventually(lambda: path_states(rack, observer, node)[IB] == "fresh", f"{node}'s card is heard")
    known = len(rack.log(observer))

    def said() -> str:
        return rack.log(observer)[known:]

    hung, overdue = rf"peer={node} verdict=\S+->hung", f"peer={node} calls-for-condemnation"
    condemned = f"condemned {node}, "
    since, logged = hang(rack, node), dict[str, float]()

    def is_condemned() -> bool:
        text, seconds = said(), time.time() - since
        for pattern in (hung, overdue, condemned):
            if re.search(pattern, text):
                logged.setdefault(pattern, seconds)
        return condemned in logged

    eventually(is_condemned, condemned, bound, said, pause=0.005)
    expect(hung in logged, f"it was seen hung: {said()}")
    # Another coordinator may be quicker than this observer.
    return HangTimes(logged[hung], logged.get(overdue, logged[condemned]), logged[condemned])
