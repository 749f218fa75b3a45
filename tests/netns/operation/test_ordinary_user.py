"""The commands of a user other than root, and `inquest check` as a monitoring agent runs it."""

from __future__ import annotations

import json
import os
import re
import signal

import power
from check import ask, await_all, eventually, expect, expect_one_error, needs, status
from lab_steps.commands import NOBODY
from laboratory import Lab, Output

PLUGIN_LINE = r"INQUEST (OK|WARNING|CRITICAL|UNKNOWN) - [^|\n]+(\|( \w+=[\d.]+s?;;;0(;\d+)?)+)?\n"
# Runs its arguments while nine users hold 20 idle connections each.
CROWD = """
import os, socket, subprocess, sys
held = []
for user in range(60000, 60009):
    os.seteuid(user)
    for _ in range(20):
        held.append(socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET))
        held[-1].connect("/run/inquest/watch.sock")
    os.seteuid(0)
sys.exit(subprocess.call(sys.argv[1:]))
"""


def as_user(lab: Lab, command: str, node: str = "n1") -> Output:
    return lab.run(node, *NOBODY, "inquest", *command.split())


def await_check(lab: Lab, code: int, words: str, options: str = "") -> None:
    def holds() -> bool:
        said = as_user(lab, f"check {options}")
        expect(re.fullmatch(PLUGIN_LINE, said.out) and not said.err, f"one line: {said}")
        return said.code == code and words in said.out

    eventually(holds, f"check says {code}: {words}", seen=lambda: as_user(lab, f"check {options}"))


@needs(nodes=3, members="ledger")
def test_check(lab: Lab) -> None:
    await_check(lab, 0, "OK - 3/3 nodes up")
    expect(json.loads(as_user(lab, "check --json").out)["performance"]["votes"] == 3, "for Zabbix")
    for wrong in ("--warning 3", "-t soon", "-t 0", "-t", "n2"):
        await_check(lab, 3, "UNKNOWN - wrong usage", wrong)
    await_check(lab, 3, "belongs to no cluster", "--etc /none --state /none --run /none")
    lab.cut_switch("sw-a")
    await_check(lab, 1, "WARNING - the path lan-a is down")
    lab.heal_all()
    lab.kill("n3")
    await_check(lab, 2, "CRITICAL - n3 is lost")
    daemons = power.daemon_ids(lab.record(), "n1")
    for daemon in daemons:
        os.kill(daemon, signal.SIGSTOP)
    await_check(lab, 2, "does not answer within 1s", "-t 1")
    for daemon in daemons:
        os.kill(daemon, signal.SIGCONT)
    lab.stop_daemon("n1")
    await_check(lab, 2, "inquestd is not running")


@needs(nodes=3, vms=1, members="ledger")
def test_reading_works_and_changing_is_refused(lab: Lab) -> None:
    await_all(lab, "alive")
    for command in ("status --matrix", "paths", "explain n2", "events", "history", "report",
                    "health", "health codes",
                    "incident list", "vm list", "vm export", "capacity", "fence status", "doctor"):
        said = as_user(lab, command)
        expect(said.code in (0, 3) and said.out and not said.err, f"{command}: {said}")
        expect("denied" not in said.out, f"{command} blames no permission: {said}")
    expect("skipped" in as_user(lab, "doctor").out, "doctor names what it has not checked")
    edit = "inquest config show | sed 's/^limit = 1/limit = 2/' >/tmp/new; chmod a+r /tmp/new"
    lab.must("n1", "sh", "-c", edit)
    for command in ("config check", "config show --json", "config diff /tmp/new"):
        said, as_root = as_user(lab, command), lab.run("n1", "inquest", *command.split())
        expect((said.code, said.out) == (as_root.code, as_root.out), f"{said} for {as_root}")

    for command in ("disarm", "invite n4 --address lan-a=192.0.2.9", "vm stop vm1", "bundle",
                    "fence off n2", "config push /tmp/new", "reset-node --yes",
                    "ledger backup /tmp/backup"):
        said = as_user(lab, command)
        expect(said.code == 5 and not said.out, f"{command}: {said}")
        expect_one_error(said.err, "as root")
    # The daemon refuses by itself, whatever the client checks.
    lab.must("n1", "ln", "-s", "/run/inquest/watch.sock", "/tmp/inquestd.sock")
    for command in ("disarm", "ledger backup /tmp/backup"):
        said = as_user(lab, f"--run /tmp {command}")
        expect(said.code == 5 and "read-only" in said.err, f"{command}: {said}")
    expect(status(lab, "n1")["armed"], "nothing has changed")
    lab.must("n1", "python3", "-c", CROWD, *NOBODY, "inquest", "paths")

    lab.must("n1", "inquest", "fence", "off", "n3", text="n3\n")
    lab.start("n3")
    lab.must("n3", "chmod", "700", "/var/lib/inquest")
    eventually(
        lambda: "The cluster fenced this node" in as_user(lab, "why-rebooted", "n3").out,
        "n3 knows why it rebooted", seen=lambda: as_user(lab, "why-rebooted", "n3"),
    )
    found = json.loads(as_user(lab, "why-rebooted --json", "n3").out)
    expect(found == ask(lab, "n3", "why-rebooted"), f"root learns no more than {found}")
    lab.stop_daemon("n3")
    expect(as_user(lab, "why-rebooted", "n3").code == 5, "outdated copies are not used")
