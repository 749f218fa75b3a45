#!/usr/bin/python3
"""Says what `./dev test changed` chooses and why, and writes the plan that tests/tiers.sh runs."""

from __future__ import annotations

import argparse
import re
import sys
import textwrap
from collections.abc import Iterable, Iterator
from pathlib import Path

from change_choice import STORIES, Reason, plan_of, reasons_for, total, without_repeats
from change_table import RELEASE_RUNS, ROOT
from changed_files import UnknownBase, changes_since

FILES_SHOWN = 5


def listed(title: str, words: Iterable[str]) -> list[str]:
    return textwrap.wrap(
        " ".join(words), 100, initial_indent=f"  {title:<9}", subsequent_indent=11 * " ",
        break_long_words=False, break_on_hyphens=False,
    )


def short_name(test: str) -> str:
    if lab := re.fullmatch(r"tests/netns/\w+/test_(\w+)\.py(?:::test_(\w+))?", test):
        return ".".join(filter(None, lab.groups()))
    return test.replace(STORIES, "scenarios")


def explanation(reasons: dict[str, Reason]) -> Iterator[str]:
    for name, reason in reasons.items():
        selection, more = reason.selection, len(reason.files) - FILES_SHOWN
        yield f"{name}:"
        yield from listed("for", reason.files[:FILES_SHOWN] + [f"and {more} more"] * (more > 0))
        tests = [*sorted(selection.units), *map(short_name, without_repeats(selection.tests))]
        yield from listed("runs", ["everything"] if selection.everything else tests or ["lint"])
        yield from listed("release", (run for run in RELEASE_RUNS if run in selection.release))
    chosen = total(reasons)
    if chosen.everything:
        yield "Everything runs: the quick tests, then the full ones."
    else:
        yield "Lint runs too. CI runs the other quick and full tests."
    yield "Release runs to repeat:" + ("" if chosen.release else " none")
    yield from (f"  {command}" for run, command in RELEASE_RUNS.items() if run in chosen.release)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("base", nargs="?")
    parser.add_argument("--plan", type=Path, help="it stays empty if nothing has changed")
    arguments = parser.parse_args()
    try:
        changes = changes_since(ROOT, arguments.base)
        reasons = reasons_for(changes.files)
    except (UnknownBase, LookupError) as error:
        print(f"dev: test changed: {error}", file=sys.stderr)
        return 2
    if not changes.files:
        print(f"No file has changed since {changes.since}.")
        return 0
    print(f"Changed since {changes.since}:", *explanation(reasons), sep="\n")
    if arguments.plan:
        plan = plan_of(total(reasons), changes.files)
        arguments.plan.write_text("".join(f"{kind} {word}\n" for kind, word in plan))
    return 0


if __name__ == "__main__":
    sys.exit(main())
