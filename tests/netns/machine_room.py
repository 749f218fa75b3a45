#!/usr/bin/python3
"""What stands beside the nodes of a lab with guests and outlives them: a power strip that switches
them off and on, and the watchdogs that reset them.

A process of its own, since a lab goes on when the command that built it has ended. Nodes reach the
strip through a socket in a folder that they all see, by way of the agent `fence_strip`.
"""

from __future__ import annotations

import contextlib
import os
import socket
import sys
import threading
import time

from guarding import OUTLET, bmc_is_gone, strip
from laboratory import Lab
from plan import WATCHDOGS
from shell import LabError
from watchdog import Mux

SILENT_SECONDS = 20  # fence_ipmilan gives up after its power_timeout


class Room:
    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.watchdogs: dict[str, Mux] = {}
        self.outlets_off: set[str] = set()

    def answer(self, action: str, node: str) -> str:
        if action in ("status", "off") and self.is_silent(node):
            return "timed out"
        if node.startswith(OUTLET) and action in ("status", "off"):
            return self.answer_for_outlet(action, node.removeprefix(OUTLET))
        match action:
            case "monitor":
                return "done"
            case "status":
                time.sleep(self.lab.record().plan.status_seconds)
                if self.is_silent(node):  # the BMC may have lost its power meanwhile
                    return "timed out"
                return "on" if self.has_power(node) or self.is_in_reset(node) else "off"
            case "off":
                self.switch_off(node)
                return "done"
            case "on":
                if not self.has_power(node):
                    self.lab.start(node)
                    note(self.lab.name, "powered", node)
                return "done"
            case "booted":
                self.outlets_off.discard(node)
                self.watch(node)
                return "done"
        return f"it cannot do {action}: it switches nodes off and on"

    def is_silent(self, node: str) -> bool:
        """Waits while the node's BMC is gone. An agent repeats its request until it gives up."""
        end = time.monotonic() + SILENT_SECONDS
        while bmc_is_gone(self.lab.name, node).exists():
            if time.monotonic() >= end:
                return True
            time.sleep(0.1)
        return False

    def answer_for_outlet(self, action: str, node: str) -> str:
        if action == "off":
            self.switch_off(node)
            self.outlets_off.add(node)
            return "done"
        time.sleep(self.lab.record().plan.status_seconds)
        return "off" if node in self.outlets_off else "on"

    def has_power(self, node: str) -> bool:
        record = self.lab.record()
        record.plan.check_node(node)
        return record.nodes[node].running()

    def is_in_reset(self, node: str) -> bool:
        """A real reset leaves the power on. That matters where it comes before `condemn_after`."""
        is_quick = self.lab.record().plan.watchdog != "slow"
        return is_quick and node in self.watchdogs and self.watchdogs[node].has_reset

    def switch_off(self, node: str) -> None:
        """One that has no power already takes as long: no device knows that beforehand."""
        time.sleep(self.lab.record().plan.off_seconds)
        if self.has_power(node):
            self.lab.kill(node)
            note(self.lab.name, "switched", node)
        if node in self.watchdogs:
            self.watchdogs[node].has_reset = False

    def watch(self, node: str) -> None:
        """Each boot begins with a watchdog that nobody has opened."""
        if node in self.watchdogs:
            self.watchdogs.pop(node).__exit__()
        times = WATCHDOGS[self.lab.record().plan.watchdog]
        mux = Mux(self.lab, node, times.client, times.device)
        mux.on_reset = lambda: note(self.lab.name, "reset", node)
        self.watchdogs[node] = mux.__enter__()

    def serve(self, line: socket.socket) -> None:
        with line, contextlib.suppress(OSError):
            action, _, node = line.recv(200).decode(errors="replace").partition(" ")
            try:
                answer = self.answer(action, node)
            except LabError as failure:
                answer = str(failure)
            line.send(answer.encode())


def note(lab: str, file: str, node: str) -> None:
    with (strip(lab) / file).open("a") as notes:
        notes.write(f"{time.time():.3f} {node}\n")


def main(name: str) -> None:
    room = Room(Lab(name))
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as door:
        door.bind(str(strip(name) / "socket"))
        door.listen(64)
        os.write(sys.stdout.fileno(), b"ready\n")
        while True:
            line, _ = door.accept()
            threading.Thread(target=room.serve, args=(line,), daemon=True).start()


if __name__ == "__main__":
    main(sys.argv[1])
