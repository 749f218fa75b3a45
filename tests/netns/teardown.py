"""Ends a lab's processes and removes its files, whatever state it is in."""

from __future__ import annotations

import contextlib
import shutil
import signal
import threading
import time
from collections.abc import Iterator

import cage
import ceph_lab
import ceph_line
import power
import ticker
from record import ROOT, Process, folder, marked_processes
from shell import LabError


@contextlib.contextmanager
def patience() -> Iterator[None]:
    """A second Ctrl-C must not stop what the first one has begun to take down."""
    before = {}
    if threading.current_thread() is threading.main_thread():
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            before[number] = signal.signal(number, signal.SIG_IGN)
    try:
        yield
    finally:
        for number, action in before.items():
            signal.signal(number, action)


def leftovers(name: str) -> list[Process]:
    return list({*marked_processes(name), *cage.grouped_processes(name)})


def sweep(name: str) -> None:
    """Kills and removes what carries this lab's name, record or no record."""
    with patience():
        ceph_line.hang_up(name)
        deadline = time.monotonic() + 30
        while leftovers(name):
            for process in leftovers(name):
                process.kill()
            cage.thaw_all(name)
            if time.monotonic() > deadline:
                raise LabError(f"processes of the lab do not end: {leftovers(name)}")
            time.sleep(0.01)
        while not cage.remove_groups(name):
            if time.monotonic() > deadline:
                raise LabError(f"control groups of lab {name} cannot be removed")
            time.sleep(0.01)
        shutil.rmtree(folder(name), ignore_errors=True)
        power.disk(name).unlink(missing_ok=True)
        ticker.remove_disks(name)
        ceph_lab.remove(name)
        with contextlib.suppress(OSError):
            ROOT.rmdir()
