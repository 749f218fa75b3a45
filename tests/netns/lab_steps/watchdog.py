"""A cluster whose nodes enforce their leases with a watchdog."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

from check import await_all, eventually, status
from lab_steps.condemnations import arm
from lab_steps.keeper import agree_on
from laboratory import Lab
from watchdog import Mux, name_watchdog

ALL = ("n1", "n2", "n3")
# Whoever is slow for less than the client's timeout is reset for nothing.
CLIENT, DEVICE = 5.0, 2.0
TIMING = {"lease": "5s", "watchdog": "20s", "condemn_after": "3s"}


def watchdog(lab: Lab, node: str) -> dict:
    return status(lab, node)["watchdog"]


def terms(lab: Lab, observer: str, node: str) -> dict | None:
    return next(p["terms"] for p in status(lab, observer)["peers"] if p["name"] == node)


@contextmanager
def enforcing(lab: Lab, *nodes: str) -> Iterator[dict[str, Mux]]:
    """An armed cluster in which these nodes have a watchdog open, and have said so."""
    await_all(lab, "alive")
    agree_on(lab, TIMING)
    with ExitStack() as stack:
        muxes = {}
        for node in nodes:
            muxes[node] = stack.enter_context(Mux(lab, node, CLIENT, DEVICE))
            name_watchdog(lab, node, f"{CLIENT:g}s", f"{DEVICE:g}s")
            lab.stop_daemon(node)
            lab.start(node)
        arm(lab)
        for node in nodes:
            observer = "n1" if node != "n1" else "n2"
            eventually(lambda: watchdog(lab, node)["open"], f"{node} has its watchdog open")
            eventually(
                lambda: terms(lab, observer, node) is not None,
                f"{observer} knows by what terms {node} holds its lease",
            )
        yield muxes
