#!/usr/bin/python3
"""Compares each value in docs/reference/limits.md with the constant that limits.txt names."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
TREE = HERE.parents[1]
sys.path.append(str(HERE.parent / "netns"))

from limits_table import documented_limits  # noqa: E402


def inlined(expression: str, file: Path) -> str:
    """Most constants are private to their file, so the compiler gets their definitions' text."""

    def definition(name: re.Match[str]) -> str:
        found = re.search(rf"\b{name[0]} =\s([^;]+);", file.read_text())
        return f"({found[1]})" if found else name[0]

    return re.sub(r"\w+_max\b", definition, expression)


def main(compiler: str) -> int:
    limits = documented_limits()
    lines = (HERE / "limits.txt").read_text().splitlines()[1:]
    sources = {what: source for what, *source in (line.split(" | ") for line in lines)}
    if unpaired := sorted(limits.keys() ^ sources.keys()):
        print(f"limits.md and tests/tidy/limits.txt need the same rows; only one has {unpaired}")
        return 1
    program = '#include "heartbeat/core/settings/level.hpp"\nusing namespace inquest;\n'
    for what, (file, expression) in sources.items():
        value = inlined(expression, TREE / file)
        program += f'static_assert(({value}) == {limits[what]}, "limits.md: {what}");\n'
    argv = [compiler, "-std=c++20", f"-I{TREE}", "-fsyntax-only", "-xc++", "-"]
    return subprocess.run(argv, input=program, text=True, check=False).returncode


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
