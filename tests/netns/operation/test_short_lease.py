"""The short lease that `inquest setup` offers."""

from __future__ import annotations

import time
import tomllib

import guarding
from check import await_all, expect, needs, stays
from guests import await_boot, expect_no_twins, hosts, start_guarded
from lab_steps.setup import scripted
from laboratory import Lab

SHORT = {"condemn_after": "10s", "lease": "10s", "restart_grace": "2s", "watchdog": "7s"}


def has_it_after(lab: Lab, answers: str, saying: str = "") -> bool:
    said = scripted(lab, "n1", f"watchdog = 'none'\n{answers}")
    expect(said.code == 0 and saying in " ".join(said.out.split()), f"{said}")
    timing = tomllib.loads(lab.must("n1", "inquest", "config", "show").out)["timing"]
    return all(timing[key] == value for key, value in SHORT.items())


@needs(nodes=2, members="ledger")
def test_it_comes_only_with_a_yes(lab: Lab) -> None:
    expect(not has_it_after(lab, ""), "it is not the default")
    expect(has_it_after(lab, "short_lease = true", "The price"), "two switches allow it")


@needs(nodes=3, vms=1, members="nobody", watchdog="mux", on_request=True)
def test_a_guest_outlasts_outages_and_restarts(lab: Lab) -> None:
    """It leaves two seconds to spare, so it needs a quiet machine."""
    nodes = lab.record().plan.node_names()
    lab.make_cluster(nodes)
    expect(has_it_after(lab, "short_lease = true"), "the cluster has the short lease")
    lab.guard_cluster(nodes)
    start_guarded(lab, "n3", "vm1")

    def expect_no_harm(after: str) -> None:
        await_all(lab, "alive")
        stays(lab, 12, lambda: hosts(lab, "vm1") != ["n3"] or guarding.resets(lab.name), after)
        await_boot(lab, "vm1", 1)

    for cut_off in (["n3"], ["n1", "n2"]):
        for node in cut_off:
            lab.cut(node, "lan-a")
        for node in cut_off:
            lab.cut(node, "lan-b")
        time.sleep(8)
        lab.heal_all()
        expect_no_harm(f"after 8 s without the networks of {cut_off}")
    lab.stop_daemon("n3")
    time.sleep(7)
    lab.start("n3")
    expect_no_harm("after a slow restart of inquestd")
    expect_no_twins(lab)
