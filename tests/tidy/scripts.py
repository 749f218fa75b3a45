#!/usr/bin/python3
"""Lints the tree's scripts: flake8 and mypy, shellcheck, eslint and TypeScript's check of JSDoc.

Every Python function but a test needs type annotations. The files of scripts_exempt.txt are older
than this check and are left out. `--self-test` plants each kind of fault and expects a finding.
"""

from __future__ import annotations

import argparse
import ast
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from style import COLUMNS_MAX, tree

EXEMPT = Path(__file__).with_name("scripts_exempt.txt")
# The scripts of other folders import the modules of these.
SHARED_FOLDERS = ("tests/rack", "tests/netns", "tests/plugins")
FLAKE8 = [sys.executable, "-m", "flake8", "--isolated", f"--max-line-length={COLUMNS_MAX}"]
MYPY = [sys.executable, "-m", "mypy", "--follow-imports=silent", "--check-untyped-defs"]
WEB = Path(__file__).resolve().parents[1] / "web"
TSC = "--noEmit --allowJs --checkJs --strict --skipLibCheck --target es2022 --module preserve"
PLANTED = {
    "unused.py": ("import os\n", "F401"),
    "untyped.py": ("def half(number) -> None:\n    pass\n", "lacks type annotations"),
    "mistyped.py": ('count: int = "one"\n', "Incompatible types"),
    "unquoted": ("#!/bin/sh\nls $1\n", "SC2086"),
    "unused.js": ("const idle = 1;\n", "no-unused-vars"),
    "untyped.js": ("export const half = (number) => number / 2;\n", "TS7006"),
    "mistyped.mjs": ('/** @type {number} */\nexport const count = "one";\n', "TS2322"),
}


def language(file: Path) -> str:
    with file.open("rb") as opened:
        first = opened.readline(200)
    if file.suffix == ".py" or re.match(rb"#!.*python", first):
        return "python"
    if file.suffix in (".js", ".mjs"):
        return "javascript"
    return "shell" if file.suffix == ".sh" or re.match(rb"#!.*\b(ba|da)?sh\b", first) else ""


def tool_faults(root: Path, command: list[str], files: list[Path]) -> Iterator[str]:
    if not files:
        return
    search = os.pathsep.join([str(files[0].parent), *SHARED_FOLDERS])
    done = subprocess.run(
        [*command, *map(str, files)],
        cwd=root, env=os.environ | {"MYPYPATH": search}, capture_output=True, text=True,
    )
    if done.returncode != 0:
        yield (done.stdout + done.stderr).strip()


def annotation_faults(root: Path, file: Path) -> Iterator[str]:
    for node in ast.walk(ast.parse((root / file).read_text(), str(file))):
        if not isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
            continue
        parameters = [one for one in ast.iter_child_nodes(node.args) if isinstance(one, ast.arg)]
        bare = {one.arg for one in parameters if one.annotation is None} - {"self", "cls"}
        if (bare or node.returns is None) and not node.name.startswith("test_"):
            yield f"{file}:{node.lineno}: {node.name} lacks type annotations"


def javascript_faults(root: Path, files: list[Path]) -> Iterator[str]:
    if not files:
        return
    room = Path(subprocess.check_output([WEB / "fetch"], text=True).strip())
    packages = room / "node_modules"
    # The configuration finds its imports only beside the packages.
    config = shutil.copy(WEB / "eslint.config.mjs", room)
    yield from tool_faults(root, [f"{packages}/.bin/eslint", "--config", config], files)
    typed = [Path(config) if file.name == Path(config).name else file for file in files]
    tsc = [f"{packages}/.bin/tsc", *TSC.split(), "--typeRoots", f"{packages}/@types"]
    # tsc also reports on the exempt files that these import.
    exempt = tuple(f"{name}(" for name in EXEMPT.read_text().splitlines())
    for report in tool_faults(root, tsc, typed):
        yield from (one for one in re.split(r"\n(?! )", report) if not one.startswith(exempt))


def batches(files: list[Path]) -> list[list[Path]]:
    """Folders have modules of the same name, so mypy takes one at a time, with those below it."""
    found: dict[tuple[str, ...], list[Path]] = {}
    for file in files:
        found.setdefault(file.parent.parts[:2], []).append(file)
    return list(found.values())


def faults(root: Path, known: list[Path], cache: Path, only: list[Path]) -> Iterator[str]:
    """With `only`, mypy still takes the whole batch of such a file, which has most of its users."""
    files = [file for file in known if file in only] if only else known
    python = [file for file in files if language(root / file) == "python"]
    shell = [file for file in files if language(root / file) == "shell"]
    yield from tool_faults(root, ["shellcheck", "--external-sources", "--format=gcc"], shell)
    scripts = [file for file in files if language(root / file) == "javascript"]
    yield from javascript_faults(root, scripts)
    yield from tool_faults(root, FLAKE8, python)
    for file in python:
        yield from annotation_faults(root, file)
    mypy = [*MYPY, "--scripts-are-modules", f"--cache-dir={cache}"]
    for batch in batches([file for file in known if language(root / file) == "python"]):
        if set(batch) & set(python):
            yield from tool_faults(root, mypy, batch)


def missed_faults(cache: Path) -> list[str]:
    with tempfile.TemporaryDirectory() as folder:
        for name, (text, _) in PLANTED.items():
            Path(folder, name).write_text(text)
        found = "\n".join(faults(Path(folder), [Path(name) for name in PLANTED], cache, []))
    return [f"{name}: not found" for name, (_, words) in PLANTED.items() if words not in found]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("root", type=Path)
    parser.add_argument("--self-test", action="store_true")
    parser.add_argument("--only", type=Path, action="append", default=[], metavar="FILE")
    args = parser.parse_args()
    cache = args.root.resolve() / "build" / "mypy"
    exempt = set(EXEMPT.read_text().splitlines())
    files = [file for file in tree(args.root) if str(file) not in exempt]
    if args.self_test:
        found = missed_faults(cache)
    else:
        found = list(faults(args.root, files, cache, args.only))
    for fault in found:
        print(fault)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
