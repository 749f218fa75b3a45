"""Prints the path of Debian 12's clang-format, which it unpacks below build/ on another release.

Each version breaks some lines differently, so one of them defines the tree's format.
"""

from __future__ import annotations

import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/rack"), str(ROOT / "tests/netns")]

from debian_release import private_apt  # noqa: E402
from shell import LabError, run  # noqa: E402

STORE = ROOT / "build/clang-format"
# Their other libraries come with this machine's own clang-format.
PACKAGES = ("clang-format-14", "libclang-cpp14", "libllvm14")
WRAPPER = """#!/bin/sh
lib=${0%/*}/usr/lib
export LD_LIBRARY_PATH="$lib/llvm-14/lib:$lib/$(uname -m)-linux-gnu"
exec "$lib/llvm-14/bin/clang-format" "$@"
"""


def fetch() -> None:
    STORE.parent.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=STORE.parent) as name:
        options = private_apt("12", Path(name))
        run(["env", "-C", name, "apt-get", *options, "download", *PACKAGES], timeout=900)
        for package in Path(name).glob("*.deb"):
            run(["dpkg-deb", "--extract", str(package), f"{name}/files"])
        run(["install", "/dev/stdin", f"{name}/files/run"], stdin=WRAPPER)
        Path(name, "files").rename(STORE)


if __name__ == "__main__":
    try:
        if not STORE.exists():
            fetch()
    except LabError as failure:
        sys.exit(f"no clang-format 14: {failure}: check the network and apt's sources")
    print(STORE / "run")
