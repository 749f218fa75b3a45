"""BMCs that need Redfish or a cipher suite, that are slow, or whose password was wrong."""

from __future__ import annotations

import re
import time
from typing import Any

from check import eventually, events, expect, expect_one_error, needs, status
from console import tokens_on
from drilling import results
from fencing import push, start_fenced
from lab_steps.drill import drill_on_n1
from lab_steps.setup import address, at_terminal, bmcs, scripted
from laboratory import Lab
from redfish import PASSWORD, SYSTEM, SYSTEMS, USER, Redfish, redfish

NODES = ["n1", "n2", "n3", "n4"]


def settings(lab: Lab) -> str:
    return lab.must("n1", "inquest", "config", "show").out


@needs(nodes=2, members="nobody")
def test_the_wizard_offers_redfish_and_stores_a_missing_cipher_suite(lab: Lab) -> None:
    with bmcs(lab) as ipmi, redfish(lab, "n1") as bmc:
        answers = (
            f"cluster = 'lab'\nwatchdog = 'none'\n[bmc]\naddress = '{bmc.address}'\n"
            f"user = '{USER}'\npassword = '{PASSWORD}'\nredfish_port = 443\nkeep_untested = true\n"
        )
        said = scripted(lab, "n1", answers)
        expect(said.code == 1 and "bmc.systems_uri" in said.err, f"which machine? {said}")
        answers += f"systems_uri = '{SYSTEM}'\n"
        said = scripted(lab, "n1", answers)
        expect(said.code == 1 and "bmc.ssl_insecure" in said.err, f"never unasked: {said}")
        bmc.power = "Off"
        said = scripted(lab, "n1", answers + "ssl_insecure = true\n")
        expect(said.code == 1 and "it reports off" in said.out, f"another machine's BMC: {said}")
        expect("bmc-n1" not in settings(lab), "it is not stored")
        bmc.power = "On"
        # This user has no IPMI login.
        screen = at_terminal(lab, "n1", {
            "BMC address": ipmi["n1"], "IPMI user": USER, "Password": PASSWORD,
            "Apply": "4", "whose watchdog": "n1", "Watchdog of": "none",
            "Redfish": "443", "certificate": "yes", "nodes to invite": "n2",
            "only one machine": "yes", "n2 on lan-a": address(lab, "n2"),
        })
        expect("fence_redfish" in settings(lab), "the device uses Redfish")
        said = scripted(lab, "n2", (
            f"token = '{tokens_on(screen)[0]}'\nwatchdog = 'none'\n[bmc]\n"
            f"address = '{ipmi['n2']}'\nuser = 'inquest'\npassword = '{PASSWORD}'\n"
        ))
        expect(said.out.count("OK: it reports on") == 2, f"n2 tests both BMCs: {said}")
        eventually(lambda: settings(lab).count("levels") == 2, "n1 has the levels of n2")
        push(lab, re.sub(r"(?m)^ *cipher = .*\n", "", settings(lab)))
        said = scripted(lab, "n1", "watchdog = 'none'\n")
        expect("Stored the cipher suite of bmc-n2" in said.out, f"n1 finds it: {said}")
        expect('cipher = "3"' in settings(lab) and not bmc.resets, "and switches nothing")


def set_password(lab: Lab, password: str) -> None:
    for node in NODES:
        lab.must(node, "sh", "-c", "cat >/etc/inquest/fence/bmc", text=f"password={password}\n")


def give_n4_a_bmc(lab: Lab, bmc: Redfish, password: str) -> None:
    for node in NODES:
        start_fenced(lab, node)
    set_password(lab, password)
    push(lab, settings(lab) + f"""
        [node.fence]
        levels = ["bmc-n4", "self"]
        [[fence.device]]
        name = "bmc-n4"
        agent = "fence_redfish"
        secrets = "bmc"
        timeout = "40s"
        options = {{ip = "{bmc.address}", username = "{USER}", ssl_insecure = true}}
        """)


def probes(lab: Lab, ready: bool = True) -> list[dict[str, Any]]:
    return [one for one in (status(lab, "n1") or {}).get("fence", []) if one["ready"] is ready]


@needs(nodes=4, members="ledger", bound=400.0)
def test_a_repaired_slow_bmc_arms_with_a_warning_and_fences(lab: Lab) -> None:
    with redfish(lab, "n1") as bmc:
        give_n4_a_bmc(lab, bmc, "outdated-secret")
        eventually(lambda: len(probes(lab, ready=False)) == 3, "every member fails to log in")
        eventually(
            lambda: any(one["to"] == "later-level" for one in events(lab, "n1")),
            "the disarmed cluster reports it",
        )
        expect_one_error(lab.run("n1", "inquest", "arm").err, "wrong user or password")

        set_password(lab, PASSWORD)
        bmc.delay = 7.6
        armed = lab.must("n1", "inquest", "arm")
        expect("bmc-n4 needs about" in armed.err, f"it warns: {armed}")
        eventually(lambda: "wrong user" not in str(probes(lab, ready=False)), "all try it at once")
        # A probe that ran out of time is repeated after up to 75 s.
        eventually(lambda: not probes(lab, ready=False), "each has tested it again", bound=180.0,
                   seen=lambda: probes(lab, ready=False))
        table = lab.must("n1", "inquest", "fence", "status").out
        print(table)
        expect(" slow " in table, "and so does the table")
        expect("bmc-n4 needs about" in lab.run("n1", "inquest", "doctor", "--json").out, "doctor")

        bmc.delay, bmc.on_off = 0, lambda: lab.kill("n4")
        lab.must("n1", "inquest", "fence", "off", "n4", "--yes")
        expect(bmc.resets == ["ForceOff"], f"one power-off: {bmc.resets}")
        table = lab.run("n1", "inquest", "fence", "status").out
        expect("says on" not in table, f"no stale power state: {table}")


@needs(nodes=4, members="ledger", slow=True, bound=600.0)
def test_members_take_turns_and_a_restarted_one_gets_all_rows(lab: Lab) -> None:
    with redfish(lab, "n1") as bmc:
        give_n4_a_bmc(lab, bmc, PASSWORD)
        eventually(lambda: len(probes(lab)) == 3, "every member has probed")
        eventually(
            lambda: max(one["age_ms"] for one in probes(lab)) > 80_000
            and min(one["age_ms"] for one in probes(lab)) < 30_000,
            "one member waits for its turn while the others probe", bound=300.0,
        )
        stopped = time.monotonic()
        lab.stop_daemon("n1")
        lab.start("n1")
        eventually(lambda: len(probes(lab)) == 3, "n1 has all rows again")
        down_ms = (time.monotonic() - stopped) * 1000
        expect(any(one["age_ms"] > down_ms for one in probes(lab)), "with their true ages")


@needs(nodes=4, members="ledger")
def test_a_failed_test_does_not_wait_for_the_next_turn(lab: Lab) -> None:
    with redfish(lab, "n1") as bmc:
        give_n4_a_bmc(lab, bmc, PASSWORD)
        eventually(lambda: len(probes(lab)) == 3, "every member has probed")
        bmc.password = "changed"
        expect(lab.run("n1", "inquest", "fence", "test", "n4").code == 1, "the test fails")
        eventually(lambda: any(one["from"] == "n1" for one in probes(lab, ready=False)),
                   "and so does n1's own probe")


@needs(nodes=4, members="ledger")
def test_a_bmc_that_reports_a_running_node_off_is_named(lab: Lab) -> None:
    with redfish(lab, "n1") as bmc:
        bmc.power = "Off"
        give_n4_a_bmc(lab, bmc, PASSWORD)
        eventually(lambda: len(probes(lab, ready=False)) == 3, "no member counts on it")
        words = "it has reported n4 off while n4 was running"
        doctor = lab.run("n1", "inquest", "doctor", "--json")
        expect(doctor.code == 3 and words in doctor.out, f"doctor warns: {doctor}")
        drill = drill_on_n1(lab, "fence")
        expect(results(drill.end(1))[-1] == "failed", f"so does the drill: {drill.screen()}")
        expect(words in drill.report(), f"with the reason: {drill.screen()}")
        armed = lab.must("n1", "inquest", "arm")
        expect(words in " ".join(armed.err.split()), f"arm warns: {armed}")


@needs(nodes=4, members="ledger")
def test_the_wizard_keeps_a_shared_password_that_works_for_another_bmc(lab: Lab) -> None:
    with redfish(lab, "n1") as odd, redfish(lab, "n2") as usual:
        odd.password = "only-for-n3"
        give_n4_a_bmc(lab, usual, PASSWORD)
        push(lab, settings(lab) + f"""
            [[fence.device]]
            name = "bmc-n3"
            agent = "fence_redfish"
            secrets = "bmc"
            options = {{ip = "{odd.address}", username = "{USER}", ssl_insecure = true}}
            """)
        said = scripted(lab, "n1", (
            f"watchdog = 'none'\n[bmc]\naddress = 'none'\npassword = '{odd.password}'\n"
        ))
        expect("works for bmc-n4, so it stays" in " ".join(said.out.split()), f"why: {said}")
        stored = lab.must("n1", "cat", "/etc/inquest/fence/bmc").out
        expect(PASSWORD in stored, "the shared file is unchanged")


@needs(nodes=4, members="ledger")
def test_a_bmc_too_slow_for_its_timeout_is_not_ready_but_is_tried(lab: Lab) -> None:
    with redfish(lab, "n1") as bmc:
        bmc.delay = 10.1
        give_n4_a_bmc(lab, bmc, PASSWORD)
        eventually(lambda: len(probes(lab)) == 2 and probes(lab, ready=False), "all have probed")
        (own,) = probes(lab, ready=False)
        expect(own["slow"] and "bmc-n4 needs about" in own["why"], f"with the reason: {own}")
        armed = lab.must("n1", "inquest", "arm")
        expect("bmc-n4 needs about" in armed.err, f"arm only warns: {armed}")
        bmc.delay, bmc.on_off = 0, lambda: lab.kill("n4")
        lab.must("n1", "inquest", "fence", "off", "n4", "--yes")
        expect(bmc.resets == ["ForceOff"], f"the device is still used: {bmc.resets}")


@needs(nodes=4, members="ledger")
def test_the_wizard_adds_a_second_machine_of_one_redfish_bmc(lab: Lab) -> None:
    with redfish(lab, "n2") as bmc:
        give_n4_a_bmc(lab, bmc, PASSWORD)
        push(lab, re.sub(r"(?m)^( *)(username = .*)$", rf'\1systems_uri = "{SYSTEM}"\n\1\2',
                         settings(lab)))
        expect(SYSTEM in settings(lab), "bmc-n4 names its machine")
        answers = (
            f"watchdog = 'none'\n[bmc]\naddress = '{bmc.address}'\nuser = '{USER}'\n"
            f"password = '{PASSWORD}'\nssl_insecure = true\n"
        )
        said = scripted(lab, "n1", answers + f"systems_uri = '{SYSTEM}'\n")
        expect(said.code == 1 and "address of bmc-n4" in said.err, f"that is n4: {said}")
        bmc.system = f"{SYSTEMS}/2"
        answers = answers.replace("ssl_insecure", f"systems_uri = '{bmc.system}'\nssl_insecure")
        said = scripted(lab, "n1", answers)
        expect(bmc.system in settings(lab), f"another URI is another machine: {said}")
