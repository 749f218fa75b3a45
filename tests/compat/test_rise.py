"""A stopped cluster of any release comes up on today's programs, with the state that it had."""

from __future__ import annotations

import base64
from collections.abc import Iterator
from pathlib import Path

import pytest

import earlier_release
import old_cluster
from check import eventually, expect, status, stays
from guests import expect_no_twins, hosts
from laboratory import Lab
from labs import claimed_lab

pytestmark = [pytest.mark.compat, pytest.mark.in_lab, pytest.mark.timeout(600)]
NODES = ("n1", "n2", "n3")


@pytest.fixture
def stopped(release: Path, binaries: Path) -> Iterator[Lab]:
    with claimed_lab() as lab:
        old_cluster.unpack(lab, release, binaries)
        yield lab


def state_in(backup: str) -> bytes:
    """The encoded state. Before it stand the length of the backup's head, and that head."""
    text = "".join(backup.splitlines()[2:-1])
    packed = base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))
    start = 2 + int.from_bytes(packed[:2], "little")
    state = packed[start:]
    expect(b"vm2" in state, "the backup holds a state")
    return state


def test_each_ledger_gives_the_recorded_state(release: Path, stopped: Lab) -> None:
    for node in NODES:
        recorded = (release / f"{node}.replayed").read_text()
        today = old_cluster.backup_alone(stopped, node)
        expect(state_in(today) == state_in(recorded), f"{node} replays the same state")


def test_a_majority_raises_the_level_to_4(release: Path, stopped: Lab) -> None:
    def levels(*nodes: str) -> set[int]:
        return {status(stopped, node)["level"] for node in nodes}

    def guests() -> list[str]:
        return hosts(stopped, "vm1") + hosts(stopped, "vm2")

    stopped.start("n1")
    stored = levels("n1")
    stays(stopped, 5, lambda: levels("n1") != stored or guests(), "one node changes nothing")
    if release.name != earlier_release.LAST:
        refusal = stopped.run("n1", "inquest", "upgrade", "--no-install")
        expect(refusal.code == 1 and "0.5 first" in refusal.err, f"`upgrade` refuses: {refusal}")

    stopped.start("n2")
    eventually(lambda: levels("n1", "n2") == {4}, "two nodes of three reach level 4")
    stopped.must("n2", "inquest", "maintenance", "on")
    stays(stopped, 5, lambda: levels("n1", "n2") != {4}, "level 5 waits for n3")

    stopped.start("n3")
    eventually(lambda: levels(*NODES) == {5}, "all nodes reach level 5")
    expect_no_twins(stopped)
