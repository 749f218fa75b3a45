"""Shows the week's judge passing and failing on a made-up cluster. It needs no lab."""

from __future__ import annotations

import json
import unittest
from dataclasses import replace
from typing import Any

from check import Failed
from laboratory import Output
from ticker import Tick
from week_driver import Observation
from week_judge import Boot, Judge


class Cluster:
    nodes = ["n1", "n2"]
    hosts, owner, state = ["n1"], "n1", "running"
    tick, step, is_twin = Tick(1, "a", 1, 0), 1, False
    failed: list[str] = []

    def observe(self, guest: str) -> Observation:
        self.tick = replace(self.tick, count=self.tick.count + self.step)
        return Observation(self.hosts, self.tick, self.is_twin)

    def failed_tasks(self) -> list[str]:
        return self.failed

    def run(self, *words: str) -> Output:
        vm = {"name": "101", "state": self.state, "owner": self.owner, "moving_to": None}
        return Output(0, json.dumps({"vms": [vm]}), "")


def judge_after(boot: Boot = Boot.SAME, nodes: tuple[str, ...] = ("n1",), **change: Any) -> None:
    cluster: Any = Cluster()
    judge = Judge(cluster, bound=0, pause=0)
    judge.adopt("101")
    judge.guests["101"].boot, judge.guests["101"].nodes = boot, list(nodes)
    vars(cluster).update(change)
    judge.settle()
    judge.expect_no_failed_task()


class WeekJudge(unittest.TestCase):
    def test_what_was_asked_for_passes(self):
        judge_after()
        judge_after(Boot.NEXT, tick=Tick(2, "b", 1, 9))
        judge_after(Boot.FROM_COPY, tick=Tick(1, "b", 1, 0))
        judge_after(nodes=(), hosts=[], owner=None, state="stopped", step=0)

    def test_each_fault_is_found(self):
        faults: list[tuple[str, dict[str, Any]]] = [
            ("ran twice", {"is_twin": True}),
            ("does not tick", {"step": 0}),
            ("should run", {"hosts": ["n1", "n2"]}),
            ("should run", {"hosts": ["n2"], "owner": "n2"}),
            ("should be off", {"nodes": ()}),
            ("`vm list` shows", {"owner": "n2"}),
            ("was to run on", {"tick": Tick(2, "b", 1, 9)}),
            ("has not booted", {"boot": Boot.NEXT}),
            ("was to boot once", {"boot": Boot.NEXT, "tick": Tick(3, "b", 1, 9)}),
            ("was to boot once", {"boot": Boot.NEXT, "tick": Tick(2, "b", 1, 0)}),
            ("tasks have failed", {"failed": ["qmstart:101: can't lock file"]}),
        ]
        for words, change in faults:
            with self.subTest(change), self.assertRaisesRegex(Failed, words):
                judge_after(**change)
