"""The generated tables of docs/reference/ say what the program says."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

from tools import ROOT

pytestmark = pytest.mark.smoke


def generate(binaries: Path, *words: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([ROOT / "packaging/manual/reference.py", "--bin", binaries, *words],
                          capture_output=True, text=True, check=False)


def test_the_tables_are_current(binaries):
    done = generate(binaries, "--check")
    assert done.returncode == 0, f"run packaging/manual/reference.py\n{done.stdout}{done.stderr}"


def test_an_outdated_table_is_found(binaries, tmp_path):
    pages = shutil.copytree(ROOT / "docs/reference", tmp_path / "reference")
    planted = {"commands.md": "--matrix", "node-toml.md": "reset_time", "health.md": "node-lost"}
    for name, word in planted.items():
        page = pages / name
        page.write_text(page.read_text(encoding="utf-8").replace(word, "wrong"), encoding="utf-8")
    done = generate(binaries, "--check", "--pages", pages)
    assert done.returncode == 1
    assert all(word in done.stdout for word in planted.values())
