"""The BMC of each machine: OpenIPMI's ipmi_sim, which outlives its machine and switches it.

All are at BMC_ADDRESS for the machines, each at a port of its own.
"""

from __future__ import annotations

import os
import socket
import subprocess
import sys
from pathlib import Path as FilePath

from bmc import COMMANDS, LAN
from layout import BMC_ADDRESS
from record import MARK, Process

USER = "inquest"
PASSWORD = "let-me-in"
CHASSIS = FilePath(__file__).with_name("chassis.py")


def free_port() -> int:
    """Nobody else on this machine listens there."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def start(rack: FilePath, node: str, port: int) -> Process:
    folder = rack / f"{node}.bmc"
    (folder / "state").mkdir(parents=True, exist_ok=True)
    (folder / "commands").write_text(COMMANDS)
    (folder / "lan.conf").write_text(
        LAN.format(
            address="127.0.0.1",
            port=port,
            guid=f"{port:032x}",
            user=USER,
            password=PASSWORD,
            switch=f"{sys.executable} {CHASSIS} {node}",
        )
    )
    with (folder / "log").open("ab") as log:
        started = subprocess.Popen(
            ["ipmi_sim", "-n", "-c", "lan.conf", "-f", "commands", "-s", "state"],
            cwd=folder,
            env={"PATH": os.environ["PATH"], MARK: rack.name},
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            start_new_session=True,
        )
    return Process.of(started.pid)


def options(port: int) -> dict[str, str]:
    """Of a device of fence_ipmilan, all but the password."""
    return {
        "ip": BMC_ADDRESS,
        "ipport": str(port),
        "username": USER,
        "lanplus": "1",
        "cipher": "3",  # the simulator knows no newer one
        "power_wait": "0",
    }
