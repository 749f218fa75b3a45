"""The order in which a real inquest-fenced runs its agents: which of them wait for others, and
what becomes of them when a client or the daemon ends."""

from __future__ import annotations

import signal
import subprocess

from check import eventually, expect, expect_one_error, needs
from fenced import Fenced, call, lives
from lab_steps.fence_agents import BREEDS_AND_HANGS, HANGS, SOUND, order, says
from laboratory import Lab

WAITS = """
if action == "off":
    note("begins")
    while not is_noted("go"):
        time.sleep(0.01)
    note("ends")
if action == "status":
    off() if is_noted("go") else time.sleep(1000)
"""


@needs(nodes=1, paths=1, bare=True)
def test_a_power_off_waits_for_nothing_but_another(lab: Lab) -> None:
    with Fenced(lab.record().plan.binaries) as fenced:
        fenced.agent("fence_waits", WAITS)
        line = fenced.line()
        probe = line.send("probe", **call("fence_waits"))
        line.answer(probe, "begun")
        first = line.send("off", look_first=False, **call("fence_waits"))
        says(line.answer(probe), "failed", "preempted")
        line.answer(first, "begun")
        eventually(lambda: fenced.noted("begins"), "the first one switches")
        second = line.send("off", look_first=True, **call("fence_waits", plug="2"))
        asked = line.send("probe", **call("fence_waits", timeout=1))
        says(line.answer(asked), "failed", "earlier orders")
        third = line.send("off", look_first=True, **call("fence_waits"))
        line.send("give-up", id=third)
        says(line.answer(third), "failed", "cancelled")
        expect(len(fenced.noted("begins")) == 1, "one at a time")
        (fenced.notes / "go").touch()
        says(line.answer(first), "off")
        says(line.answer(second), "off", "before anything was switched")
        says(order(line, "probe", "fence_waits"), "ready")
        fenced.nothing_is_left("all are answered")


@needs(nodes=1, paths=1, bare=True)
def test_what_was_taken_back_while_it_slept_is_not_begun(lab: Lab) -> None:
    """It wakes to a power-off and its withdrawal, and to one whose client has gone."""
    with Fenced(lab.record().plan.binaries) as fenced:
        fenced.agent("fence_sound", SOUND)
        line, gone = fenced.line(), fenced.line()
        says(order(line, "probe", "fence_sound"), "ready")
        says(order(gone, "probe", "fence_sound"), "ready")
        assert fenced.process
        fenced.process.send_signal(signal.SIGSTOP)
        taken_back = line.send("off", look_first=False, **call("fence_sound"))
        line.send("give-up", id=taken_back)
        gone.send("off", look_first=False, **call("fence_sound"))
        gone.close()
        fenced.process.send_signal(signal.SIGCONT)
        says(line.answer(taken_back), "failed", "before it started")
        says(order(line, "probe", "fence_sound"), "ready")
        expect(not fenced.noted("off"), "nothing was switched off")
        says(order(line, "off", "fence_sound"), "off")
        fenced.nothing_is_left("all are answered")


@needs(nodes=1, paths=1, bare=True)
def test_many_devices_at_once(lab: Lab) -> None:
    """Sixteen agents run; the power-off of one device more ends a question for its place."""
    with Fenced(lab.record().plan.binaries) as fenced:
        fenced.agent("fence_waits", WAITS)
        line = fenced.line()
        probes = [line.send("probe", **call("fence_waits", name=f"d{i}")) for i in range(20)]
        eventually(lambda: len(fenced.started()) == 16, "sixteen run")
        off = line.send("off", look_first=False, **call("fence_waits", name="one-more"))
        line.answer(off, "begun")
        says(line.answer(probes[15]), "failed", "preempted")
        expect(len(fenced.children()) <= 16, "no more than sixteen at once")
        (fenced.notes / "go").touch()
        says(line.answer(off), "off")
        for probe in probes:
            line.send("give-up", id=probe)
        for probe in probes:
            line.answer(probe)
        fenced.nothing_is_left("all are answered")


@needs(nodes=1, paths=1, bare=True)
def test_whose_client_has_gone(lab: Lab) -> None:
    with Fenced(lab.record().plan.binaries) as fenced:
        fenced.agent("fence_waits", WAITS)
        fenced.agent("fence_hangs", HANGS)
        line = fenced.line()
        line.send("off", look_first=False, **call("fence_waits"))
        line.send("probe", **call("fence_hangs"))
        eventually(lambda: len(fenced.started()) == 2, "both run")
        line.close()
        hangs = fenced.started()[1]
        eventually(lambda: "no longer waits" in fenced.log(), "the question is given up")
        next_line = fenced.line()
        off = next_line.send("off", look_first=True, **call("fence_waits"))
        (fenced.notes / "go").touch()
        says(next_line.answer(off), "off", "before anything was switched")
        expect(fenced.noted("ends"), "the power-off went on to its end")
        expect(not lives(hangs, str(fenced.folder)), "the question did not")
        expect("asks=off" in fenced.log().split("no longer waits")[1], "and was told to people")


@needs(nodes=1, paths=1, bare=True)
def test_its_own_end_is_that_of_its_agents(lab: Lab) -> None:
    for sign in (signal.SIGTERM, signal.SIGKILL):
        with Fenced(lab.record().plan.binaries) as fenced:
            script = HANGS if sign == signal.SIGKILL else BREEDS_AND_HANGS
            fenced.agent("fence_hangs", script)
            line = fenced.line()
            line.send("off", look_first=False, **call("fence_hangs"))
            wanted = 1 if sign == signal.SIGKILL else 3
            eventually(lambda: len(fenced.started()) == wanted, "it hangs")
            code = fenced.stop(sign)
            expect(code == (0 if sign == signal.SIGTERM else -sign), f"exit code {code}")
            eventually(
                lambda: not [p for p in fenced.started() if lives(p, str(fenced.folder))],
                f"nothing outlives {sign.name}",
            )
            expect(line.hear() is None or line.hear() is None, "its client learns of it")


@needs(nodes=1, paths=1, bare=True)
def test_who_is_not_listened_to(lab: Lab) -> None:
    with Fenced(lab.record().plan.binaries) as fenced:
        fenced.agent("fence_waits", WAITS)
        for text in (b"off", b"{}", b"[" * 60_000, b"x" * 70_000, b'{"order":"off","id":1}'):
            line = fenced.line()
            line.socket.send(text)
            expect(line.hear() is None, f"{text[:20]!r} cuts the line")
        line = fenced.line()
        line.send("off", look_first=False, **call("fence_waits"), id=7)
        line.answer(7, "begun")
        line.send("probe", **call("fence_waits", name="other"), id=7)
        while line.hear() is not None:
            continue
        (fenced.notes / "go").touch()
        stranger = subprocess.run(
            ["setpriv", "--reuid=65534", "--clear-groups", "/usr/bin/python3", "-c", STRANGER]
            + [str(fenced.run / "fenced.sock")],
            capture_output=True,
            text=True,
        )
        expect("PermissionError" in stranger.stderr, f"others cannot connect: {stranger}")
        second = subprocess.run(fenced.command(), capture_output=True, text=True, timeout=60)
        expect(second.returncode == 1, f"the second one is turned away: {second}")
        expect_one_error(second.stderr, "another inquest-fenced")
        many = [fenced.line() for _ in range(64)]
        one_more = fenced.line()
        expect(one_more.hear() is None, "and so is a client that has all places already")
        says(order(many[3], "probe", "fence_waits"), "ready")


STRANGER = """
import socket, sys
socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET).connect(sys.argv[1])
"""


@needs(nodes=1, paths=1, bare=True)
def test_notices_run_beside_everything(lab: Lab) -> None:
    with Fenced(lab.record().plan.binaries) as fenced:
        fenced.agent("fence_hangs", HANGS)
        program = fenced.folder / "page"
        program.write_text(f'#!/bin/sh\nenv > {fenced.notes}/page\n[ "$INQUEST_EVENT" = fence ]\n')
        program.chmod(0o755)
        line = fenced.line()
        line.send("off", look_first=False, **call("fence_hangs"))

        def notify(**environment: str) -> dict:
            return line.answer(
                line.send(
                    "notify", program=str(program), environment=environment, timeout_ms=20_000
                )
            )

        says(notify(INQUEST_EVENT="fence"), "done")
        expect("INQUEST_EVENT=fence" in fenced.noted("page"), f"{fenced.noted('page')}")
        says(notify(INQUEST_EVENT="no"), "failed", "exit code 1")
        says(notify(LD_PRELOAD="/tmp/x.so"), "failed", "only INQUEST_")
        program.chmod(0o757)
        says(notify(INQUEST_EVENT="fence"), "failed", "chmod go-w")
