"""The table of docs/reference/paths.md#redundancy is what the simulator finds."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

import manual
from tools import succeeds


@pytest.mark.parametrize("cluster", [
    pytest.param("--nodes 3", marks=pytest.mark.sim),
    pytest.param("--nodes 4 --libvirt", marks=pytest.mark.worlds),
])
def test_each_cell_holds_as_the_manual_says(binaries: Path, cluster: str) -> None:
    page = manual.sections(manual.text_of("docs/reference/paths.md"))["redundancy"].splitlines()
    table = succeeds(binaries / "inquest-redundancy", *cluster.split())
    assert table.splitlines() == [line for line in page if line.startswith("|")]


@pytest.mark.sim
@pytest.mark.parametrize("way", ["deaf", "small MTU"])
def test_a_cell_fails_without_mending(binaries: Path, way: str) -> None:
    command = [binaries / "inquest-redundancy", "--without-mending", f"--only=active port: {way}"]
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert "n1 says of n2: fenced" in done.stderr


@pytest.mark.sim
@pytest.mark.parametrize(("part", "objection"), [
    ("all InfiniBand", "Ceph marked the OSDs"), ("all Ethernet", "corosync lost a member"),
])
def test_a_cell_fails_without_detours(binaries: Path, part: str, objection: str) -> None:
    command = [binaries / "inquest-redundancy", "--without-mending", f"--only=path: {part}: deaf"]
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert objection in done.stderr
