"""Where the cluster does not fence a node, `explain`, `doctor` and `config push` say why."""

from __future__ import annotations

from pathlib import Path

from check import await_all, await_verdict, eventually, expect, needs
from lab_steps.condemnations import arm, await_condemned
from lab_steps.keeper import agree_on
from lab_steps.output import await_words, said
from lab_steps.watchdog import CLIENT, DEVICE, TIMING, terms
from laboratory import Lab
from watchdog import Mux, inside, name_watchdog


@needs(nodes=3, members="ledger")
def test_explain_names_maintenance_and_boot_grace(lab: Lab) -> None:
    await_all(lab, "alive")
    agree_on(lab, {"condemn_after": "3s", "boot_grace": "2m"})
    arm(lab)
    lab.must("n1", "inquest", "maintenance", "on", "n3")
    lab.kill("n3")
    await_verdict(lab, ["n1"], "n3", "lost")
    await_words(lab, "n1", "inquest explain n3",
                "in maintenance, so the cluster neither condemns nor")
    lab.must("n1", "inquest", "maintenance", "off", "n3")
    await_condemned(lab, "n3", "n1", "n2")

    lab.kill("n1")
    eventually(lambda: lab.run("n2", "inquest", "status").code == 4, "n2 has no quorum")
    doctor = lab.run("n2", "inquest", "doctor")
    expect(doctor.code == 3, f"no quorum is a warning: {doctor}")
    lab.start("n1")
    await_words(lab, "n1", "inquest explain n3", "older condemnation during boot_grace")


@needs(nodes=3, members="ledger")
def test_the_level_self_with_an_untrusted_watchdog_is_reported(lab: Lab) -> None:
    await_all(lab, "alive")
    agree_on(lab, TIMING)
    shown = lab.must("n1", "inquest", "config", "show").out
    lab.write("n1", "wanted.toml", f'{shown}\n[node.fence]\nlevels = ["self"]\n')
    push = "config push /etc/inquest/wanted.toml"
    lab.must("n1", "inquest", *push.split())
    with Mux(lab, "n3", CLIENT, DEVICE):
        name_watchdog(lab, "n3", f"{CLIENT:g}s", f"{DEVICE:g}s")
        file = Path(inside(lab, "n3", "/etc/inquest/node.toml"))
        file.write_text(file.read_text().partition("trusted_because = \"nothing but")[0])
        lab.stop_daemon("n3")
        lab.start("n3")
        lab.must("n1", "inquest", "arm", "--anyway")
        eventually(lambda: terms(lab, "n1", "n3"), "n3 has reported its watchdog")
        for command in (push, "doctor", "explain n3"):
            await_words(lab, "n1", f"inquest {command}", "its level `self` never counts")
        expect(lab.run("n1", "inquest", *push.split()).code == 0, "it is only a warning")
        expect("guaranteed reset" not in said(lab, "n1", "inquest doctor"),
               "doctor promises no reset")
