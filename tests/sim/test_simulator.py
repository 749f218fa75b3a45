"""The simulator's stories, and its drawn worlds."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from tools import BUILD, ROOT, succeeds

SCENARIOS = sorted(folder for folder in (ROOT / "tests/scenarios").iterdir() if folder.is_dir())
SEEDS = sorted(ROOT.glob("tests/seeds/*.timeline"))
SWARM = ("swarm", "--keep", BUILD / "found")
RUNS = {
    "40 nodes": "--authenticate sampled run tests/sim/forty.timeline",
    "30 short days stay bounded": "--authenticate sampled soak tests/sim/day.timeline --skip-idle",
    "200 nodes in cells": "cells --nodes 200",
    "cells decide as a full mesh": "cells --compare 80",
}


def trace(binaries: Path, authentication: str = "every") -> list[str]:
    options = f"--seeds 24 --from 1 --authenticate {authentication} --trace".split()
    lines = succeeds(binaries / "inquest-sim", *SWARM, *options).split("\n")
    assert any(lines)
    return lines


def expect_same(first: list[str], second: list[str]) -> None:
    """Line by line, since a diff of two whole traces takes minutes."""
    for one, other in zip(first, second, strict=True):
        assert one == other


@pytest.mark.scenarios
@pytest.mark.parametrize("story", SCENARIOS + SEEDS, ids=lambda story: story.name)
def test_story(binaries, story):
    said = succeeds(binaries / "inquest-sim", "run", story.relative_to(ROOT))
    assert "\nok " in f"\n{said}", said


@pytest.mark.sim
def test_swarm(binaries):
    seeds = os.environ.get("SIM_SEEDS", 100)
    print(succeeds(binaries / "inquest-sim", *SWARM, "--seeds", seeds, "--jobs", os.cpu_count()))


@pytest.mark.worlds
def test_more_worlds(binaries):
    options = ("--from", 101, "--seeds", 200, "--jobs", os.cpu_count())
    print(succeeds(binaries / "inquest-sim", *SWARM, *options))


@pytest.mark.worlds
def test_chassis_worlds(binaries):
    options = ("--chassis", "--seeds", 100, "--jobs", os.cpu_count())
    print(succeeds(binaries / "inquest-sim", *SWARM, *options))


@pytest.mark.sim
@pytest.mark.parametrize("name", RUNS)
def test_large_world(binaries, name):
    succeeds(binaries / "inquest-sim", *RUNS[name].split())


@pytest.mark.parametrize("authentication", [
    pytest.param("every", marks=pytest.mark.worlds), pytest.param("sampled", marks=pytest.mark.sim),
])
def test_two_runs_of_a_seed_are_the_same(binaries, authentication):
    expect_same(trace(binaries), trace(binaries, authentication))


@pytest.mark.sanitizers
def test_seeds_run_the_same_under_the_sanitizers(binaries):
    expect_same(trace(binaries), trace(BUILD / "asan/bin"))
