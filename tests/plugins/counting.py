"""Ends a run with the name of each test that did not pass, and with a count of each test once."""

from __future__ import annotations

import subprocess
import sys
from collections import defaultdict
from collections.abc import Generator
from typing import Any

import pytest

from tiers import runs_in_lab

#: More failures than these are no accident of load, and to repeat them would take long.
RERUNS_MAX = 10


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.getgroup("inquest").addoption(
        "--rerun-labs", action="store_true",
        help="repeat a failed lab test alone; if it passes then, it is unsteady and fails no run",
    )


def pytest_configure(config: pytest.Config) -> None:
    if not hasattr(config, "workerinput") and not config.getoption("collectonly"):
        config.pluginmanager.register(Count())


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    (yield).get_result().in_lab = runs_in_lab(item)


def cause_of(report: Any) -> str:
    crash = getattr(report.longrepr, "reprcrash", None)
    return str(crash.message if crash else report.longrepr).partition("\n")[0][:300]


def passes_alone(test: str, config: pytest.Config) -> bool:
    command = [sys.executable, "-m", "pytest", "-qq", "-p", "no:cacheprovider", test]
    if folder := config.getoption("bin"):
        command.append(f"--bin={folder.resolve()}")
    return subprocess.run(command, cwd=config.rootpath, capture_output=True).returncode == 0


class Count:
    def __init__(self) -> None:
        self.passed: set[str] = set()
        self.failed: dict[str, Any] = {}
        self.unsteady: dict[str, Any] = {}
        self.skipped: dict[str, list[str]] = defaultdict(list)

    def pytest_runtest_logreport(self, report: Any) -> None:
        if report.failed:
            self.failed.setdefault(report.nodeid, report)
            self.passed.discard(report.nodeid)  # its teardown has failed
        elif report.skipped:
            why = getattr(report, "wasxfail", None)
            why = report.longrepr[2] if why is None else f"expected to fail: {why}"
            self.skipped[why.removeprefix("Skipped: ")].append(report.nodeid)
        elif report.when == "call" and report.nodeid not in self.failed:
            self.passed.add(report.nodeid)

    pytest_collectreport = pytest_runtest_logreport

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_sessionfinish(self, session: pytest.Session) -> Generator[None, Any, None]:
        yield
        if session.exitstatus == pytest.ExitCode.TESTS_FAILED and not self.not_started(session):
            if session.config.getoption("rerun_labs") and len(self.failed) <= RERUNS_MAX:
                self.rerun(session.config)
            if self.unsteady and not self.failed:
                session.exitstatus = pytest.ExitCode.OK
        if session.exitstatus == pytest.ExitCode.OK and not (self.passed or self.unsteady):
            session.exitstatus = pytest.ExitCode.NO_TESTS_COLLECTED
        self.show(self.not_started(session))

    def not_started(self, session: pytest.Session) -> int:
        seen = self.passed.union(self.failed, self.unsteady, *self.skipped.values())
        return max(0, session.testscollected - len(seen))

    def rerun(self, config: pytest.Config) -> None:
        for test, report in list(self.failed.items()):
            if getattr(report, "in_lab", False):
                print(f"once more, alone: {test}", flush=True)
                if passes_alone(test, config):
                    self.unsteady[test] = self.failed.pop(test)

    def show(self, not_started: int) -> None:
        for why, tests in self.skipped.items():
            print(f"SKIPPED, {why}", *sorted(tests), sep="\n    ")
        for word, reports in (("UNSTEADY", self.unsteady), ("FAILED", self.failed)):
            for test, report in sorted(reports.items()):
                print(f"{word} {test}\n    {cause_of(report)}")
        others = {
            "unsteady": len(self.unsteady),
            "skipped": sum(map(len, self.skipped.values())),
            "not run": not_started,
        }
        rest = "".join(f", {count} {word}" for word, count in others.items() if count)
        print(f"{len(self.passed)} passed, {len(self.failed)} failed{rest}", flush=True)
