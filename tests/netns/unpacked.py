"""Debian's packages for the nodes of a lab. They are only unpacked: an installation would give this
machine their services."""

from __future__ import annotations

import contextlib
import tempfile
from pathlib import Path

import power
from shell import run

FETCH = """cd "$0"; mkdir -p lists/partial
apt() { apt-get -o Dir::State::Lists="$0/lists" -o Dir::Cache="$0" "$@"; }
fetch() {
    lacking=$($1 install --simulate --no-install-recommends "$2" | awk '/^Inst / {print $2}')
    $1 download "$2" $lacking
}
fetch apt-get "$1" || { apt update; fetch apt "$1"; }
for file in ./*.deb; do dpkg-deb --extract "$file" files; done
"""


def unpacked(package: str) -> str:
    """Where a node finds the package's files, and those of dependencies that this machine lacks."""
    store = power.TOOLS.parents[1] / "build" / package
    if not store.exists():
        store.parent.mkdir(exist_ok=True)
        with tempfile.TemporaryDirectory(dir=store.parent) as draft:
            run(["sh", "-ec", FETCH, draft, package], timeout=600)
            with contextlib.suppress(OSError):  # another test was faster
                Path(draft, "files").rename(store)
    return f"{power.TREE_INSIDE}/build/{package}"
