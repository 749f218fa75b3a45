"""The fixture `lab`, the nodes' logs after a failure, and the removal of orphaned labs."""

from __future__ import annotations

import contextlib
import faulthandler
import fcntl
import os
import secrets
import signal
from collections.abc import Generator, Iterator
from pathlib import Path
from typing import Any

import pytest

import power
from check import plan_of
from laboratory import Lab
from record import ROOT
from shell import LabError

#: A file for each lab of a test, which the test's process keeps locked.
CLAIMS = Path("/run/inquest-lab-tests")
LOG_LINES = 40
TEARDOWN_SECONDS = 600


def take_down(claim: Path) -> None:
    """A test that needs more labs appends to its lab's name."""
    for name in {claim.name, *(place.name for place in ROOT.glob(f"{claim.name}*"))}:
        Lab(name).down()
    claim.unlink(missing_ok=True)


def reap_children() -> None:
    """A lab leaves the processes that it starts to the system, but a worker outlives many labs."""
    with contextlib.suppress(ChildProcessError):
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass


@contextlib.contextmanager
def claimed_lab() -> Iterator[Lab]:
    """It is not up yet. Its name is new, so no thread that an earlier test has left can hit it."""
    CLAIMS.mkdir(exist_ok=True)
    claim = CLAIMS / f"p{secrets.randbits(28):07x}"
    draft = claim.with_name(f"new-{claim.name}")
    with draft.open("x") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        draft.rename(claim)
        try:
            yield Lab(claim.name)
        finally:
            take_down(claim)
            reap_children()


def remove_orphans() -> None:
    for claim in CLAIMS.glob("p*") if os.geteuid() == 0 else ():
        with contextlib.suppress(BlockingIOError, FileNotFoundError), claim.open() as file:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            take_down(claim)


def pytest_configure(config: pytest.Config) -> None:
    """Also a worker that replaces a crashed one comes here."""
    remove_orphans()
    config.add_cleanup(remove_orphans)
    for number in (signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) == signal.SIG_DFL:
            with contextlib.suppress(ValueError):  # xdist may run a worker off the main thread
                signal.signal(number, signal.default_int_handler)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_teardown() -> Generator[None, Any, None]:
    """pytest-timeout stops its timer when a test fails."""
    faulthandler.dump_traceback_later(TEARDOWN_SECONDS, exit=True, file=2)
    yield
    faulthandler.cancel_dump_traceback_later()


@pytest.fixture
def lab(request: pytest.FixtureRequest, binaries: Path) -> Iterator[Lab]:
    """A fresh lab of the shape that the test's @needs asks for."""
    with claimed_lab() as lab:
        lab.up(plan_of(request.function, str(binaries)))
        yield lab


def logs_of(fixtures: dict[str, Any]) -> Iterator[tuple[str, str]]:
    if rack := fixtures.get("running_rack"):
        yield from ((node, rack.log(node)) for node in rack.state().node_names())
    for lab in (value for value in fixtures.values() if isinstance(value, Lab)):
        for node in lab.record().plan.node_names()[:8]:
            # A daemon that `inquest init` or `join` has started logs into its state folder.
            first = power.home(lab.record(), node) / "state/inquestd.log"
            early = first.read_text(errors="replace") if first.is_file() else ""
            yield node, early + lab.log(node)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    report = (yield).get_result()
    if report.failed:
        with contextlib.suppress(LabError, OSError):
            for node, log in logs_of(getattr(item, "funcargs", None) or {}):
                last = "\n".join(log.splitlines()[-LOG_LINES:])
                report.sections.append((f"{node}: last lines of inquestd.log", last))
