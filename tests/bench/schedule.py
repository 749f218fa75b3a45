"""Runs the parts of a bench, some of them side by side, and saves the samples after each."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path as FilePath

from bench_parts import run_part
from figures import Steal
from laboratory import Lab
from results import Results
from teardown import patience


@dataclass(frozen=True)
class Part:
    name: str
    measure: Callable[[Results], None]
    labs: tuple[str, ...]

    def take_labs_down(self) -> None:
        for lab in self.labs:
            Lab(lab).down()


#: Parts that run one after another.
Lane = list[Part]


@dataclass(frozen=True)
class Stage:
    """All its lanes start together. The next stage does not wait for those in the `background`."""

    lanes: list[Lane]
    background: list[Lane] = field(default_factory=list)


def parts_of(stages: list[Stage]) -> list[Part]:
    return [part for stage in stages for lane in stage.lanes + stage.background for part in lane]


class Schedule:
    """Runs the `chosen` parts. `note` is added to the conditions of each."""

    def __init__(
        self, results: Results, file: FilePath, chosen: Collection[str], note: str = ""
    ) -> None:
        self._results, self._file, self._chosen, self._note = results, file, chosen, note
        self._saving = threading.Lock()
        self._ended = threading.Event()

    def run(self, stages: list[Stage]) -> None:
        background: list[threading.Thread] = []
        try:
            for stage in stages:
                background += [self._start(lane) for lane in stage.background]
                for thread in [self._start(lane) for lane in stage.lanes]:
                    thread.join()
            for thread in background:
                thread.join()
        finally:
            # After Ctrl-C, the parts under way fail as their labs go.
            self._ended.set()
            with patience():
                for part in parts_of(stages):
                    if part.name in self._chosen:
                        part.take_labs_down()

    def _start(self, lane: Lane) -> threading.Thread:
        def run_lane() -> None:
            for part in lane:
                if part.name in self._chosen and not self._ended.is_set():
                    self._run(part)

        thread = threading.Thread(target=run_lane, daemon=True)
        thread.start()
        return thread

    def _run(self, part: Part) -> None:
        measured, steal, begun = Results(), Steal(), time.time()
        part.take_labs_down()
        failures = run_part(part.name, partial(part.measure, measured), part.take_labs_down)
        measured.not_measured += failures
        when = time.strftime("%Y-%m-%d %H:%M", time.gmtime(begun))
        conditions = f"{when} UTC, {time.time() - begun:.0f} s, {steal.text()}{self._note}"
        with self._saving:
            if not self._ended.is_set():
                self._results.merge(part.name, conditions, measured)
                self._results.write(self._file)
