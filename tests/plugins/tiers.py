"""Marks each test with its tier, and skips what cannot run. tests/tiers.sh makes sizes of tiers."""

from __future__ import annotations

from pathlib import Path

import pytest

import obstacles
from check import Needs
from tools import BUILD

TIERS = (
    "lint unit scenarios smoke labs compat dashboards package walls sim nodes "
    "long-labs browser rack worlds sanitizers fuzz analyser mutants model alone arm64"
).split()
LONG_LABS_LINES = Path(__file__).with_name("long_labs.txt").read_text().splitlines()
LONG_LABS = frozenset(line.strip() for line in LONG_LABS_LINES if line.startswith(" "))


def pytest_addoption(parser: pytest.Parser) -> None:
    add = parser.getgroup("inquest").addoption
    add("--tiers", metavar="'TIER...'", help="only the tests of these tiers")
    add("--name-other-tiers", action="store_true", help="skip their tests, instead of hiding them")
    add("--bin", type=Path, metavar="DIR", help="the programs to test (default build/bin)")
    add("--on-request", action="store_true", help="also the labs that otherwise run only if named")
    add("--long", action="store_true", help="fuzz each target for 3 minutes")
    add("--fresh", action="store_true", help="run clang-tidy also on unchanged files")
    add("--debian", choices=("12", "13"), help="the release of the Debian machines")
    add("--old", type=Path, metavar="DIR", help="the last release's programs, for those machines")
    add("--days", default="", help="only these days of their week")
    add("--rack-nodes", type=int, default=3, metavar="N", help="the machines of the rack")
    add("--skip-tier", action="append", default=[], metavar="TIER:WHY", help="skip, with a reason")
    add("--unit", action="append", default=[], metavar="PROGRAM", help="only these, in batches")
    add("--changed", action="append", default=[], metavar="FILE", help="see ./dev test changed")


def pytest_configure(config: pytest.Config) -> None:
    for tier in TIERS:
        config.addinivalue_line("markers", f"{tier}: the tier of `./dev test {tier}`")
    config.addinivalue_line("markers", "in_lab: builds a lab with guests by itself")
    config.addinivalue_line("markers", "slow: a long lab test")


@pytest.fixture(scope="session")
def binaries(pytestconfig: pytest.Config) -> Path:
    return Path(pytestconfig.getoption("bin") or BUILD / "bin").resolve()


def needs_of(item: pytest.Item) -> Needs | None:
    """None unless the test takes the fixture `lab`."""
    if isinstance(item, pytest.Function) and "lab" in item.fixturenames:
        return getattr(item.function, "needs", Needs())
    return None


def tier_of(item: pytest.Item) -> str:
    return next((mark.name for mark in item.iter_markers() if mark.name in TIERS), "")


def runs_in_lab(item: pytest.Item) -> bool:
    return bool(needs_of(item) or item.get_closest_marker("in_lab"))


def short_name(item: pytest.Item) -> str:
    """As the manual writes it: `verdicts.all_alive`."""
    return f"{item.path.stem.removeprefix('test_')}.{item.name.removeprefix('test_')}"


def pytest_itemcollected(item: pytest.Item) -> None:
    item.extra_keyword_matches.add(short_name(item))
    if needs := needs_of(item):
        item.add_marker(pytest.mark.timeout(needs.bound))
        if needs.slow:
            item.add_marker("slow")
    if short_name(item) in LONG_LABS:
        item.add_marker("long-labs")
    # `./dev rack test` and `./dev nodes test` run the long tests of those folders. Any other test
    # gets a tier, so that none is forgotten.
    if not tier_of(item) and item.path.parent.name not in ("rack", "nodes"):
        item.add_marker("labs" if runs_in_lab(item) else "unit")


def is_too_long_for_a_change(item: pytest.Item) -> bool:
    """A long lab runs only if its file has changed, or if the table names this very test."""
    changed, needs = item.config.getoption("changed"), needs_of(item)
    is_long = tier_of(item) == "long-labs" or bool(needs and needs.on_request)
    file = item.nodeid.partition("::")[0]
    is_named = any(argument.endswith(item.nodeid) for argument in item.config.args)
    return bool(changed) and is_long and not is_named and file not in changed


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if long := list(filter(is_too_long_for_a_change, items)):
        config.hook.pytest_deselected(items=long)
        items[:] = [item for item in items if item not in long]
    if not (tiers := config.getoption("tiers")):
        return
    others = [item for item in items if tier_of(item) not in tiers.split()]
    if config.getoption("name_other_tiers"):
        for item in others:
            tier, verb = tier_of(item), item.path.parent.name
            why = f"in another tier: add `{tier}`" if tier else f"run by `./dev {verb} test`"
            item.add_marker(pytest.mark.skip(reason=why))
    else:
        config.hook.pytest_deselected(items=others)
        items[:] = [item for item in items if tier_of(item) in tiers.split()]


def kernel_features(item: pytest.Item) -> tuple[str, ...]:
    if needs := needs_of(item):
        for_guests = obstacles.FOR_GUESTS if needs.plan.get("vms") else ()
        return (*obstacles.FOR_LABS, *for_guests, *needs.links.split())
    if runs_in_lab(item):
        return obstacles.FOR_LABS + obstacles.FOR_GUESTS
    return obstacles.FOR_MACHINES if item.path.parent.name == "nodes" else ()


def is_requested(item: pytest.Item) -> bool:
    option = item.config.option
    is_named = any(item.path.name in argument for argument in item.config.args)
    is_matched = option.keyword and not option.keyword.lstrip().startswith("not ")
    cache = getattr(item.config, "cache", None)
    has_failed = cache and option.lf and item.nodeid in cache.get("cache/lastfailed", {})
    return bool(option.on_request or is_matched or has_failed or is_named)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    skipped = dict(entry.split(":", 1) for entry in item.config.getoption("skip_tier"))
    if why := obstacles.lacking(kernel_features(item)) or skipped.get(tier_of(item)):
        pytest.skip(why)
    if (needs := needs_of(item)) and needs.on_request and not is_requested(item):
        pytest.skip("on request: name it with -k, or add --on-request")
