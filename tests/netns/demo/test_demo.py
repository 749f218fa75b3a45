"""The demo is the first thing that a newcomer runs."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

from check import expect, needs
from laboratory import Lab

ROWS, COLUMNS = 32, 100


@needs(nodes=1, members="nobody", bound=1200.0)
def test_every_step_holds_and_fits_a_screen(lab: Lab) -> None:
    demo = [sys.executable, str(Path(__file__).with_name("demo.py")), "--all"]
    options = ["--name", lab.name, "--bin", lab.record().plan.binaries]
    lab.down()  # the demo builds its own, under that name
    env = ["env", f"PYTHONPATH={Path(__file__).parents[1]}"]
    with subprocess.Popen([*env, *demo, *options], stdout=subprocess.PIPE, text=True) as child:
        try:
            shown, _ = child.communicate()
        finally:
            child.terminate()
    expect(child.returncode == 0, f"every step is as expected: {shown[-3000:]}")
    expect("check the MTU" not in shown, "a sound join does not blame the MTU")
    for step in re.split(r"\n\n(?=.*\n-+\n)", shown):
        rows = sum(max(1, -(-len(line) // COLUMNS)) for line in step.splitlines())
        expect(rows <= ROWS, f"{rows} rows are more than a screen:\n{step}")
