"""Founds a cluster whose second path carries bare frames."""

from __future__ import annotations

from laboratory import Lab

LEG = "leg-b"


def found_with_frames(lab: Lab) -> list[str]:
    """A cluster on lan-a and on the links of lan-b, whose interfaces lose their addresses."""
    plan = lab.record().plan
    lan, link = plan.path_list()
    first, *others = names = plan.node_names()
    leg = f"{LEG}=dev:{link.interface}"
    for node in names:
        lab.must(node, "ip", "address", "flush", "dev", link.interface)
    lab.must(
        first,
        *("inquest", "init", "--cluster", plan.cluster, "--node", first),
        *("--address", f"{lan.name}={plan.address(first, lan)}@{lan.switch}"),
        *("--address", f"{leg}@{link.switch}"),
    )
    for node in others:
        placed = ("--address", f"{lan.name}={plan.address(node, lan)}", "--address", leg)
        token = lab.must(first, "inquest", "invite", node, *placed).out
        lab.must(node, "inquest", "join", "-", text=token)
    return names
