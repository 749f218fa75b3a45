"""./dev bench first-demo: what a first `./dev demo` costs, beside that of release 0.4.0.

Each runs in a fresh copy of its commit, with an empty compile cache. Debian's packages are there
already. The processor time is that of the build and of the demo's commands, without the lab's
daemons.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import earlier_release
from figures import machine_line

BASELINE = "095efd3"
GOAL = 0.5


def processor_seconds() -> float:
    times = os.times()
    return times.children_user + times.children_system


def cost_of(commit: str) -> float:
    with tempfile.TemporaryDirectory(prefix="inquest-demo-", dir="/var/tmp") as folder:
        earlier_release.export(commit, Path(folder, "tree"))
        used, began = processor_seconds(), time.monotonic()
        done = subprocess.run(
            [f"{folder}/tree/dev", "demo"], env=os.environ | {"CCACHE_DIR": f"{folder}/cache"},
            stdout=subprocess.PIPE, text=True,
        )
        used, took = processor_seconds() - used, time.monotonic() - began
    print(f"{commit}: {used:.0f} s of processor, {took:.0f} s on the clock", flush=True)
    if done.returncode != 0:
        sys.exit(f"{done.stdout}the demo of {commit} has failed")
    return used


def main() -> None:
    argparse.ArgumentParser(prog="./dev bench first-demo", description=__doc__).parse_args()
    print(machine_line("before"), flush=True)
    ratio = cost_of("HEAD") / cost_of(BASELINE)
    print(f"ratio {ratio:.2f}; the goal of {GOAL} is {'met' if ratio <= GOAL else 'missed'}")


if __name__ == "__main__":
    main()
