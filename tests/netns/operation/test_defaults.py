"""`inquest init`, an answer file and a person at the wizard get the same defaults."""

from __future__ import annotations

import tomllib
from typing import Any

from check import expect, needs, status
from lab_steps.setup import NO_BMC, at_terminal, scripted
from laboratory import Lab


def agreed(lab: Lab, node: str) -> dict[str, Any]:
    return tomllib.loads(lab.must(node, "inquest", "config", "show").out)


@needs(nodes=3, members="nobody")
def test_the_three_ways_found_the_same_cluster(lab: Lab) -> None:
    plan = lab.record().plan
    lab.must("n1", "inquest", "init", "--cluster", "one", "--node", "n1", *plan.fated("n1"))
    said = scripted(lab, "n2", "cluster = 'two'\nwatchdog = 'none'\n")
    expect(said.code == 0, f"{said}")
    at_terminal(lab, "n3", {
        "Create": "create", **NO_BMC, "Apply": "4", "whose watchdog": "n3", "Watchdog of": "none",
    })
    one, two, three = (agreed(lab, node)["recovery"] for node in ("n1", "n2", "n3"))
    expect(one["power_on"] and one["on_storage_loss"] == "recover", f"{one}")
    # Only setup finds out which networks the guests share, and that decides on detours.
    expect(two == one | {"detour_over": ["lan-a", "lan-b"]}, f"{one} {two}")
    # The wizard asks for power_on only once a node has a power device.
    expect(three == two | {"power_on": False}, f"Enter gives the same: {three}")
    own = tomllib.loads(lab.must("n2", "cat", "/etc/inquest/node.toml").out)
    expect(not own.keys() & {"netconsole", "migration", "web"}, f"a file opens no port: {own}")

    appended = lab.must("n1", "inquest", "config", "show").out + "\n[recovery]\npower_on = true\n"
    lab.must("n1", "inquest", "config", "push", "/dev/stdin", text=appended)
    policy = agreed(lab, "n1")["recovery"]
    expect(policy["on_storage_loss"] == "report", f"an appended table counts alone: {policy}")


@needs(nodes=2, paths=1, members="nobody")
def test_one_switch_is_armed_only_with_a_long_lease_or_by_force(lab: Lab) -> None:
    lab.make_cluster(["n1", "n2"])
    for said in (lab.run("n1", "inquest", "arm"),
                 scripted(lab, "n1", "watchdog = 'none'\narm = true\n")):
        expect(said.code == 1 and "reboot of the only switch" in said.err, f"{said}")
    expect(not status(lab, "n1")["armed"], "the cluster only observes")
    lab.must("n1", "inquest", "arm", "--force")
    lab.must("n1", "inquest", "arm")  # it is armed already
    lab.must("n1", "inquest", "disarm")
    lab.set_timing({"lease": "4m"})
    lab.must("n1", "inquest", "arm")
