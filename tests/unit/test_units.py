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
#: With --unit so many cases share a process, whose start takes longer than most cases.
BATCH = 25


def names_in(program: Path) -> list[str]:
    try:
        listed = subprocess.check_output([program, "--list-test-cases"], text=True)
    except (OSError, subprocess.CalledProcessError):
        return []
    return re.split(r"(?m)^=+\n", listed)[1].splitlines()


def cases(programs: list[str], batch: int) -> Iterator[object]:
    """A program that lists nothing gets one case, which fails."""
    for program in programs:
        if not (listed := names_in(QUICK / program)):
            yield pytest.param(program, 0, [], id=f"{program}: not built")
        for before in range(0, len(listed), batch):
            names = listed[before:before + batch]
            more = f", and {len(names) - 1} more" if names[1:] else ""
            yield pytest.param(program, before + 1, names, id=f"{program}: {names[0]}{more}")


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    if metafunc.function is test_case:
        chosen = metafunc.config.getoption("unit")
        found = cases(chosen, BATCH) if chosen else cases(PROGRAMS, 1)
        metafunc.parametrize(("program", "first", "names"), list(found))


def test_case(program, first, names):
    assert names, f"{program} lists no test: run ./dev build quick"
    last = first + len(names) - 1
    said = succeeds(QUICK / program, f"--first={first}", f"--last={last}", "--duration")
    # doctest's own count includes the cases that it has left out.
    assert re.findall(r"(?m)^\d+\.\d+ s: (.*)", said) == names


@pytest.mark.sanitizers
@pytest.mark.parametrize("program", PROGRAMS)
def test_under_the_sanitizers(program):
    said = succeeds(BUILD / "asan/bin" / program)
    assert re.search(r"test cases: +[1-9]", said), said
