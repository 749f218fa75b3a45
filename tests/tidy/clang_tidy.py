#!/usr/bin/python3
"""Runs clang-tidy over the modules named, each as one file. A module that passed is remembered.

What is remembered is a digest of everything that the answer depends on: the file, the headers of
the tree that it includes, .clang-tidy, the command line and clang-tidy itself. Nothing in it says
where the tree lies, so that another clone on the same machine need not ask again.
"""

from __future__ import annotations

import argparse
import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

# The build is g++'s; clang does not know all of its flags. The analyser follows each function
# through so many states at most: with its own limit the codecs alone take it minutes.
EXTRA = ["-Wno-unknown-warning-option", "-Wno-sign-conversion",
         "-Xclang", "-analyzer-config", "-Xclang", "max-nodes=20000"]
KEPT = ("-std", "-D", "-U", "-O")
DEFAULT_FOLDERS = ["heartbeat/base", "heartbeat/core", "heartbeat/wire"]
INCLUDE = re.compile(r'^#include "([^"]+)"', re.MULTILINE)  # the tree's own, written from its root


@dataclass(frozen=True)
class Job:
    """One file, and the digest under which a pass of it is remembered."""

    source: Path
    flags: list[str]
    digest: str


def digest(*parts: str | bytes) -> str:
    total = hashlib.sha256()
    for part in parts:
        data = part.encode() if isinstance(part, str) else part
        total.update(len(data).to_bytes(8, "big") + data)
    return total.hexdigest()


def shared_digest(root: Path) -> str:
    """Of what every file's answer depends on."""
    version = subprocess.run(
        ["clang-tidy", "--version"], check=True, capture_output=True, text=True
    ).stdout
    return digest(version, (root / ".clang-tidy").read_bytes(), *EXTRA)


def with_headers(root: Path, source: Path) -> list[Path]:
    """The file and all that it includes of the tree, directly or not."""
    found, todo = {source}, [source]
    while todo:
        for name in INCLUDE.findall(todo.pop().read_text(encoding="utf-8")):
            header = root / name
            if header not in found and header.is_file():
                found.add(header)
                todo.append(header)
    return sorted(found)


def jobs(root: Path, build: Path, folders: list[str]) -> list[Job]:
    shared = shared_digest(root)
    found = []
    for entry in json.loads((build / "compile_commands.json").read_text()):
        source = Path(entry["file"])
        if any(source.is_relative_to(build / folder) for folder in folders):
            parts = [Path(name) for name in INCLUDE.findall(source.read_text())]
            texts = [path.read_bytes() for part in parts for path in with_headers(root, part)]
            flags = [word for word in shlex.split(entry["command"]) if word.startswith(KEPT)]
            # The analyser looks into included sources only under this name.
            unified = source.with_name(f"UnifiedSource_{source.stem}.cpp")
            unified.write_text("".join(f'#include "{part}"  // NOLINT\n' for part in parts))
            found.append(Job(unified, [*flags, f"-I{root}"], digest(shared, *flags, *texts)))
    return found


def tidy(job: Job, passed: Path) -> str:
    """Nothing where the file passes; what clang-tidy says where it does not."""
    mark = passed / job.digest
    if mark.exists():
        return ""
    extra = [f"--extra-arg={argument}" for argument in EXTRA]
    command = ["clang-tidy", "--quiet", *extra, str(job.source), "--", *job.flags]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    if result.returncode == 0:
        mark.touch()
        return ""
    # Its stderr counts the warnings of other people's headers, which are of no interest here.
    return f"{job.source}: clang-tidy\n{result.stdout or result.stderr}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--root", type=Path, required=True, help="the source tree")
    parser.add_argument("--build", type=Path, required=True, help="a configured build of it")
    parser.add_argument("folders", nargs="*", default=DEFAULT_FOLDERS)
    arguments = parser.parse_args()
    root, build = arguments.root.resolve(), arguments.build.resolve()

    todo = jobs(root, build, arguments.folders)
    if not todo:
        print("clang-tidy: the build has no unity file of these folders, so nothing was shown")
        return 1
    passed = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "inquest-tidy"
    passed.mkdir(parents=True, exist_ok=True)
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        answers = list(pool.map(lambda job: tidy(job, passed), todo))
    wrong = [answer for answer in answers if answer]
    for answer in wrong:
        print(answer)
    print(f"clang-tidy: {len(todo)} modules, {len(wrong)} with findings")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
