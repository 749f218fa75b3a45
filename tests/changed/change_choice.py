"""Chooses the tests for changed files, and what they need of the build and of pytest."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from change_table import ROOT, UNIT, Selection, everything, program_of, rows_of, selection_of

STORIES = "tests/sim/test_simulator.py::test_story"
STORY = re.compile(r"(tests/scenarios/[^/]+(?=/)|tests/seeds/[^/]+\.timeline$)")
PYTHON_TEST = re.compile(r"tests/(?!bench/).*/(test_\w+|\w+_test)\.py")
UNIT_FILE = re.compile(r"tests/unit/(.+/.+|.+\.hpp)")
UNLISTED = "not in the table"
ITSELF = "changed tests"


@dataclass
class Reason:
    selection: Selection = field(default_factory=Selection)
    files: list[str] = field(default_factory=list)


def unit_programs_with(file: Path) -> set[str]:
    """Its own, and those that include its header, also through others."""
    texts = {source: source.read_text() for source in UNIT.rglob("*.[ch]pp")}
    users, pending = {file}, [file]
    while pending:
        include = f'"{pending.pop().with_suffix(".hpp").relative_to(ROOT)}"'
        found = {source for source, text in texts.items() if include in text} - users
        users |= found
        pending += found
    folders = {source.parent for source in texts if source.suffix == ".cpp"} - {UNIT}
    nearest = (next((up for up in user.parents if up in folders), None) for user in users)
    return {program_of(folder) for folder in nearest if folder}


def itself(file: str) -> Selection | None:
    """None unless the file is a test, or a part of one. A deleted test selects nothing."""
    if story := STORY.match(file):
        folder = ROOT / story[0]
        return Selection(tests={f"{STORIES}[{folder.name}]"} if folder.exists() else set())
    if PYTHON_TEST.fullmatch(file) and file != "tests/unit/test_units.py":
        return Selection(tests={file} if (ROOT / file).exists() else set())
    if UNIT_FILE.fullmatch(file) and not file.endswith(".md"):
        return Selection(units=unit_programs_with(ROOT / file))
    return None


def reasons_of(file: str) -> Iterator[tuple[str, Selection]]:
    rows = [] if STORY.match(file) else rows_of(file)
    yield from ((row, selection_of(row)) for row in rows)
    if own := itself(file):
        yield ITSELF, own
    elif not rows:
        yield UNLISTED, everything()


def reasons_for(files: list[str]) -> dict[str, Reason]:
    reasons: dict[str, Reason] = {}
    for file in files:
        for name, selection in reasons_of(file):
            reason = reasons.setdefault(name, Reason())
            reason.selection.add(selection)
            reason.files.append(file)
    return reasons


def total(reasons: dict[str, Reason]) -> Selection:
    selection = Selection()
    for reason in reasons.values():
        selection.add(reason.selection)
    return selection


def without_repeats(tests: set[str]) -> list[str]:
    """pytest would run a test twice if its file or folder is named too."""
    wholes = tuple(test + joint for test in tests for joint in ("/", "::", "["))
    return sorted(test for test in tests if not test.startswith(wholes))


def plan_of(selection: Selection, files: list[str]) -> list[tuple[str, str]]:
    """For tests/tiers.sh: the tiers, the targets of the quick build, and pytest's arguments."""
    if selection.everything:
        return [("everything", "yes")]
    tiers, targets = {"lint", *selection.tiers}, set(selection.units)
    tests = selection.tests | selection_of("lint").tests
    if selection.units:
        tests.add("tests/unit/test_units.py::test_case")
    if any(test.startswith(STORIES) for test in selection.tests):
        targets.add("inquest-sim")
    if any(not test.startswith(STORIES) for test in selection.tests):
        tiers |= {"smoke", "labs", "long-labs"}
        targets.add("programs")
    if targets:
        tiers |= {"unit", "scenarios"}
    return [
        *(("tier", tier) for tier in sorted(tiers)),
        *(("target", target) for target in sorted(targets)),
        *(("test", f"{ROOT}/{test}") for test in without_repeats(tests)),
        *(("option", f"--unit={program}") for program in sorted(selection.units)),
        *(("option", f"--changed={file}") for file in files),
    ]
