"""Runs pytest with these plugins on made-up tests."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from record import folder
from teardown import leftovers
from tiers import LONG_LABS, LONG_LABS_LINES
from tools import ROOT

HEAD = """
import os, pathlib, time, pytest
from check import needs
def note(text):
    with open("notes", "a") as file:
        print(text, file=file)
"""
OUTCOMES = """
@pytest.fixture
def broken():
    yield
    raise OSError("left behind")
def test_good(): pass
def test_bad(): assert 1 == 2
def test_teardown(broken): pass
def test_left_out(): pytest.skip("no such card")
"""
UNSTEADY = """
@pytest.mark.in_lab
def test_once():
    note("ran")
    assert pathlib.Path("notes").read_text().count("ran") > 1, "the first time"
def test_good(): pass
"""
STUCK = """
@needs(nodes=1, bare=True, bound=30)
def test_hangs(lab):
    note(lab.name)
    try:
        time.sleep(600)
    finally:
        time.sleep(600)
@needs(nodes=1, bare=True)
def test_crashes(lab):
    note(lab.name)
    os._exit(1)
"""
ENDED = """
@needs(nodes=1, bare=True)
def test_is_terminated(lab):
    note(lab.name)
    os.kill(os.getpid(), 15)
    time.sleep(60)
"""
TWO_TIERS = """
def test_disk(): pass
@pytest.mark.sim
def test_disk_in_worlds(): pass
@pytest.mark.sim
def test_other(): pass
"""
LONG_AND_SHORT = """
def test_short(): pass
@getattr(pytest.mark, "long-labs")
def test_long(): pass
"""
TIMED = """
@pytest.mark.parametrize("turn", range(4))
def test_it(turn):
    note("{0}")
    time.sleep(0.1 * turn)
    note("{0}")
"""


def run(root: Path, files: dict[str, str], *options: str) -> tuple[int, list[str]]:
    (root / "pytest.ini").touch()
    (root / "conftest.py").write_text((ROOT / "tests/conftest.py").read_text())
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(HEAD + text)
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "--rerun-labs", *options],
        env={"PATH": os.environ["PATH"], "PYTHONPATH": f"{ROOT}/tests/plugins:{ROOT}/tests/netns"},
        cwd=root, capture_output=True, text=True, timeout=500,
    )
    print(done.stdout, done.stderr)
    return done.returncode, done.stdout.splitlines()


def test_each_test_counts_once_and_is_named_unless_it_passes(tmp_path):
    code, lines = run(tmp_path, {"test_a.py": OUTCOMES})
    assert (code, lines[-1]) == (1, "1 passed, 2 failed, 1 skipped")
    assert {"FAILED test_a.py::test_bad", "FAILED test_a.py::test_teardown"} <= set(lines)
    assert lines[lines.index("SKIPPED, no such card") + 1] == "    test_a.py::test_left_out"
    assert run(tmp_path, {}, "--lf")[1][-1] == "0 passed, 2 failed"


def test_a_run_that_tests_nothing_fails(tmp_path):
    code, lines = run(tmp_path, {"test_a.py": OUTCOMES}, "--skip-tier=unit:no compiler")
    assert (code, lines[-1]) == (5, "0 passed, 0 failed, 4 skipped")


@pytest.mark.in_lab
def test_a_lab_that_passes_only_at_the_second_time_has_not_passed(tmp_path):
    code, lines = run(tmp_path, {"test_a.py": UNSTEADY}, "-n2")
    assert code == 0
    assert lines[-3:] == [
        "UNSTEADY test_a.py::test_once", "    AssertionError: the first time",
        "1 passed, 0 failed, 1 unsteady",
    ]
    code, lines = run(tmp_path, {"test_a.py": UNSTEADY.replace("> 1", "> 100")})
    assert (code, lines[-1]) == (1, "1 passed, 1 failed")


@pytest.mark.in_lab
def test_a_test_that_hangs_or_crashes_leaves_no_lab(tmp_path):
    code, lines = run(tmp_path, {"test_a.py": STUCK}, "-n2")
    assert (code, lines[-1]) == (1, "0 passed, 2 failed")
    names = (tmp_path / "notes").read_text().split()
    assert len(names) >= 2
    assert not [name for name in names if folder(name).exists() or leftovers(name)]


@pytest.mark.in_lab
def test_a_terminated_run_leaves_no_lab(tmp_path):
    code, lines = run(tmp_path, {"test_a.py": ENDED})
    assert (code, lines[-1]) == (2, "0 passed, 0 failed, 1 not run")
    assert not folder((tmp_path / "notes").read_text().strip()).exists()


def test_a_selection_names_its_matches_in_other_tiers(tmp_path):
    options = ("--tiers=unit", "--name-other-tiers", "-k", "disk")
    assert run(tmp_path, {"test_a.py": TWO_TIERS}, *options)[1][-3:] == [
        "SKIPPED, in another tier: add `sim`", "    test_a.py::test_disk_in_worlds",
        "1 passed, 0 failed, 1 skipped",
    ]


def test_a_change_runs_a_long_lab_only_if_it_is_named_or_its_file_has_changed(tmp_path):
    files = {"test_a.py": LONG_AND_SHORT}
    assert run(tmp_path, files, "--changed=b.cpp", "test_a.py")[1][-1] == "1 passed, 0 failed"
    assert run(tmp_path, {}, "--changed=test_a.py", "test_a.py")[1][-1] == "2 passed, 0 failed"
    assert run(tmp_path, {}, "--changed=b.cpp", "test_a.py::test_long")[0] == 0


def test_the_long_labs_exist_and_so_do_the_tests_that_cover_their_subjects():
    known = {folder.name for folder in ROOT.glob("tests/scenarios/*")} | {
        f"{file.stem.removeprefix('test_')}.{name}"
        for file in ROOT.glob("tests/**/test_*.py")
        for name in re.findall(r"^def test_(\w+)", file.read_text(), re.MULTILINE)
    }
    covering = {line for line in LONG_LABS_LINES if line[:1].isalnum()}
    assert not (LONG_LABS | covering) - known
    assert not LONG_LABS & covering


def test_nothing_runs_beside_the_rack(tmp_path):
    files = {"tests/rack/test_a.py": TIMED.format("r"), "tests/test_b.py": TIMED.format("o")}
    assert run(tmp_path, files, "-n2")[0] == 0
    before, rack, _ = "".join((tmp_path / "notes").read_text().split()).partition(8 * "r")
    assert rack and len(before) % 2 == 0
