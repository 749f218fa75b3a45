"""Runs a release's own set-up and operation script on three bare lab nodes."""

from __future__ import annotations

import shlex
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import power
from guests import expect_no_twins
from laboratory import Lab
from upgrading import SYSTEMCTL

SCRIPT = "administer.sh"
LIMIT_SECONDS = 600
LINES_SHOWN = 40


def remote_shell(lab: Lab) -> str:
    """The text of `on NODE COMMAND...`, which the scripts use in place of ssh."""
    cases = "".join(
        f'{node}) exec {shlex.join(lab.command(node, [])[0])} "$@" ;;\n'
        for node in lab.record().plan.node_names()
    )
    return f"#!/bin/sh\nnode=$1\nshift\ncase $node in\n{cases}esac\nexit 255\n"


def run(lab: Lab, script: Path) -> Iterator[str]:
    environment = power.environment(lab.record())
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile("w+") as trace:
        Path(folder, "on").write_text(remote_shell(lab))
        Path(folder, "on").chmod(0o755)
        environment["PATH"] += f":{folder}"
        code = subprocess.run(
            ["timeout", str(LIMIT_SECONDS), "bash", "-x", script],
            cwd=folder, env=environment, stdin=subprocess.DEVNULL, stdout=trace, stderr=trace,
        ).returncode
        if code != 0:
            trace.seek(0)
            yield from trace.read().splitlines()[-LINES_SHOWN:]
            yield f"exit code {code}"


def failures(release: Path, lab: Lab) -> Iterator[str]:
    """The end of the script's trace, if it fails."""
    for node in lab.record().plan.node_names():
        # A node with guests has an overlay on /usr/sbin, so this stays inside it.
        lab.must(node, "install", "/dev/stdin", "/usr/sbin/systemctl", text=SYSTEMCTL)
    yield from run(lab, release / SCRIPT)
    expect_no_twins(lab)
