"""The plan of `inquest setup` with Redfish, a board's watchdog, and a witness that fences."""

from __future__ import annotations

import contextlib
import re
import tomllib

from check import expect, needs
from fencing import push
from lab_steps.board import BOARD, SERVER, watchdog_of
from lab_steps.notify import start_notifier
from lab_steps.proxmox_messages import install, sent
from lab_steps.setup import (
    PASSWORD,
    Answers,
    at_terminal,
    bmcs_on_a_switch,
    logins,
)
from laboratory import Lab
from redfish import USER, redfish
from sshd import Sshd

FOUR = ("n1", "n2", "n3", "n4")
# The stand-in for Proxmox VE has its own systemctl, and a busy machine needs the slow timing.
ON_PROXMOX = "rm systemctl systemd-detect-virt; ln -s /dev/null /etc/systemd/system/sleep.target"
# Like a BMC that shares a port with its host, it answers only the other hosts.
SHARED_PORT = """add table inet bmc; add chain inet bmc own { type filter hook input priority 0; };
    add rule inet bmc own iif lo tcp dport 443 reject with tcp reset"""


def settings(lab: Lab) -> str:
    return lab.must("n1", "inquest", "config", "show").out


def new_password(node: str, password: str) -> Answers:
    return {"Apply": "3", "whose BMC": node, f"BMC of {node}": password}


@needs(nodes=4, vms=1, proxmox=True, members="nobody", slow=True, bound=1200)
def test_four_boards_with_ipmi_and_their_watchdogs_switched_off(lab: Lab) -> None:
    Sshd(lab)
    for node in FOUR:
        lab.must(node, "sh", "-ec", SERVER + BOARD + ON_PROXMOX)
        install(lab, node)
        start_notifier(lab, node)
    with contextlib.ExitStack() as stack:
        bmcs = {node: stack.enter_context(redfish(lab, node)) for node in FOUR}
        bmcs["n4"].delay = 7.6
        lab.must("n4", "nft", SHARED_PORT)
        screen = at_terminal(lab, "n1", {
            **logins({node: bmc.address for node, bmc in bmcs.items()}), "IPMI user": USER,
            "port for Redfish": "443", "only one machine": "yes", "Skip the check": "yes",
        }, "")
        expect("END=0" in screen and "power-cut-no-failover" in screen, "it names what is missing")
        questions = screen.count("]: ") + screen.count("): ") - screen.count("Password of")
        expect(questions <= 10, f"it has asked {questions} questions")
        expect(all(watchdog_of(lab, node) == {"device": "watchdog-mux"} for node in FOUR),
               "the mux feeds softdog, so it does not count")
        mails = [one["subject"] for node in FOUR for one in sent(lab, node)]
        expect(len(mails) == 1, f"only the test message has come: {mails}")

        before = tomllib.loads(settings(lab))
        expect(re.search(r'^timeout = "[2-9]m"', settings(lab), re.M), "a slow BMC gets time")
        bmcs["n2"].password = "another"
        screen = at_terminal(lab, "n3", new_password("n2", "another"), "")
        expect("END=0" in screen and "the services" not in screen, "only the password is changed")
        lab.must("n4", "inquest", "fence", "test", "n2")
        expect(tomllib.loads(settings(lab)) == before, "Enter keeps the settings of Redfish")

        lab.must("n2", "touch", "/run/enabled")
        change: Answers = {"Apply": "4", "whose watchdog": "n2", "Watchdog of n2": "iTCO_wdt"}
        screen = at_terminal(lab, "n1", change, "")
        expect(watchdog_of(lab, "n2") == {"device": "identity:iTCO_wdt"}, "n2 names the board's")
        expect("Left to do: reboot n2" in screen and "is complete" not in screen, "the mux is open")
        expect(not any(bmc.resets for bmc in bmcs.values()), "no BMC has switched")


@needs(nodes=3, vms=1, members="nobody", watchdog="mux", live_moves=True, slow=True, bound=1200)
def test_a_new_password_reaches_a_witness_or_is_left_to_do(lab: Lab) -> None:
    ssh = Sshd(lab)
    with bmcs_on_a_switch(lab) as bmcs:
        two = logins({node: f"{bmcs[node].address}:{bmcs[node].port}" for node in ("n1", "n2")})
        at_terminal(lab, "n1", {"other nodes": "n2", "Mail": "none", **two}, "")
        placed = lab.record().plan.placed("n3")
        token = lab.must("n1", "inquest", "invite", "n3", "--role", "witness", *placed).out
        lab.must("n3", "inquest", "join", "-", text=token)
        at_terminal(lab, "n3", {"of bmc-n1": PASSWORD, "of bmc-n2": PASSWORD}, "")
        push(lab, settings(lab).replace('"operator"', '"administrator"'))
        lab.must("n1", "inquest", "arm")

        lab.must("n3", "tee", "/etc/inquest/fence/bmc-n2", text="password=outdated\n")
        screen = at_terminal(lab, "n1", new_password("n2", PASSWORD), "")
        expect("Left to do" not in screen and "END=0" in screen, "the witness is reached")
        lab.must("n3", "inquest", "fence", "test", "n2")
        expect('"operator"' not in settings(lab), "the administrator's option stays")

        ssh.stop("n3")
        lab.must("n3", "tee", "/etc/inquest/fence/bmc-n2", text="password=outdated\n")
        screen = at_terminal(lab, "n1", new_password("n2", PASSWORD), "")
        remedies = re.findall(r"Left to do: the witness n3 .*? run `(.*?)`", screen)
        expect(remedies == ["rm -f /etc/inquest/fence/bmc-n2"], f"it names the file: {remedies}")
        expect("is complete" not in screen, "something is left")
        lab.must("n3", *remedies[0].split())
        at_terminal(lab, "n3", {"of bmc-n2": PASSWORD}, "")
        lab.must("n3", "inquest", "fence", "test", "n2")
