"""Runs `inquest setup` at a terminal or from answers, with BMCs to find."""

from __future__ import annotations

import contextlib
import subprocess
from collections.abc import Callable, Iterator

import power
import wires
from bmc import Bmc
from check import expect
from console import Line, answer_wizard, tokens_on
from laboratory import Lab, Output
from manual import ROOT
from service_lab import on_switch, switch

Answers = dict[str, str | list[str]]
EXAMPLES = ROOT / "packaging/unattended"
PASSWORD = "let-me-in"
ON_SW_A = "192.0.2.60"
NO_BMC: Answers = {"BMC address": "none"}


def trusting_the_mux(text: str) -> str:
    """The lab's watchdog is a stand-in for watchdog-mux, which counts only if a person says so."""
    *_, question = text.splitlines()
    if question.startswith("Apply") and "do not trust the mux" in " ".join(text.split()):
        return "4"
    return "yes" if question.startswith("Trust the mux") else ""


def at_terminal(lab: Lab, node: str, answers: Answers, flags: str = "--this-node",
                otherwise: Callable[[str], str] = trusting_the_mux) -> str:
    line = Line()
    typed = f"trap : INT; inquest setup {flags}; code=$?; stty -a; echo END=$code"
    # A shell starts its background jobs, such as this tier, with SIGINT ignored.
    script = ["env", "--default-signal=INT", "script", "-qE", "always"]
    argv, env = lab.command(node, [*script, "-c", typed, "/dev/null"])
    with line.ours, line.theirs:
        ends = line.theirs.fileno()
        terminal = subprocess.Popen(argv, env=env | {"TERM": "dumb"}, stdin=ends, stdout=ends)
        try:
            screen = answer_wizard(line, answers, r"END=\d+\n", otherwise=otherwise)
        finally:
            terminal.kill()
            terminal.wait()
    print(screen)
    expect("\x1b" not in screen and PASSWORD not in screen, "no escape code, no password")
    expect(" echo " in screen, "the terminal echoes afterwards")
    return " ".join(screen.split())


def scripted(lab: Lab, node: str, answers: str) -> Output:
    lab.write(node, "answers", answers)
    return lab.run(node, *"inquest setup --answers /etc/inquest/answers".split(), timeout=180)


def address(lab: Lab, node: str, path: int = 0) -> str:
    plan = lab.record().plan
    return plan.address(node, plan.path_list()[path])


@contextlib.contextmanager
def bmcs(lab: Lab) -> Iterator[dict[str, str]]:
    """The address of a BMC for each node. Fails if one of them is switched."""
    record = lab.record()
    anchor = record.nodes["n1"].anchor
    assert anchor
    enter = ("nsenter", f"--net=/proc/{anchor.pid}/ns/net")
    with contextlib.ExitStack() as stack:
        all_bmcs = {}
        for port, node in enumerate(record.plan.node_names(), start=9601):
            power.launch(record, node, "inquest-fenced", "/var/log/fenced.log")
            # Otherwise the wizard would load softdog into this machine's kernel.
            lab.must(node, "touch", "/run/watchdog-mux.sock")
            all_bmcs[node] = stack.enter_context(Bmc(address(lab, "n1"), port, enter=enter))
        yield {node: f"{bmc.address}:{bmc.port}" for node, bmc in all_bmcs.items()}
        expect(not any(bmc.switched for bmc in all_bmcs.values()), "no BMC has switched")


@contextlib.contextmanager
def bmcs_on_a_switch(lab: Lab) -> Iterator[dict[str, Bmc]]:
    on_switch(lab, f"address add {ON_SW_A}/26 dev sw-a")
    enter = tuple(wires.inside(switch(lab)))
    with contextlib.ExitStack() as stack:
        yield {
            node: stack.enter_context(Bmc(ON_SW_A, port, enter=enter))
            for port, node in enumerate(lab.record().plan.node_names(), start=9601)
        }


def wizard(lab: Lab, node: str, answers: Answers) -> list[str]:
    """Returns the tokens that the wizard prints."""
    screen = at_terminal(lab, node, answers)
    expect("END=0" in screen, "the wizard succeeds")
    return tokens_on(screen)


def login(bmc: Bmc) -> Answers:
    return login_at(f"{bmc.address}:{bmc.port}")


def login_at(bmc: str) -> Answers:
    """For the plan of one node."""
    return {"BMC address": bmc, "IPMI user": "inquest", "Password of the BMC": PASSWORD}


def inviting(lab: Lab, *nodes: str) -> Answers:
    answers: Answers = {f"{node} on lan-a": address(lab, node) for node in nodes}
    return {"nodes to invite": " ".join(nodes), **answers}


def logins(addresses: dict[str, str]) -> Answers:
    """For a plan, by the nodes' BMC addresses. Enter repeats the first password."""
    typed, first = " ".join(addresses.values()), next(iter(addresses))
    return {"BMC address": typed, "IPMI user": "inquest", f"the BMC of {first}": PASSWORD}


def set_up_all(lab: Lab, node: str, answers: Answers) -> str:
    """One run for all nodes, which need an `Sshd`."""
    screen = at_terminal(lab, node, answers, "")
    expect("Setup is complete" in screen and "END=0" in screen, "nothing is left to do")
    expect(not tokens_on(screen), "no token is shown")
    return screen
