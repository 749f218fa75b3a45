"""A node is fenced by its own BMC, also after a swap, a replacement or a truncated push."""

from __future__ import annotations

import shutil
import tomllib
from typing import Any

import fencing
import power
from bmc import Bmc
from check import eventually, expect, needs, status
from lab_steps.setup import PASSWORD, Answers, at_terminal, scripted
from laboratory import Lab

# A lab has no IPMI driver, so in-band calls reach the node's simulated BMC over the network.
IN_BAND = """#!/bin/sh
[ "$1 $2" = "-I open" ] || exec /run/ipmitool "$@"
shift 2
export IPMI_PASSWORD={0.password}
exec /run/ipmitool -I lan -H {0.address} -p {0.port} -U {0.user} -E "$@"
"""
LEVELS = '["{}", "operator"]'


def build_in(lab: Lab, node: str, bmc: Bmc) -> None:
    script = ("cp /usr/bin/ipmitool /run; cat >/run/in-band; chmod 755 /run/in-band; "
              "mount --bind /run/in-band /usr/bin/ipmitool")
    lab.must(node, "sh", "-ec", script, text=IN_BAND.format(bmc))


def probes(lab: Lab) -> list[dict[str, Any]]:
    return list((status(lab, "n1") or {}).get("fence", []))


def shown(lab: Lab, node: str = "n1") -> str:
    return lab.must(node, "inquest", "config", "show").out


def replace_n3(lab: Lab) -> str:
    """Boots an empty machine in its place, and returns the answer with its token."""
    lab.kill("n3")
    lab.must("n1", "inquest", "remove", "n3")
    for name in ("etc", "state"):
        folder = power.home(lab.record(), "n3") / name
        shutil.rmtree(folder)
        folder.mkdir()
    lab.start("n3")
    fencing.start_fenced(lab, "n3")
    token = lab.must("n1", "inquest", "invite", "n3", *lab.record().plan.placed("n3")).out
    return f"token = '{token.strip()}'\n"


@needs(nodes=4, members="nobody", profile="fast")
def test_two_swapped_bmcs_are_found_by_their_identities(lab: Lab) -> None:
    with fencing.bmcs(lab) as own:
        lab.make_cluster(fencing.members(lab))
        for node, bmc in own.items():
            build_in(lab, node, bmc)
            fencing.start_fenced(lab, node)
        right = fencing.fence_toml(lab, own, LEVELS)
        fencing.push(lab, fencing.fence_toml(lab, own | {"n2": own["n3"], "n3": own["n2"]}, LEVELS))
        eventually(
            lambda: {(one["node"], one["ready"], "another machine" in one["why"])
                     for one in probes(lab)}
            == {("n1", True, False), ("n2", False, True), ("n3", False, True)},
            "both swapped BMCs are contradicted, though they say on",
        )
        table = " ".join(lab.run("n1", "inquest", "fence", "status").out.split())
        expect("NOT READY" in table and "another machine" in table, f"with the reason: {table}")
        fencing.push(lab, right)
        eventually(lambda: [one["ready"] for one in probes(lab)] == [True] * 6, "they count again")
        expect(not any(bmc.switched for bmc in own.values()), "nothing was switched")


@needs(nodes=4, members="nobody", profile="fast")
def test_the_wizard_tests_a_stored_bmc_and_a_truncated_push_keeps_it(lab: Lab) -> None:
    def port_of_n3() -> int:
        devices = tomllib.loads(shown(lab, "n3"))["fence"].get("device", [])
        return int(devices[0]["options"]["ipport"]) if devices else 0

    def wizard(bmc: Bmc, token: str = "") -> str:
        login = f"address = '{bmc.address}:{bmc.port}'\nuser = '{bmc.user}'\n"
        answers = f"{token}watchdog = 'none'\n[bmc]\npassword = '{PASSWORD}'\n{login}"
        said = scripted(lab, "n3", answers)
        expect(said.code == 0, f"the wizard succeeds: {said}")
        return " ".join(said.out.split())

    with fencing.bmcs(lab) as machines:
        old, new = machines["n2"], machines["n3"]
        lab.make_cluster(fencing.members(lab))
        for node in machines:
            fencing.start_fenced(lab, node)
        wizard(old)
        old.power = False
        tested = lab.run("n1", "inquest", "fence", "test", "n3")
        expect(tested.code == 1 and "n3 off while" in " ".join(tested.out.split()), f"{tested}")
        said = wizard(old)
        expect("it reports off" in said and "Warning: nothing shows" in said, f"it warns: {said}")
        wizard(new, replace_n3(lab))
        expect(port_of_n3() == new.port, "a new machine gets the BMC of bmc.address")

        whole = shown(lab, "n3")
        for lost in ("[node.fence]", 'elf"]', "ipport"):
            lab.write("n3", "cut.toml", whole[:whole.rindex(lost)])
            pushed = lab.must("n3", "inquest", "config", "push", "/etc/inquest/cut.toml")
            expect("is truncated" in pushed.err and shown(lab, "n3") == whole, f"{pushed}")

        new.power = False
        no_watchdog: Answers = {"whose watchdog": "n3", "Watchdog of": "none"}
        screen = at_terminal(lab, "n3", {"Apply": "4", **no_watchdog})
        expect("Warning: nothing shows that bmc-n3" in screen, "the plan of one node tests it")
        at_terminal(lab, "n3", {
            "Apply": ["3", "4"], "whose BMC": "n3", "BMC address": "none", **no_watchdog,
        })
        expect(port_of_n3() == 0, "at a terminal a wrong BMC can be removed")
        old.power = True
        wizard(old)
        expect('levels = ["bmc-n3", "self"]' in shown(lab, "n3"), "and another one added")

        said = str(scripted(lab, "n3", replace_n3(lab) + "watchdog = 'none'\n"))
        expect(port_of_n3() == 0, f"a script inherits no BMC, even one that says on: {said}")
