"""The sources and the programs of an earlier release, from git's history."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

from shell import run

ROOT = Path(__file__).resolve().parents[2]
LAST = "095efd3"
LAST_VERSION = "0.4.0"
PROGRAMS = (
    "inquest inquestd inquest-fenced inquest-guardd inquest-hook inquest-webd "
    "inquest-migration inquest-netconsole inquest-notifyd"
).split()


def export(commit: str, folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    script = 'git -C "$1" archive "$2" | tar -x -C "$3"'
    run(["bash", "-o", "pipefail", "-c", script, "bash", str(ROOT), commit, str(folder)])


def targets(build: Path) -> list[str]:
    """Releases before the last one lack some of the programs."""
    rules = (build / "build.ninja").read_text()
    return [name for name in PROGRAMS if f"\nbuild {name}:" in rules]


def folder_of(commit: str) -> Path:
    return ROOT / "build/releases" / commit


def programs(commit: str = LAST) -> Path:
    """Builds them once."""
    folder = folder_of(commit)
    if not (folder / "bin").exists():
        print(f"Building the programs of {commit}, which takes a quarter of an hour", flush=True)
        source = folder / "source"
        export(commit, source)
        run(["cmake", "-S", str(source), "--preset", "release", "-G", "Ninja"], timeout=600)
        jobs = f"-j{len(os.sched_getaffinity(0))}"
        build = source / "build"
        run(["ninja", "-C", str(build), jobs, *targets(build)], timeout=7200)
        (build / "bin").rename(folder / "bin")
        shutil.rmtree(source)
    return folder / "bin"
