"""Runs clang-tidy over every C++ file that clang_tidy_exempt.txt does not name."""

from __future__ import annotations

import hashlib
import os
import re
import subprocess
import tempfile
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

from style import SOURCES, tree

HERE = Path(__file__).resolve().parent
#: Older versions also search the headers of the system, which takes most of their time.
PROGRAM = "clang-tidy-22"
CONFIG = HERE.parents[1] / ".clang-tidy"
EXEMPT = frozenset((HERE / "clang_tidy_exempt.txt").read_text().splitlines())
PASSED = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "inquest-tidy"
#: The build gives these to some files.
TEXTS = (
    "INQUEST_VERSION INQUEST_COMMIT INQUEST_SPARE_GUESTS RULES_README RECORDED_REPLIES "
    "PACEMAKER_FILES"
).split()
FLAGS = [
    "-std=c++20", "-I/usr/include/libnl3", "-DBOOST_ASIO_SEPARATE_COMPILATION",
    *(f'-D{name}="text"' for name in TEXTS),
]
#: The checks of .clang-tidy by tier. The analyser takes twice as long as all the others.
CHECKS = {"walls": "-clang-analyzer-*", "analyser": "-bugprone-*,-readability-*,-performance-*"}
# The analyser follows each function through so many states at most: with its own limit the codecs
# alone take it minutes.
EXTRA = "-DNDEBUG -D_GLIBCXX_ASSERTIONS -Xclang -analyzer-config -Xclang max-nodes=20000".split()
INCLUDE = re.compile(r'^#include "([^"]+)"', re.MULTILINE)  # the tree's own, written from its root
# The build compiles these one by one.
NEVER_JOINED = re.compile(r"tests/(?!sim/|unit/)|.*/main\.cpp")


@dataclass(frozen=True)
class Unit:
    """Files that are read as one, as the build reads a module."""

    name: str
    root: Path
    files: list[Path]

    def reads(self) -> list[Path]:
        return sorted({one for file in self.files for one in with_headers(self.root, file)})

    def judges(self) -> list[str]:
        names = (str(file.relative_to(self.root)) for file in self.reads())
        return [name for name in names if name not in EXEMPT]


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


def units(root: Path) -> list[Unit]:
    groups = defaultdict(list)
    for file in tree(root):
        if file.suffix in SOURCES and str(file) not in EXEMPT:
            groups[file if NEVER_JOINED.match(str(file)) else file.parent].append(root / file)
    return [Unit(str(name), root, files) for name, files in groups.items()]


def mark_of(unit: Unit, tier: str) -> Path:
    """A file that remembers a pass. Its name is a digest of all that the answer depends on, and
    not of where the tree lies, so that the clones of a machine share it."""
    total = hashlib.sha256(subprocess.check_output([PROGRAM, "--version"]))
    total.update(repr((tier, unit.judges())).encode())
    for file in (CONFIG, Path(__file__), *unit.reads()):
        total.update(hashlib.sha256(file.read_bytes()).digest())
    PASSED.mkdir(parents=True, exist_ok=True)
    return PASSED / total.hexdigest()


def findings(unit: Unit, tier: str) -> str:
    """Empty if it passes."""
    judged = "|".join(map(re.escape, unit.judges()))
    with tempfile.TemporaryDirectory() as folder:
        # The analyser looks into included sources only under this name.
        source = Path(folder, "UnifiedSource.cpp")
        source.write_text("".join(f'#include "{file}"  // NOLINT\n' for file in unit.files))
        done = subprocess.run(
            ["nice", PROGRAM, "--quiet", f"--config-file={CONFIG}", f"--checks={CHECKS[tier]}",
             f"--header-filter=/({judged})$", source, "--", *FLAGS, *EXTRA, f"-I{unit.root}"],
            capture_output=True, text=True,
        )
    if done.returncode == 0:
        return ""
    # Its stderr counts the warnings of other people's headers, which are of no interest here.
    return f"clang-tidy objects to {unit.name}\n{done.stdout or done.stderr}"
