"""The doctest programs of this folder."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tools import BUILD, succeeds

HERE = Path(__file__).resolve().parent
FOLDERS = {file.parent.relative_to(HERE) for file in HERE.glob("*/**/*.cpp")}
PROGRAMS = sorted("_".join(("unit", *folder.parts)) for folder in FOLDERS)
QUICK = BUILD / "quick/bin"


def names_in(program: Path) -> list[str]:
    try:
        listed = subprocess.check_output([program, "--list-test-cases"], text=True)
    except (OSError, subprocess.CalledProcessError):
        return []
    return re.split(r"(?m)^=+\n", listed)[1].splitlines()


def cases() -> Iterator[object]:
    """A program that lists nothing gets one case, which fails."""
    for program in PROGRAMS:
        for number, name in list(enumerate(names_in(QUICK / program), 1)) or [(0, "not built")]:
            yield pytest.param(program, number, name, id=f"{program}: {name}")


@pytest.mark.parametrize(("program", "number", "name"), list(cases()))
def test_case(program, number, name):
    assert number, f"{program} lists no test: run ./dev build quick"
    said = succeeds(QUICK / program, f"--first={number}", f"--last={number}", "--duration")
    # doctest's own count includes the cases that it has left out.
    assert re.findall(r"(?m)^\d+\.\d+ s: (.*)", said) == [name]


@pytest.mark.sanitizers
@pytest.mark.parametrize("program", PROGRAMS)
def test_under_the_sanitizers(program):
    said = succeeds(BUILD / "asan/bin" / program)
    assert re.search(r"test cases: +[1-9]", said), said
