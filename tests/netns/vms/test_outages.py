"""A VM that stays down raises an alert that says what a person can do."""

from __future__ import annotations

import signal

from check import ask, events, eventually, expect, needs, status
from guardd import Guardd
from guests import start_guarded
from lab_steps.ordinary_days import GUESTS
from laboratory import Lab


def outage_events(lab: Lab, node: str) -> list[dict]:
    return [e for e in events(lab, node) if e["event"] == "vm" and "down" in (e["from"], e["to"])]


@needs(**GUESTS, bound=600.0, slow=True)
def test_an_owner_without_a_guard_is_reported(lab: Lab) -> None:
    start_guarded(lab, "n3", "vm1")
    bound = ask(lab, "n1", "vm", "list")["outage_bound_ms"] / 1000
    guard = Guardd(lab, "n3")
    guard.kill(signal.SIGSTOP)
    eventually(
        lambda: "inquest-guardd does not answer" in status(lab, "n1")["vms"][0]["why"],
        "another node names the guard",
    )
    expect(not outage_events(lab, "n1"), "and raises no alert yet")
    eventually(lambda: status(lab, "n1")["vms"][0]["down_ms"], "the bound passes", bound + 30)
    (alert,) = eventually(lambda: outage_events(lab, "n1"), "n1 raises the alert")
    expect("`inquest fence off n3`" in alert["reason"], f"it has the remedy: {alert}")
    expect(status(lab, "n1")["vms"][0]["owner"] == "n3", "n3 still owns the VM")
    guard.kill(signal.SIGCONT)
    eventually(lambda: len(outage_events(lab, "n1")) == 2, "n1 reports the end")
    eventually(lambda: lab.run("n1", "inquest", "status").code == 0, "and all is well")
