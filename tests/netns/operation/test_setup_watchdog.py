"""The watchdog that `inquest setup` chooses beside watchdog-mux, and whether it counts."""

from __future__ import annotations

import contextlib
import tomllib

import power
from check import ask, eventually, expect, needs, status
from lab_steps.board import BOARD, SERVER, watchdog_of
from lab_steps.setup import NO_BMC, PASSWORD, at_terminal, bmcs, login_at, scripted
from laboratory import Lab
from watchdog import Mux

DROP_IN = "/etc/systemd/system/inquestd.service.d/watchdog.conf"
DEFAULT_OF_0_5 = """\
trusted_because = "accepted in inquest setup; Proxmox VE's HA relies on it too"
"""


def levels_of(lab: Lab, node: str) -> list[str]:
    agreed = tomllib.loads(lab.must(node, "inquest", "config", "show").out)
    return list(next(one for one in agreed["node"] if one["name"] == node)["fence"]["levels"])


def terms_of(lab: Lab, node: str) -> tuple[bool, int]:
    terms = eventually(lambda: status(lab, node)["terms"], f"{node} commits its times")
    return terms["trusted"], terms["reset_within_ms"]


def power_cut_warnings(lab: Lab, node: str) -> list[str]:
    checks = ask(lab, node, "doctor")["checks"]
    return sorted(check["what"].partition(" loses power")[0]
                  for check in checks if check["name"] == "power cut")


def set_up(lab: Lab, node: str, answers: str) -> str:
    said = scripted(lab, node, answers)
    expect(said.code == 0, f"the wizard of {node} ends well: {said}")
    return " ".join(said.out.split())


def join(lab: Lab, node: str, bmc: str, more: str = "") -> str:
    token = lab.must("n1", "inquest", "invite", node, *lab.record().plan.placed(node)).out.strip()
    login = f"[bmc]\naddress = '{bmc}'\npassword = '{PASSWORD}'\n"
    return set_up(lab, node, f"token = '{token}'\n{more}\n{login}")


def expect_forecast(lab: Lab) -> None:
    """Of n1 and n4 with a trusted mux, and n2 and n3 with an untrusted one."""
    def seconds(fault: str) -> list[float | None]:
        return [one["seconds"] for node in ask(lab, "n4", "capacity")["forecast"]
                for one in node["faults"] if one["fault"] == fault]

    eventually(lambda: seconds("power-and-bmc") == [172.3, None, None, 172.3],
               "after a power cut, only a trusted mux frees the VMs")
    expect(None not in seconds("hang"), "the BMC fences a node that hangs")
    advice = {one["change"]: one["nodes"] for one in ask(lab, "n4", "capacity")["advice"]}
    expect(advice["trust-watchdog"] == ["n2", "n3"], f"it says what would help: {advice}")


@needs(nodes=4, paths=1, members="nobody")
def test_the_mux_counts_where_it_is_trusted(lab: Lab) -> None:
    lab.must("n1", "sh", "-ec", SERVER)
    with bmcs(lab) as bmc, contextlib.ExitStack() as muxes:
        for node in bmc:
            lab.must(node, "rm", Mux.SOCKET)
            muxes.enter_context(Mux(lab, node, 60, 10))
        screen = at_terminal(lab, "n1", {
            "Create": "create", **login_at(bmc["n1"]), "run a VM twice)? [no]": "yes",
        })
        expect("may run a VM twice" in screen and "END=0" in screen, "it names the risk")
        expect("trusted_because" in watchdog_of(lab, "n1"), "a person can trust the mux")

        screen = join(lab, "n2", bmc["n2"])
        expect("trusted_because" not in watchdog_of(lab, "n2"), "a file must say so")
        expect("Warning: if n2 loses power together with its BMC" in screen, screen)
        armed = lab.run("n1", "inquest", "arm", "--force")
        expect(armed.code == 0 and "warning: if n2 loses power" in armed.err, f"arm warns: {armed}")
        expect("power and BMC gone" in armed.out, f"and forecasts: {armed}")
        expect(terms_of(lab, "n1") == (True, 141000), "n1 commits the time of its mux")
        timing = tomllib.loads(lab.must("n1", "inquest", "config", "show").out)["timing"]
        expect(timing["watchdog"] == "23s", f"for itself only: {timing}")

        join(lab, "n3", bmc["n3"])
        expect(levels_of(lab, "n3") == ["bmc-n3"], "an untrusted mux joins without `self`")
        join(lab, "n4", bmc["n4"], "trust_watchdog = true")
        expect(levels_of(lab, "n4") == ["bmc-n4", "self"], "a trusted one joins with it")
        expect(power_cut_warnings(lab, "n4") == ["if n2", "if n3"], "doctor names both")
        expect_forecast(lab)

        screen = set_up(lab, "n3", "trust_watchdog = true")
        expect("counts only from the next boot" in screen, screen)
        expect("power-cut-no-failover" in screen and "Setup is complete" not in screen, screen)
        advice = lab.run("n3", "inquest", "doctor", "--json").out
        expect("from the next boot" in advice and "trusted_because" not in advice, advice)
        lab.kill("n3")
        lab.start("n3")
        power.launch(lab.record(), "n3", "inquest-fenced", "/var/log/fenced.log")
        muxes.enter_context(Mux(lab, "n3", 60, 10))
        lab.stop_daemon("n3")
        screen = set_up(lab, "n3", "trust_watchdog = true")
        expect("What would help most" in screen, f"the wizard forecasts too: {screen}")
        expect(levels_of(lab, "n3") == ["bmc-n3", "self"], "the next run adds `self`")
        expect(terms_of(lab, "n3") == (True, 141000), "and it counts")
        expect(power_cut_warnings(lab, "n3") == ["if n2"], "only n2 is left")


@needs(nodes=3, paths=1, members="nobody")
def test_the_boards_watchdog_beside_the_mux(lab: Lab) -> None:
    for node in ("n1", "n2", "n3"):
        lab.must(node, "sh", "-ec", SERVER + BOARD)
    screen = at_terminal(lab, "n1", {"Create": "create", **NO_BMC})
    expect("n1: iTCO_wdt" in screen and "iTCO_wdt does not work" in screen, "it is switched off")
    expect(watchdog_of(lab, "n1") == {"device": "watchdog-mux"}, "so the mux is proposed next")
    expect("Trust" not in screen, "softdog gets no offer of trust")
    expect("feeds softdog" in screen, "the run says why")
    set_up(lab, "n1", "trust_watchdog = true")
    expect(watchdog_of(lab, "n1") == {"device": "watchdog-mux"}, "also not from a file")
    expect(lab.run("n1", "test", "-e", DROP_IN).code == 1, "and no driver loads at a boot")

    lab.must("n2", "touch", "/run/enabled")
    at_terminal(lab, "n2", {"Create": "create", **NO_BMC})
    expect(watchdog_of(lab, "n2") == {"device": "identity:iTCO_wdt"}, "Enter takes the board's")
    expect("} iTCO_wdt" in lab.must("n2", "cat", DROP_IN).out, "it loads after the mux's driver")
    lab.must("n2", "test", "-L", "/etc/systemd/system/sleep.target")

    lab.must("n3", "touch", "/run/enabled")
    set_up(lab, "n3", "cluster = 'three'")
    expect(watchdog_of(lab, "n3") == {"device": "identity:iTCO_wdt"}, "so does a file")
    lab.must("n3", "test", "-L", "/etc/systemd/system/sleep.target")


@needs(nodes=1, members="nobody")
def test_only_a_persons_answer_trusts_the_mux(lab: Lab) -> None:
    with Mux(lab, "n1", 60, 10):
        screen = at_terminal(lab, "n1", {"Create": "create", **NO_BMC}, otherwise=lambda text: "")
        expect("do not trust the mux" in screen, "the plan proposes no")
        piped = lab.run("n1", "inquest", "setup", text="yes\n" * 20)
        expect(piped.code == 2 and "need a terminal" in piped.err, f"a pipe is not asked: {piped}")
        expect(watchdog_of(lab, "n1") == {"device": "watchdog-mux"}, "so its yes trusts nothing")

        own = lab.must("n1", "cat", "/etc/inquest/node.toml").out
        lab.write("n1", "node.toml", own.replace("[watchdog]\n", "[watchdog]\n" + DEFAULT_OF_0_5))
        lab.stop_daemon("n1")
        lab.start("n1")
        lab.must("n1", "inquest", "arm")
        expect(not terms_of(lab, "n1")[0], "the line that release 0.5 wrote trusts nothing")
        set_up(lab, "n1", "trust_watchdog = true")
        expect("a person has" in watchdog_of(lab, "n1")["trusted_because"], "an answer replaces it")
