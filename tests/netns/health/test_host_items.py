"""A fault of one host is the one item of every node, and its remedy ends it."""

from __future__ import annotations

import os
import re
import resource
import signal

from check import ask, eventually, expect, needs
from lab_steps.health import await_items, await_no_item, cure, follow, systemctl
from lab_steps.notify import add, notify, start_notifier
from laboratory import Lab
from starving import first_free_descriptor, full_run, pid_of

ALL = ("n1", "n2", "n3")
OTHERS = ("n1", "n2")
DROP_BUS = """add table inet host
add chain inet host in { type filter hook input priority 0; }
add chain inet host out { type filter hook output priority 0; }
add rule inet host in udp dport 7741 drop
add rule inet host out udp dport 7741 drop
"""


def a_daemon_fails(lab: Lab) -> None:
    start_notifier(lab, "n3")
    pid = pid_of(lab, "n3", "inquest-notifyd")
    os.kill(pid, signal.SIGSTOP)
    cure(lab, ALL, "daemon-paused n3/inquest-notifyd", "kill")
    _, hard = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (first_free_descriptor(pid), hard))
    cure(lab, ALL, "daemon-at-limit n3/inquest-notifyd", "prlimit")
    os.kill(pid, signal.SIGKILL)
    cure(lab, ALL, "daemon-died n3/inquest-notifyd", "systemctl")
    os.kill(pid_of(lab, "n3", "inquest-notifyd"), signal.SIGKILL)
    cure(lab, ALL, "daemon-died n3/inquest-notifyd", "truncate")
    start_notifier(lab, "n3")


def run_is_full(lab: Lab) -> None:
    with full_run(lab, "n3"):
        follow(lab, await_items(lab, ALL, "run-full n3"), "du")
    await_no_item(lab, ALL)


def a_message_is_not_delivered(lab: Lab) -> None:
    install = ("install", "-m", "755", "/dev/stdin", "/run/pager")
    for node in ("n1", "n3"):
        lab.must(node, *install, text="#!/bin/sh\ncat >/dev/null; test -e /run/mended\n")
    add(lab, "pager --program /run/pager")
    eventually(lambda: "pager" in notify(lab, "n3", "list").out, "n3 knows the target")
    expect(notify(lab, "n3", "test").code == 1, "the delivery fails")
    (row,) = [row for row in ask(lab, "n3", "doctor")["checks"] if row["name"] == "notify pager"]
    # The error may quote a secret, so only that node's `doctor` has it.
    item = await_items(lab, ALL, "notify-failed n3/notify pager", saying="`inquest doctor`")
    lab.must("n3", "touch", "/run/mended")
    follow(lab, item | {"remedy": "On n3, " + row["remedy"]}, "inquest notify test")
    # inquest-notifyd would run it within a minute.
    lab.run("n3", "inquest", "doctor")
    await_no_item(lab, ALL)


def inquestd_is_stopped(lab: Lab) -> None:
    lab.stop_daemon("n3")
    follow(lab, await_items(lab, OTHERS, "node-stopped n3"), "systemctl")
    await_no_item(lab, ALL)

    for node in ALL:
        lab.stop_daemon(node)
    remedy = await_items(lab, ["n1"], "daemon-silent n1")["remedy"]
    (words,) = re.findall(r"On (n\d): .*?systemctl (\w+) (\w+)", remedy)
    systemctl(lab, *words)
    await_items(lab, ["n1"], "no-quorum n1")
    expect(lab.run("n1", "inquest", "health").code == 4, "the exit code says so")
    lab.start("n2")
    follow(lab, await_items(lab, OTHERS, "node-not-seen n3"), "systemctl")
    await_no_item(lab, ALL)


def a_node_never_joins(lab: Lab) -> None:
    lab.must("n1", "inquest", "invite", "n4", *lab.record().plan.placed("n4"))
    item = await_items(lab, ALL, "node-invited n4", saying="`inquest remove")
    follow(lab, item, "inquest remove")
    await_no_item(lab, ALL)


def reports_do_not_arrive(lab: Lab) -> None:
    lab.must("n3", "nft", DROP_BUS)
    item = await_items(lab, OTHERS, "bus-down lan-a", "bus-down lan-b", saying="node-silent")
    expect("UDP port 7741" in item["remedy"], f"it names the port: {item}")
    lab.must("n3", "nft", "delete table inet host")
    await_no_item(lab, ALL)


@needs(nodes=3, members="ledger", slow=True, bound=900)
def test_the_remedies_for_hosts(lab: Lab) -> None:
    await_no_item(lab, ALL)
    a_node_never_joins(lab)
    inquestd_is_stopped(lab)
    a_daemon_fails(lab)
    run_is_full(lab)
    a_message_is_not_delivered(lab)
    reports_do_not_arrive(lab)
