"""Messages about incidents, to a real mail server and an HTTP receiver on n2."""

from __future__ import annotations

import json
import re
import time

from check import ask, await_all, eventually, expect, expect_one_error, needs
from guests import await_boot, start_guarded
from inbox import PASSWORD
from lab_steps.commands import SERVE
from lab_steps.notify import add, await_message, notify, received, start_inbox, start_notifier
from lab_steps.setup import at_terminal
from laboratory import Lab

NODES = ("n1", "n2", "n3")


def install_sendmail(lab: Lab, node: str, host: str) -> None:
    script = f'#!/bin/sh\nexec msmtp --host={host} --from=root@example.org "$@"\n'
    lab.must(node, "install", "-m", "755", "/dev/stdin", "/usr/sbin/sendmail", text=script)


def await_nothing_untold(lab: Lab) -> None:
    def untold() -> list:
        lists = {node: ask(lab, node, "notify", "list")["targets"] for node in NODES}
        return [(node, one) for node in NODES for one in lists[node] if one["untold"]]

    eventually(lambda: not untold(), "no node has a message left to send", 120, untold, 1)


@needs(nodes=3, vms=1, members="ledger", slow=True, bound=900)
def test_a_power_cut_gives_two_messages(lab: Lab) -> None:
    host = start_inbox(lab)
    for node in NODES:
        install_sendmail(lab, node, host)
        start_notifier(lab, node)
    add(lab, "mail --mail admin@example.org")
    # n1 has the first turn, and lacks this URL: n2 must step in.
    expect(notify(lab, "n2", "add hook --webhook json", f"http://{host}/hook").code == 0, "added")
    start_guarded(lab, "n3", "vm1")
    lab.must("n1", "sh", "-c", SERVE)
    lab.kill("n3")
    await_boot(lab, "vm1", 2)

    first = await_message(lab, "admin@example.org", 1)
    subject = r"\[lab] (vm1 was down for \S+); n3 failed and was fenced"
    cost = re.fullmatch(subject, first["subject"])
    assert cost, first
    for words in ("condemned n3", "switched n3 off", "vm1 runs again", "inquest fence on n3"):
        expect(words in first["text"], f"the first message says '{words}'")
    expect(json.loads(await_message(lab, "/hook", 1)["text"])["sender"] == "n2", "n2 steps in")
    shown = lab.must("n1", "inquest", "incident", "show").out
    expect(shown.split("  ", 1)[1].startswith(cost[1]), f"it leads with its cost: {shown}")
    (row,) = ask(lab, "n1", "report")["vms"]
    print(lab.must("n1", "inquest", "report").out)
    causes = [one["cause"] for one in row["causes"]]
    expect(causes == ["node"] and row["availability"] < 1, f"{row}")
    metrics = lab.must("n1", "curl", "-s", "--noproxy", "*", "127.0.0.1:9740/metrics").out
    counted = re.search(r'inquest_vm_downtime_seconds_total{planned="no",vm="vm1"} (.*)', metrics)
    # The metric is n1's own measurement, and the report has the coordinator's.
    own = re.findall(r"down_ms=(\d+)", lab.must("n1", "inquest", "events", "--json").out)
    expect(counted and round(1000 * float(counted[1])) == int(own[-1]), f"metrics: {counted}")
    expect(abs(row["down_ms"] - int(own[-1])) <= 1000, f"the report agrees with {own}: {row}")

    lab.start("n3")
    install_sendmail(lab, "n3", host)
    start_notifier(lab, "n3")
    second = await_message(lab, "admin@example.org", 2)
    expect(second["subject"] == f"[lab] Resolved: {cost[1]}; n3 is back", f"{second}")
    expect("inquest vm move vm1 n3" in second["text"], "it says what is left to do")
    await_nothing_untold(lab)
    counts = [len(received(lab, to)) for to in ("admin@example.org", "/hook")]
    expect(counts == [2, 2], f"two messages for each target: {counts}")


@needs(nodes=3, vms=1, members="ledger", slow=True, bound=900)
def test_a_power_cut_of_all_nodes_gives_one_message(lab: Lab) -> None:
    for node in NODES:
        start_notifier(lab, node)
    add(lab, f"mail --mail admin@example.org --smtp smtp://{start_inbox(lab)}")
    start_guarded(lab, "n3", "vm1")

    def knows_the_boots(node: str) -> bool:
        saved = lab.run(node, "cat", "/var/lib/inquest/notify.json").out or '{"node": {}}'
        return len(json.loads(saved)["node"].get("boots", {})) == 2

    eventually(lambda: all(map(knows_the_boots, NODES)), "each notifier knows the others", 60)
    for node in NODES:
        lab.kill(node)
    for node in NODES:
        lab.start(node)
    start_inbox(lab)
    for node in NODES:
        start_notifier(lab, node)
    await_boot(lab, "vm1", 2)
    mail = await_message(lab, "admin@example.org", 1)
    expect("the whole cluster restarted after a power cut" in mail["subject"], f"{mail}")
    expect("The VMs went down with their nodes" in mail["text"], f"{mail}")
    await_nothing_untold(lab)
    expect(len(received(lab, "admin@example.org")) == 1, "no other message follows")


@needs(nodes=3, members="ledger", slow=True, bound=900)
def test_a_node_without_quorum_speaks_when_its_network_returns(lab: Lab) -> None:
    host = start_inbox(lab)
    add(lab, f"mail --mail admin@example.org --smtp smtp://{host}")
    start_notifier(lab, "n1")
    await_all(lab, "alive")
    lab.cut("n1", "lan-*")
    lab.kill("n3")
    lab.stop_daemon("n2")
    eventually(lambda: notify(lab, "n1", "list").code == 3, "a delivery fails", 200, pause=1)
    expect("the delivery at" in lab.run("n1", "inquest", "doctor").out, "doctor shows it")
    lab.heal_all()
    mail = await_message(lab, "admin@example.org", 1)
    expect(mail["subject"] == "[lab] n1 has no quorum", f"{mail}")


@needs(nodes=4, vms=2, members="ledger", slow=True, bound=900)
def test_a_lost_quorum_is_told_with_its_halt_and_its_end(lab: Lab) -> None:
    def await_subject(words: str) -> dict:
        def found() -> list[dict]:
            return [one for one in received(lab, "admin@example.org") if words in one["subject"]]

        return eventually(found, f"a subject says '{words}'", 150, pause=1)[0]

    def show(*commands: str) -> None:
        for node in ("n2", "n4"):
            for command in commands:
                said = lab.run(node, "inquest", *command.split()).out
                print(f"--- {node} {time.strftime('%X')} inquest {command}\n{said}")

    for node in (*NODES, "n4"):
        start_notifier(lab, node)
    add(lab, f"mail --mail admin@example.org --smtp smtp://{start_inbox(lab)}")
    start_guarded(lab, "n2", "vm1")
    start_guarded(lab, "n3", "vm2")
    try:
        lab.kill("n1")
        lab.kill("n3")
        expect("keep running" in await_subject("n2 has no quorum")["text"], "half of the votes")
        await_subject("n4 has no quorum")
        time.sleep(3)  # n4 saves that it has told this
        lab.kill("n4")
        expect("keep running" not in await_subject("n2 has halted vm1")["text"], "it is corrected")
        print(*(lab.run("n2", "inquest", *words).out for words in (["health"], ["vm", "list"])))
        for node in ("n1", "n3", "n4"):
            lab.start(node)
            start_notifier(lab, node)
        over = await_subject("n2 has a quorum again")
        for words in ("vm1 was down", "vm2 was down", "n1 booted", "n4 booted"):
            expect(words in over["text"], f"the all-clear says '{words}'")
        own = await_subject("n4 has a quorum again; n4 booted after a crash")
        expect("n4 has no quorum: 2 of 4 votes" in own["text"], "the outage keeps its name")
    finally:
        for mail in received(lab, "admin@example.org"):
            print(f"=== {mail['subject']}\n{mail['text']}")
        print(lab.run("n2", "cat", "/run/inquest/vm-history").out)
        show("health", "vm list", "incident list", "report")


@needs(nodes=2, members="ledger", bound=600)
def test_each_kind_of_target_and_its_secret(lab: Lab) -> None:
    host = start_inbox(lab)
    expect_one_error(notify(lab, "n1", "test").err, "systemctl restart inquest-notifyd")
    for node in ("n1", "n2"):
        start_notifier(lab, node)
    add(lab, f"smtp --mail a@example.org,b@example.org --smtp smtp://{host}:587 --user u", "wrong")
    expect("certificate" in notify(lab, "n1", "test").out, "an unknown server gets no password")
    lab.write("n1", "ca.pem", lab.must("n2", "cat", "/tmp/cert.pem").out)
    lab.must("n1", "mount", "--bind", "/etc/inquest/ca.pem", "/etc/ssl/certs/ca-certificates.crt")
    expect("Login denied" in notify(lab, "n1", "test").out, "a wrong password is named")
    expect(notify(lab, "n1", "secret smtp", f"\ufeff{PASSWORD}\r\n").code == 0, "as Windows saves")
    add(lab, f"ntfy --webhook ntfy --url http://{host}/ntfy --token", "s3cret\n")
    add(lab, f"gotify --webhook gotify --url http://{host}/message", "s3cret\n")
    for name in ("slack", "teams"):
        add(lab, f"{name} --webhook {name}", f"http://{host}/{name}?sig=s3cret\n")
    script = '#!/bin/sh\n{ echo "$INQUEST_STATE$INQUEST_EVENT $INQUEST_TO"; cat; } >>/tmp/paged\n'
    lab.must("n1", "install", "-m", "755", "/dev/stdin", "/run/page", text=script)
    add(lab, "page --program /run/page")
    tested = notify(lab, "n1", "test")
    expect(tested.code == 0, f"{tested}")
    subject = "[lab] Test message from n1"
    for to in ("a@example.org,b@example.org", "/ntfy", "/message", "/slack?sig=s3cret",
               "/teams?sig=s3cret"):
        expect([subject in str(one) for one in received(lab, to)] == [True], f"one reaches {to}")
    expect(received(lab, "/ntfy")[0]["headers"]["Authorization"] == "Bearer s3cret", "the token")
    expect("test \nInquest on n1" in lab.must("n1", "cat", "/tmp/paged").out, "the program's input")

    lacking = notify(lab, "n2", "list")
    expect(lacking.code == 3 and "inquest notify secret slack" in lacking.out, f"{lacking}")
    notify(lab, "n1", "secret slack", f"http://{host}/gone/s3cret")
    failed = notify(lab, "n1", "test slack")
    expect(failed.code == 1 and "404" in failed.out, f"{failed}")
    everything = "inquest doctor; inquest events; cat /var/log/*.log /var/lib/inquest/* | strings"
    expect("s3cret" not in failed.out + lab.run("n1", "sh", "-c", everything).out, "no leak")
    for words, is_changed in (("add page --program /run/page", False), ("remove page", True),
                              ("remove page", False)):
        expect(ask(lab, "n1", "notify", *words.split()) == {"changed": is_changed}, words)

    node_toml = lab.must("n1", "cat", "/etc/inquest/node.toml").out
    lab.write("n1", "node.toml", node_toml + '\n[alerts]\nnotify = "/run/page"\n')
    lab.stop_daemon("n1")
    lab.start("n1")
    await_all(lab, "alive")
    lab.kill("n2")
    eventually(
        lambda: "verdict isolated" in lab.must("n1", "cat", "/tmp/paged").out,
        "the program of [alerts] runs, although no inquest-fenced does",
    )


@needs(nodes=2, members="nobody")
def test_the_wizard_sends_a_test_mail(lab: Lab) -> None:
    host = start_inbox(lab)
    start_notifier(lab, "n1")
    # Otherwise the wizard would load softdog into this machine's kernel.
    lab.must("n1", "touch", "/run/watchdog-mux.sock")
    screen = at_terminal(lab, "n1", {
        "Create": "create", "Mail addresses": ["admin@", "admin@example.org", "admin@example.org"],
        "SMTP server": [f"{host}:26", host], "Answer again": "yes", "BMC address": "none",
    })
    expect("FAILED" in screen and "END=0" in screen, "a wrong port is found, and corrected")
    expect(len(received(lab, "admin@example.org")) == 1, "the test mail has arrived")
