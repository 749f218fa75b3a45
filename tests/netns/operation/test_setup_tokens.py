"""Setup node by node ends ready after one run on each, or says what is left."""

from __future__ import annotations

import contextlib
import tomllib
from collections.abc import Iterator

import power
import wires
from bmc import Bmc
from check import events, eventually, expect, expect_one_error, needs, status
from console import tokens_on
from lab_steps.notify import received, start_inbox, start_notifier
from lab_steps.setup import ON_SW_A, PASSWORD, Answers, at_terminal, inviting, login
from laboratory import Lab, Output
from service_lab import on_switch, switch
from watchdog import Mux

ASKED_ONCE = (
    "work here)? [", "twice)? [", "for all BMCs?", "Mail addresses", "restarts once)? [",
    "nodes to invite",
)


@contextlib.contextmanager
def bmcs_with_own_passwords(lab: Lab) -> Iterator[dict[str, Bmc]]:
    on_switch(lab, f"address add {ON_SW_A}/26 dev sw-a")
    enter = tuple(wires.inside(switch(lab)))
    with contextlib.ExitStack() as stack:
        yield {
            node: stack.enter_context(Bmc(ON_SW_A, port, password=PASSWORD + node, enter=enter))
            for port, node in enumerate(lab.record().plan.node_names(), start=9601)
        }


def from_input(lab: Lab, node: str, answers: str) -> Output:
    """A wait for what cannot come would outlast the test."""
    words = "inquest setup --answers - --timeout 1h".split()
    return lab.run(node, *words, text=answers, timeout=300)


def set_up(lab: Lab, node: str, answers: str) -> str:
    said = from_input(lab, node, answers)
    expect(said.code == 0 and PASSWORD not in said.out + said.err, f"{said}")
    return " ".join(said.out.split())


def bmc_table(bmc: Bmc) -> str:
    return f"""
        [bmc]
        address = '{bmc.address}:{bmc.port}'
        user = '{bmc.user}'
        password = '{bmc.password}'
        same_password = false
    """


def node_file(lab: Lab, node: str) -> str:
    return lab.must(node, "cat", "/etc/inquest/node.toml").out


def expect_no_restart(lab: Lab) -> None:
    report = lab.must("n1", "inquest", "report").out
    expect("long enough" not in report, report)
    verdicts = [one for one in events(lab, "n1") if one["event"] == "verdict"]
    expect(all(one["to"] != "left" for one in verdicts), f"no daemon has restarted: {verdicts}")


def add_a_fourth(lab: Lab, bmcs: dict[str, Bmc]) -> None:
    """n2 and n3 cannot know its password."""
    screen = at_terminal(lab, "n1", {**inviting(lab, "n4"), "of bmc-n4": bmcs["n4"].password})
    token = f"token = '{tokens_on(screen)[0]}'\ntrust_watchdog = true\n"
    others = "".join(f"password.bmc-{node} = '{bmc.password}'\n" for node, bmc in bmcs.items())
    screen = set_up(lab, "n4", token + others + bmc_table(bmcs["n4"]))
    expect("password of bmc-n4 on n2: run" in screen and "bmc-n4 on n1" not in screen, screen)
    expect("Setup is complete" not in screen and "left to do" in screen, screen)


@needs(nodes=4, vms=1, members="nobody", watchdog="mux", slow=True, bound=900)
def test_one_run_a_node_with_a_password_for_each_bmc(lab: Lab) -> None:
    host = start_inbox(lab)
    start_notifier(lab, "n1")
    with bmcs_with_own_passwords(lab) as bmcs:
        def run(node: str, answers: Answers) -> str:
            others = {"n1", "n2", "n3"} - {node}
            passwords = {f"of bmc-{one}": bmcs[one].password for one in others}
            own: Answers = {**login(bmcs[node]), "Password of the BMC": bmcs[node].password}
            return at_terminal(lab, node, {**answers, **own, **passwords})

        first = run("n1", {
            "Create": "create", "all BMCs": "no", "Apply": ["3", "6"],
            "netconsole": "no", "Migrate live": "no",
            "Mail addresses": "admin@example.org", "SMTP server": host, **inviting(lab, "n2", "n3"),
        })
        tokens = tokens_on(first)
        later = run("n2", {"Create": "join", "Token": tokens[0]})
        eventually(lambda: "blind -> silent" in lab.must("n1", "inquest", "events").out,
                   "n3 takes longer than the boot grace", 300)
        later += run("n3", {"Create": "join", "Token": tokens[1]})
        for question in ASKED_ONCE:
            expect(question in first and question not in later, f"only n1 asks: {question}")
        own = node_file(lab, "n3")
        expect("trusted_because" in own and "netconsole" not in own, f"n3 has n1's choices: {own}")
        expect("Missing: the" not in later and status(lab, "n3")["armed"], "it ends armed")
        expect(len(received(lab, "admin@example.org")) == 1, "one test mail")
        expect_no_restart(lab)
        add_a_fourth(lab, bmcs)


def repair_beside_a_missing_password(lab: Lab) -> None:
    shown = lab.must("n1", "inquest", "config", "show").out
    for port, code in ((9602, 1), (9601, 0)):
        wanted = shown.replace(f'ipport = "{port}"', f'ipport = "{port}"\nlogin_timeout = "6"')
        said = lab.run("n1", "inquest", "config", "push", "/dev/stdin", text=wanted)
        expect(said.code == code and "bmc-n2" in said.err, f"only bmc-n2 is refused: {said}")


@needs(nodes=2, members="nobody")
def test_a_missing_password_is_named(lab: Lab) -> None:
    with bmcs_with_own_passwords(lab) as bmcs:
        for node in bmcs:
            power.launch(lab.record(), node, "inquest-fenced", "/var/log/fenced.log")
            lab.must(node, "touch", Mux.SOCKET)
        set_up(lab, "n1", "cluster = 'lab'")
        token = lab.must("n1", "inquest", "invite", "n2", *lab.record().plan.placed("n2")).out
        set_up(lab, "n1", bmc_table(bmcs["n1"]))
        # bmc-n1 is newer than the token, and the person does not have its password.
        screen = at_terminal(lab, "n2", {
            "Create": "join", "Token": token.strip(), **login(bmcs["n2"]), "all BMCs": "no",
            "Password of the BMC": bmcs["n2"].password, "of bmc-n1": "later",
        })
        expect("END=0" in screen and "Not accepted" not in screen, screen)
        expect("Missing: the password of bmc-n1 on n2" in screen, screen)
        expect_no_restart(lab)
        repair_beside_a_missing_password(lab)

        set_up(lab, "n1", bmc_table(bmcs["n1"]) + "replace = true")
        expect("login_timeout" not in lab.must("n1", "inquest", "config", "show").out, "it is new")


@needs(nodes=3, members="nobody")
def test_a_wrong_token_and_a_hosts_own_way_to_migrate_are_named(lab: Lab) -> None:
    set_up(lab, "n1", "cluster = 'lab'\nwatchdog = 'none'")
    token = lab.must("n1", "inquest", "invite", "n2", *lab.record().plan.placed("n2")).out.strip()
    said = from_input(lab, "n3", f"token = '{token}'")
    expect(said.code == 1 and "that is the token of n2" in " ".join(said.err.split()), f"{said}")

    def offers_tls() -> bool:
        return "live_migration" in lab.must("n3", *"inquest setup --part survey".split()).out

    expect(offers_tls(), "a bare host is offered TLS")
    lab.must("n3", "sh", "-c", "mkdir -p /run/inquest; cat >/run/inquest/guard.move",
             text="qemu+ssh://{}/system")
    expect(not offers_tls(), "unless its guard has another way")


@needs(nodes=3, vms=1, members="ledger")
def test_setup_waits_for_no_lost_node(lab: Lab) -> None:
    lab.kill("n3")
    eventually(lambda: status(lab, "n1")["peers"][1]["condemned"], "n3 is condemned")
    screen = set_up(lab, "n1", "timing = 'default'")
    expect("n3" in screen.partition("Result")[2] and "left to do" in screen, screen)


@needs(nodes=1, members="nobody")
def test_answers_replace_the_watchdog(lab: Lab) -> None:
    replace = "replace_watchdog = true\n"
    with Mux(lab, "n1", 60, 10):
        set_up(lab, "n1", "cluster = 'lab'\ntrust_watchdog = true")
        set_up(lab, "n1", "watchdog = 'none'\nannounce_panics = true")
        expect("watchdog-mux" in node_file(lab, "n1"), "the old key alone changes nothing")
        expect_one_error(from_input(lab, "n1", replace).err, "needs watchdog")
        set_up(lab, "n1", replace + "watchdog = 'none'")
        own = tomllib.loads(node_file(lab, "n1"))
        expect("watchdog" not in own and "netconsole" in own, f"only that table goes: {own}")

        set_up(lab, "n1", "trust_watchdog = true")
        lab.must("n1", "inquest", "arm", "--anyway")
        eventually(lambda: status(lab, "n1")["watchdog"]["open"], "the watchdog opens")
        said = from_input(lab, "n1", replace + "watchdog = 'none'")
        expect_one_error(said.err, "open watchdog cannot be removed")
        screen = set_up(lab, "n1", replace + "watchdog = 'watchdog-mux'\ntrust_watchdog = false")
        expect("Left to do" in screen and "trusted" not in node_file(lab, "n1"), screen)
        expect(status(lab, "n1")["watchdog"]["fed"], "the open one is still fed")
