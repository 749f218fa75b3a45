"""Reads the commands of the manual, so that tests run what the pages say.

A command is a line of a ```sh block; a backslash continues it. The comment line `# on n2`, or
`# on n1, n2 and n3`, names the nodes for the rest of its block. The default is n1.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BLOCK = r"^ *```(?P<language>\w*)\n(?P<body>(?s:.*?))^ *```$"
# Quoted text comes first, so that a # in it begins no comment.
COMMENT = re.compile(r"""('[^']*'|"[^"]*")|(?:^|\s+)#.*""")


@dataclass(frozen=True)
class Command:
    section: str  # the anchor of its heading, such as "add-a-node"
    node: str
    text: str


def pages() -> list[str]:
    return ["README.md", *sorted(str(f.relative_to(ROOT)) for f in ROOT.glob("docs/**/*.md"))]


def text_of(page: str) -> str:
    return (ROOT / page).read_text(encoding="utf-8")


def blocks(page: str) -> Iterator[tuple[str, str, str]]:
    """Section, language and body of each fenced block."""
    section = ""
    for found in re.finditer(rf"^#+ (?P<heading>.*)|{BLOCK}", text_of(page), re.MULTILINE):
        if found["heading"]:
            section = re.sub(r"[^\w -]", "", found["heading"].lower()).replace(" ", "-")
        else:
            yield section, found["language"], found["body"]


def commands(place: str) -> list[Command]:
    """The commands of "docs/page.md" or "docs/page.md#section", in order, once for each node."""
    page, _, wanted = place.partition("#")
    found = []
    for section, language, body in blocks(page):
        if language != "sh" or wanted not in ("", section):
            continue
        nodes = ["n1"]
        for line in map(str.strip, re.sub(r" *\\\n *", " ", body).splitlines()):
            if line.startswith("# on "):
                nodes = re.findall(r"\b[a-z]+\d+\b", line)
                if not nodes:
                    raise ValueError(f"{page}: `{line}` names no node")
            elif text := COMMENT.sub(r"\1", line):
                found += [Command(section, node, text) for node in nodes]
    return found


def mentions(page: str) -> list[str]:
    """The inline code spans of a page."""
    prose = re.sub(BLOCK, "", text_of(page), flags=re.MULTILINE)
    return [" ".join(span.split()) for span in re.findall(r"`([^`]+)`", prose)]
