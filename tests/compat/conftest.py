"""Each test of this folder runs once for each release."""

from __future__ import annotations

from pathlib import Path

import pytest

RELEASES = sorted(file.parent for file in Path(__file__).resolve().parent.glob("*/commands.txt"))


@pytest.fixture(scope="module", params=RELEASES, ids=lambda folder: folder.name)
def release(request: pytest.FixtureRequest) -> Path:
    return request.param
