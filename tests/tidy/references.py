#!/usr/bin/python3
"""Checks that the source files and tests which the documentation names exist."""

from __future__ import annotations

import re
import sys
from pathlib import Path

from style import tree

SOURCE = re.compile(r"`(?:\.\./)*([a-z0-9_/]+\.(?:[ch]pp|py))`")
LAB_TEST = re.compile(r"`([a-z_]+)\.([a-z]+_[a-z_]+)`")


def missing_lab_tests(root: Path, page: str) -> list[str]:
    faults = []
    for module, test in LAB_TEST.findall((root / page).read_text(encoding="utf-8")):
        files = root.glob(f"tests/netns/*/test_{module}.py")
        if not any(f"def test_{test}(" in file.read_text(encoding="utf-8") for file in files):
            faults.append(f"{page}: there is no test {module}.{test}")
    return faults


def main() -> int:
    root = Path(sys.argv[1])
    files = tree(root)
    # A page may leave out the folders in front of a name.
    known = {"/".join(file.parts[first:]) for file in files for first in range(len(file.parts))}
    faults = missing_lab_tests(root, "docs/internals/trust.md")
    for page in (file for file in files if file.suffix == ".md"):
        text = (root / page).read_text(encoding="utf-8")
        missing = [name for name in SOURCE.findall(text) if name not in known]
        faults += [f"{page}: there is no {name}" for name in missing]
    print(*faults, sep="\n")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
