"""Steps for a lab whose BMCs show their identity (`Plan.ipmi`)."""

from __future__ import annotations

from check import ask, eventually
from laboratory import Lab


def await_bmc_identities(lab: Lab) -> None:
    """From then on an "off" of a node's BMC ends the wait of condemn_after, which is 10 s."""

    def times() -> list[float | None]:
        nodes = ask(lab, "n1", "capacity").get("forecast", [])
        faults = [one for node in nodes for one in node["faults"]]
        return [one["seconds"] for one in faults if one["fault"] == "power-off"]

    def are_short() -> bool:
        return max((seconds or 10 for seconds in times()), default=10) < 10

    eventually(are_short, "the forecast counts on the identities of the BMCs", 90, times)
