"""Takes descriptors, memory and room in /run from the processes of one node of a lab."""

from __future__ import annotations

import itertools
import os
import resource
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import power
from check import eventually, expect
from laboratory import Lab


def pid_of(lab: Lab, node: str, program: str) -> int:
    def only_one() -> int:
        # A child has its parent's name until it runs its program.
        pids = power.program_ids(lab.record(), node, program[:15])
        return pids[0] if len(pids) == 1 else 0

    return int(eventually(only_one, f"one {program} runs on {node}"))


@contextmanager
def limited(pid: int, what: int, soft: int) -> Iterator[None]:
    before = resource.prlimit(pid, what)
    resource.prlimit(pid, what, (soft, before[1]))
    try:
        yield
    finally:
        with suppress(ProcessLookupError):
            resource.prlimit(pid, what, before)


def first_free_descriptor(pid: int) -> int:
    """With this limit a process is like one that has used up its descriptors."""
    used = set(os.listdir(f"/proc/{pid}/fd"))
    return next(number for number in itertools.count() if str(number) not in used)


@contextmanager
def full_run(lab: Lab, node: str) -> Iterator[None]:
    """A node's /run is a tmpfs of its own."""
    used_kib = int(lab.must(node, "df", "--output=used", "/run").out.split()[1])
    lab.must(node, "mount", "-o", f"remount,size={used_kib + 4096}k", "/run")
    filled = lab.run(node, "dd", "if=/dev/zero", "of=/run/filler", "bs=4k", "count=4096")
    expect("No space left" in filled.err, f"/run is full: {filled}")
    yield
    lab.must(node, "rm", "/run/filler")


def busy_seconds(pid: int) -> dict[str, float]:
    """Of each thread, on a processor or waiting for one. So a loaded machine hides no spin."""
    expect(Path("/proc/self/schedstat").exists(), "the kernel has CONFIG_SCHED_INFO")
    seconds = {}
    for thread in Path(f"/proc/{pid}/task").glob("*"):
        with suppress(OSError):
            running, waiting, _ = (thread / "schedstat").read_text().split()
            seconds[thread.name] = (int(running) + int(waiting)) / 1e9
    return seconds


def expect_no_spin(pids: dict[str, int]) -> None:
    """Each process has a second in which all its threads sleep for a while."""
    spinning = dict(pids)

    def all_have_rested() -> bool:
        before = {name: busy_seconds(pid) for name, pid in spinning.items()}
        time.sleep(1)
        for name, then in before.items():
            now = busy_seconds(spinning[name])
            if all(now[thread] - then.get(thread, 0) < 0.6 for thread in now):
                del spinning[name]
        return not spinning

    eventually(all_have_rested, "no daemon spins", 10, lambda: list(spinning))
