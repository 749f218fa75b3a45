"""Answers `inquest drill` as a person does, in a lab or in the rack."""

from __future__ import annotations

import json
import re
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

from check import eventually, expect

PATIENCE = 300.0
START = """mkfifo /tmp/{name}; cd {folder}
setsid sh -c '{command} --json <>/tmp/{name} >json & echo $! >pid; wait $!; echo END=$?' \
    </dev/null >>screen 2>&1 &
"""


class Drill:
    """`run` runs a command in the node. Its folder `inside` is `outside` on this machine."""

    def __init__(self, run: Callable[..., Any], inside: str, outside: Path, command: str) -> None:
        self.run = run
        self.folder = Path(tempfile.mkdtemp(prefix="drill-", dir=outside))
        self.position = 0
        (self.folder / "screen").touch()
        name = self.folder.name
        run("sh", "-ec", START.format(name=name, folder=f"{inside}/{name}", command=command))

    def screen(self) -> str:
        return (self.folder / "screen").read_text()

    def wait_for(self, words: str) -> str:
        """Returns the screen since the last wait, without its line breaks."""
        pattern = re.compile(rf"{re.escape(words)}|END=\d+")
        found = eventually(
            lambda: pattern.search(" ".join(self.screen().split()), self.position),
            f"the drill says {words!r}", PATIENCE, self.screen,
        )
        expect(found[0] == words, f"the drill says {words!r}:\n{self.screen()}")
        start, self.position = self.position, found.end()
        return found.string[start:self.position]

    def question(self, words: str) -> None:
        expect(words in self.wait_for("q: quit]"), f"the drill asks {words!r}:\n{self.screen()}")

    def answer(self, words: str, action: Callable[[], object] = str, typed: str = "") -> None:
        """The next question must contain `words`."""
        self.question(words)
        action()
        self.run("sh", "-c", f'echo "$1" 1<>/tmp/{self.folder.name}', "sh", typed)

    def interrupt(self) -> None:
        self.run("sh", "-c", f"kill -INT {(self.folder / 'pid').read_text()}")

    def end(self, code: int) -> dict[str, Any]:
        """Returns what --json has printed."""
        self.wait_for(f"END={code}")
        return json.loads((self.folder / "json").read_text())

    def report(self) -> str:
        (file,) = self.folder.glob("inquest-drill-*.txt")
        return " ".join(file.read_text().split())


def results(report: dict[str, Any]) -> list[str]:
    return [test["result"] for test in report["tests"]]
