"""All that a release's cluster stored, and all that its users parsed, is still there."""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path

import pytest

import old_cluster
from laboratory import Lab
from labs import claimed_lab

pytestmark = [pytest.mark.compat, pytest.mark.in_lab, pytest.mark.timeout(900)]
# Some fields and series appear only when a daemon has run for a while.
PATIENCE = 90


@pytest.fixture(scope="module")
def cluster(release: Path, binaries: Path) -> Iterator[Lab]:
    with claimed_lab() as lab:
        old_cluster.boot(lab, release, binaries)
        yield lab


@pytest.mark.parametrize("check", old_cluster.CHECKS)
def test_nothing_is_lost(release, check, cluster):
    deadline = time.monotonic() + PATIENCE
    while (lost := list(check(release, cluster))) and time.monotonic() < deadline:
        time.sleep(2)
    assert not lost, "\n".join(lost)
