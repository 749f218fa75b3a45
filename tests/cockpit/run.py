#!/usr/bin/python3
"""Uses the Cockpit page in Chromium, on a lab with guests. Needs root."""

from __future__ import annotations

import argparse
import json
import os
import signal
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
sys.path.append(str(TREE / "tests/netns"))

import guarding  # noqa: E402
import power  # noqa: E402
from check import Failed, eventually  # noqa: E402
from cockpit_node import NODE, start_cockpit  # noqa: E402
from guests import await_boot, expect_no_twins, hosts, start_guarded  # noqa: E402
from lab_steps.moving import TRICKLE  # noqa: E402
from laboratory import Lab  # noqa: E402
from plan import Plan  # noqa: E402
from shell import LabError  # noqa: E402


def end_program(lab: Lab, name: str) -> None:
    for pid in power.program_ids(lab.record(), NODE, name):
        os.kill(pid, signal.SIGTERM)
    eventually(lambda: not power.program_ids(lab.record(), NODE, name), f"{name} ends")


def lab_verbs(lab: Lab, login: dict[str, str]) -> dict[str, Callable[..., object]]:
    """What the scenes may ask for."""
    node_toml = (power.home(lab.record(), NODE) / "etc/node.toml").read_text()
    return {
        "login": lambda: login,
        "run": lambda *argv: lab.run(NODE, *argv).out,
        "launch": lambda name: power.launch(lab.record(), NODE, name, f"/var/log/{name}.log"),
        "end": lambda name: end_program(lab, name),
        "set_http": lambda value: lab.write(NODE, "node.toml", f'http = "{value}"\r\n{node_toml}'),
        "throttle_migrations": lambda: lab.must(NODE, "nft", TRICKLE).code,
        "kill": lab.kill,
        "pause": lab.pause,
        "start": lab.start,
        "lose_bmc": lambda node: guarding.bmc_is_gone(lab.name, node).touch(),
        "hosts": lambda guest: hosts(lab, guest),
        "await_boot": lambda guest, boot: await_boot(lab, guest, boot).boot,
        "expect_no_twins": lambda: expect_no_twins(lab),
    }


def play(lab: Lab, login: dict[str, str], arguments: list[str]) -> int:
    """The browser runs in the node's network, and asks for the lab's verbs on standard output."""
    verbs = lab_verbs(lab, login)
    init = lab.record().nodes[NODE].init
    assert init
    script = str(Path(__file__).with_name("scenes.mjs"))
    argv = ["nsenter", f"--net=/proc/{init.pid}/ns/net", "node", script, *arguments]
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as scenes:
        assert scenes.stdout
        for line in scenes.stdout:
            if not line.startswith("LAB "):
                print(line, end="", flush=True)
                continue
            verb, *values = json.loads(line.removeprefix("LAB "))
            try:
                reply = {"value": verbs[verb](*values)}
            except (Failed, LabError) as failure:
                reply = {"error": str(failure)}
            print(json.dumps(reply), file=scenes.stdin, flush=True)
    return scenes.returncode


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="only the morning after a power cut")
    parser.add_argument("--cockpit", type=Path, metavar="DIR",
                        help="another release's packages, unpacked with dpkg -x")
    parser.add_argument("--picture", action="store_true", help="rewrite docs/images/cockpit.png")
    parser.add_argument("--bin", default="", metavar="DIR", help="binaries (default build/bin)")
    parser.add_argument("--name", default="cockpit", help="the lab's name")
    args = parser.parse_args()
    if not ((args.cockpit or Path("/")) / "usr/lib/cockpit/cockpit-ws").exists():
        parser.error("cockpit-ws is missing; it needs the [cockpit] of packaging/packages.txt")
    room = subprocess.check_output([TREE / "tests/web/fetch"], text=True).strip()
    lab = Lab(args.name)
    try:
        lab.up(Plan(members="ledger", vms=3, live_moves=True, cluster="prod", binaries=args.bin))
        start_guarded(lab, "n3", "vm1")
        login = start_cockpit(lab, args.cockpit)
        code = play(lab, login, [room, "quick" if args.quick else "all"])
        if code != 0:
            print(lab.run(NODE, "tail", "-n", "40", "/var/log/cockpit.log").out, file=sys.stderr)
    finally:
        lab.down()
    if args.picture and code == 0:
        picture = TREE / "docs/images/cockpit.png"
        subprocess.run(["pngquant", "--force", "--nofs", "--strip", "--output", picture, "64",
                        f"{room}/pictures/cockpit-morning-desk.png"], check=True)
    return code


if __name__ == "__main__":
    sys.exit(main())
