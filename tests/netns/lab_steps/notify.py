"""Starts a notifier and an inbox, and waits for messages."""

from __future__ import annotations

import json

import power
from check import eventually, expect
from lab_steps.setup import address
from laboratory import Lab, Output


def start_notifier(lab: Lab, node: str) -> None:
    power.launch(lab.record(), node, "inquest-notifyd", "/var/log/inquest-notifyd.log")
    eventually(lambda: notify(lab, node, "list").code != 1, f"inquest-notifyd answers on {node}")


def start_inbox(lab: Lab) -> str:
    host = address(lab, "n2")
    lab.must(
        "n2", *"openssl req -x509 -newkey ed25519 -nodes -subj /CN=mail".split(),
        *f"-addext subjectAltName=IP:{host} -keyout /tmp/key.pem -out /tmp/cert.pem".split(),
    )
    command = f"/usr/bin/python3 -B {power.TOOLS_INSIDE}/inbox.py {host} /tmp"
    power.launch(lab.record(), "n2", command, "/tmp/inbox.log")
    eventually(
        lambda: lab.run("n2", "cat", "/tmp/received").code == 0, "the mail server listens", 120,
        lambda: lab.run("n2", "cat", "/tmp/inbox.log").out, 0.5,
    )
    return host


def notify(lab: Lab, node: str, words: str, text: str = "") -> Output:
    return lab.run(node, "inquest", "notify", *words.split(), text=text, timeout=180)


def add(lab: Lab, words: str, secret: str = "") -> None:
    done = notify(lab, "n1", "add " + words, secret)
    expect(done.code == 0, f"{words}: {done}")


def received(lab: Lab, to: str) -> list[dict]:
    lines = lab.must("n2", "cat", "/tmp/received").out.splitlines()
    return [one for one in map(json.loads, lines) if one["to"] == to]


def await_message(lab: Lab, to: str, number: int) -> dict:
    found = eventually(
        lambda: received(lab, to)[number - 1:], f"message {number} reaches {to}", 300,
        lambda: lab.run("n1", "cat", "/var/log/inquest-notifyd.log").out, 1,
    )
    print(found[0].get("subject", ""), found[0]["text"], sep="\n")
    return found[0]
