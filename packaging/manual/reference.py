#!/usr/bin/python3
"""Rewrites the generated parts of docs/reference/ from the tables of the built `inquest`."""

from __future__ import annotations

import argparse
import difflib
import json
import re
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path

from program_help import Help, Programs, helps

ROOT = Path(__file__).resolve().parents[2]
PART = re.compile(r"(<!-- packaging/manual/reference\.py: (.+?) -->\n).*?(<!-- end -->)", re.DOTALL)


def table(head: list[str], rows: Iterable[list[str]]) -> str:
    lines = ["| " + " | ".join(cell.replace("|", r"\|") for cell in row) + " |\n"
             for row in (head, *rows)]
    return "".join([lines[0], "|---" * len(head) + "|\n", *lines[1:]])


def option_rows(command: Help) -> Iterator[list[str]]:
    for term, meaning in command.lists["Options"]:
        option, _, default = term.removesuffix(" REQUIRED").partition("=")
        option = re.sub(r"\w+:(?=\{)", "", option)
        meaning += " (required)" if term.endswith(" REQUIRED") else ""
        yield [f"`{option}`", meaning + (f" (default: {default})" if default else "")]


def command_rows(command: Help) -> Iterator[list[str]]:
    usage = command.name + command.usage.partition("[OPTIONS]")[2].upper()
    yield [f"`{usage}`", "", command.summary]
    yield from (["", *row] for row in option_rows(command))


def command_parts(programs: Programs) -> dict[str, str]:
    top, *commands = helps(programs, ["inquest"])
    rows = [row for command in commands if command.runs_alone() for row in command_rows(command)]
    return {
        "common options": f"{top.footer}\n\n" + table(["option", "meaning"], option_rows(top)),
        "commands": table(["command", "option", "meaning"], rows),
    }


def key_parts(programs: Programs) -> dict[str, str]:
    tables: dict[str, list[list[str]]] = {}
    for key in json.loads(programs.output("inquest", "config", "keys", "--json"))["keys"]:
        rows = tables.setdefault(f"{key['file']} {key['table']}".strip(), [])
        rows.append([f"`{key['name']}`", key["default"], key["meaning"]])
    return {name: table(["key", "default", "meaning"], rows) for name, rows in tables.items()}


def health_part(programs: Programs) -> str:
    rows = []
    for row in json.loads(programs.output("inquest", "health", "codes", "--json"))["codes"]:
        meaning = row["meaning"] + ("" if row["can_be_muted"] else " It cannot be muted.")
        rows.append([f"`{row['code']}`", row["severity"], meaning, row["message"]])
    return table(["code", "severity", "meaning", "message"], rows)


def filled(pages: dict[Path, str], parts: dict[str, str]) -> dict[Path, str]:
    placed = {found[2] for text in pages.values() for found in PART.finditer(text)}
    if stray := placed ^ set(parts):
        sys.exit(f"only the program or only the pages have: {', '.join(sorted(stray))}")
    return {page: PART.sub(lambda found: f"{found[1]}\n{parts[found[2]]}\n{found[3]}", text)
            for page, text in pages.items()}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "build/bin")
    parser.add_argument("--pages", type=Path, default=ROOT / "docs/reference", metavar="DIR")
    parser.add_argument("--check", action="store_true", help="only show what is out of date")
    args = parser.parse_args()
    programs = Programs(args.bin, [])
    parts = command_parts(programs) | key_parts(programs) | {"health codes": health_part(programs)}
    old = {page: page.read_text(encoding="utf-8") for page in sorted(args.pages.glob("*.md"))}
    changed = {page: text for page, text in filled(old, parts).items() if text != old[page]}
    for page, text in changed.items():
        if args.check:
            print(*difflib.unified_diff(old[page].splitlines(), text.splitlines(), page.name,
                                        "inquest", n=0, lineterm=""), sep="\n")
        else:
            page.write_text(text, encoding="utf-8")
    return 1 if args.check and changed else 0


if __name__ == "__main__":
    sys.exit(main())
