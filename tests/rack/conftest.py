"""The fixture `rack`. Booting is what takes long, so the machines stay up, and each test gets new
daemons on them."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from rack import Rack, programs_folder
from shell import UsageError
from stage import stage_of
from state import FILE, FOLDER

#: The process that booted the rack for its tests.
OWNER = FOLDER / "tests.pid"


def pytest_itemcollected(item: pytest.Function) -> None:
    if stage_of(item.function).smoke:
        item.add_marker("rack")


def pytest_unconfigure() -> None:
    remove_orphan()


def remove_orphan() -> None:
    if os.access(OWNER, os.R_OK) and not Path("/proc", OWNER.read_text()).exists():
        Rack().down()


def check_programs(rack: Rack, programs: str) -> None:
    """Whoever has just built something must not test other programs without knowing."""
    there = rack.state().programs
    if there != programs_folder(programs):
        raise UsageError(
            f"the rack that is up runs the programs of {there}: add --bin {there}, or run "
            "'./dev rack down' first"
        )


@pytest.fixture(scope="session")
def running_rack(pytestconfig: pytest.Config, binaries: Path) -> Iterator[Rack]:
    """A rack that was up before stays up; one that was booted for the tests goes with them."""
    remove_orphan()
    rack = Rack()
    if FILE.exists():
        check_programs(rack, str(binaries))
        yield rack
        return
    rack.up(pytestconfig.getoption("rack_nodes"), str(binaries))
    OWNER.write_text(str(os.getpid()))
    yield rack
    rack.down()


@pytest.fixture
def rack(request: pytest.FixtureRequest, running_rack: Rack) -> Rack:
    stage_of(request.function).begin(running_rack)
    return running_rack
