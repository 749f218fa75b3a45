"""Types at a terminal, and answers `inquest setup` there as a person does."""

from __future__ import annotations

import re
import socket
import time
from collections.abc import Callable

from shell import LabError

PATIENCE = 300.0  # emulated processors on a busy host are slow
QUESTION = r"(?P<question>[^\n]*(?:\]|\)|IPMI user)): \Z"
QUESTIONS_MAX = 60
CTRL_C = "\x03"


class Line:
    """A socket to a terminal or to QEMU, with the text that has arrived and was not awaited yet."""

    def __init__(self) -> None:
        self.ours, self.theirs = socket.socketpair()
        self.unread = ""

    def send(self, line: str) -> None:
        self.ours.sendall(line.encode() + b"\n")

    def wait_for(self, pattern: str, seconds: float = PATIENCE) -> re.Match[str]:
        end = time.monotonic() + seconds
        while not (found := re.search(pattern, self.unread)):
            self.ours.settimeout(max(end - time.monotonic(), 0.001))
            try:
                more = self.ours.recv(65536)
            except TimeoutError:
                last = self.unread[-600:]
                raise TimeoutError(f"no {pattern!r} in {seconds:.0f} s: {last!r}") from None
            if not more:
                raise LabError(f"the other end has closed: {self.unread[-600:]!r}")
            self.unread += more.decode(errors="replace").replace("\r", "")
        self.unread = self.unread[found.end():]
        return found


def answer_wizard(
    line: Line, answers: dict[str, str | list[str]], end: str, seconds: float = PATIENCE,
    otherwise: Callable[[str], str] = lambda text: "",
) -> str:
    """Returns the screen up to `end`. `answers` has them by a part of their question, a list for
    one that comes again; each must be used. `otherwise` answers each other question from the text
    that ends with it, by default with Enter."""
    left = {part: [one] if isinstance(one, str) else list(one) for part, one in answers.items()}
    screen = ""
    for _ in range(QUESTIONS_MAX):
        found = line.wait_for(f"{end}|{QUESTION}", seconds)
        screen += found.string[:found.end()]
        if not found["question"]:
            if unasked := [part for part in left if left[part]]:
                raise LabError(f"the wizard has not asked for {unasked}:\n{screen}")
            return screen
        fitting = (left[part] for part in left if part in found["question"] and left[part])
        line.send(next(fitting, [otherwise(found.string[:found.end()])]).pop(0))
    raise LabError(f"the wizard does not end:\n{screen}")


def tokens_on(screen: str) -> list[str]:
    return re.findall(r"inquest-join-\d\.\S+", screen)
