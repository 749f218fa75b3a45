"""Fake fence agents, and orders for them."""

from __future__ import annotations

from typing import Any

from check import expect
from fenced import Line, call

SOUND = """
if action == "off":
    note("off")
if action == "status":
    off() if is_noted("off") else on()
"""
HANGS = """
signal.signal(signal.SIGTERM, signal.SIG_IGN)
time.sleep(1000)
"""
BREEDS = """
for session in (False, True):
    if os.fork() == 0:
        if session:
            os.setsid()
            if os.fork():
                os._exit(0)
        note("pids", os.getpid())
        note("child" + str(session))
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        time.sleep(1000)
while not (is_noted("childTrue") and is_noted("childFalse")):
    time.sleep(0.01)
"""
BREEDS_AND_HANGS = BREEDS + HANGS


def order(line: Line, what: str, agent: str, **more: Any) -> dict:
    """Its last answer."""
    first = bool(more.pop("look_first", False))
    look = {"look_first": first} if what == "off" else {}
    return line.answer(line.send(what, **look, **call(agent, **more)))


def says(answer: dict, word: str, why: str = "") -> None:
    expect(answer["answer"] == word and why in answer["why"], f"{word} ({why}): {answer}")


def checked(one: dict, **more: Any) -> dict:
    return {
        "device": one,
        "proves": "power",
        "nodes": ["n3"],
        "plugs": {},
        "timeout_ms": 60_000,
        **more,
    }
