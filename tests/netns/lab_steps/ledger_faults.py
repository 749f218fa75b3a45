"""A cluster of three, and an entry that shows that it still commits."""

from __future__ import annotations

from agreed import await_agreement
from check import await_all
from laboratory import Lab

MEMBERS = ["n1", "n2", "n3"]


def cluster(lab: Lab) -> None:
    lab.make_cluster(MEMBERS)
    await_all(lab, "alive", MEMBERS)


def others_of(node: str) -> list[str]:
    return [one for one in MEMBERS if one != node]


def arms(lab: Lab, node: str, verb: str, nodes: list[str]) -> None:
    """A change that goes through, and that all of `nodes` know."""
    lab.must(node, "inquest", verb)
    await_agreement(lab, nodes, lambda said: said["armed"] == (verb == "arm"), f"{verb} is done")
