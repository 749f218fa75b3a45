"""The order of the tests, and which of them may run at the same time."""

from __future__ import annotations

import fcntl
import itertools
import signal
import tempfile
from collections.abc import Iterator
from typing import Any

import pytest
from xdist.scheduler import LoadScheduling  # type: ignore

from tiers import needs_of, tier_of

#: These go by the clock or emulate whole machines. They run last, with nothing beside them.
ALONE = ("tests/fuzz/", "tests/nodes/", "tests/rack/")
#: These serve status pages on this machine's loopback, each on the same port.
SAME_PORT = (
    "tests/compat/test_clusters.py", "tests/dashboards/test_story.py",
    "tests/netns/operation/test_web.py",
)
#: Tiers of many short tests, which fill the gaps at the end.
SHORT = ("unit", "scenarios", "model")
#: After a timeout, a test that hangs again while it unwinds is interrupted this often.
INTERRUPT_SECONDS = 20
LOCK = pytest.StashKey[Any]()


def group_of(test: str) -> object:
    """One worker runs the tests of a group, one after the other."""
    return next((group for group in (ALONE, SAME_PORT) if test.startswith(group)), test)


def rank(item: pytest.Item) -> tuple[int, float]:
    """Long tests first, so that the workers end together."""
    if item.nodeid.startswith(ALONE):
        place = [item.nodeid.startswith(folder) for folder in ALONE].index(True)
        # A rack stays up until the end, so a test with other machines comes before it.
        return 4, place - 0.5 * bool(needs_of(item))
    if item.nodeid.startswith(SAME_PORT):
        return 0, 0
    if needs := needs_of(item):
        return 2, -needs.bound
    return 3 if tier_of(item) in SHORT else 1, 0


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    items.sort(key=rank)


class OneByOne(LoadScheduling):
    """xdist's `load` hands out long batches, so one worker would get all the long tests. Its
    `loadgroup` changes the tests' names, which `--lf` then misses."""

    def _send_tests(self, node: Any, num: int) -> None:
        for _ in range(min(num, 2)):
            # A worker starts a test only when it knows the next one.
            if self.pending and len(self.node2pending[node]) < 2:
                names = (self.collection[index] for index in self.pending)
                _, group = next(itertools.groupby(names, group_of))
                super()._send_tests(node, len(list(group)))


def pytest_xdist_make_scheduler(config: pytest.Config, log: Any) -> OneByOne:
    return OneByOne(config, log)


def pytest_configure(config: pytest.Config) -> None:
    if worker := getattr(config, "workerinput", None):
        config.stash[LOCK] = open(worker["lock"])
    else:
        config.stash[LOCK] = tempfile.NamedTemporaryFile(prefix="inquest-tests-")
        for number in (signal.SIGTERM, signal.SIGHUP):
            if signal.getsignal(number) == signal.SIG_DFL:
                signal.signal(number, signal.default_int_handler)
    config.add_cleanup(config.stash[LOCK].close)


def pytest_configure_node(node: Any) -> None:
    node.workerinput["lock"] = node.config.stash[LOCK].name


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item, nextitem: pytest.Item | None) -> Iterator[None]:
    """The wait for the other workers comes before the test's timeout begins."""
    lock = item.config.stash[LOCK]
    fcntl.flock(lock, fcntl.LOCK_EX if item.nodeid.startswith(ALONE) else fcntl.LOCK_SH)
    yield
    if nextitem is None:
        fcntl.flock(lock, fcntl.LOCK_UN)


@pytest.hookimpl(hookwrapper=True)
def pytest_timeout_set_timer() -> Iterator[None]:
    yield
    seconds, _ = signal.getitimer(signal.ITIMER_REAL)
    signal.setitimer(signal.ITIMER_REAL, seconds, INTERRUPT_SECONDS)
