"""Each fuzz target: its corpus, then mutations of it."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from tools import BUILD, succeeds

HERE = Path(__file__).resolve().parent
# Naming each new function would take most of a short run.
OPTIONS = "-timeout=60 -rss_limit_mb=4096 -print_final_stats=1 -print_funcs=0".split()


@pytest.mark.fuzz
@pytest.mark.timeout(0)  # libFuzzer has its own
@pytest.mark.parametrize("name", sorted(file.stem for file in HERE.glob("*.cpp")))
def test_target(name, pytestconfig, tmp_path):
    """The short run has a fixed seed and forgets its inputs, so that it repeats; the long one draws
    a seed, and builds on the last long run."""
    if pytestconfig.getoption("long"):
        preset, seconds, options = "fuzz", 180, ["-runs=10000000"]
        found = BUILD / "fuzz/corpus" / name
    else:
        preset, seconds, options = "fuzz-short", 2, ["-seed=1", "-reload=0"]
        found = tmp_path
    artifacts = BUILD / "fuzz/artifacts" / name
    for folder in (found, artifacts):
        folder.mkdir(parents=True, exist_ok=True)
    # libFuzzer reads the whole corpus before it looks at the clock.
    options.append(f"-max_total_time={os.environ.get('FUZZ_SECONDS', seconds)}")
    said = succeeds(
        "sh", "-c", 'exec "$0" "$@" 2>&1', BUILD / preset / f"bin/fuzz_{name}", *options, *OPTIONS,
        f"-artifact_prefix={artifacts}/", found, HERE / "corpus" / name,
    )
    (done,) = (line for line in said.splitlines() if line.startswith("Done "))
    print(done)
