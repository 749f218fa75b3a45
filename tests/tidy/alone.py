#!/usr/bin/python3
"""Checks that each source file compiles alone, without the files that share its unity build.

clang reads each file as if it were a header, which looks up every name and leaves the instantiation
of templates to the build. Files with the same heavy headers share a precompiled header of the
headers that all of them include, so it hides no missing include.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
import tempfile
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from clang_tidy import FLAGS, NEVER_JOINED, with_headers
from style import tree

CLANG = ["clang++", "-w", "-x", "c++-header", *FLAGS]
HEAVY = {
    "boost/asio/io_context.hpp", "chrono", "fmt/format.h", "nlohmann/json.hpp",
    "heartbeat/agreement/agreement.hpp", "heartbeat/core/cluster/cluster_state.hpp",
    "heartbeat/core/cluster/cluster_entry.hpp", "heartbeat/core/node/node.hpp",
    "heartbeat/wire/local/guard_line.hpp", "heartbeat/wire/local/control.hpp",
}
INCLUDE = re.compile(r'^#include [<"](.+)[>"]', re.MULTILINE)
SHARING_MIN = 3


@dataclass(frozen=True)
class Source:
    path: Path
    headers: frozenset[str]


def read(root: Path, file: Path) -> Source:
    text = "".join(path.read_text(encoding="utf-8") for path in with_headers(root, root / file))
    return Source(root / file, frozenset(INCLUDE.findall(text)))


def errors_in(flags: list[str], source: Source) -> str:
    command = [*CLANG, *flags, str(source.path), "-o", os.devnull]
    done = subprocess.run(command, capture_output=True, text=True)
    if done.returncode != 0:
        return f"{source.path} does not compile alone:\n{done.stderr}"
    return ""


def errors_in_group(root: Path, sources: list[Source]) -> list[str]:
    flags = [f"-I{root}"]
    with tempfile.TemporaryDirectory() as folder:
        if len(sources) >= SHARING_MIN:
            shared = frozenset.intersection(*(source.headers for source in sources))
            header = Path(folder, "shared.hpp")
            header.write_text("".join(f"#include <{name}>\n" for name in sorted(shared)))
            subprocess.run([*CLANG, *flags, str(header), "-o", f"{header}.pch"], check=True)
            flags += ["-include-pch", f"{header}.pch"]
        return [text for source in sources if (text := errors_in(flags, source))]


def errors(root: Path, files: list[Path]) -> list[str]:
    groups = defaultdict(list)
    for source in (read(root, file) for file in files):
        groups[source.headers & HEAVY].append(source)
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        largest_first = sorted(groups.values(), key=len, reverse=True)
        return sum(pool.map(partial(errors_in_group, root), largest_first), [])


def finds_planted_faults() -> bool:
    planted = {
        Path("sound.cpp"): "#include <deque>\nstatic int one() { return 1; }\n",
        Path("borrows_a_function.cpp"): "int two() { return one() + 1; }\n",
        Path("borrows_an_include.cpp"): "std::deque<int> none() { return {}; }\n",
    }
    with tempfile.TemporaryDirectory() as folder:
        for name, text in planted.items():
            Path(folder, name).write_text(text)
        return len(errors(Path(folder), list(planted))) == 2


def main() -> int:
    root = Path(sys.argv[1]).resolve()
    files = [one for one in tree(root) if one.suffix == ".cpp" and not NEVER_JOINED.match(str(one))]
    found = errors(root, files)
    if not finds_planted_faults():
        found.append("the check misses a planted fault")
    print(*found, f"alone: {len(files)} files, {len(found)} with errors", sep="\n")
    return 1 if found or not files else 0


if __name__ == "__main__":
    sys.exit(main())
