"""What the viewer of the demo sees, and what is compared."""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import subprocess
import sys
import termios
import textwrap
import time
from collections.abc import Callable
from dataclasses import dataclass

from check import Failed, events, verdicts
from laboratory import Lab

ALL = ["n1", "n2", "n3"]
WIDTH_MAX = 100
READING_SECONDS = 3  # after each step, for whoever watches it on a terminal


@dataclass(frozen=True)
class Result:
    step: str
    expected: str
    seen: str
    remark: str = ""

    @property
    def good(self) -> bool:
        return self.seen == self.expected


class Stage:
    """What the viewer sees: headings, sentences, and the real output of `inquest`."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.colour = sys.stdout.isatty() and "NO_COLOR" not in os.environ
        self.width = min(WIDTH_MAX, shutil.get_terminal_size((WIDTH_MAX, 24)).columns)

    def paint(self, text: str, code: str) -> str:
        return f"\033[{code}m{text}\033[0m" if self.colour else text

    def heading(self, text: str) -> None:
        print(f"\n{self.paint(text, '1;36')}\n{self.paint('-' * len(text), '36')}", flush=True)

    def tell(self, text: str) -> None:
        print(textwrap.fill(" ".join(text.split()), self.width), flush=True)

    def command(self, node: str, *argv: str, only: str = "") -> None:
        """Shows a command and what the node answers: all, or the parts that match `only`."""
        note = "   # an excerpt" if only else ""
        print(self.paint(f"\n{node}# {' '.join(argv)}", "1") + note, flush=True)
        said = self.on_terminal(node, list(argv))
        if only:
            said = "\n".join(found[0] for found in re.finditer(only, said, re.MULTILINE))
        if not said:
            raise Failed(f"{node}: {' '.join(argv)}: there is nothing to show")
        print(textwrap.indent(said.rstrip(), "  "), flush=True)

    def on_terminal(self, node: str, argv: list[str]) -> str:
        """`inquest` draws with colours, and to the stage's width, only on a terminal."""
        line, environment = self.lab.command(node, argv)
        if not self.colour:
            environment["NO_COLOR"] = "1"
        ours, its = os.openpty()
        termios.tcsetwinsize(its, (24, self.width - 2))
        said = b""
        with subprocess.Popen(line, env=environment, stdout=its, stderr=its) as child:
            os.close(its)
            with contextlib.suppress(OSError):
                while more := os.read(ours, 4096):
                    said += more
        os.close(ours)
        text = said.decode(errors="replace").replace("\r", "")
        if child.returncode not in (0, 3, 4):
            raise Failed(f"{node}: {' '.join(argv)}: exit code {child.returncode}: {text}")
        return text

    def must(self, node: str, *argv: str, text: str = "") -> str:
        """Shows a command that has to succeed, and the first line of its result."""
        print(self.paint(f"{node}# {' '.join(argv)}", "1"), flush=True)
        done = self.lab.must(node, *argv, text=text)
        said = (done.err if "invite" in argv else done.out + done.err).splitlines()
        results = [line for line in said if line and not line.startswith((" ", "waiting for"))]
        for line in results[:1]:
            print(f"  {textwrap.shorten(line, self.width - 2, placeholder=' ...')}", flush=True)
        return done.out

    def invite_and_join(self, host: str, node: str) -> None:
        plan = self.lab.record().plan
        token = self.must(host, "inquest", "invite", node, *plan.placed(node))
        self.must(node, "inquest", "join", "-", text=token)

    def matrix(self, node: str = "n1") -> None:
        self.command(node, "inquest", "status", "--matrix", only=r"^.*[|\u2502].*")

    def explain(self, peer: str, node: str = "n1") -> None:
        """The verdict and its rule."""
        self.command(node, "inquest", "explain", peer, only=r"(?<=\n\n)(.+\n)+(?=\n.*because)")

    def events(self, about: str, last: int) -> None:
        """The last events of n1 whose kind and text match."""
        print(self.paint("\nn1# inquest events", "1") + "   # an excerpt")
        lines = [
            f"{e['time'][11:21]} {e['event']} {e['peer']}: {e['to']} {e['reason']}"
            for e in events(self.lab, "n1")
        ]
        for line in [line for line in lines if re.search(about, line)][-last:]:
            print(f"  {textwrap.shorten(line, self.width - 2, placeholder=' ...')}", flush=True)

    def outcome(self, result: Result) -> None:
        mark = (
            self.paint("as expected", "1;32")
            if result.good
            else self.paint("NOT AS EXPECTED", "1;31")
        )
        print(f"\nseen: {result.seen}   [{mark}]", flush=True)
        if not result.good:
            print(f"expected: {result.expected}")
        if result.remark:
            print(f"      {result.remark}")
        if self.colour:
            time.sleep(READING_SECONDS)


# What was seen, in the words of what was expected; and a remark that nothing is compared with.
Step = Callable[[Lab, Stage], tuple[str, str]]


def all_say(lab: Lab) -> str:
    """What all nodes say of all others, if they say the same."""
    said = {v[peer] for node in ALL for v in [verdicts(lab, node)] for peer in v if peer in ALL}
    return f"every node says {' or '.join(sorted(said))} of both others"
