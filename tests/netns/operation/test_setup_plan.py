"""One run of `inquest setup` sets up all nodes by ssh. Later runs continue, add and replace."""

from __future__ import annotations

import re
import shutil
import tomllib
from collections.abc import Sequence
from typing import Any

import power
import wires
from bmc import Bmc
from check import eventually, expect, needs, status
from console import CTRL_C, tokens_on
from guests import await_boot, expect_no_twins, start_guarded
from lab_steps.health import expect_sound
from lab_steps.migration_tls import start_services
from lab_steps.notify import received, start_inbox, start_notifier
from lab_steps.setup import (
    ON_SW_A,
    PASSWORD,
    Answers,
    address,
    at_terminal,
    bmcs_on_a_switch,
    logins,
    set_up_all,
)
from laboratory import Lab
from service_lab import on_switch, switch
from sshd import Sshd

THREE = ("n1", "n2", "n3")
HOSTS: dict[str, Any] = {"vms": 1, "members": "nobody", "watchdog": "mux"}


def logins_of(bmcs: dict[str, Bmc], nodes: Sequence[str]) -> Answers:
    return logins({node: f"{bmcs[node].address}:{bmcs[node].port}" for node in nodes})


def expect_planned_time(screen: str) -> None:
    """The other faults depend on how fast a BMC answers."""
    (planned,) = re.findall(r"power and BMC gone: (\d+) s;", screen)
    final = re.findall(r"n\d 0 (?:[\d.]+ s ){3}(\d+) s", screen)
    expect(final == [planned] * 3, f"the plan says {planned} s, and the forecast {final}")


def expect_no_secret_left(lab: Lab, node: str) -> None:
    folders = ("/etc/inquest", "/var/lib/inquest", "/run/inquest", "/var/log")
    found = lab.run(node, "grep", "-rlsE", f"inquest-join-|{PASSWORD}", *folders).out.split()
    expect(found and all(one.startswith("/etc/inquest/fence/") for one in found), f"{found}")


def bmc_port(lab: Lab, node: str) -> int:
    devices = tomllib.loads(lab.must("n1", "inquest", "config", "show").out)["fence"]["device"]
    return next(int(one["options"]["ipport"]) for one in devices if one["name"] == f"bmc-{node}")


def reinstall(lab: Lab, ssh: Sshd, node: str) -> None:
    lab.kill(node)
    for name in ("etc", "state"):
        folder = power.home(lab.record(), node) / name
        shutil.rmtree(folder)
        folder.mkdir()
    lab.start(node)
    ssh.start(node)


@needs(nodes=3, **HOSTS, bound=600)
def test_one_run_arms_three_nodes(lab: Lab) -> None:
    Sshd(lab)
    mail: Answers = {"Mail addresses": "admin@example.org", "SMTP server": start_inbox(lab)}
    for node in THREE:
        start_notifier(lab, node)
    with bmcs_on_a_switch(lab) as bmcs:
        screen = set_up_all(lab, "n2", {"other nodes": "n1 n3", **logins_of(bmcs, THREE), **mail})
        questions = screen.count("]: ") + screen.count("): ") - screen.count("Password of")
        expect(questions <= 10 + 3, f"it has asked {questions} questions, three to trust the mux")
        expect_planned_time(screen)
        expect(not status(lab, "n1")["token_holds_key"], "the tokens open nothing")
        for node in THREE:
            expect_no_secret_left(lab, node)
            start_services(lab, node)
        expect_sound(lab, THREE)
        lab.must("n1", "virsh", "-c", f"qemu+tls://{address(lab, 'n3')}/system", "version")
        mails = received(lab, "admin@example.org")
        expect(len(mails) == 1, f"only the test mail has come: {mails}")
        expect(not any(bmc.switched for bmc in bmcs.values()), "no BMC has switched")


@needs(nodes=4, **HOSTS, live_moves=True, slow=True, bound=1200)
def test_an_interrupted_run_continues_and_a_node_adds_itself(lab: Lab) -> None:
    Sshd(lab)
    with bmcs_on_a_switch(lab) as bmcs:
        first: Answers = {"other nodes": "n2 n3", "Mail": "none", **logins_of(bmcs, THREE)}
        at_terminal(lab, "n1", {**first, "Apply": "no"}, "")
        expect(not any(power.is_configured(lab.record(), one) for one in bmcs), "all are bare")
        screen = at_terminal(lab, "n1", {
            **first, "Apply": ["1", "2"], "of the cluster": "lab", "Switch of lan-b": "attic",
            "BMC of n2": "wrong", "address of n2": CTRL_C,
        }, "")
        expect("FAILED" in screen and "END=130" in screen, "a wrong password is asked for again")
        screen = at_terminal(lab, "n1", {"BMC of n2": CTRL_C}, "")
        expect(f":{bmcs['n3'].port}]" in screen, "the next run proposes the earlier addresses")
        lab.stop_daemon("n3")
        screen = set_up_all(lab, "n2", {"Mail": "none", **logins_of(bmcs, THREE[1:])})
        expect("cluster lab" in screen and "through attic" in screen, "the changed lines hold")

        screen = set_up_all(lab, "n4", {"other nodes": "n1", **logins_of(bmcs, ["n4"])})
        expect(screen.count("Password of") == 1, "the members hand their passwords on")
        expect_sound(lab, list(bmcs))

        before = lab.must("n1", "inquest", "config", "show").out
        lab.must("n3", "tee", "/etc/inquest/fence/bmc-n2", text="password=outdated\n")
        lab.must("n3", "tee", "/etc/inquest/fence/bmc-n1", text="password=missed\n")
        set_up_all(lab, "n1", {"Apply": "3", "whose BMC": "n2", "BMC of n2": PASSWORD})
        lab.must("n3", "inquest", "fence", "test", "n2")
        lab.must("n3", "inquest", "fence", "test", "n1")
        after = lab.must("n1", "inquest", "config", "show").out
        expect(tomllib.loads(after) == tomllib.loads(before), "nothing else has changed")


@needs(nodes=3, **HOSTS, live_moves=True, slow=True, bound=900)
def test_one_run_arms_two_nodes_and_a_witness(lab: Lab) -> None:
    Sshd(lab)
    with bmcs_on_a_switch(lab) as bmcs:
        by_hand = f"lan-a back={address(lab, 'n1', 1)}"
        set_up_all(lab, "n1", {
            "other nodes": "n2", "The witness": ["n2", "n3"], "Mail": "none",
            **logins_of(bmcs, THREE[:2]), "Apply": "2", "Paths to use": by_hand,
        })
        agreed = tomllib.loads(lab.must("n3", "inquest", "config", "show").out)
        expect([one["name"] for one in agreed["path"]] == ["lan-a", "back"], f"{agreed}")
        expect(agreed["node"][2]["role"] == "witness", f"n3 is the witness: {agreed}")
        expect(status(lab, "n3")["armed"] and status(lab, "n3")["voters"] == 3, "three vote")
        expect(lab.run("n3", "ls", "/etc/inquest/fence").out == "", "it needs no password")


@needs(nodes=3, **HOSTS, live_moves=True, slow=True, bound=900)
def test_a_witness_without_ssh_gets_a_token(lab: Lab) -> None:
    Sshd(lab).stop("n3")
    with bmcs_on_a_switch(lab) as bmcs:
        screen = at_terminal(lab, "n1", {
            "other nodes": "n2", "The witness": "n3", "n3 on lan-a": address(lab, "n3"),
            "Mail": "none", **logins_of(bmcs, THREE[:2]),
        }, "")
        expect("n3 has to join first" in screen and "END=0" in screen, "it does not arm yet")
        screen = at_terminal(lab, "n3", {"Create": "join", "Token": tokens_on(screen)})
        expect("This witness is ready" in screen and "Password" not in screen, "it joins")
        lab.must("n1", "inquest", "arm")
        expect(status(lab, "n1")["voters"] == 3, "three vote")


def replace_the_owner_of_a_vm(lab: Lab, first: Answers) -> None:
    """The old BMC is dead, so only the person knows that the old machine is off."""
    ssh = Sshd(lab)
    with bmcs_on_a_switch(lab) as bmcs:
        set_up_all(lab, "n1", {**first, **logins_of(bmcs, THREE)})
        start_guarded(lab, "n3", "vm1")
        on_switch(lab, f"rule add pref 0 ipproto udp sport {bmcs['n3'].port} blackhole")
        reinstall(lab, ssh, "n3")
        eventually(lambda: status(lab, "n1")["peers"][1]["condemned"], "n3 is condemned", 120)
        with Bmc(ON_SW_A, 9610, enter=tuple(wires.inside(switch(lab)))) as new:
            answers = logins_of({"n3": new}, ["n3"])
            screen = at_terminal(lab, "n1", answers, "")
            expect("REPLACES" in screen and "nothing has changed" in screen, "Enter is not enough")
            set_up_all(lab, "n1", {**answers, "Type n3": "n3"})
            expect(bmc_port(lab, "n3") == new.port and not new.switched, "n3 has its own BMC")
            await_boot(lab, "vm1", 2)
            expect_no_twins(lab)
            expect_sound(lab, THREE)


@needs(nodes=3, **HOSTS, live_moves=True, slow=True, bound=1200)
def test_one_more_run_replaces_a_node(lab: Lab) -> None:
    replace_the_owner_of_a_vm(lab, {"other nodes": "n2 n3", "Mail": "none"})


@needs(nodes=3, vms=1, proxmox=True, members="nobody", slow=True, bound=1200)
def test_one_more_run_replaces_a_node_of_proxmox(lab: Lab) -> None:
    replace_the_owner_of_a_vm(lab, {})
