#!/usr/bin/python3
"""Checks that no name changes its meaning when a folder is compiled as one file.

A file may use `inquest::limit` while its neighbour includes `inquest::wire::limit`. It compiles
both alone and in the unity build, to different code. This check finds a name that a file can see,
and that only the unity build declares once more. It reads the text: in the tree's format, a
declaration at namespace scope begins in the first column.
"""

from __future__ import annotations

import re
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from alone import NEVER_JOINED
from clang_tidy import with_headers
from style import tree

NO_CODE = re.compile(r'R"(\w*)\((?s:.*?)\)\1"|//(?! namespace).*|"(?:\\.|[^"\\\n])*"')
DECLARATION = re.compile(
    r"^(?:namespace ?(?P<opens>[\w:]*) ?\{|(?P<closes>\}  // namespace)"
    r"|(?:struct|class|enum class) (?P<type>\w+) [{:f]"
    r"|(?!namespace|template)[a-zA-Z\[][^\n(={;]*?[ &*](?P<name>\w+)"
    r"(?:\((?P<parameters>[^;{]*)|(?P<value>(?: =|\{).*)))",
    re.MULTILINE,
)
UNQUALIFIED = re.compile(r"(?<![\w.:])(?<!->)[A-Za-z_]\w*")


@dataclass(frozen=True)
class Declaration:
    name: str
    namespace: str
    is_local: bool  # in an unnamed namespace
    parameters: str | None  # of a function
    value: str | None


@cache
def code_of(file: Path) -> str:
    return NO_CODE.sub("", file.read_text(encoding="utf-8"))


@cache
def declarations(file: Path) -> list[Declaration]:
    found = []
    scopes: list[str] = []
    for part in DECLARATION.finditer(code_of(file)):
        if part["opens"] is not None:
            scopes.append(part["opens"])
        elif part["closes"]:
            scopes.pop()
        else:
            namespace = "".join(f"{scope}::" for scope in scopes if scope)
            name = part["type"] or part["name"]
            found.append(Declaration(name, namespace, "" in scopes, *part.group(5, 6)))
    return found


def arity(function: Declaration) -> int:
    return re.sub(r"<[^<>]*>", "", function.parameters or "").count(",")


def may_displace(stranger: Declaration, known: Declaration) -> bool:
    if stranger.parameters is None or known.parameters is None:
        return stranger.value is None or stranger.value != known.value
    # The tree's own types choose among overloads. Numbers and texts convert to each other.
    return arity(stranger) == arity(known) and not re.search(r"\b[A-Z]", stranger.parameters)


def faults_among(root: Path, sources: list[Path]) -> Iterator[str]:
    sight = {source: set(with_headers(root, source)) for source in sources}
    joined = set().union(*sight.values())
    for source, seen in sight.items():
        used = set(UNQUALIFIED.findall(code_of(source)))
        opened = re.search(r"^namespace ([\w:]+)", code_of(source), re.MULTILINE)
        here = f"{opened[1]}::" if opened else ""
        known = defaultdict(list)
        for one in (one for file in seen for one in declarations(file)):
            if one.name in used and here.startswith(one.namespace):
                known[one.name].append(one)
        for file in sorted(joined - seen):
            for one in declarations(file):
                is_new = here.startswith(one.namespace) and (one.is_local or file.suffix == ".hpp")
                rivals = [own for own in known[one.name] if one.namespace.startswith(own.namespace)]
                if is_new and any(may_displace(one, own) for own in rivals):
                    ours, theirs = source.relative_to(root), file.relative_to(root)
                    yield f"{ours}: `{one.name}` may mean that of {theirs}: rename one of them"


def finds_planted_faults() -> bool:
    planted = {
        "outer.hpp": "namespace a {\nconstexpr int limit = 200;\nint half(long n);\n",
        "inner.hpp": "namespace a::b {\nconstexpr int limit = 400;\nint half(int n);\n",
        "first.cpp": '#include "inner.hpp"\n',
        "second.cpp": '#include "outer.hpp"\nnamespace a::b {\nint f() { return half(limit); }\n',
    }
    with tempfile.TemporaryDirectory() as folder:
        for name, text in planted.items():
            Path(folder, name).write_text(text)
        return len(list(faults_among(Path(folder), sorted(Path(folder).glob("*.cpp"))))) == 2


def main() -> int:
    root = Path(sys.argv[1]).resolve()
    folders = defaultdict(list)
    for file in tree(root):
        if file.suffix == ".cpp" and not NEVER_JOINED.match(str(file)):
            folders[file.parent].append(root / file)
    found = [fault for sources in folders.values() for fault in faults_among(root, sources)]
    if not finds_planted_faults():
        found.append("the check misses a planted fault")
    print(*found, sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
