"""The sources and the programs of an earlier release, from git's history."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

from shell import run

ROOT = Path(__file__).resolve().parents[2]
LAST = "dbe9fb9"
LAST_VERSION = "0.5.0"
PROGRAMS = (
    "inquest inquestd inquest-fenced inquest-guardd inquest-hook inquest-webd "
    "inquest-migration inquest-netconsole inquest-notifyd"
).split()


def export(commit: str, folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    script = 'git -C "$1" archive "$2" | tar -x -C "$3"'
    run(["bash", "-o", "pipefail", "-c", script, "bash", str(ROOT), commit, str(folder)])


def folder_of(commit: str) -> Path:
    return ROOT / "build/releases" / commit


def programs() -> Path:
    """Builds those of the last release once."""
    folder = folder_of(LAST)
    if not (folder / "bin").exists():
        print(f"Building the programs of {LAST}, which takes a quarter of an hour", flush=True)
        source = folder / "source"
        export(LAST, source)
        run(["cmake", "-S", str(source), "--preset", "release", "-G", "Ninja"], timeout=600)
        jobs = f"-j{len(os.sched_getaffinity(0))}"
        build = source / "build"
        run(["ninja", "-C", str(build), jobs, *PROGRAMS], timeout=7200)
        (build / "bin").rename(folder / "bin")
        shutil.rmtree(source)
    return folder / "bin"
