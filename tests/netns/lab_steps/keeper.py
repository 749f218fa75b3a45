"""Changes the timing of a cluster, and crashes a daemon under its keeper."""

from __future__ import annotations

import json
import os

import power
from check import await_all, eventually, expect
from laboratory import Lab


def agree_on(lab: Lab, timing: dict[str, str]) -> None:
    """Other timings, as an administrator pushes them."""
    wanted = []
    for line in lab.must("n1", "inquest", "config", "show").out.splitlines():
        key = line.partition("=")[0].strip()
        wanted.append(f'{key} = "{timing[key]}"' if key in timing else line)
    lab.write("n1", "wanted.toml", "\n".join(wanted) + "\n")
    lab.must("n1", "inquest", "config", "push", "/etc/inquest/wanted.toml")
    shown = lab.must("n1", "inquest", "config", "show").out
    for key, value in timing.items():
        expect(f'{key} = "{value}"' in shown, f"{key} is {value} now: {shown}")
    await_all(lab, "alive")


def crash(lab: Lab, node: str, number: int) -> None:
    """Ends the daemon by a signal, and waits until another one answers in its place."""
    before = session(lab, node)
    for pid in power.daemon_ids(lab.record(), node):
        os.kill(pid, number)
    eventually(
        lambda: session(lab, node) == before + 1,
        f"{node} has a daemon again after signal {number}",
    )


def session(lab: Lab, node: str) -> int:
    """Which run of the daemon it is; 0: nobody answers."""
    answer = lab.run(node, "inquest", "status", "--json")
    return json.loads(answer.out)["session"] if answer.code in (0, 3, 4) else 0
