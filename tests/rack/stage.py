"""What a test finds when it begins, and whether it is one of the few that `./dev test deep` runs.

    @on(founding.begin, smoke=True)
    def test_...(rack: Rack) -> None:
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import daemons
from rack import Rack

Begin = Callable[[Rack], None]


@dataclass(frozen=True)
class Stage:
    begin: Begin = daemons.begin
    smoke: bool = False


def on(begin: Begin = daemons.begin, smoke: bool = False) -> Callable:
    def mark(test: Callable) -> Callable:
        test.stage = Stage(begin, smoke)  # type: ignore[attr-defined]
        return test

    return mark


def stage_of(test: Callable) -> Stage:
    return getattr(test, "stage", Stage())
