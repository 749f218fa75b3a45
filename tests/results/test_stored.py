#!/usr/bin/python3
"""A stored result answers only for the inputs that it was made from, and only for a pass."""

from __future__ import annotations

import shutil
import tempfile
import unittest
from pathlib import Path

from stored import Search, answer

SCRIPT = """
import os, sys
open("ran", "w").close()
print("1 passed, 0 failed")
sys.exit(open("inputs/rule").read() == "broken" or os.path.exists("unlucky"))
"""


class StoredResults(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("inputs", "tests/results"):
            (self.root / folder).mkdir(parents=True)
        (self.root / "inputs/search.py").write_text(SCRIPT)
        (self.root / "inputs/rule").write_text("sound")
        self.assertEqual(self.ask(store=True), "ran")

    def ask(self, fresh: bool = False, store: bool = False) -> str:
        (self.root / "ran").unlink(missing_ok=True)
        search = Search("tiny", "inputs/search.py", ("inputs",))
        if not answer(search, self.root, self.root / "cache", fresh, store):
            return "failed"
        return "ran" if (self.root / "ran").exists() else "stored"

    def test_a_clone_without_a_cache_takes_the_committed_result(self):
        shutil.rmtree(self.root / "cache")
        self.assertEqual([self.ask(), self.ask(fresh=True)], ["stored", "ran"])

    def test_a_changed_new_or_renamed_input_runs_it(self):
        for name in ("rule", "new"):
            (self.root / "inputs" / name).write_text("another")
            self.assertEqual([self.ask(), self.ask()], ["ran", "stored"])
        (self.root / "inputs/new").rename(self.root / "inputs/newer")
        self.assertEqual(self.ask(), "ran")

    def test_a_failure_takes_back_the_pass_of_the_same_inputs(self):
        (self.root / "unlucky").touch()
        self.assertEqual([self.ask(fresh=True), self.ask()], ["failed", "failed"])

    def test_a_failure_is_not_stored(self):
        (self.root / "inputs/rule").write_text("broken")
        self.assertEqual([self.ask(store=True), self.ask()], ["failed", "failed"])


if __name__ == "__main__":
    unittest.main()
