"""table.ini fits the tree."""

from __future__ import annotations

import sys

import pytest

from change_choice import without_repeats
from change_table import RELEASE_RUNS, ROOT, ROWS, TABLE, cell, matches, rows_of, selection_of
from style import OWN_FOLDERS, tree  # type: ignore
from tiers import TIERS
from tools import succeeds

pytestmark = pytest.mark.lint

COLUMNS = set("paths also with units labs tests tiers release everything".split())
PRODUCT = (*(folder for folder in OWN_FOLDERS if folder != "tests/"), "packaging/")


@pytest.fixture(scope="module")
def files() -> list[str]:
    return list(map(str, tree(ROOT)))


def test_every_path_exists(files):
    paths = [path for row in ROWS for path in cell(row, "paths") + cell(row, "also")]
    assert not [path for path in paths if not any(matches(path, file) for file in files)]


def test_no_path_has_two_rows():
    paths = [path for row in ROWS for path in cell(row, "paths")]
    assert not {path for path in paths if paths.count(path) > 1}


def test_every_product_folder_is_listed(files):
    assert not [file for file in files if file.startswith(PRODUCT) and not rows_of(file)]


def test_every_word_is_known():
    for row in ROWS:
        assert set(TABLE[row]) <= COLUMNS, row
        assert selection_of(row).tiers <= set(TIERS), row
        assert selection_of(row).release <= set(RELEASE_RUNS), row


def test_every_row_can_be_chosen():
    parts = {"lint", *(part for row in ROWS for part in cell(row, "with"))}
    assert {row for row in ROWS if not cell(row, "paths") + cell(row, "also")} <= parts


def test_every_test_exists():
    tests = {test for row in ROWS for test in selection_of(row).tests}
    listing = ("-m", "pytest", "--collect-only", "-q", "-p", "no:cacheprovider")
    found = succeeds(sys.executable, *listing, *without_repeats(tests)).splitlines()
    for test in tests:
        assert any(one == test or one.startswith((f"{test}/", f"{test}::", f"{test}["))
                   for one in found), test
