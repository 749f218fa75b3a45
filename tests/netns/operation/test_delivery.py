"""Deliveries to servers that demand, refuse or break something."""

from __future__ import annotations

import json

import power
from check import eventually, expect, needs
from lab_steps.notify import add, notify, start_inbox, start_notifier
from laboratory import Lab
from relays import PORTS

FULL = ["n1.example.org", "<inquest@n1.example.org>"]
SHORT = ["n1", "<inquest@n1>"]


def start_relays(lab: Lab) -> str:
    host = start_inbox(lab)
    command = f"/usr/bin/python3 -B {power.TOOLS_INSIDE}/relays.py {host} /tmp"
    power.launch(lab.record(), "n2", command, "/tmp/relays.log")
    eventually(lambda: lab.run("n2", "cat", "/tmp/relayed").code == 0, "the relays listen", 120)
    # The certificate is valid for the address, and not for the name `relay`.
    lab.must("n1", "tee", "/etc/hosts", text=f"127.0.1.1 n1.example.org n1\n{host} relay\n")
    start_notifier(lab, "n1")
    return host


def expect_delivery(lab: Lab, server: str, error: str, *relayed: list) -> None:
    add(lab, f"mail --mail admin@example.org --smtp {server}", "s3cret\n")
    done = notify(lab, "n1", "test mail")
    print(done.out)
    said = " ".join(done.out.split())
    expect(done.code == (1 if error else 0) and error in said, f"{server}: {done}")
    lines = lab.must("n2", "sh", "-c", "cat /tmp/relayed; : >/tmp/relayed").out.splitlines()
    expect(tuple(map(json.loads, lines)) == relayed, f"{server} got {lines}")


@needs(nodes=2, members="ledger")
def test_a_relay_gets_the_mail_once_or_is_quoted(lab: Lab) -> None:
    start_relays(lab)
    url = {quirk: f"smtp://relay:{port}" for quirk, port in PORTS.items()}
    expect_delivery(lab, url["demands-tls"], "", ["mail", True, *FULL])
    for quirk in ("no-tls", "denies-tls"):
        expect_delivery(lab, url[quirk], "", ["mail", False, *FULL])
    expect_delivery(lab, url["breaks-tls"], "FAILED")
    expect_delivery(lab, url["refuses-in-tls"], "550 5.7.1 No client certificate")
    expect_delivery(lab, url["short-names"] + "/", "Domain not found")
    expect_delivery(lab, url["short-names"] + "/n1 --from inquest@n1", "", ["mail", True, *SHORT])
    chosen = url["no-tls"] + "/ha.example.org --from ha@example.org"
    expect_delivery(lab, chosen, "", ["mail", False, "ha.example.org", "<ha@example.org>"])
    expect_delivery(lab, url["no-mailbox"], "No such user. 550 5.1.1 Check the address.")
    expect_delivery(lab, url["greylists"], "Greylisted", ["deferred", True, *FULL])
    expect_delivery(lab, url["refuses-text"], "554 5.7.1 Looks like spam")
    expect_delivery(lab, url["never-confirms"], "did not confirm", ["mail", True, *FULL])
    lab.must("n1", "sed", "-i", "s/n1.example.org/localhost.localdomain/", "/etc/hosts")
    expect_delivery(lab, url["no-tls"], "", ["mail", False, *SHORT])


@needs(nodes=2, members="ledger")
def test_a_secret_reaches_no_stranger_and_no_error(lab: Lab) -> None:
    host = start_relays(lab)
    for quirk, error in (("no-tls", "STARTTLS"), ("denies-tls", "TLS not available"),
                         ("breaks-tls", "FAILED"), ("demands-tls", "certificate")):
        expect_delivery(lab, f"smtp://{host}:{PORTS[quirk]} --user u", error)
    smtps = f"smtps://{host}:{PORTS['smtps']}"
    expect_delivery(lab, smtps, "certificate")
    lab.write("n1", "ca.pem", lab.must("n2", "cat", "/tmp/cert.pem").out)
    lab.must("n1", "mount", "--bind", "/etc/inquest/ca.pem", "/etc/ssl/certs/ca-certificates.crt")
    expect_delivery(lab, smtps, "", ["mail", True, *FULL])
    login = f"{PORTS['demands-tls']} --user u"
    expect_delivery(lab, f"smtp://relay:{login}", "certificate")
    expect_delivery(lab, f"smtp://{host}:{login}", "*** is no app", ["login", True, FULL[0], ""])

    for options, secret in (("", f"http://{host}/gone/s3cret1?sig=s3cret2%2Fs3cret3"),
                            (f"--url http://{host}/gone --token", "s3cret")):
        add(lab, f"hook --webhook json {options}", secret)
        said = notify(lab, "n1", "test hook").out
        expect("404: No such hook" in said and "s3cret" not in said, said)
    log = lab.must("n1", "cat", "/var/log/inquest-notifyd.log").out
    expect("s3cret" not in log and "EHLO" not in log, f"no secret or trace is logged: {log}")
