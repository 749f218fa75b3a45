#!/usr/bin/python3
"""Runs an expensive search, unless a stored result names the digest of today's inputs."""

from __future__ import annotations

import argparse
import hashlib
import os
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "inquest-results"


@dataclass(frozen=True)
class Search:
    name: str
    command: str  # a Python script and its arguments
    inputs: tuple[str, ...]  # the files and folders that it depends on
    packages: tuple[str, ...] = ()  # whose upstream versions count
    prepare: str = ""  # a command that writes some of the inputs
    suffixes: tuple[str, ...] = ()  # of the files that count; none: all but documents


PRODUCT = ("fence", "heartbeat", "netmon", "rdma", "vmguard")
BUILD_RULES = ("CMakeLists.txt", "CMakePresets.json")
LIBRARIES = (
    "libexpected-dev", "libfmt-dev", "libsodium-dev", "libtomlplusplus-dev", "nlohmann-json3-dev",
)

SEARCHES = (
    Search(
        "model",
        "tests/model/model.py --build build --quick --jobs 2",
        ("tests/model",),
        ("spin", "gcc"),
    ),
    Search(
        "mutants",
        "tests/mutants/mutants.py --build build --run",
        ("build/mutants/src", "tests/mutants", "tests/scenarios", "tests/seeds", *BUILD_RULES),
        ("g++", "doctest-dev", "libcli11-dev", "libpugixml-dev", *LIBRARIES),
        prepare="tests/mutants/mutants.py --build build --check",
    ),
    Search(
        "alone",
        "tests/tidy/alone.py .",
        (*PRODUCT, "tests/sim", "tests/unit", "tests/tidy"),
        ("clang", "g++", "libboost1.81-dev", "libfmt-dev", "nlohmann-json3-dev"),
        suffixes=(".cpp", ".hpp", ".py"),
    ),
    Search(
        "clang-tidy",
        "tests/tidy/clang_tidy.py --root . --build build",
        ("heartbeat", ".clang-tidy", "tests/tidy/clang_tidy.py", *BUILD_RULES),
        ("clang-tidy", "g++", *LIBRARIES),
    ),
    Search(
        "sanitizers",
        "tests/unit/sanitized.py",
        (*PRODUCT, "tests/sim", "tests/unit", "tests/CMakeLists.txt", *BUILD_RULES),
        (
            "g++", "doctest-dev", "libcli11-dev", "libgnutls28-dev", "libpugixml-dev",
            "libsqlite3-dev", "prometheus-cpp-dev", *LIBRARIES,
        ),
    ),
)


def digest_of(search: Search, root: Path) -> str:
    total = hashlib.sha256(search.command.encode())
    for package in search.packages:
        query = ["dpkg-query", "-W", "-f", "${Package} ${source:Upstream-Version}\n", package]
        total.update(subprocess.check_output(query))
    for name in search.inputs:
        for file in [root / name, *sorted((root / name).rglob("*"))]:
            counts = not search.suffixes or file.suffix in search.suffixes
            if file.is_file() and counts and file.suffix not in (".md", ".pyc"):
                total.update(bytes(file.relative_to(root)) + b"\0")
                total.update(hashlib.sha256(file.read_bytes()).digest())
    return total.hexdigest()


def run(command: str, root: Path) -> str | None:
    """Shows its lines as they come. Returns the last one, or None where it has failed."""
    words = [sys.executable, *command.split()]
    last = ""
    with subprocess.Popen(words, cwd=root, stdout=subprocess.PIPE, text=True) as child:
        for last in child.stdout or ():
            print(last, end="", flush=True)
    return last if child.returncode == 0 else None


def answer(search: Search, root: Path, cache: Path, fresh: bool, store: bool) -> bool:
    if search.prepare and run(search.prepare, root) is None:
        return False
    digest = digest_of(search, root)
    head = f"inputs sha256:{digest}\n"
    committed, cached = root / f"tests/results/{search.name}.txt", cache / digest
    texts = [file.read_text() for file in (committed, cached) if file.exists() and not fresh]
    if result := next((text for text in texts if text.startswith(head)), ""):
        print(f"  stored result (--fresh runs it again): {result}", end="")
    elif (closing := run(search.command, root)) is None:
        for file in (committed, cached):
            if file.exists() and file.read_text().startswith(head):
                file.unlink()
        return False
    elif digest_of(search, root) != digest:
        print("  an input has changed meanwhile: the result is not stored")
        return True
    else:
        result = head + closing
        cache.mkdir(parents=True, exist_ok=True)
        cached.write_text(result)
    if store:
        committed.write_text(result)
    return True


def main() -> int:
    searches = {search.name: search for search in SEARCHES}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("search", choices=searches)
    parser.add_argument("--fresh", action="store_true", help="ignore stored results")
    parser.add_argument("--store", action="store_true", help="write the result into the tree")
    args = parser.parse_args()
    return 0 if answer(searches[args.search], ROOT, CACHE, args.fresh, args.store) else 1


if __name__ == "__main__":
    sys.exit(main())
