"""All that a release's cluster stored is still there, and all that users of the last one parsed."""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path

import pytest

import earlier_release
import old_cluster
from laboratory import Lab
from labs import claimed_lab

pytestmark = [pytest.mark.compat, pytest.mark.in_lab, pytest.mark.timeout(1200)]
# Some fields and series appear only when a daemon has run for a while.
PATIENCE = 90


@pytest.fixture(scope="module")
def cluster(release: Path, binaries: Path) -> Iterator[Lab]:
    with claimed_lab() as lab:
        old_cluster.boot(lab, release, binaries)
        yield lab


def test_nothing_is_lost(release, cluster):
    checks = list(old_cluster.DATA_CHECKS)
    if release.name == earlier_release.LAST:
        checks += old_cluster.REPLY_CHECKS
    lost = []
    for check in checks:
        deadline = time.monotonic() + PATIENCE
        while (missing := list(check(release, cluster))) and time.monotonic() < deadline:
            time.sleep(2)
        lost += [f"{check.__name__}: {one}" for one in missing]
    assert not lost, "\n".join(lost)
