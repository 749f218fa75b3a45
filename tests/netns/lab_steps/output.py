"""Reads what a command prints on a node, and waits for words in it."""

from __future__ import annotations

from check import eventually
from laboratory import Lab


def said(lab: Lab, node: str, command: str) -> str:
    done = lab.run(node, "sh", "-c", command, timeout=180)
    return " ".join((done.out + done.err).split())


def await_words(lab: Lab, node: str, command: str, *wanted: str) -> None:
    eventually(
        lambda: all(map(said(lab, node, command).__contains__, wanted)),
        f"{node}: `{command}` says {wanted}", seen=lambda: said(lab, node, command),
    )
