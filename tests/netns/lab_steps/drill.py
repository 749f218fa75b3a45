"""Starts `inquest drill` in a lab."""

from __future__ import annotations

from functools import partial

import power
from check import await_all
from drilling import Drill
from laboratory import Lab


def drill_on_n1(lab: Lab, parts: str) -> Drill:
    await_all(lab, "alive")
    logs = power.home(lab.record(), "n1") / "log"
    return Drill(partial(lab.must, "n1"), "/var/log", logs, f"inquest drill --only {parts}")
