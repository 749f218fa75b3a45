"""Runs the built programs, and takes their `--help` apart."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

LIST = re.compile(r"^(Positionals|Options|Subcommands|\w+ commands):\n((?:  .*\n)+)", re.MULTILINE)


@dataclass
class Programs:
    folder: Path
    emulator: list[str]

    def output(self, name: str, *words: str) -> str:
        return subprocess.check_output([*self.emulator, str(self.folder / name), *words], text=True)


@dataclass
class Help:
    """The parts of one `--help`, as CLI11 lays them out."""

    name: str
    summary: str
    usage: str
    lists: dict[str, list[tuple[str, str]]]
    footer: str

    def runs_alone(self) -> bool:
        return not self.usage.endswith(" SUBCOMMAND")


def rows(text: str) -> Iterator[tuple[str, str]]:
    for row in re.split(r"\n(?=  \S)", text.rstrip()):
        # A term of 27 characters has only one space behind it.
        row = re.sub(r"^(  (?:\S| (?! )){27}) (?=\S.* [a-z]+ )", r"\1  ", row)
        term, *meaning = re.split(r"\s{2,}", row.strip())
        term = re.sub(r" (Needs|Excludes):.*|TEXT:", "", term)
        if term != "-h,--help":
            yield term, " ".join(meaning)


def helps(programs: Programs, words: list[str], inherited: str = "") -> Iterator[Help]:
    """Of a command, and of all commands below it."""
    text = programs.output(*words, "--help")
    summary, _, rest = text.partition("Usage: ")
    usage, _, rest = rest.partition("\n")
    lists: dict[str, list[tuple[str, str]]] = {}
    for title, body in LIST.findall(rest):
        kind = "Subcommands" if title.endswith(" commands") else title
        lists.setdefault(kind, []).extend(rows(body))
    footer = LIST.sub("", rest).strip()
    name = " ".join(words)
    usage = name + " " + usage[usage.index("["):].removesuffix(" [SUBCOMMAND]")
    yield Help(name, " ".join(summary.split()), usage, lists, "" if footer == inherited else footer)
    for below, _ in lists.get("Subcommands", []):
        yield from helps(programs, [*words, below], footer)
