"""Reads table.ini, and finds the rows of a file."""

from __future__ import annotations

import configparser
import functools
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TABLE = configparser.ConfigParser(interpolation=None)
TABLE.read_string(Path(__file__).with_name("table.ini").read_text())
RELEASE_RUNS = dict(TABLE["release"])
ROWS = [name for name in TABLE.sections() if name != "release"]
UNIT = ROOT / "tests/unit"


@dataclass
class Selection:
    units: set[str] = field(default_factory=set)  # programs
    tests: set[str] = field(default_factory=set)  # as pytest names them
    tiers: set[str] = field(default_factory=set)
    release: set[str] = field(default_factory=set)
    everything: bool = False

    def add(self, other: Selection) -> None:
        self.units |= other.units
        self.tests |= other.tests
        self.tiers |= other.tiers
        self.release |= other.release
        self.everything |= other.everything


def everything() -> Selection:
    return Selection(release=set(RELEASE_RUNS), everything=True)


@functools.cache
def cell(row: str, column: str) -> list[str]:
    return TABLE[row].get(column, "").split()


def matches(path: str, file: str) -> bool:
    return file.startswith(path) if path.endswith("/") else fnmatchcase(file, path)


def rows_of(file: str) -> list[str]:
    """The best row first; none for an unlisted file."""
    ranked = [
        (not path.endswith("/"), len(path), row)
        for row in ROWS for path in cell(row, "paths") if matches(path, file)
    ]
    if not ranked:
        return []
    best = max(ranked)[2]
    if file.endswith(".md"):
        return [best]
    return [best, *(row for row in ROWS if any(matches(path, file) for path in cell(row, "also")))]


def program_of(folder: Path) -> str:
    return "_".join(("unit", *folder.relative_to(UNIT).parts))


def programs_below(folder: str) -> set[str]:
    found = {file.parent for file in (UNIT / folder).rglob("*.cpp")} - {UNIT}
    if not found:
        raise LookupError(f"table.ini: there are no unit tests in {folder}")
    return set(map(program_of, found))


def lab_test(name: str) -> str:
    stem, _, test = name.partition(".")
    files = list(ROOT.glob(f"tests/netns/*/test_{stem}.py"))
    if len(files) != 1:
        raise LookupError(f"table.ini: {len(files)} files of labs are called {stem}")
    return str(files[0].relative_to(ROOT)) + (f"::test_{test}" if test else "")


def selection_of(row: str) -> Selection:
    if TABLE[row].getboolean("everything"):
        return everything()
    selection = Selection(
        units={program for folder in cell(row, "units") for program in programs_below(folder)},
        tests={*map(lab_test, cell(row, "labs")), *(f"tests/{one}" for one in cell(row, "tests"))},
        tiers=set(cell(row, "tiers")),
        release=set(cell(row, "release")),
    )
    for part in cell(row, "with"):
        selection.add(selection_of(part))
    return selection
