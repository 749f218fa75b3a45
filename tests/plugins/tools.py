"""For the tests that run a program, and pass if it does."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
BUILD = ROOT / "build"
LINES_SHOWN = 200


def succeeds(*command: object) -> str:
    """Returns its standard output. It runs at a low priority, since labs run beside it."""
    __tracebackhide__ = True
    words = list(map(str, command))
    with subprocess.Popen(
        ["setpriv", "--pdeathsig", "TERM", "nice", *words],
        cwd=ROOT, text=True, errors="replace", process_group=0,
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
    ) as child:
        try:
            out, err = child.communicate()
        except BaseException:
            end_group(child)
            raise
    if child.returncode != 0:
        lines = [*out.splitlines()[-LINES_SHOWN:], *err.splitlines()[-LINES_SHOWN:]]
        title = f"exit code {child.returncode}: {' '.join(words)}"
        pytest.fail("\n".join([title, *lines]), pytrace=False)
    return out


def script_succeeds(script: str, *arguments: object) -> str:
    return succeeds(sys.executable, script, *arguments)


def end_group(child: subprocess.Popen[str]) -> None:
    """First as by Ctrl-C, after which a script takes its lab down."""
    for number in (signal.SIGINT, signal.SIGKILL):
        with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
            os.killpg(child.pid, number)
            child.wait(timeout=8)
