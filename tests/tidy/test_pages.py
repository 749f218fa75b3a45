"""The manual stays short, and whatever points into it arrives."""

from __future__ import annotations

import functools
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

import manual
from style import tree
from tools import ROOT

pytestmark = pytest.mark.lint
WORDS_MAX = 14_000
COLUMNS_MAX = 120
LINK = re.compile(r"\]\(([^:)\s]+)\)")
# How messages and comments name a page or a section.
MENTION = re.compile(r'(?<![\w/.])docs/[\w/-]+\.(?:md|png|svg)(?:#[\w-]+)?')
TITLE = re.compile(r'"([^"\\\n]+)\\?" in (docs/[\w/-]+\.md)')
# What earlier releases wrote.
RECORDED = re.compile(r"tests/compat/[0-9a-f]{7}/|.*/corpus/")
# A row of a table, and a link on its own.
UNBREAKABLE = re.compile(r" *(\|.*|\[?!?\[[^]]*\]\S+)")


@functools.cache
def anchors(page: Path) -> set[str]:
    return set(manual.sections(page.read_text(encoding="utf-8")))


def exists(target: str) -> bool:
    name, _, anchor = target.partition("#")
    return (ROOT / name).exists() and (not anchor or anchor in anchors(ROOT / name))


def targets(file: Path, text: str) -> Iterator[str]:
    if file.suffix == ".md":
        for link in LINK.findall(manual.prose(text)):
            yield f"{file}{link}" if link.startswith("#") else f"{file.parent}/{link}"
    if "docs/" in text:
        yield from MENTION.findall(text)
        yield from (f"{page}#{manual.anchor_of(title)}" for title, page in TITLE.findall(text))


def dead_links(file: Path, text: str) -> list[str]:
    return [f"{file}: there is no {one}" for one in targets(file, text) if not exists(one)]


def long_lines(text: str) -> list[str]:
    lines = manual.prose(text).splitlines()
    return [line for line in lines if len(line) > COLUMNS_MAX and not UNBREAKABLE.fullmatch(line)]


def test_links_lead_somewhere():
    faults = [
        fault
        for file in tree(ROOT)
        if not RECORDED.match(str(file))
        for fault in dead_links(file, (ROOT / file).read_text(encoding="utf-8", errors="replace"))
    ]
    assert not faults, "\n".join(faults)


@pytest.mark.parametrize("form, right", [
    ("[a]({}.md)", "vms"),
    ("[a](#{})", "terms"),
    ("[a](README.md#{})", "terms"),
    ("see docs/{}.md.", "vms"),
    ("see docs/README.md#{}", "terms"),
    ('see \\"{}\\" in ' + "docs/README.md", "Terms"),
])
def test_a_dead_link_is_found(form, right):
    assert not dead_links(Path("docs/README.md"), form.format(right))
    assert dead_links(Path("docs/README.md"), form.format("wrong"))


def test_the_manual_is_short():
    pages = [page for page in manual.pages() if re.match("docs/(?!reference/|internals/)", page)]
    words = {page: len(manual.text_of(page).split()) for page in pages}
    assert 0 < sum(words.values()) <= WORDS_MAX, f"move details to the reference: {words}"


def test_lines_have_ordinary_length():
    assert long_lines("a" * (COLUMNS_MAX + 1))
    faults = [
        f"{page}: over {COLUMNS_MAX} columns: {line[:50]}"
        for page in manual.pages()
        if not page.startswith("docs/internals/")
        for line in long_lines(manual.text_of(page))
    ]
    assert not faults, "\n".join(faults)
