"""Asks git which files have changed."""

from __future__ import annotations

import subprocess
from dataclasses import dataclass
from pathlib import Path


class UnknownBase(Exception):
    pass


@dataclass(frozen=True)
class Changes:
    files: list[str]
    since: str  # for people


def git(root: Path, *words: str) -> str | None:
    done = subprocess.run(["git", "-C", root, *words], capture_output=True, text=True)
    return done.stdout.rstrip("\n") if done.returncode == 0 else None


def fork_of(root: Path, base: str) -> str | None:
    """Commits that only `base` has are no changes of this tree."""
    return git(root, "merge-base", "--end-of-options", base, "HEAD")


def changes_since(root: Path, base: str | None) -> Changes:
    """Committed, uncommitted and untracked. A moved file counts under both names."""
    if git(root, "rev-parse", "--verify", "HEAD") is None:
        raise UnknownBase("git finds no commit here: use ./dev test")
    base = base or git(root, "rev-parse", "--abbrev-ref", "@{upstream}")
    fork = fork_of(root, base or "HEAD")
    if fork is None:
        raise UnknownBase(f"{base} is no commit in the history of this branch or beside it")
    files: set[str] = set()
    for question in (
        ("diff", "-z", "--name-only", "--no-renames", "--relative", fork, "--"),
        ("ls-files", "-z", "--others", "--exclude-standard"),
    ):
        if (answer := git(root, *question)) is None:
            raise UnknownBase(f"git {question[0]} has failed")
        files.update(filter(None, answer.split("\0")))
    since = base or "HEAD (this branch has no upstream: name a BASE to include commits)"
    return Changes(sorted(files), since)
