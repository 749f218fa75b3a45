#!/usr/bin/python3
"""The judgements of the benches, and that the documentation shows the stored runs."""

from __future__ import annotations

import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[1] / "netns"))

import fault_tables  # noqa: E402
import page  # noqa: E402
import peers  # noqa: E402
import results as stored  # noqa: E402
import steps  # noqa: E402
from compare import compared  # noqa: E402
from faults import BY_KEY, FAULTS, Trials  # noqa: E402
from figures import BenchError, Figure, Report, Spread  # noqa: E402
from results import LEVEL, OURS, Results, Target  # noqa: E402
from schedule import Part, Schedule, Stage, parts_of  # noqa: E402
from side_by_side import seconds_split  # noqa: E402
from tables import cell, rows_table  # noqa: E402


def run_of(counted: bool = False, **programs: Any) -> Results:
    run = Results()
    for program, values in programs.items():
        for value in values:
            run.row("key", "title", "s", counted).add(program, value)
    return run


class Judgements(unittest.TestCase):
    def setUp(self) -> None:
        self.file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "run.json"

    def test_a_lead_is_clear_and_over_the_best_peer(self):
        for expected, ours, counted in (
            (OURS, [1, 1.1, 0.9], False),
            (LEVEL, [1.8, 1.8, 1.8], False),
            (LEVEL, [0.5, 1, 3], False),
            ("quick", [4, 4.1, 3.9], False),
            (OURS, [0, 1, 1], True),
            (LEVEL, [1, 1, 1], True),
        ):
            run = run_of(counted, Inquest=ours, slow=[9, 9, 9], quick=[2, 2, 2])
            self.assertEqual(run.rows[0].ahead(), expected, ours)

    def test_a_bare_program_is_no_peer(self):
        for floor in stored.FLOORS:
            run = run_of(False, Inquest=[1, 1, 1], peer=[2, 2, 2], **{floor: [0.1, 0.1, 0.1]})
            self.assertEqual(run.rows[0].ahead(), OURS)

    def test_discarded_trials_are_shown_and_stored(self):
        run = run_of(Inquest=[1, None, 3])
        run.targets = [Target("speed", "s", 2, 1.6)]
        run.write(self.file)
        self.assertEqual(stored.read(self.file), run)
        self.assertEqual(cell(run.rows[0], OURS), "1.00 / 3.00 / 3.00 (2, 1 discarded)")
        self.assertIn("missed by 25 %", page.targets_text(run.targets))

    def test_compare_names_a_change_and_another_leader(self):
        old = run_of(Inquest=[1, 1.1, 0.9], peer=[2, 2, 2])
        self.assertIn("agree in 1 of 1", compared(old, old))
        self.assertNotIn("worse", compared(old, old))
        text = compared(old, run_of(Inquest=[4, 4.1, 3.9], peer=[2, 2]))
        for words in ("4.00 (3.55 to 4.56)", "worse", "too few trials", "Inquest, now peer"):
            self.assertIn(words, text)

    def test_dev_compares_two_files(self):
        dev, run = Path(__file__).resolve().parents[2] / "dev", page.STORED["peers"]
        text = subprocess.check_output([dev, "bench", "compare", run, run], text=True, timeout=300)
        self.assertIn("the runs agree in", text)

    def test_compare_reads_the_other_benches_and_refuses_the_rest(self):
        Report("bfdd", [Figure("a figure", "s", Spread.of([1, 2, 3]))]).write(str(self.file))
        self.assertEqual(stored.read(self.file).rows[0].series[OURS].values, [1, 2, 3])
        for text in ("", "[]", "7", '{"rows": 3}'):
            self.file.write_text(text)
            self.assertRaises(BenchError, stored.read, self.file)

    def test_two_sides_are_quorate_until_the_dropped_node_knows(self):
        whole, two = frozenset("abc"), frozenset("ab")
        views = {node: [(0.0, whole), (2.0, two)] for node in "ab"}
        views["c"] = [(0.0, whole), (5.0, frozenset("c"))]
        self.assertEqual(seconds_split(views, 1, 9), 3)
        self.assertEqual(seconds_split(views, 4, 9), 1)

    def test_a_missed_goal_names_its_longest_steps(self):
        run = Results()
        run.row("failover/bmc", "", "s").add(OURS, 2.0)
        run.row("failover/hang", "", "s").add(OURS, 13.5)
        for name, seconds in zip(steps.NAMES, (0.4, 9.6, 2.5, 0.2, 0.8)):
            run.row(f"step/hang/{name}", "", "s").add(OURS, seconds)
        lines = dict(zip(BY_KEY, fault_tables.failovers(run).splitlines()[2:]))
        off, panic, hang = lines["bmc"], lines["panic"], lines["hang"]
        self.assertIn("| ≤ 2 | met |", off)
        self.assertIn("| not measured |", panic)
        self.assertIn("missed by 1.50 s", hang)
        self.assertRegex(fault_tables.misses(run), r"(?s)hangs.*condemned \(9.60 s.*proof \(2.50 s")

    def test_a_wrong_forecast_is_marked(self):
        for said, shown in ((12, "12"), (7.5, "**7.5, too short**"), (None, "**never**")):
            run = Results()
            run.row("forecast/bmc", "", "s").add(OURS, said)
            self.assertEqual(fault_tables.forecast_text(run, BY_KEY["bmc"], 10), shown)

    def test_the_forecast_stands_beside_the_start_where_that_is_measured(self):
        run = Results()
        for key, seconds in (("failover", 9), ("started", 3), ("forecast", 3.4)):
            run.row(f"{key}/twenty", "", "s").add(OURS, seconds)
        lines = fault_tables.fault_lines(run, BY_KEY["twenty"])
        self.assertEqual([line[-2] for line in lines], ["–", "3.4"])

    def test_a_slow_failover_gets_few_trials(self):
        fault = BY_KEY["bmc"]
        self.assertFalse(fault.has_enough([25] * 4 + [19] * 15))
        self.assertTrue(fault.has_enough([19] * 20))
        self.assertFalse(fault.has_enough([25] * 4))
        self.assertTrue(fault.has_enough([25] * 5))

    def test_a_cell_that_is_out_of_time_ends_at_an_odd_trial(self):
        for spent, expected in ((50, [9]), (200, [3, 5, 7, 9])):
            ends = [n for n in range(10) if Trials(9, 100).suffice(FAULTS[0], [1] * n, spent)]
            self.assertEqual(ends, expected)

    def test_samples_that_were_not_renewed_name_their_release(self):
        run = Results()
        for run.release, keys in (("0.4.0", ("bmc", "hang")), ("0.5.0", ("bmc",))):
            part = Results()
            for key in keys:
                part.row(f"failover/{key}", BY_KEY[key].title, "s").add(OURS, 2)
            run.merge("part", "", part)
        readme = "\n".join(map(str, fault_tables.readme_rows(run)))
        for text in (readme, fault_tables.failovers(run), rows_table(run, "failover/")):
            (marked,) = [line for line in text.splitlines() if "0.4.0" in line]
            self.assertIn("hangs", marked)
        self.assertIn("0.4.0", rows_table(run, "failover/hang").splitlines()[0])

    def test_a_whole_run_fills_every_cell(self):
        names = {part.name for part in parts_of(peers.stages("", peers.FULL))}
        for fault in FAULTS:
            self.assertIn(fault.key, names)
            self.assertEqual(f"pacemaker-{fault.key}" in names, not fault.no_peer, fault.key)

    def test_lanes_run_side_by_side_and_a_failed_part_is_repeated(self):
        together = threading.Barrier(2, timeout=60)

        def ours(results: Results) -> None:
            together.wait()
            results.row("key", "title", "s").add(OURS, 1)

        def fails(results: Results) -> None:
            together.wait()
            results.row("key", "title", "s").add("peer", 9)
            raise BenchError("no lab")

        stages = [Stage([], [[Part("ours", ours, ())]]), Stage([[Part("peer", fails, ())]])]
        Schedule(Results(), self.file, ("ours", "peer")).run(stages)
        run = stored.read(self.file)
        self.assertEqual([run.has_whole("ours"), run.has_whole("peer")], [True, False])
        again = Part("peer", lambda results: results.row("key", "", "s").add("peer", 2), ())
        Schedule(run, self.file, ["peer"]).run([stages[0], Stage([[again]])])
        run = stored.read(self.file)
        self.assertTrue(run.has_whole("peer"))
        values = {name: one.values for name, one in run.rows[0].series.items()}
        self.assertEqual(values, {OURS: [1], "peer": [2]})

    def test_the_pages_and_the_readme_show_the_stored_runs(self):
        beside, targets = page.stored_runs()
        self.assertEqual(page.PAGE.read_text(), page.page_text(beside))
        self.assertEqual(page.TARGETS_PAGE.read_text(), page.targets_page_text(beside, targets))
        readme = page.README.read_text()
        self.assertRegex(readme, page.README_TABLE)
        self.assertEqual(readme, page.readme_text(readme, beside))


if __name__ == "__main__":
    unittest.main()
