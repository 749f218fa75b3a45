"""The small models hold, and each rule that is dropped gives a counterexample."""

import pytest

from model import CONFIGURATIONS, DROPPED, judge
from tools import BUILD

SEARCHES = [*(one for one in CONFIGURATIONS if one.quick), *DROPPED]


@pytest.mark.model
@pytest.mark.parametrize("search", SEARCHES, ids=lambda search: search.name)
def test_search(search):
    holds, line = judge(BUILD, search)
    assert holds, line
