"""Messages through the notification system of the stand-in for Proxmox VE."""

from __future__ import annotations

from check import expect, needs
from lab_steps.notify import add, notify, start_notifier
from lab_steps.proxmox_messages import PROGRAM, install, sent
from lab_steps.setup import scripted
from laboratory import Lab


@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_the_wizard_adds_the_target_and_text_stays_text(lab: Lab) -> None:
    install(lab, "n1")
    start_notifier(lab, "n1")
    answers = 'watchdog = "none"\nbmc.address = "none"\nnotify.test = true\n'
    for more, count in (("", 0), ("notify_proxmox = true\n", 1)):
        done = scripted(lab, "n1", answers + more)
        expect(done.code == 0 and len(sent(lab, "n1")) == count, f"{done}")
    (report,) = sent(lab, "n1")
    expect(report["subject"] == "Inquest [lab] Test message from n1", f"{report}")
    expect(report["fields"] == {"type": "inquest", "hostname": "n1", "state": "test"}, f"{report}")

    odd = "<b>Büro</b> {{sender}} $HOME %n"
    parts = dict(CLUSTER="lab", SENDER="n1", SEVERITY="error", STATE="problem", SUBJECT=odd)
    lab.must("n1", "env", *(f"INQUEST_{key}={parts[key]}" for key in parts), PROGRAM, text=odd)
    report = sent(lab, "n1")[-1]
    expect(odd in report["text"] and report["severity"] == "error", f"text stays text: {report}")
    expect("<b>" not in report["html"] and "&lt;b&gt;Büro" in report["html"], f"escaped: {report}")
    expect(lab.run("n1", PROGRAM).code == 2, "without a message it prints its usage")


@needs(nodes=3, vms=1, proxmox=True, members="ledger")
def test_a_message_fails_if_a_target_failed_and_none_took_it(lab: Lab) -> None:
    install(lab, "n1")
    start_notifier(lab, "n1")
    add(lab, f"proxmox --program {PROGRAM}")
    for targets, error in (
        ("fails disabled", "`fails`: Connection refused"), ("missing", "it does not exist"),
        ("fails works", ""), ("works hangs", ""), ("disabled", ""), ("", ""),
    ):
        lab.must("n1", "tee", "/run/notification-targets", text=targets + "\n")
        done = notify(lab, "n1", "test")
        said = " ".join(done.out.split())
        expect(done.code == (1 if error else 0) and error in said, f"{targets}: {done}")
    expect(len(sent(lab, "n1")) == 2, "the target that works got each message once")
    lab.must("n1", "rm", "/etc/perl/PVE/Notify.pm")
    expect(notify(lab, "n1", "test").code == 1, "a notifier that dies has delivered nothing")
