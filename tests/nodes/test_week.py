"""./dev nodes week"""

import pytest

import week


@pytest.mark.slowdown(2)
@pytest.mark.timeout(3 * 3600)
def test_an_ordinary_week(cluster, pytestconfig):
    days = pytestconfig.getoption("days").split()
    assert set(days) <= {day.__name__ for day in week.DAYS}, "choose from monday to sunday"
    week.live_through(cluster, days)
