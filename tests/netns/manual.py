"""Reads the commands of the manual, so that tests run what the pages say.

A command is a line of a ```sh block; a backslash continues it. The comment line `# on n2`, or
`# on n1, n2 and n3`, names the nodes for the rest of its block. The default is n1.
"""

from __future__ import annotations

import itertools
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


def anchor_of(heading: str) -> str:
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def sections(text: str) -> dict[str, str]:
    """The text between each heading and the next, by the anchor that GitHub gives the heading."""
    found = {"": ""}
    anchor = ""
    for part in re.finditer(rf"^#+ (?P<heading>.*)|{BLOCK}|.*\n", text, re.MULTILINE):
        if part["heading"]:
            plain = anchor_of(part["heading"])
            choices = (f"{plain}-{number}" if number else plain for number in itertools.count())
            anchor = next(one for one in choices if one not in found)
            found[anchor] = ""
        else:
            found[anchor] += part[0]
    return found


def blocks(page: str) -> Iterator[tuple[str, str, str]]:
    """Section, language and body of each fenced block."""
    for section, text in sections(text_of(page)).items():
        for found in re.finditer(BLOCK, text, re.MULTILINE):
            yield section, found["language"], found["body"]


def prose(text: str) -> str:
    return re.sub(BLOCK, "", text, flags=re.MULTILINE)


def commands(place: str) -> list[Command]:
    """The commands of "PAGE" or "PAGE#SECTION", in order, once for each node."""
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
    return [" ".join(span.split()) for span in re.findall(r"`([^`]+)`", prose(text_of(page)))]
