"""The time of emulated machines. Slowing it down gives them that much more processor per second."""

from __future__ import annotations

import os
import sysconfig
import time
from dataclasses import dataclass, field
from pathlib import Path

from shell import LabError

LIBFAKETIME = Path("/usr/lib", sysconfig.get_config_var("MULTIARCH"), "faketime/libfaketimeMT.so.1")


@dataclass(frozen=True)
class Clock:
    """One second of the machines takes `slowdown` seconds of the host."""

    slowdown: int = 1
    began: float = field(default_factory=time.monotonic)

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds * self.slowdown)

    def elapsed(self) -> float:
        return (time.monotonic() - self.began) / self.slowdown

    def verify(self, uptime: float) -> None:
        """Without the slowdown, every pause that this clock measures would look too short."""
        if self.slowdown > 1 and uptime > self.elapsed():
            raise LabError(f"libfaketime has no effect: {uptime} s passed in {self.elapsed():.0f}")

    def qemu_environment(self) -> dict[str, str]:
        """A machine that is switched on later gets the time of day of the others."""
        if self.slowdown == 1:
            return dict(os.environ)
        if not LIBFAKETIME.exists():
            raise LabError(f"{LIBFAKETIME} is missing: run ./dev setup")
        behind = self.elapsed() * (self.slowdown - 1)
        return os.environ | {
            "LD_PRELOAD": str(LIBFAKETIME),
            "FAKETIME": f"-{behind:.0f} x{1 / self.slowdown}",
        }


def remove_faketime_files(pid: int) -> None:
    """A killed process leaves them behind, and libfaketime then fails in the next with its PID."""
    for name in (f"faketime_shm_{pid}", f"sem.faketime_sem_{pid}"):
        Path("/dev/shm", name).unlink(missing_ok=True)
