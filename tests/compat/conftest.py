"""`release` is each release in turn, for its stored data; `last_release` is for its interfaces."""

from __future__ import annotations

from pathlib import Path

import pytest

import earlier_release

HERE = Path(__file__).resolve().parent
RELEASES = sorted(file.parent for file in HERE.glob("*/n1.tar.gz"))


@pytest.fixture(scope="module", params=RELEASES, ids=lambda folder: folder.name)
def release(request: pytest.FixtureRequest) -> Path:
    return request.param


@pytest.fixture
def last_release() -> Path:
    return HERE / earlier_release.LAST
